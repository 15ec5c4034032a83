package conformance

import (
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/smithy-go/document"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// localTimeout bounds each wait for an expected event in a local run. It allows for a busy machine.
const localTimeout = 3 * time.Minute

// UUIDPattern matches a message ID or request ID.
const UUIDPattern = `[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`

// Diff returns an error that shows the difference between got and want, or nil. It can compare the SDK's types,
// and treats empty and nil collections as equal. what names the value in the error.
func Diff[T any](what string, got, want T) error {
	options := cmp.Options{cmpopts.EquateEmpty(), cmpopts.IgnoreTypes(document.NoSerde{})}
	diff := cmp.Diff(want, got, options)
	if diff == "" {
		return nil
	}

	if *remoteFlag {
		var whole wholeValues
		cmp.Equal(want, got, options, cmp.Reporter(&whole))
		return fmt.Errorf("%s (-want +got):\n%.32000s", what, &whole.text)
	}
	return fmt.Errorf("%s (-want +got):\n%.4000s", what, diff)
}

// wholeValues is a [cmp.Reporter] that shows each different value in one piece. [cmp.Diff] omits parts of long
// strings, and splits them anywhere, so the log of a remote run could keep pieces of a user's name.
type wholeValues struct {
	path cmp.Path
	text strings.Builder
}

func (w *wholeValues) PushStep(step cmp.PathStep) { w.path = append(w.path, step) }

func (w *wholeValues) PopStep() { w.path = w.path[:len(w.path)-1] }

func (w *wholeValues) Report(result cmp.Result) {
	if result.Equal() {
		return
	}
	want, got := w.path.Last().Values()
	fmt.Fprintf(&w.text, "%#v:\n- %s\n+ %s\n", w.path, formatValue(want), formatValue(got))
}

// formatValue uses JSON, because fmt would print the addresses of the SDK's strings.
func formatValue(value reflect.Value) string {
	if !value.IsValid() {
		return Absent
	}
	if value.Kind() == reflect.String {
		return strconv.Quote(value.String())
	}

	text, err := json.Marshal(value.Interface())
	if err != nil {
		return fmt.Sprint(value)
	}
	return string(text)
}

// WantEqual fails the case if [Diff] finds a difference.
func WantEqual[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if err := Diff(what, got, want); err != nil {
		t.Error(err)
	}
}

// WantMatch checks that the whole of got matches a regular expression.
func WantMatch(t *testing.T, what, got, pattern string) {
	t.Helper()
	if !regexp.MustCompile("^(?:" + pattern + ")$").MatchString(got) {
		t.Errorf("%s = %.1000q; want a match of %s", what, got, pattern)
	}
}

// WantSettled stops the case unless check returns nil. Use it for state that is eventually consistent on AWS. A
// remote run repeats check until the deadline, and a local run calls it once.
func (e *Env) WantSettled(t *testing.T, check func() error) {
	t.Helper()
	if e.Remote() {
		e.WantEventually(t, check)
	} else if err := check(); err != nil {
		t.Fatal(err)
	}
}

// WantEventually repeats check until it returns nil, and stops the case at the deadline. Use it for work that
// Queues also does in the background, such as a move task.
func (e *Env) WantEventually(t *testing.T, check func() error) {
	t.Helper()
	timeout, pause := localTimeout, 10*time.Millisecond
	if e.Remote() {
		timeout, pause = *waitFlag, 250*time.Millisecond
	}

	deadline := time.Now().Add(timeout)
	for err := check(); err != nil; err = check() {
		if time.Now().After(deadline) {
			t.Fatalf("after %v: %v", timeout, err)
		}
		time.Sleep(pause)
	}
}

// WantElapsed checks the time since start. In simulated time it may exceed want by 50 ms. In real time, want is
// only a lower bound.
func (e *Env) WantElapsed(t *testing.T, start time.Time, want time.Duration) {
	t.Helper()
	early, late := 5*time.Millisecond, localTimeout
	switch {
	case e.SimulatedTime():
		early, late = 0, 50*time.Millisecond
	case e.Remote():
		early = 500 * time.Millisecond
	}

	if got := time.Since(start); got < want-early || got > want+late {
		t.Errorf("%v elapsed; want %v", got, want)
	}
}
