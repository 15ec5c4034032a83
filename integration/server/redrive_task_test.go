//go:build slow

package server_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/engine/base/polltest"
)

type redriveTask struct {
	ID     string
	Status string
	Moved  int
	ToMove int
}

// startRedrive starts a task that redrives messages of a queue.
func (p *process) startRedrive(t *testing.T, queue, in, body string) redriveTask {
	t.Helper()
	res, err := http.Post(p.AdminURL()+"/api/queues/"+queue+"/redrive"+in, "application/json", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	var plan struct{ Task redriveTask }
	if r := readReply(t, res); json.Unmarshal([]byte(r.Body), &plan) != nil || plan.Task.ID == "" {
		t.Fatalf("want a task, got %d %s", r.Status, r.Body)
	}
	return plan.Task
}

// awaitMoved returns a task when it has moved more than n messages, or has ended.
func (p *process) awaitMoved(t *testing.T, path string, n int) (task redriveTask) {
	t.Helper()
	polltest.Until(t, "the task's progress", func() bool {
		r := p.callAdmin(t, "GET", path)
		if json.Unmarshal([]byte(r.Body), &task) != nil || r.Status != http.StatusOK {
			t.Fatalf("want a task, got %d %s", r.Status, r.Body)
		}
		return task.Moved > n || task.Status != "running"
	})
	return task
}

func (p *process) exportedBodies(t *testing.T, queue, in string) (bodies []string) {
	t.Helper()
	for line := range strings.Lines(p.callAdmin(t, "GET", "/api/queues/"+queue+"/messages.jsonl"+in).Body) {
		var m struct{ Body string }
		if err := json.Unmarshal([]byte(line), &m); err != nil {
			t.Fatal(err)
		}
		bodies = append(bodies, m.Body)
	}
	return bodies
}

func TestRedriveSurvivesKills(t *testing.T) {
	t.Parallel()
	// On a slow machine a task may end before the kill. That proves nothing, so the
	// next try takes longer.
	for _, rate := range []int{400, 100, 10} {
		if redriveWithKills(t, rate) > 0 {
			return
		}
	}
	t.Error("want a kill in the middle of a task, got none")
}

// redriveWithKills redrives 405 of 412 dead letters, and returns how many kills the task
// was seen to outlive.
func redriveWithKills(t *testing.T, rate int) (outlived int) {
	data := t.TempDir()
	p := startBinary(t, serveArgs(data)...)
	e := newEnv(t, p.testServer(), wireJSON)
	in := "?in=" + e.region + "," + e.account
	dlq := e.createNamed(t, "dlq", nil)
	payments := e.createNamed(t, "payments", attrs{
		"VisibilityTimeout": "0",
		"RedrivePolicy":     `{"deadLetterTargetArn":"` + e.attributes(t, dlq, "QueueArn")["QueueArn"] + `","maxReceiveCount":1}`,
	})

	var all, wantRedriven, wantLeft []string
	for i := range 412 {
		body := func(provider string) string { return fmt.Sprintf(`{"amount": %d.10, "provider": %q}`, i, provider) }
		if i%60 == 0 {
			all = append(all, body("adyen"))
			wantLeft = append(wantLeft, body("adyen"))
		} else {
			all = append(all, body("stripe"))
			wantRedriven = append(wantRedriven, body("stripe-2"))
		}
	}

	for batch := range slices.Chunk(all, 10) {
		e.sendBatch(t, payments, batch...)
		e.receive(t, payments)
	}
	e.wantNothing(t, payments)
	e.wantCounts(t, dlq, counts{Visible: "412", InFlight: "0", Delayed: "0"})

	task := p.startRedrive(t, "dlq", in, fmt.Sprintf(`{"where":["provider=stripe"],"set":["provider=stripe-2"],"maxMessagesPerSecond":%d,"accept":["problem:payments:failing"]}`, rate))
	path := "/api/tasks/" + task.ID + in
	for range restartRounds {
		before := p.awaitMoved(t, path, task.Moved)
		p.Kill()
		p = startBinary(t, serveArgs(data)...)
		if task = p.awaitMoved(t, path, -1); task.Moved < before.Moved {
			t.Fatalf("want at least %d moved as before the kill, got %d", before.Moved, task.Moved)
		}
		if task.Status == "running" {
			outlived++
		}
	}
	if got, want := p.awaitMoved(t, path, 412), (redriveTask{ID: task.ID, Status: "completed", Moved: 405, ToMove: 405}); got != want {
		t.Errorf("want %+v, got %+v", want, got)
	}
	for queue, want := range map[string][]string{"payments": wantRedriven, "dlq": wantLeft} {
		if diff := cmp.Diff(want, p.exportedBodies(t, queue, in)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", queue, diff)
		}
	}
	if err := p.Stop(); err != nil {
		t.Error(err)
	}
	t.Logf("the task outlived %d kills", outlived)
	return outlived
}
