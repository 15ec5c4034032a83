package queuefile

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/base/configfile"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func sample(name string) []byte { return must(os.ReadFile(filepath.Join("testdata", name))) }

func TestParseReportsAllErrors(t *testing.T) {
	mark := regexp.MustCompile(` # (\d+) (.*)`)
	for _, name := range []string{"wrong.yaml", "unfit.yaml", "unfit-topics.yaml"} {
		want := "^"
		for i, line := range strings.Split(string(sample(name)), "\n") {
			if m := mark.FindStringSubmatch(line); m != nil {
				want += fmt.Sprintf("%s:%d:%s: .*%s.*\n", name, i+1, m[1], regexp.QuoteMeta(m[2]))
			}
		}

		_, err := Parse(name, sample(name))
		if got := fmt.Sprintln(err); !regexp.MustCompile(want+"$").MatchString(got) || strings.Contains(got, "hunter2") {
			t.Errorf("Parse(%s) returned the errors\n%swant no secret, and a match for\n%s", name, got, want)
		}
	}
}

func TestUnreadableFiles(t *testing.T) {
	bomb := "queues:\n a:\n  policy:\n   x0: &x0 " + strings.Repeat("x", 10_000)
	for i := range 30 {
		bomb += fmt.Sprintf("\n   x%d: &x%[1]d [*x%d, *x%[2]d]", i+1, i)
	}

	for _, c := range [][2]string{
		{"", "f:1:1: the file is empty"},
		{"queues:\n", "must be a mapping"},
		{"queues:\n\ta: {}", "f:2:1: this is not YAML"},
		{"queues: {}\n---\nqueues: {}", "f:2:1: a second document"},
		{"owner: *hunter2", "f:1:8: this is not YAML: an alias"},
		{"queues: &a {<<: *a}", "nested too deeply"},
		{bomb, "too large"},
		{strings.Repeat(" ", MaxBytes+1), "larger than"},
	} {
		if _, err := Parse("f", []byte(c[0])); !strings.Contains(fmt.Sprint(err), c[1]) {
			t.Errorf("Parse(%.40q) = %v, want an error containing %q", c[0], err, c[1])
		}
	}
}

func TestParsePreservesValues(t *testing.T) {
	f := must(Parse("f", sample("full.yaml")))
	all := f.Entries(engine.Namespace{})
	charge := f.FunctionEntries(engine.Namespace{})[0].EventSource()
	dead := all[1].Attributes
	got := fmt.Sprintln(all[0].Name, all[3].Name, all[0].Tags["version"], dead["MessageRetentionPeriod"], dead["DelaySeconds"], charge.RequestTimeout)
	if want := "{{000000000000 us-east-1} orders} {{111111111111 eu-west-1} orders} 1.10 1209600 0 1.5s\n"; got != want {
		t.Errorf("the parsed names, tag, attributes and timeout are %q, want %q", got, want)
	}
	if diff := cmp.Diff(all[2].Functions["charge"], FromEventSource(charge)); diff != "" {
		t.Errorf("FromEventSource(charge) (-want +got):\n%s", diff)
	}
}

func TestSecretsComeFromVariablesAndFiles(t *testing.T) {
	dir := t.TempDir()
	read := func(s Secret) (string, error) { return s.Read(dir) }
	f := must(Parse("f", []byte("queues: {a: {consumer: {url: {env: HOOK_URL}, headers: {Key: {file: key}}}}}")))
	if got := fmt.Sprint(f.Resolve(read)); !strings.Contains(got, "HOOK_URL is empty or not set") || !strings.Contains(got, "no such file") {
		t.Errorf("Resolve() = %s, want errors for the unset variable and the missing file", got)
	}

	t.Setenv("HOOK_URL", "https://example.com/a")
	if err := errors.Join(os.WriteFile(filepath.Join(dir, "key"), []byte("hunter2\n"), 0o600), f.Resolve(read)); err != nil {
		t.Fatal(err)
	}
	if c := f.Queues["a"].Subscription.AsChange(); *c.Endpoint != "https://example.com/a" || c.Headers["Key"] != "hunter2" {
		t.Errorf("Resolve() set the endpoint %s and the headers %q, want https://example.com/a and Key: hunter2", *c.Endpoint, c.Headers)
	}
}

func TestPrograms(t *testing.T) {
	parse := func(function string) (*File, error) {
		return Parse("f", []byte("queues: {a: {functions: {f: {"+function+"}}}}"))
	}
	for function, want := range map[string]string{
		"handler: a.b, command: [c]":            "not both",
		"command: [c], runtime: node":           "runtime needs a handler",
		"environment: {A: b}":                   "need a handler or a command",
		"handler: a.b, environment: {A=B: c}":   "the name of a variable",
		"command: go run .":                     "must be a list",
		"handler: a.b, environment: {PORT: 80}": "<nil>",
	} {
		if _, err := parse(function); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", function, err, want)
		}
	}

	f := must(parse("command: [run, hunter2], environment: {KEY: hunter2}, batchSize: 2"))
	f.DropPrograms()
	if got := string(must(Marshal(f))); strings.Contains(got, "hunter2") || !strings.Contains(got, "batchSize") {
		t.Errorf("want the function without its program in\n%s", got)
	}
}

func TestFunctionsWithoutAQueue(t *testing.T) {
	f := must(Parse("f", []byte(`
region: eu-west-1
functions: {resize: {command: [hunter2], timeout: 1m}}
namespaces: [{account: "111111111111", functions: {mail: }}]`)))
	all := f.FunctionEntries(engine.Namespace{Account: "000000000000"})
	got := fmt.Sprintln(all[0].Name, all[0].Queue, all[0].EventSource().RequestTimeout, all[1].Name, all[1].Queue)
	if want := "resize {{000000000000 eu-west-1} } 1m0s mail {{111111111111 eu-west-1} }\n"; got != want {
		t.Errorf("FunctionEntries() has the names, queues and timeout %q, want %q", got, want)
	}

	f.DropPrograms()
	if f.Functions["resize"].CanRun() {
		t.Error("CanRun() after DropPrograms = true, want false")
	}

	for text, want := range map[string]string{
		"functions: {f: {batchSize: 1}}":                      `unknown key "batchSize"`,
		"{functions: {f: }, queues: {a: {functions: {f: }}}}": "unique name",
	} {
		if _, err := Parse("f", []byte(text)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func TestExamplesOfTheGuide(t *testing.T) {
	guide := must(os.ReadFile("../../cmd/queues/docs/develop/config-file.md"))
	examples := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllSubmatch(guide, -1)
	if len(examples) == 0 {
		t.Error("the guide has no example")
	}
	for _, m := range examples {
		if _, err := Parse("example", m[1]); err != nil {
			t.Errorf("Parse() = %v, want no error for the example\n%s", err, m[1])
		}
	}
}

// Every mistake has a place, and what is read survives being written.
func FuzzParse(f *testing.F) {
	for _, name := range []string{"full.yaml", "wrong.yaml", "unfit.yaml", "topics.yaml", "unfit-topics.yaml"} {
		f.Add(sample(name))
	}
	f.Add([]byte(`queues: {"null": {tags: {"<<": "true", 1: "~", a: " b"}, functions: {f: {filters: ['{"body":[1e2,-0,"1",99999999999999999999]}']}}}}`))
	f.Add([]byte(`queues: {a: {policy: '{"Statement":{"Effect":"Deny","Principal":"*","Action":"*","Resource":[1e999,"1e999"]}}'}}`))

	f.Fuzz(func(t *testing.T, data []byte) {
		file, err := Parse("f", data)
		if err != nil {
			if ps, _ := errors.AsType[configfile.Problems](err); len(ps) == 0 || ps[0].Line < 1 || ps[0].Column < 1 {
				t.Fatalf("Parse(%q) = %v, want an error with a line and a column", data, err)
			}
			return
		}

		written := must(Marshal(file))
		if again, err := Parse("f", written); err != nil || !bytes.Equal(encode(file), encode(again)) {
			t.Fatalf("Parse(Marshal(file)) = %s, %v; want %s\nMarshal wrote:\n%s", encode(again), err, encode(file), written)
		}
	})
}

func TestFieldNamesOfTheAPIsGetSuggestions(t *testing.T) {
	t.Parallel()
	for queue, want := range map[string]string{
		"subscription: {}":                           "consumer",
		"consumer: {retryDelaySeconds: 1}":           "retryDelay",
		"consumer: {requestTimeoutSeconds: 1}":       "timeout",
		"consumer: {endpoint: a}":                    "url",
		"functions: {f: {requestTimeoutSeconds: 1}}": "timeout",
		"functions: {f: {batchTimeoutSeconds: 1}}":   "batchTimeout",
	} {
		_, err := Parse("f", []byte("queues: {q: {"+queue+"}}"))
		if err == nil || !strings.Contains(err.Error(), "did you mean "+want+"?") {
			t.Errorf("%s: got %v, want the suggestion %s", queue, err, want)
		}
	}
}

func TestInvalidConsumerURLIsReportedAtItsKey(t *testing.T) {
	t.Parallel()
	_, err := Parse("f", []byte("queues:\n  q:\n    consumer:\n      batchSize: 1\n      url: ''"))
	if err == nil || !strings.HasPrefix(err.Error(), "f:5:") || !strings.Contains(err.Error(), "url must be") {
		t.Errorf("Parse() = %v, want an error about url in line 5", err)
	}
}
