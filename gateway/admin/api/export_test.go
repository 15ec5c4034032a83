package api_test

import (
	"context"
	"encoding/csv"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"queues/engine"
)

const exportPath = "/api/queues/q/messages.jsonl"

func TestExportFormats(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	if got := e.get(exportPath).Body.String(); got != "" {
		t.Errorf("the export of an empty queue = %q, want an empty file", got)
	}

	_, err := e.store.Send(t.Context(), engine.SendParams{
		Queue: e.open("q", engine.ActionFind).ID,
		Messages: []engine.NewMessage{
			{Message: engine.Message{
				ID:     engine.MessageID{1},
				Body:   "<a n=\"1.10\">\nä</a>",
				Sender: "AIDA",
				Trace:  "Root=1",
				Group:  "@g",
				Attributes: []engine.Attribute{
					{Name: "s", Type: "String", Value: []byte("text")}, {Name: "b", Type: "Binary", Value: []byte{0, 255}},
				},
			}},
			{Message: engine.Message{ID: engine.MessageID{2}, Body: "=1+1"}},
		},
	})
	e.must(err)

	for file, got := range map[string]response{"export.jsonl": e.get(exportPath), "export.csv": e.do("GET", exportPath, nil, "Accept", "text/csv")} {
		want, err := os.ReadFile("testdata/" + file)
		e.must(err)
		if got.Body.String() != string(want) {
			t.Errorf("%s: want\n%s\ngot\n%s", file, want, got.Body)
		}
	}
	e.get(exportPath+"?find=1%2B1").wantFields("body", "=1+1")
	e.wantLogged("exported 2 messages, whole: true")
}

func TestCSVRunsNoFormulas(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	bodies := []string{"=cmd()", "+1", "-1", "@SUM(A1)", "\t=1", "\r=1", " =1", "'quoted", `=1","=2`}
	e.send("q", bodies...)

	rows, err := csv.NewReader(e.get(exportPath + "?format=csv").Body).ReadAll()
	e.must(err)
	for i, body := range bodies {
		if got := rows[i+1][slices.Index(rows[0], "body")]; got != "'"+body {
			t.Errorf("want an apostrophe before %q, got %q", body, got)
		}
	}
}

// laterPeeks calls a function before each peek that continues another.
type laterPeeks struct {
	engine.Store
	before func() error
}

func (l laterPeeks) Peek(ctx context.Context, p engine.PeekParams) (engine.PeekResult, error) {
	if p.After != 0 {
		if err := l.before(); err != nil {
			return engine.PeekResult{}, err
		}
	}
	return l.Store.Peek(ctx, p)
}

// longExport has a queue of 300 messages with a body of some bytes each.
func longExport(t *testing.T, bytes int, between func(*env) error) (e *env) {
	e = setup{store: func(model engine.Store, _ engine.Clock, _ *engine.Wakeups) engine.Store {
		return laterPeeks{model, func() error { return between(e) }}
	}}.start(t)
	e.create("q")
	e.send("q", slices.Repeat([]string{strings.Repeat("x", bytes)}, 300)...)
	return e
}

func TestWhatArrivesDuringAnExportIsNotDeletedAfterIt(t *testing.T) {
	t.Parallel()
	e := longExport(t, 10_000, func(e *env) error {
		e.send("q", "late")
		return nil
	})
	file := e.get(exportPath)
	if got := strings.Count(file.Body.String(), "\n"); got != 300 {
		t.Errorf("the export has %d lines, want 300", got)
	}
	e.do("POST", "/api/queues/q/delete", map[string]any{"all": true, "dryRun": true, "until": file.Header().Get("Queues-Until")}).wantFields("count", 300)
}

func TestTruncatedExportIsDetectable(t *testing.T) {
	t.Parallel()
	e := longExport(t, 10_000, func(*env) error { return &engine.Error{Code: engine.Unavailable} })
	server := httptest.NewServer(e.server)
	defer server.Close()

	res, err := http.Get(server.URL + exportPath)
	e.must(err)
	defer res.Body.Close()
	file, err := io.ReadAll(res.Body)
	if err == nil || len(file) < 1<<20 || !strings.HasSuffix(string(file), "MESSAGES ARE MISSING") {
		t.Errorf("want a part, a last line that says so and an error, got %d bytes and %v", len(file), err)
	}
}

func TestExportsAreBounded(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		goOn := make(chan error)
		e := longExport(t, 1, func(*env) error { return <-goOn })
		for range 4 {
			go e.do("GET", exportPath, nil)
		}
		synctest.Wait()
		e.do("GET", exportPath, nil).wantError(429, "throttled")
		close(goOn)
		synctest.Wait()
		e.get(exportPath)
	})
}
