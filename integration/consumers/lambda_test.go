//go:build external

package consumers

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A handler gets the messages "a", its own name and "z", from a queue that allows two receives.
var handlers = []struct {
	name string
	// again is the second batch, and dead how many messages end as dead letters.
	again     string
	againFIFO string
	dead      int
	deadFIFO  int
}{
	{name: "succeed"},
	{"throw", "a#2 throw#2 z#2", "a#2 throw#2 z#2", 3, 3},
	{"crash", "a#2 crash#2 z#2", "a#2 crash#2 z#2", 3, 3},
	{"hang", "a#2 hang#2 z#2", "a#2 hang#2 z#2", 0, 0},
	{"part", "part#2", "part#2 z#1", 1, 1},
}

func TestRealFunctions(t *testing.T) {
	t.Parallel()
	bootstrap := filepath.Join(t.TempDir(), "bootstrap")
	if out, err := exec.Command("go", "build", "-tags", "external,lambda.norpc", "-o", bootstrap, "./function").CombinedOutput(); err != nil {
		t.Fatalf("building the function: %v: %s", err, out)
	}
	if os.Getenv("LAMBDA_RIC") == "" {
		t.Fatal("run this by make check SUITE=dev/functions")
	}
	for client, command := range map[string][]string{"Go": {bootstrap}, "Node": {"node", os.Getenv("LAMBDA_RIC"), "function/index.handler"}} {
		for _, h := range handlers {
			t.Run(client+"/standard/"+h.name, func(t *testing.T) { consumes(t, command, "q", h.name, h.again, h.dead) })
			t.Run(client+"/FIFO/"+h.name, func(t *testing.T) { consumes(t, command, "q.fifo", h.name, h.againFIFO, h.deadFIFO) })
		}
		t.Run(client+"/restart", func(t *testing.T) { outlivesRestart(t, command) })
	}
	t.Run("Go/concurrent", func(t *testing.T) {
		// Go keeps two idle connections, and closes the others while their calls run.
		m := startMapping(t, "q", "batchSize: 1")
		m.send(strings.Fields(strings.Repeat("slow ", 6))...)
		m.work("env", "AWS_LAMBDA_MAX_CONCURRENCY=6", bootstrap)
		for range 6 {
			m.wantBatch("slow#1")
		}
		m.wantEnd(0)
	})
}

func consumes(t *testing.T, command []string, queue, handler, again string, dead int) {
	m := startMapping(t, queue, "timeout: 2")
	m.send("a", handler, "z")
	m.work(command...)
	m.wantBatch(fmt.Sprintf("a#1 %s#1 z#1", handler))
	if handler == "hang" || handler == "crash" { // the first copy is of no more use
		m.work(command...)
	}
	if again != "" {
		m.wantBatch(again)
	}
	if handler == "crash" {
		m.work(command...)
	}
	if handler == "part" && queue == "q.fifo" { // waiting behind the failure has cost no receive
		m.wantBatch("z#1")
	}
	m.wantEnd(dead)
}

// Both clients repeat a GET whose connection was used before, and the port stays open.
func outlivesRestart(t *testing.T, command []string) {
	m := startMapping(t, "q", "")
	m.work(command...)
	for _, body := range []string{"first", "second", "third"} {
		m.send(body)
		m.wantBatch(body + "#1")
		if err := m.server.Stop(); err != nil {
			t.Fatal(err)
		}
		m.serve()
	}
	m.wantEnd(0)
}
