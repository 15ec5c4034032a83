//go:build linux

package main

import (
	"errors"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/integration/torture/contents"
	"queues/integration/torture/history"
	"queues/integration/torture/powercut"
	"queues/integration/torture/wire"
)

// TestStates checks the allowed states after each number of responses.
func TestStates(t *testing.T) {
	t.Parallel()
	s := script{steps: []step{
		{does: func(m map[string][]string) { m["q"] = nil }},
		{},
		{does: func(m map[string][]string) { delete(m, "q") }},
	}}
	full := map[string]int{"the queue q": 1, "a in q": 1}
	empty := map[string]int{"the queue q": 1}
	none := map[string]int{}

	for answered, want := range [][]map[string]int{{full, empty}, {empty, empty}, {empty, none}, {none}} {
		if d := cmp.Diff(want, s.states(map[string][]string{"q": {"a"}}, answered)); d != "" {
			t.Errorf("states() after %d responses (-want +got):\n%s", answered, d)
		}
	}
}

// TestDiffers checks that lost, duplicated, resurrected and reordered messages
// are detected, and that a message which has moved within its family is not.
func TestDiffers(t *testing.T) {
	t.Parallel()
	s := script{family: map[string]string{"dead": "source"}}
	states := []map[string]int{
		s.tally(map[string][]string{"source": {"a", "b"}, "dead": nil, "l.fifo": {"1", "2"}}),
		s.tally(map[string][]string{"source": {"a", "b"}, "dead": nil}),
	}
	stored := func(keys ...string) (all []history.Stored) {
		for _, key := range keys {
			all = append(all, history.Stored{Key: key, Group: "g"})
		}
		return all
	}

	for name, tc := range map[string]struct {
		change map[string][]history.Stored
		want   string
	}{
		"Same":    {nil, ""},
		"Moved":   {map[string][]history.Stored{"source": stored("b"), "dead": stored("a")}, ""},
		"Lost":    {map[string][]history.Stored{"source": stored("b")}, "a in source: 0, want 1"},
		"Doubled": {map[string][]history.Stored{"dead": stored("a")}, "a in source: 2, want 1"},
		"Back":    {map[string][]history.Stored{"dead": stored("c")}, "c in source: 1, want none"},
		"Half":    {map[string][]history.Stored{"l.fifo": stored("2")}, "1 in l.fifo: 0, want 1"},
		"Order":   {map[string][]history.Stored{"l.fifo": stored("2", "1")}, "2 comes before 1"},
		"Queue":   {map[string][]history.Stored{"more": nil}, "the queue more: 1, want none"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			found := contents.Found{Messages: map[string][]history.Stored{"source": stored("a", "b"), "dead": nil, "l.fifo": stored("1", "2")}}
			maps.Copy(found.Messages, tc.change)
			if got := s.differs(found, states); !strings.Contains(got, tc.want) || tc.want == "" && got != "" {
				t.Errorf("differs() = %q, want %q", got, tc.want)
			}
		})
	}

	found := contents.Found{Messages: map[string][]history.Stored{"source": stored("a"), "dead": stored("b")}}
	if got := s.miscounted(map[string]int{"source": 2}, found); got != "" {
		t.Errorf("miscounted(correct count) = %q, want no finding", got)
	}
	if got := s.miscounted(map[string]int{"source": 1}, found); got != "source has 2 messages and counts 1" {
		t.Errorf(`miscounted(count too low) = %q, want "source has 2 messages and counts 1"`, got)
	}
}

// TestLossAtKillPointIsDetected kills a server in the middle of a script, and lets something
// else than the kill take a message away: the part must see it.
func TestLossAtKillPointIsDetected(t *testing.T) {
	t.Parallel()
	dir, err := filepath.EvalSymlinks(t.TempDir()) // the recorder needs the path that SQLite opens
	if err != nil {
		t.Fatal(err)
	}

	tor := &torture{
		settings: settings{Short: true},
		server:   serverBinary(t),
		dir:      dir,
		out:      io.Discard,
		report:   io.Discard,
		begun:    time.Now(),
		random:   rand.New(rand.NewPCG(1, 1)),
	}
	p, err := newKillPointTrial(t.Context(), tor)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = p.faults.Close() }()
	s := scripts()[0]
	b, err := p.prepare(t.Context(), &s)
	if err != nil {
		t.Fatal(err)
	}

	if _, reached, err := p.killOnce(t.Context(), &s, b, 10); err != nil || !reached || tor.hasViolations() {
		t.Fatalf("killOnce(intact data): reached %v, error %v, violations %q; want true, nil and none", reached, err, tor.violations)
	}

	server, client, err := p.serve(b.dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Kill()
	a := client.Call(t.Context(), "ReceiveMessage", wire.Args{"QueueUrl": wire.QueueURL("source")})
	if len(a.Messages) != 1 {
		t.Fatalf("ReceiveMessage() = %+v, want one message", a)
	}
	a = client.Call(t.Context(), "DeleteMessage", wire.Args{"QueueUrl": wire.QueueURL("source"), "ReceiptHandle": a.Messages[0].ReceiptHandle})
	if err := server.Stop(); err != nil || a.Outcome != history.Done {
		t.Fatalf("DeleteMessage() = %+v and Stop() = %v, want both to succeed", a, err)
	}

	if _, _, err := p.killOnce(t.Context(), &s, b, 10); err != nil {
		t.Fatal(err)
	}
	if len(tor.violations) != 1 || !strings.Contains(tor.violations[0], "source-0000 in source: 0, want 1") {
		t.Errorf("killOnce(missing message) reported %q, want only the loss of source-0000", tor.violations)
	}

	// A server that does not start is seen too.
	if err := errors.Join(os.RemoveAll(b.dir), powercut.Image{"queues.db": []byte("no database")}.Write(b.dir)); err != nil {
		t.Fatal(err)
	}
	tor.violations = nil
	if _, _, err := p.killOnce(t.Context(), &s, b, 10); err != nil || !tor.hasViolations() {
		t.Errorf("killOnce(corrupt %s) returned %v and reported %q, want nil and a violation", filepath.Join(b.dir, "queues.db"), err, tor.violations)
	}
}
