package cli_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"queues/cmd/queues/server"
)

// savedLine has the fields of a saved message that these tests check.
type savedLine struct {
	Queue        string
	Body         string
	Attributes   map[string]string
	ReceiveCount int
}

func wantSavedLines(t *testing.T, path string, want ...savedLine) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	var got []savedLine
	for line := range strings.Lines(string(text)) {
		var m savedLine
		if err := json.Unmarshal([]byte(line), &m); err != nil {
			t.Fatalf("%s has the line %q, want JSON: %v", path, line, err)
		}
		got = append(got, m)
	}
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("%s differs (-want +got):\n%s", path, diff)
	}
}

func TestShowSavesWithoutReceiving(t *testing.T) {
	t.Parallel()
	w := withOrdersInSeveralQueues(t)
	dir := t.TempDir()
	first := savedLine{Body: `{"order":4711,"customer":"c7"}`, Attributes: map[string]string{"shop": "us"}}
	second := savedLine{Body: `{"order":12,"customer":"c8"}`}

	// The second file would show a receive that the first had counted.
	for _, name := range []string{"first", "again"} {
		w.run(typed(""), "show orders", "--save", filepath.Join(dir, name)).wantExit(0, "Saved 2 messages")
		wantSavedLines(t, filepath.Join(dir, name), first, second)
	}
	w.wantVisible("orders", 2)

	w.run(typed(""), "show orders 2", "--save", filepath.Join(dir, "one")).wantExit(0, "Saved 1 message")
	wantSavedLines(t, filepath.Join(dir, "one"), second)
	w.run(typed(""), "show orders 3", "--save", filepath.Join(dir, "none")).wantExit(1)

	w.run(typed(""), "show billing", "--save", filepath.Join(dir, "first")).wantExit(1, "already exists")
	wantSavedLines(t, filepath.Join(dir, "first"), first, second)
}

func TestSavedPatternNamesEachQueue(t *testing.T) {
	t.Parallel()
	w := withOrdersInSeveralQueues(t)
	path := filepath.Join(t.TempDir(), "c7.jsonl")

	w.run(typed(""), "show * --where customer=c7", "--save", path).wantExit(0, "Saved 3 messages", "queues send '*' --from")
	wantSavedLines(t, path,
		savedLine{Queue: "billing", Body: envelopedC7Order},
		savedLine{Queue: "orders", Body: `{"order":4711,"customer":"c7"}`, Attributes: map[string]string{"shop": "us"}},
		savedLine{Queue: "orders-eu", Body: `{"order":13,"customer":"c7"}`})
}

func TestSaveFailsIfItsFilterCannotSearchABody(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "small")
	w.run(piped(""), "create large --tag queues:max-size=4MiB").wantExit(0)
	large := fmt.Sprintf(`{"customer":"c7","note":%q}`, strings.Repeat("x", 2<<20))
	w.run(piped(large), "send large").wantExit(0)
	w.send("small", `{"customer":"c7"}`)
	dir := t.TempDir()

	w.run(typed(""), "show * --where customer=c7").wantExit(0, "Not searched: 1 message of large", "1 match")
	w.run(typed(""), "show * --where customer=c7", "--save", filepath.Join(dir, "some")).wantExit(1, "1 message of large", "may be incomplete")
	wantSavedLines(t, filepath.Join(dir, "some"), savedLine{Queue: "small", Body: `{"customer":"c7"}`})

	w.run(typed(""), "show l*", "--save", filepath.Join(dir, "all")).wantExit(0)
	wantSavedLines(t, filepath.Join(dir, "all"), savedLine{Queue: "large", Body: large})
}

func TestSavePrintsACommandThatLoadsIntoTheSameQueue(t *testing.T) {
	t.Parallel()
	for name, command := range map[string]string{
		"Show":    "show orders",
		"Purge":   "purge orders --yes",
		"Delete":  "delete orders --yes",
		"Erasure": "purge ord* --where customer=c7 --yes",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const flags = " --region eu-west-1 --account 111111111111"
			w := newFixture(t, server.Config{})
			w.mustRun("create orders"+flags, "send orders "+ofCustomer+flags)
			path := filepath.Join(t.TempDir(), "my orders.jsonl")
			queue := "orders"
			if name == "Erasure" {
				queue = "'*'"
			}

			w.run(piped(""), command+flags, "--save", path).wantExit(0, "queues send "+queue+" --from '"+path+"'"+flags+" --server "+w.proxy.URL)
		})
	}
}

func TestSavedFileAppearsOnlyWhenItIsComplete(t *testing.T) {
	t.Parallel()
	w := withOrdersInSeveralQueues(t)
	dir := t.TempDir()
	path := filepath.Join(dir, "orders.jsonl")
	w.modify.Store(new(func(r *http.Response) {
		if _, err := os.Stat(path); err == nil && strings.HasSuffix(r.Request.URL.Path, ".jsonl") {
			t.Errorf("%s exists during the export, want it only afterwards", path)
		}
	}))

	w.run(piped(""), "show orders", "--save", path).wantExit(0)

	if files, err := os.ReadDir(dir); err != nil || len(files) != 1 {
		t.Errorf("the directory has %v, %v; want only the saved file", files, err)
	}
}
