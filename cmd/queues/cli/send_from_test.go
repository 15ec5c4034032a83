package cli_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/cmd/queues/cli"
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

func TestSendFromLoadsLongAttributesOfABinaryBody(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	line := `{"body":"AP8=","contentType":"bytes","largeBody":{"untyped":true},"attributes":{"a":"` + strings.Repeat("x", 100_000) + `"}}`
	w.run(piped(line), "send jobs --from -").wantExit(0)
	w.wantVisible("jobs", 1)
}

func TestByteOrderMarkIsNoPartOfALine(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "loaded", "sent")
	w.run(piped("\uFEFF"+`{"body":"a"}`+"\r\n"), "send loaded --from -").wantExit(0)
	w.wantLeft("loaded", "a:0")
	w.run(piped("\uFEFFa\r\n"), "send sent --lines").wantExit(0)
	w.wantLeft("sent", "a:0")
}

func TestSendReadsUTF16(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "loaded", "sent")
	inUTF16 := func(text string) string { return "\xFF\xFE" + strings.Join(strings.Split(text, ""), "\x00") + "\x00" }
	w.run(piped(""), "send loaded", "--from", w.writeFile(inUTF16(`{"body":"a"}`+"\r\n"))).wantExit(0)
	w.wantLeft("loaded", "a:0")
	w.run(piped(inUTF16("a\r\nb\r\n")), "send sent --lines").wantExit(0)
	w.wantLeft("sent", "a:0 b:0")
}

func TestSendFromReportsWhereItStopped(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	w.run(piped(`{"body":"a"}`+"\n"+`{"body":"cut`), "send jobs --from -").wantExit(1, "stopped after line 1, with 1 message sent.\nqueues: Line 2: It is not valid JSON", "--skip 1")
	w.run(piped(`{"body":"a"}`+"\n"+`{"body":"b"}`), "send jobs --from - --skip 1").wantExit(0, "Sent 1 message")
	w.run(piped(`{"body":"a"}`), "send jobs --from - --skip 2").wantExit(1, "the input has only 1 message")
	w.wantLeft("jobs", "a:0 b:0")
	w.run(piped(""), "create f.fifo").wantExit(0)
	w.run(piped(`{"body":"a"}`), "send f --from -").wantExit(1, "Did you mean f.fifo?")
	w.run(piped(`{"body":"a"}`), "send f.fifo --from -").wantExit(1, "Pass --group")
	w.run(piped(`{"body":"a"}`), "send f.fifo --from - --group g").wantExit(0)
}

func (f *fixture) writeFile(text string) (path string) {
	f.t.Helper()
	path = filepath.Join(f.t.TempDir(), "saved.jsonl")
	f.must(os.WriteFile(path, []byte(text), 0o600))
	return path
}

// paddedLines returns enough lines of about 1 KiB for several requests.
func paddedLines(n int) string {
	return strings.Repeat(`{"body":"`+strings.Repeat("x", 1000)+`"}`+"\n", n)
}

func TestSendFromRefusesABadFileBeforeItSendsAnything(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	for last, want := range map[string]string{
		`{"to":"ann","body":"Hello"}`:                     `Line 401: The field "to" is not`,
		`{"body":"` + strings.Repeat("x", 1<<20+1) + `"}`: "Line 401: The message has 1048577 bytes",
	} {
		path := w.writeFile(paddedLines(400) + last)
		w.run(piped(""), "send jobs", "--from", path).wantExit(1, "Nothing was sent", want)

		redirected, err := os.Open(path)
		w.must(err)
		w.run(cli.Env{In: redirected}, "send jobs --from -").wantExit(1, "Nothing was sent", want)
		w.must(redirected.Close())
	}
	w.wantVisible("jobs", 0)
}

func TestSendFromKeepsQueuesApart(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "a", "b", "all")
	path := w.writeFile(`{"queue":"a","body":"1"}` + "\n" + `{"queue":"b","body":"2"}` + "\n" + `{"queue":"a","body":"3"}`)

	w.run(piped(""), "send a", "--from", path).wantExit(1, "Nothing was sent", "Line 2: The message was saved from the queue b", "--merge")
	w.run(piped(`{"queue":"c","body":"1"}`), "send * --from -").wantExit(1, "There is no queue c")
	w.run(piped(`{"body":"1"}`), "send * --from -").wantExit(1, `no field "queue"`)
	w.run(typed(""), "send *", "--from", path).wantExit(0, "Sent 2 messages to a.", "Sent 1 message to b.")
	w.run(typed(""), "send all --merge", "--from", path).wantExit(0, "Sent 3 messages to all.")

	w.wantLeft("a", "1:0 3:0")
	w.wantLeft("b", "2:0")
	w.wantLeft("all", "1:0 2:0 3:0")
}

func TestSendFromReportsUnreadableLinesAndSendsTheOthers(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	path := w.writeFile(`{"body":"a"}` + "\n" + `{"messageId":"m","unreadable":"no key"}` + "\n" + `{"body":"b"}`)
	w.run(piped(""), "send jobs", "--from", path).wantExit(1, "Line 2 is left out", "do not load the file again")
	w.wantLeft("jobs", "a:0 b:0")
}

func TestSendFromSaysThatALostResponseMayHaveSentMessages(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	var sends atomic.Int32
	w.modify.Store(new(func(r *http.Response) {
		if r.Request.URL.Path == "/api/load" && !r.Request.URL.Query().Has("dryRun") && sends.Add(1) == 2 {
			panic(http.ErrAbortHandler)
		}
	}))

	p := w.run(piped(""), "send jobs", "--from", w.writeFile(paddedLines(400))).wantExit(1, "may have been sent too")
	confirmed := strings.Count(p.out.String(), "messageId")
	if want := fmt.Sprint("\nqueues: To continue, fix the cause, and then send the whole input again with --skip ", confirmed, "\n"); confirmed == 0 || !strings.Contains(p.err.String(), want) {
		t.Errorf("after %d confirmed messages the command printed\n%s\nwant %q in it", confirmed, &p.err, want)
	}
}

func TestSendFromStreamsALineBeyondTheLineLimit(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	w.run(piped(""), "create jobs --tag queues:max-size=20MiB").wantExit(0)
	long := `{"groupId":"g","body":"` + strings.Repeat("x", 14<<20) + `"}` + "\n"

	w.run(piped(""), "send jobs", "--from", w.writeFile(paddedLines(1)+long+"bad")).wantExit(1, "Nothing was sent", "Line 3")
	w.run(piped(paddedLines(1)+long+paddedLines(1)), "send jobs --from -").wantExit(0, "Sent 3 messages")
	w.run(piped(""), "show jobs 2 --json").wantExit(0, `"size":14680064`)
}

func TestSendFromContinuesExactlyAfterTheUpstreamRejectsAMessage(t *testing.T) {
	m := newMove(t, "jobs")
	m.add("jobs")
	m.aws.mustRun("update jobs --max-message-bytes 1024")
	file := m.writeFile(`{"body":"a"}` + "\n" + `{"body":"` + strings.Repeat("x", 2000) + `"}` + "\n" + `{"body":"c"}` + "\n")

	m.run(piped(""), "send jobs", "--from", file).wantExit(1, "stopped after line 1, with 1 message sent", "Line 2: ", "--skip 1")
	m.aws.wantVisible("jobs", 1)

	m.aws.mustRun("update jobs --max-message-bytes 4096")
	m.run(piped(""), "send jobs --skip 1", "--from", file).wantExit(0, "Sent 2 messages")
	m.aws.wantVisible("jobs", 3)
}
