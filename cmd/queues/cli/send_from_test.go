package cli_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/cmd/queues/server"
	"queues/gateway/admin/apitypes"
)

// kept is what a load keeps of a saved message.
type kept struct {
	apitypes.Content
	GroupID     string
	TraceHeader string
	LargeBody   struct{ Untyped bool }
}

func (f *fixture) keptOf(lines string) (all []kept) {
	f.t.Helper()
	for line := range strings.Lines(lines) {
		var m kept
		f.must(json.Unmarshal([]byte(line), &m))
		all = append(all, m)
	}
	return all
}

// The queue still remembers the deduplication ids of what it has purged.
func TestSendFromRestoresSavedMessages(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	w.run(piped(""), "create jobs.fifo --content-based-dedup --tag queues:max-size=2MiB").wantExit(0)
	const attributes = `"attributes":{"AWS.SNS.SMS.SenderID":"shop","b":"AP8=","n":"7"},"attributeTypes":{"AWS.SNS.SMS.SenderID":"String","b":"Binary.x","n":"Number"}`
	large := strings.Repeat("x", 1<<20)
	lines := strings.Repeat(`{"body":"same \"é\"\n","contentType":"text","groupId":"a","dedupId":"same",`+attributes+"}\n", 7)
	for _, content := range []string{
		`"contentType":"bytes","body":"AP8A"`,
		`"contentType":"bytes","body":"AP8A","largeBody":{"untyped":true}`,
		`"contentType":"bytes","body":"` + base64.StdEncoding.EncodeToString([]byte(large+"x")) + `"`,
		`"contentType":"text","body":"` + large + `\t"`,
		`"contentType":"json","body":"\"` + large + `\""`,
		`"contentType":"json","body":"[]"`,
	} {
		lines += `{` + content + `,"groupId":"b","traceHeader":"Root=1",` + attributes + "}\n"
	}
	lines += `{"body":"not JSON","contentType":"text","attributes":{"queues.contentType":"json"},"groupId":"b"}` + "\n"
	want := w.keptOf(lines)

	w.run(piped(lines), "send jobs.fifo --from -").wantExit(0, "Sent 14 messages")
	for _, file := range []string{filepath.Join(t.TempDir(), "first"), filepath.Join(t.TempDir(), "second")} {
		w.run(piped(""), "purge jobs.fifo --yes", "--save", file).wantExit(0)
		saved, err := os.ReadFile(file)
		w.must(err)
		if diff := cmp.Diff(want, w.keptOf(string(saved))); diff != "" {
			t.Fatalf("saved (-want +got):\n%.2000s", diff)
		}
		w.run(typed(""), "send jobs.fifo --from "+file).wantExit(0, "Sent 14 messages to jobs.fifo.", "They are new messages")
	}
}

// The writer may be "queues receive --delete", which has the only copy.
func TestSendFromFlushesBeforeWaitingForInput(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	env := piped("")
	in, writer := io.Pipe()
	env.In = in
	p := w.run(env, "send jobs --from -")
	fmt.Fprint(writer, `{"body":"a"}`+"\n\n")
	p.out.Wait(t, "messageId")
	w.must(writer.Close())
	p.wantExit(0, "Sent 1 message")
}

func TestSendFromWithAttributesInHeaders(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	const line = `{"body":"AP8=","contentType":"bytes","largeBody":{"untyped":true},"attributes":{"a":"%s"}}`
	w.run(piped(fmt.Sprintf(line, `\u007f`)), "send jobs --from -").wantExit(0)
	w.run(piped(fmt.Sprintf(line, strings.Repeat("x", 16_300))), "send jobs --from -").wantExit(0)
	w.run(piped(fmt.Sprintf(line, strings.Repeat("x", 16_400))), "send jobs --from -").wantExit(1, "attributes of a binary or large body")
}

func TestByteOrderMarkIsNoPartOfALine(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "loaded", "sent")
	w.run(piped("\uFEFF"+`{"body":"a"}`+"\r\n"), "send loaded --from -").wantExit(0)
	w.wantLeft("loaded", "a:0")
	w.run(piped("\uFEFFa\r\n"), "send sent --lines").wantExit(0)
	w.wantLeft("sent", "a:0")
}

func TestSendFromReportsWhereItStopped(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	w.run(piped(`{"body":"a"}`+"\n"+`{"body":"cut`), "send jobs --from -").wantExit(1, "stopped after line 1, with 1 message sent.\nqueues: Line 2: it is not a message")
	w.wantLeft("jobs", "a:0")
	w.run(piped(""), "create f.fifo").wantExit(0)
	w.run(piped(`{"body":"a"}`), "send f --from -").wantExit(1, "Did you mean f.fifo?")
	w.run(piped(`{"body":"a"}`), "send f.fifo --from -").wantExit(1, "Pass --group")
	w.run(piped(`{"body":"a"}`), "send f.fifo --from - --group g").wantExit(0)
}
