package eventsource

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"queues/engine"
	"queues/engine/consumer"
)

func named(name string) engine.QueueName {
	return engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "us-east-1"}, Name: name}
}

func delivery(id byte, m engine.Message) engine.Delivery {
	m.ID = engine.MessageID{id}
	m.Sender = "000000000000"
	return engine.Delivery{
		Message:       m,
		Handle:        "handle",
		Sequence:      2,
		Receives:      1,
		Sent:          time.UnixMilli(1797493188137),
		FirstReceived: time.UnixMilli(1797493188475),
	}
}

// The golden files are written by hand, in the order of AWS's keys. They agree with AWS's tests
// lambda__sqs/sqs_esm_record_envelope_matches_the_sent_message and
// lambda__sqs/sqs_fifo_esm_record_carries_group_dedup_and_sequence_number.
func TestEventMatchesGoldenFile(t *testing.T) {
	standard := delivery(1, engine.Message{
		Body:  "info",
		Trace: "Root=1-5bef4de7-ad49b0e87f6ef6c87fc2e700",
		Attributes: []engine.Attribute{
			{Name: "n", Type: "Number", Value: []byte("6")}, {Name: "b", Type: "Binary.png", Value: []byte("1100")},
		},
	})
	fifo := delivery(1, engine.Message{Body: "<a&b>", Group: "a", Dedup: "pay-17"})
	fifo.Source = named("source.fifo")

	for file, got := range map[string][]byte{
		"standard": Append(nil, &engine.Queue{Name: named("orders")}, []engine.Delivery{standard}),
		"fifo":     Append(nil, &engine.Queue{Name: named("f.fifo"), Kind: engine.FIFO}, []engine.Delivery{fifo}),
	} {
		want, err := os.ReadFile("testdata/" + file + ".json")
		want = bytes.Join(bytes.Fields(want), nil)
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("Append() differs from testdata/%s.json (read error: %v)\n got %s\nwant %s", file, err, got, want)
		}
	}
}

func TestEventHasTheSequenceNumberOfAnUpstream(t *testing.T) {
	d := delivery(1, engine.Message{Group: "a"})
	d.Sequence = 0
	d.UpstreamSequence = "18849496460467696128"
	got := string(Append(nil, &engine.Queue{Name: named("f.fifo"), Kind: engine.FIFO}, []engine.Delivery{d}))
	if want := `"SequenceNumber":"18849496460467696128"`; !strings.Contains(got, want) {
		t.Errorf("Append() = %s, want it to contain %s", got, want)
	}
}

func FuzzEvent(f *testing.F) {
	f.Add("plain", "")
	f.Add("\"\\\n\r\t<é", "\"")
	f.Add("\x00\xff", "\xff")
	f.Fuzz(func(t *testing.T, body, other string) {
		q := &engine.Queue{Name: named("q")}
		d := delivery(1, engine.Message{Body: body, Group: other, Attributes: []engine.Attribute{{Name: other, Type: other, Value: []byte(other)}}})
		text := Append(nil, q, []engine.Delivery{d, d})
		var read struct{ Records [2]struct{ Body string } }
		if err := json.Unmarshal(text, &read); err != nil || utf8.ValidString(body) && read.Records[1].Body != body {
			t.Fatalf("Append() = %s (decoding error: %v), want JSON with the body %q", text, err, body)
		}
		if most := len(Append(nil, q, nil)) + 2*Size(q, &d); len(text) > most {
			t.Errorf("Append() returned %d bytes, want at most the %d that Size predicts", len(text), most)
		}
	})
}

var (
	pair   = []engine.Delivery{delivery(1, engine.Message{}), delivery(2, engine.Message{})}
	second = pair[1].ID.String()

	responses = []struct {
		text    string
		fails   bool
		mistake string
	}{
		{text: ``},
		{text: `null`},
		{text: `"done"`},
		{text: `OK`},
		{text: `{"statusCode":200}`},
		{text: `{"batchItemFailures":null}`},
		{text: `{"batchItemFailures": []}`},
		{text: `{"batchItemFailures":[{"itemIdentifier":"ID"},{"itemIdentifier":"ID"}]}`, fails: true},
		{text: `{"BatchItemFailures":[{"ItemIdentifier":"ID"}]}`, fails: true},
		{text: `{"batchItemFailures":[{"itemId":"ID"}]}`, mistake: "misspelled"},
		{text: `{"batchItemFailures":[{"itemIdentifier":null}]}`, mistake: "empty"},
		{text: `{"batchItemFailures":[{"itemIdentifier":"other"}]}`, mistake: "not match any messageId"},
		{text: `{"batchItemFailures":["ID"]}`, mistake: "must be a single list"},
		{text: `{"batchItemFailures":[{"itemIdentifier":"ID"}],"BatchItemFailures":[]}`, mistake: "must be a single list"},
		{text: `{"batchItemFailures":[{"itemIdentifier":"ID"}],"batchItemFailures":null}`, mistake: "must be a single list"},
		{text: `{"batchItemFa`, mistake: "truncated"},
		{text: `{"total":NaN}`},
		{text: `{"processed":["ID"]}`},
		{text: `{"itemIdentifier":"123e4567-e89b-12d3-a456-426614174000"}`},
		{text: `[{"itemIdentifier":"ID"}]`, mistake: "top level"},
		{text: `{"batch_item_failures":[{"item_identifier":"ID"}]}`, mistake: "top level"},
		{text: `{"batchItemFailure":["ID"]}`, mistake: "top level"},
		{text: `{"statusCode":200,"body":"{\"batchItemFailures\":[{\"itemIdentifier\":\"ID\"}]}"}`, mistake: "top level"},
		{text: `{"batchItemFailures":[],"n":NaN}`, mistake: "not a JSON object"},
		{text: `"{\"batchItemFailures\":[]}"`, mistake: "not a JSON object"},
	}
)

func TestFailures(t *testing.T) {
	for _, c := range responses {
		var want []engine.MessageID
		if c.fails {
			want = append(want, pair[1].ID)
		}
		got, err := Failures([]byte(strings.ReplaceAll(c.text, "ID", second)), pair)
		if !slices.Equal(got, want) || (err != nil) != (c.mistake != "") || err != nil && !strings.Contains(err.Error(), c.mistake) {
			t.Errorf("Failures(%s) = %v, %v; want %v and the error text %q", c.text, got, err, want, c.mistake)
		}
	}
}

func TestWrongCaseOfBatchItemFailuresRetriesAndWarns(t *testing.T) {
	for key, wantWarning := range map[string]bool{"batchItemFailures": false, "BatchItemFailures": true} {
		var log bytes.Buffer
		body := []byte(`{"` + key + `":[{"itemIdentifier":"` + second + `"}]}`)
		r := ResponseOptions{}.Result(body, consumer.Batch{Queue: &engine.Queue{}, Messages: pair}, slog.New(slog.NewTextHandler(&log, nil)))
		if r.Outcomes[pair[1].ID].Action != consumer.Retry {
			t.Errorf("%s: got %+v, want a retry", key, r)
		}
		for _, text := range []string{log.String(), r.Text} {
			if strings.Contains(text, "AWS would delete") != wantWarning {
				t.Errorf("%s: got %q, want a warning: %t", key, text, wantWarning)
			}
		}
	}
}

func FuzzFailures(f *testing.F) {
	for _, c := range responses {
		f.Add([]byte(strings.ReplaceAll(c.text, "ID", second)))
	}
	f.Fuzz(func(t *testing.T, response []byte) {
		failed, err := Failures(response, pair[1:])
		if len(failed) > 0 && (err != nil || !slices.Equal(failed, []engine.MessageID{pair[1].ID})) {
			t.Errorf("Failures(%q) = %v, %v; want no IDs, or only %s and no error", response, failed, err, second)
		}
	})
}
