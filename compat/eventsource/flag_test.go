package eventsource

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/consumer"
)

var home = engine.Namespace{Account: "000000000000", Region: "us-east-1"}

const everySetting = `a=q@:1,batch-size=100,batch-timeout=5,filter={"body":["},;\"",1]},filter={"body":[2]}, request-timeout=2m,max-concurrency=1,filtered=leave;
	b=arn:aws:sqs:eu-west-1:111111111111:f.fifo@[::1]:2,retry-backoff=exponential,item-failures=off,keep-order=off,stop-group-after=3;
	c@:3,request-timeout=3,max-concurrency=2`

func TestQueueOfAFunctionByURL(t *testing.T) {
	got, err := ParseFunctions("a=http://localhost:9324/111111111111/q@:1", engine.Namespace{Region: "eu-west-1"})
	if err != nil || got[0].Queue != (engine.QueueName{Namespace: engine.Namespace{Account: "111111111111", Region: "eu-west-1"}, Name: "q"}) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestParse(t *testing.T) {
	got, err := ParseFunctions(everySetting, home)
	want := []Function{{
		Name: "a", Queue: engine.QueueName{Namespace: home, Name: "q"}, Listen: ":1", BatchSize: 100, BatchTimeout: 5 * time.Second,
		Filters: []string{`{"body":["},;\"",1]}`, `{"body":[2]}`}, RequestTimeout: 2 * time.Minute, MaxConcurrency: 1, Filtered: consumer.FilteredLeave,
	}, {
		Name: "b", Queue: engine.QueueName{Namespace: engine.Namespace{Account: "111111111111", Region: "eu-west-1"}, Name: "f.fifo"},
		Listen: "[::1]:2", Backoff: true, Response: ResponseOptions{ItemFailures: ItemFailuresOff, IgnoreOrder: true}, StopGroupAfter: 3,
	}, {
		Name: "c", Queue: engine.QueueName{Namespace: home}, Listen: ":3", RequestTimeout: 3 * time.Second, MaxConcurrency: 2,
	}}
	diff := cmp.Diff(want, got)
	if err != nil || diff != "" {
		t.Error(err, diff)
	}
}

func TestParseNamesTheMistake(t *testing.T) {
	for text, want := range map[string]string{
		`orders`:                        "NAME=QUEUE@HOST:PORT",
		`a=@:1`:                         "NAME@HOST:PORT",
		`a@:1,batch-size=1`:             "without a queue",
		`a/b=q@:1`:                      "name of a function",
		`a=q.x@:1`:                      "ARN of a queue",
		`a=q@9401`:                      "HOST:PORT",
		`a=q@:1;a=r@:2`:                 "of its own",
		`a=q@:1;b=r@:1`:                 "of its own",
		`a=q@:1,size=1`:                 "there are batch-size",
		`a=q@:1,batch-size=0`:           "from 1 up",
		`a=q@:1,batch-size=10001`:       "1 to 10000",
		`a=q@:1,batch-size=11`:          "Maximum batch window in seconds must be greater than 0 if maximum batch size is greater than 10",
		`a=q.fifo@:1,batch-size=11`:     "FIFO",
		`a=q.fifo@:1,batch-timeout=1`:   "Batching window is not supported for FIFO queues",
		`a=q@:1,batch-timeout=301`:      "0 to 300",
		`a=q@:1,request-timeout=0`:      "1 to 900",
		`a=q@:1,request-timeout=901`:    "1 to 900",
		`a=q@:1,max-concurrency=1001`:   "1 to 1000",
		`a=q@:1,stop-group-after=1`:     "FIFO",
		`a=q@:1,filtered=keep`:          "delete, dead-letter, leave",
		`a=q@:1,filter={"body":"a"}`:    "Invalid filter pattern definition.",
		`a=q@:1,filter={"type":["ok"]}`: `under "body"`,
	} {
		if _, err := ParseFunctions(text, home); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestCriteria(t *testing.T) {
	for _, c := range []struct {
		pattern, body string
		want          bool
	}{
		{`{"body":["5"]}`, `5`, true},
		{`{"body":{"n":["10"]}}`, `{"n":10}`, true},
		{`{"body":["plain"]}`, `"plain"`, true},
		{`{"body":["\"plain\""]}`, `"plain"`, true},
		{`{"body":["plain"]}`, `"other"`, false},
		{`{"body":[""]}`, `null`, false},
		{`{"body":[{"prefix":"{"}]}`, `{"a":1}`, false},
		{`{"body":{"b":[{"exists":false}]}}`, `{"a":1}`, true},
		{`{"body":{"b":[{"exists":false}]}}`, `text`, false},
		{`{"body":{"a":[1]},"messageAttributes":{"kind":{"stringValue":["x"]}}}`, `{"a":1}`, true},
		{`{"attributes":{"MessageGroupId":["g"]}}`, `text`, false},
	} {
		criteria, err := newCriteria(engine.QueueName{}, []string{c.pattern})
		m := engine.Message{Body: c.body, Attributes: []engine.Attribute{{Name: "kind", Type: "String", Value: []byte("x")}}}
		if err != nil || criteria.match(&engine.Delivery{Message: m}) != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// FuzzTexts uses the same text as a flag, a response and a body.
func FuzzTexts(f *testing.F) {
	f.Add(everySetting)
	f.Add(`{"batchItemFailures":[{"itemIdentifier":"` + engine.MessageID{}.String() + `"}]}`)
	criteria, _ := newCriteria(engine.QueueName{}, []string{`{"eventSource":["aws:sqs"]}`})
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = ParseFunctions(text, home)
		b := consumer.Batch{Queue: &engine.Queue{Kind: engine.FIFO}, Messages: []engine.Delivery{{Message: engine.Message{Body: text, Group: text}}}}
		if r := (ResponseOptions{ItemFailures: ItemFailuresOff}).Result([]byte(text), b, slog.New(slog.DiscardHandler)); r.Kind != consumer.Answered || r.Outcomes != nil {
			t.Errorf("without item failures: %+v", r)
		}
		if !criteria.match(&b.Messages[0]) {
			t.Error("the message was filtered")
		}
	})
}
