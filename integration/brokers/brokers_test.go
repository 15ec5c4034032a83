package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestBodies(t *testing.T) {
	for _, size := range []int{1 << 10, 32 << 10} {
		b := newBodies(size)
		for id := range 100 {
			body := b.append(nil, id)
			if len(body) != size || !json.Valid(body) || b.identify(body) != id {
				t.Fatalf("got %d bytes, want %d bytes of JSON with the ID %d: %s", len(body), size, id, body)
			}
			body[size/2]++
			if b.identify(body) != corruptID {
				t.Fatal("a modified body was accepted")
			}
		}
	}
}

// fakeClient delivers its IDs in one batch.
type fakeClient struct {
	client
	ids []int
}

func (c *fakeClient) receive(context.Context, int) ([]int, error) {
	time.Sleep(pollWait)
	ids := c.ids
	c.ids = nil
	return ids, nil
}

func (c *fakeClient) acknowledge(context.Context) error { return nil }

func TestDrainVerifiesEveryMessage(t *testing.T) {
	for want, ids := range map[string][]int{
		"<nil>":                               {2, 0, 1},
		"1 of 3 messages were never received": {0, 2},
		"message 1 was received twice":        {0, 1, 1},
		"received a body that was never sent": {0, 1, corruptID},
	} {
		synctest.Test(t, func(t *testing.T) {
			if err := newTracker(3).drain(t.Context(), []client{&fakeClient{ids: ids}}, batchSize); fmt.Sprint(err) != want {
				t.Errorf("IDs %v: got %v, want %s", ids, err, want)
			}
		})
	}
}

func TestReportPairsRounds(t *testing.T) {
	r := newReport([]string{"new", "old"})
	for _, round := range [][2]float64{{10, 20}, {30, 10}} {
		r.add("rate", "new", round[0])
		r.add("rate", "old", round[1])
	}
	if want := "| rate | 20 | 15 (1.75, 0.50 to 3.00) |"; !strings.Contains(r.String(), want) {
		t.Errorf("got\n%swant the row %s", r, want)
	}
}

func TestVerdicts(t *testing.T) {
	for name, c := range map[string]struct {
		measurement string
		values      []float64 // the baseline has 100 in every round
		want        string
	}{
		"slightly worse":     {"cost", []float64{109, 109, 109, 109, 109, 109, 109}, "pass"},
		"consistently worse": {"cost", []float64{111, 111, 111, 111, 111, 111, 90}, "REGRESSION"},
		"noisy":              {"cost", []float64{150, 150, 150, 150, 150, 90, 90}, "pass"},
		"nothing measured":   {"cost", []float64{100, 100, 100, 100, 100, 100, 0}, "NOT MEASURED"},
		"higher rate":        {"send" + rateSuffix, []float64{150, 150, 150, 150, 150, 150, 150}, "pass"},
		"lower rate":         {"send" + rateSuffix, []float64{80, 80, 80, 80, 80, 80, 80}, "REGRESSION"},
	} {
		r := newReport([]string{"new", "old"})
		for _, value := range c.values {
			r.add(c.measurement, "new", value)
			r.add(c.measurement, "old", 100)
		}
		if table, err := r.verdicts(); !strings.HasSuffix(table, "| "+c.want+" |\n") || (err == nil) != (c.want == "pass") {
			t.Errorf("%s: got the error %v and\n%swant %s", name, err, table, c.want)
		}
	}
}
