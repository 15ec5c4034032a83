package integration

import (
	"maps"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// fact is one documented behaviour of SQS, as a test of this server.
type fact struct {
	// action is the action that a reader looks the fact up under; AnyAction
	// for what holds for all of them.
	action string
	// name says the behaviour, in TitleCase.
	name string
	// in is the protocol that the fact is about; zero means both.
	in wireName
	// run checks it. It is called once for each protocol, in a bubble.
	run func(t *testing.T, e *env)
}

// anyAction groups the facts that are not about one action.
const anyAction = "AnyAction"

// wireName names a protocol as test names do.
type wireName string

const (
	onlyJSON  wireName = "JSON"
	onlyQuery wireName = "Query"
)

// runFacts runs facts as subtests named ACTION/NAME/Bubble/PROTOCOL. The
// report of compatibility reads those names, so a fact is counted by being
// here and by nothing else.
func runFacts(t *testing.T, facts []fact) {
	t.Helper()
	t.Parallel()
	seen := map[string]bool{}
	for i, f := range facts {
		path := f.action + "/" + f.name
		if seen[path] {
			t.Errorf("%s is there twice", path)
		}
		seen[path] = true
		in := wires
		switch {
		case f.in != "":
			in = wiresNamed(t, f.in)
		case testing.Short(): // the protocols take turns
			in = wires[i%len(wires):][:1]
		}
		t.Run(path, func(t *testing.T) { eachWire(t, []place{inBubble}, in, f.run) })
	}
}

// wiresNamed gives the protocol of a name.
func wiresNamed(t *testing.T, name wireName) []wire {
	t.Helper()
	for _, w := range wires {
		if w.name == string(name) {
			return []wire{w}
		}
	}
	t.Fatalf("no protocol is called %q", name)
	return nil
}

// answers is the fact that a call is answered with exactly a JSON body and
// exactly an XML result; an empty result means that the answer has none.
func answers(action, name string, in args, jsonBody, xmlResult string) fact {
	return fact{action, name, "", func(t *testing.T, e *env) {
		e.call(t, action, e.world(t, action, in)).wantOK(t).wantAnswer(t, e, action, jsonBody, xmlResult)
	}}
}

// entryFails is the fact that one entry of a batch fails by itself, with a code
// and a text, beside one that goes well.
func entryFails(action, name string, bad args, code, text string) fact {
	return fact{action, name, "", func(t *testing.T, e *env) {
		with := maps.Clone(bad)
		with["Id"] = "bad"
		good := batches[action]("good", "%HANDLE")
		in := e.world(t, action, args{"Entries": list{good, with}})
		ok, failed := e.call(t, action, in).batch(t, e, action)
		if diff := cmp.Diff([]string{"good"}, ok); diff != "" {
			t.Errorf("successful (-want +got):\n%s", diff)
		}
		if len(failed) == 1 && text == anyText && failed[0].Message != "" {
			failed[0].Message = anyText
		}
		wantEntries(t, failed, batchEntry{"bad", code, text, true})
	}}
}
