package main

import (
	"strings"
	"testing"
)

func TestSummarize(t *testing.T) {
	t.Parallel()
	const events = `{"Action":"start","Package":"a"}
{"Action":"output","Package":"a","Test":"TestGood","Output":"=== RUN   TestGood\n"}
{"Action":"output","Package":"a","Test":"TestGood","Output":"--- PASS: TestGood (0.00s)\n"}
{"Action":"pass","Package":"a","Test":"TestGood"}
{"Action":"output","Package":"a","Test":"TestAllowed","Output":"--- SKIP: TestAllowed (0.00s)\n"}
{"Action":"skip","Package":"a","Test":"TestAllowed"}
{"Action":"output","Package":"b","Test":"TestBad","Output":"=== RUN   TestBad\n"}
{"Action":"output","Package":"b","Test":"TestBad","Output":"    b_test.go:1: wrong\n"}
{"Action":"output","Package":"a","Output":"PASS\n"}
{"Action":"output","Package":"a","Output":"ok  \ta\t0.1s\n"}
{"Action":"pass","Package":"a"}
{"Action":"output","Package":"b","Test":"TestBad","Output":"--- FAIL: TestBad (0.00s)\n"}
{"Action":"fail","Package":"b","Test":"TestBad"}
{"Action":"output","Package":"b","Output":"FAIL\n"}
{"Action":"output","Package":"b","Output":"FAIL\tb\t0.1s\n"}
{"Action":"fail","Package":"b"}
{"Action":"output","Package":"c","Test":"TestSkipped","Output":"    c_test.go:1: why\n"}
{"Action":"skip","Package":"c","Test":"TestSkipped"}
{"Action":"output","Package":"c","Output":"ok  \tc\t0.1s\n"}
{"Action":"pass","Package":"c"}
{"Action":"output","Package":"d","Output":"?   \td\t[no test files]\n"}
{"Action":"skip","Package":"d"}
`
	allowed, err := readSkips("# a comment\n\na TestAllowed for a reason\n")
	if err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	r := &report{out: &out, maySkip: func(name string) bool { return allowed[name] }}
	err = r.read(strings.NewReader(events))
	if err == nil || err.Error() != "c TestSkipped was skipped, and .ci/skips does not have it" {
		t.Errorf("read(events) = %v, want only the error that c TestSkipped is missing from .ci/skips", err)
	}

	if got := strings.Join(r.failed, " "); got != "b" {
		t.Errorf("read(events) found failures in %q, want b", got)
	}

	const want = "ok  \ta\t0.1s\n" +
		"    b_test.go:1: wrong\n--- FAIL: TestBad (0.00s)\nFAIL\nFAIL\tb\t0.1s\n" +
		"    c_test.go:1: why\nFAIL\tc\t[1 skipped]\n" +
		"?   \td\t[no test files]\n"
	if out.String() != want {
		t.Errorf("read(events) printed:\n%swant:\n%s", out.String(), want)
	}
}

func TestRaceReportInAPassingTestIsPrinted(t *testing.T) {
	t.Parallel()
	const events = `{"Action":"output","Package":"a","Test":"TestGood","Output":"WARNING: DATA RACE\n"}
{"Action":"output","Package":"a","Test":"TestGood","Output":"Write at 0x1\n"}
{"Action":"pass","Package":"a","Test":"TestGood"}
{"Action":"fail","Package":"a"}
`
	var out strings.Builder
	r := &report{out: &out}
	if err := r.read(strings.NewReader(events)); err != nil {
		t.Fatal(err)
	}

	if want := "WARNING: DATA RACE\nWrite at 0x1\n"; out.String() != want {
		t.Errorf("read(events) printed %q, want %q", out.String(), want)
	}
}

func TestSkipsNeedAReason(t *testing.T) {
	t.Parallel()
	if _, err := readSkips("a TestAllowed\n"); err == nil {
		t.Error("readSkips(line without a reason) succeeded, want an error")
	}
}
