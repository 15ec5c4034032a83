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
	// run checks it. It is called once for each place and protocol.
	run func(t *testing.T, e *env)
	// report is the number of a bug report that the fact tests; empty for none.
	report string
	// onBinary runs it against the binary too.
	onBinary bool
	// timeless says that it neither waits nor reads the clock, and stays in its own account.
	// With -short it shares a server, since starting one costs more than the fact.
	timeless bool
}

// anyAction groups the facts that are not about one action.
const anyAction = "AnyAction"

// wireName names a protocol as test names do.
type wireName string

const (
	onlyJSON  wireName = "JSON"
	onlyQuery wireName = "Query"
)

// about returns the fact filed under another action, or under all.
func (f fact) about(action, name string) fact {
	f.action = action
	f.name = name
	return f
}

// only returns the fact for one protocol alone.
func (f fact) only(in wireName) fact {
	f.in = in
	return f
}

// reportedAs returns the fact as the test of a bug report. See reportsOnFacts.
func (f fact) reportedAs(id string) fact {
	f.report = id
	return f
}

// alsoOnBinary returns a fact that runs against the binary too. It must not sleep.
func (f fact) alsoOnBinary() fact {
	f.onBinary = true
	return f
}

// places returns where the fact runs.
func (f fact) places() []place {
	switch {
	case f.onBinary:
		return places()
	case f.timeless && mayShareServer():
		return []place{inShared}
	}
	return []place{inBubble}
}

// waiting returns a fact that needs the time of a bubble after all.
func (f fact) waiting() fact {
	f.timeless = false
	return f
}

// runFacts runs facts as subtests named ACTION/NAME/PLACE/PROTOCOL. The
// report of compatibility reads those names, so a fact is counted by being
// here and by nothing else.
func runFacts(t *testing.T, facts []fact) {
	t.Helper()
	t.Parallel()
	seen := map[string]bool{}
	for _, f := range facts {
		path := f.action + "/" + f.name
		if seen[path] {
			t.Errorf("%s is there twice", path)
		}
		seen[path] = true
		t.Run(path, func(t *testing.T) {
			if f.report != "" {
				t.Attr("report", reportOnFact(t, f.report))
			}
			in := wiresInTurn(t)
			switch {
			case f.in != "":
				in = wiresNamed(t, f.in)
			case f.onBinary:
				in = wires
			}
			eachWire(t, f.places(), in, f.run)
		})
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
	return fact{action: action, name: name, timeless: true, run: func(t *testing.T, e *env) {
		e.call(t, action, e.world(t, action, in)).wantOK(t).wantAnswer(t, e, action, jsonBody, xmlResult)
	}}
}

// entryFails is the fact that one entry of a batch fails by itself, with a code
// and a text, beside one that goes well.
func entryFails(action, name string, bad args, code, text string) fact {
	return fact{action: action, name: name, timeless: true, run: func(t *testing.T, e *env) {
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
		wantEntries(t, failed, batchEntry{ID: "bad", Code: code, Message: text, SenderFault: true})
	}}
}
