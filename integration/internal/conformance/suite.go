package conformance

import (
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"queues/cmd/queues/server"
	"queues/integration/internal/testserver"
)

// Protocol is a wire protocol. SQS speaks both, and SNS only Query.
type Protocol string

// The protocols.
const (
	JSON  Protocol = "JSON"
	Query Protocol = "Query"
)

// AnyAction groups the cases that belong to no single action.
const AnyAction = "AnyAction"

// Suite runs cases as parallel subtests named CASE/PROTOCOL. Its options return a changed copy, so they can apply
// to one case or to many.
//
// Without options, a case runs in real time on a shared server with production's rules, and must not sleep.
type Suite struct {
	t             *testing.T
	service       string
	action        string
	protocols     []Protocol
	simulatedTime bool
	onBinary      bool
	config        *server.Config
	bugKind       BugKind
	requiredBy    string
}

// SQS returns a suite whose cases the report counts under an SQS action. It makes t parallel.
func SQS(t *testing.T, action string) Suite {
	t.Parallel()
	return Suite{t: t, service: "sqs", action: action, protocols: []Protocol{JSON, Query}}
}

// SNS returns a suite whose cases the report counts under an SNS action. It makes t parallel.
func SNS(t *testing.T, action string) Suite {
	t.Parallel()
	return Suite{t: t, service: "sns", action: action, protocols: []Protocol{Query}}
}

// Action counts the cases under another action.
func (s Suite) Action(action string) Suite {
	s.action = action
	return s
}

// Only restricts the cases to one protocol.
func (s Suite) Only(protocol Protocol) Suite {
	s.protocols = []Protocol{protocol}
	return s
}

// SimulatedTime gives each case its own server in a [testing/synctest] bubble, where time is exact and
// [time.Sleep] returns at once. A remote run uses real time, so a portable case may wait only for seconds.
func (s Suite) SimulatedTime() Suite {
	s.simulatedTime = true
	return s
}

// AlsoOnBinary repeats each case in real time against "queues dev" in its own process, or against two nodes on
// PostgreSQL. With -short, the repeat uses only the first protocol.
func (s Suite) AlsoOnBinary() Suite {
	s.onBinary = true
	return s
}

// WithServer gives each case its own server with this configuration. See [Env.StartServer].
func (s Suite) WithServer(config server.Config) Suite {
	s.config = &config
	return s
}

// BugReport marks the cases as regression tests for bugs that users met elsewhere.
func (s Suite) BugReport(kind BugKind) Suite {
	s.bugKind = kind
	return s
}

// RequiredBy names real clients that break without the cases' behavior.
func (s Suite) RequiredBy(clients string) Suite {
	s.requiredBy = clients
	return s
}

// Local runs a case that works only against Queues, for example because it needs our clock, our flags, an empty
// account or a second account.
func (s Suite) Local(name string, evidence Evidence, body func(*testing.T, *Env)) {
	s.t.Helper()
	s.run(testCase{name: name, evidence: evidence, counted: true, body: body})
}

// Portable runs a case that works against any endpoint. Its requests must pass the guard in local runs too, so
// that make test finds a case that would be unsafe on AWS.
func (s Suite) Portable(name string, evidence Evidence, body func(*testing.T, *Env)) {
	s.t.Helper()
	if s.config != nil {
		s.t.Fatalf("%s cannot be portable, because it configures the server", name)
	}
	s.run(testCase{name: name, evidence: evidence, counted: true, portable: true, body: body})
}

// Run runs a local test that makes no claim about AWS, such as the test of a known difference. The report does not
// count it as a conformance case.
func (s Suite) Run(name string, body func(*testing.T, *Env)) {
	s.t.Helper()
	s.run(testCase{name: name, body: body})
}

type testCase struct {
	name     string
	evidence Evidence
	counted  bool
	portable bool
	body     func(*testing.T, *Env)
}

func (s Suite) run(c testCase) {
	s.t.Helper()
	if *remoteFlag && !c.portable {
		return
	}
	if *awsTestsFlag && len(c.evidence.awsTests) == 0 {
		return
	}

	s.t.Run(c.name, func(t *testing.T) {
		// Package testing appends a number to a repeated name.
		if t.Name() != s.t.Name()+"/"+c.name || strings.Contains(c.name, "/") {
			t.Fatalf("the name %q is repeated, or has a space or a slash", c.name)
		}
		t.Parallel()
		s.describe(t, c)

		for _, protocol := range s.protocols {
			t.Run(string(protocol), func(t *testing.T) {
				t.Parallel()
				s.withEndpoint(t, func(t *testing.T, at *endpoint) { c.body(t, newEnv(t, at, s.service, protocol, c)) })
			})
		}
		if s.onBinary && !*remoteFlag {
			s.runOnBinary(t, c)
		}
	})
}

// withEndpoint calls body with the server that the flags and the suite's options select.
func (s Suite) withEndpoint(t *testing.T, body func(*testing.T, *endpoint)) {
	var config server.Config
	if s.config != nil {
		config = *s.config
	}

	switch {
	case *remoteFlag:
		defer failOnPanic(t)
		body(t, remoteEndpoint(t))
	case s.simulatedTime:
		synctest.Test(t, func(t *testing.T) {
			at := startServer(t, config)
			at.simulatedTime = true
			body(t, at)
		})
	case s.config != nil:
		body(t, startServer(t, config))
	default:
		body(t, pipeEndpoint(testserver.Shared(t)))
	}
}

// failOnPanic limits a panic to its case, for example if a server omits a member of a response. Otherwise the run
// would end before the other cases have deleted their resources.
func failOnPanic(t *testing.T) {
	if cause := recover(); cause != nil {
		t.Errorf("the case panicked: %v\n%s", cause, debug.Stack())
	}
}

func (s Suite) runOnBinary(t *testing.T, c testCase) {
	protocols := s.protocols
	if testing.Short() {
		protocols = protocols[:1]
	}

	for _, protocol := range protocols {
		t.Run(string(protocol)+"OnBinary", func(t *testing.T) {
			t.Parallel()
			c.body(t, newEnv(t, binaryEndpoint(t), s.service, protocol, c))
		})
	}
}

// describe emits the test attributes that integration/compatibility reads. The flag -v shows them.
func (s Suite) describe(t *testing.T, c testCase) {
	if s.bugKind != "" {
		t.Attr("bug-report", string(s.bugKind))
	}
	if s.requiredBy != "" {
		t.Attr("required-by", s.requiredBy)
	}
	if !c.counted {
		return
	}

	t.Attr("action", s.action)
	t.Attr("portable", strconv.FormatBool(c.portable))
	t.Attr("evidence", c.evidence.kind.String())
	for _, source := range c.evidence.sources {
		t.Attr("source", source)
	}
	for _, id := range c.evidence.awsTests {
		t.Attr("aws-test", id)
	}
}
