package upstream

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"queues/engine"
)

// Stage says where the calls of a queue go.
type Stage string

// The stages. A FIFO queue passes through Closing between Pull and Local. It cannot be a target.
const (
	Proxy   Stage = "proxy"
	Pull    Stage = "pull"
	Closing Stage = "closing"
	Local   Stage = "local"
)

// Stages has all of them, in the order of a migration.
var Stages = []Stage{Proxy, Pull, Closing, Local}

func (s Stage) rank() int { return slices.Index(Stages, s) }

// IsTarget reports whether a queue can be switched to the stage.
func (s Stage) IsTarget() bool { return s == Proxy || s == Pull || s == Local }

// Waits are the times on which a switch rests. Only tests shorten them.
type Waits struct {
	// Poll and Claim are the wait and the visibility timeout of a pull.
	Poll, Claim time.Duration
	// Arrival is how soon a message must be pulled not to count as old.
	Arrival time.Duration
	// Quiet is how long polls must find no old message before a FIFO queue becomes local. It must
	// exceed Poll and Claim together.
	Quiet time.Duration
	// Settle is how long a FIFO queue must have pulled, and seen no other sender. It is also how
	// long an upstream must be empty before its removal.
	Settle time.Duration
}

// DefaultWaits suit AWS.
var DefaultWaits = Waits{Poll: 20 * time.Second, Claim: 30 * time.Second, Arrival: 2500 * time.Millisecond, Quiet: time.Minute, Settle: engine.DedupWindow}

// state is the record of one upstream, under its queue's id. The zero value is that of a queue without one.
type state struct {
	Address
	Stage  Stage `json:"stage"`
	Target Stage `json:"target"`
	// Since is when the stage began, and Asked when the target was set.
	Since time.Time `json:"since"`
	Asked time.Time `json:"asked"`
	// Paused stops every call of the upstream, after a restore.
	Paused bool `json:"paused,omitempty"`

	// LeftProxy and LeftLocal are when those stages last ended.
	LeftProxy time.Time `json:"leftProxy,omitzero"`
	LeftLocal time.Time `json:"leftLocal,omitzero"`
	// HeldUntil is no earlier than the end of any upstream handle that a FIFO consumer has.
	HeldUntil time.Time `json:"heldUntil,omitzero"`
	// QuietSince is when Closing last saw a sign that an acknowledged send may still be upstream.
	QuietSince time.Time `json:"quietSince,omitzero"`

	// These lag by up to [Waits].Quiet, to save writes. Pulled is the last arrival, and
	// OtherSent the last send that did not pass through this server.
	Pulled      time.Time `json:"pulled,omitzero"`
	OtherSent   time.Time `json:"otherSent,omitzero"`
	OtherSender string    `json:"otherSender,omitempty"`

	// unreadable is true for a record that is damaged, or from a newer version. It counts as paused.
	unreadable bool
}

const stateKind = engine.UpstreamRecord

var states = engine.Records[state]{Kind: stateKind, Decode: decodeState}

// decodeState rejects unknown fields: one may forbid what this version would do.
func decodeState(r engine.Record) (s state) {
	if r.Version == 0 {
		return s
	}
	d := json.NewDecoder(bytes.NewReader(r.Value))
	d.DisallowUnknownFields()
	if d.Decode(&s) != nil || s.Stage.rank() < 0 || !s.Target.IsTarget() {
		return state{Stage: Proxy, Target: Proxy, Paused: true, unreadable: true}
	}
	return s
}

func (s *state) exists() bool { return s.Stage != "" }

func (s *state) sendsHere() bool { return !s.exists() || s.Stage == Local }

func (s *state) proxies() bool { return s.Stage == Proxy && !s.Paused }

// remembersLocalSends reports whether the local queue may have deduplication ids that the upstream has not seen.
func (s *state) remembersLocalSends(now time.Time) bool {
	return now.Sub(s.LeftLocal) < engine.DedupWindow
}

func (s *state) pulls() bool { return s.exists() && s.Stage != Proxy && !s.Paused }

// closes reports whether a FIFO queue is on its way to Local.
func (s *state) closes() bool { return s.Target == Local && s.Stage != Local }

// enter changes the stage.
func (s *state) enter(stage Stage, now time.Time) {
	switch s.Stage {
	case stage:
		return
	case Proxy:
		s.LeftProxy = now
	case Local:
		s.LeftLocal = now
	}
	s.Stage = stage
	s.Since = now
	s.QuietSince = now
}

// aim sets the target, and enters the last stage before it that needs no wait.
func (s *state) aim(target Stage, mustClose bool, now time.Time) {
	if s.Target != target {
		s.Target = target
		s.Asked = now
	}
	switch {
	case target != Local || !mustClose:
		s.enter(target, now)
	case s.Stage == Proxy:
		s.enter(Pull, now)
	}
}

// obstacle returns what keeps a FIFO queue in Pull, and until when; "" for nothing.
func (s *state) obstacle(w Waits, now time.Time) (text string, until time.Time) {
	otherSenderGone := s.OtherSent.Add(w.Settle + w.Quiet)
	learned := s.LeftProxy.Add(w.Settle)
	switch {
	case now.Before(otherSenderGone):
		return fmt.Sprintf("%s to stop sending to the upstream", s.OtherSender), otherSenderGone
	case now.Before(learned):
		return "the deduplication window to pass, so that no retried send is delivered twice", learned
	case now.Before(s.HeldUntil):
		return "the visibility timeouts of messages that were received from the upstream to end", s.HeldUntil
	}
	return "", time.Time{}
}

// waitsFor returns what a switch waits for, and the earliest end of that, if it is known.
func (s *state) waitsFor(w Waits, now time.Time) (text string, until time.Time) {
	text, until = s.obstacle(w, now)
	switch {
	case !s.closes():
		return "", time.Time{}
	case s.Paused:
		return "the upstream to be resumed", time.Time{}
	case text != "":
		return text, until
	case s.Stage == Pull:
		return "the backlog of the upstream to be pulled", time.Time{}
	}
	return fmt.Sprintf("%.0f s in which no old message arrives", w.Quiet.Seconds()), s.QuietSince.Add(w.Quiet)
}

// restartQuiet starts the quiet time again, no earlier than at. It adds some, so that a burst of
// restarts needs one write.
func (s *state) restartQuiet(at time.Time, w Waits) {
	if s.Stage == Closing && at.After(s.QuietSince) {
		s.QuietSince = at.Add(w.Arrival)
	}
}

// advance takes the next step of a FIFO queue towards Local. The node that pulls has seen its last
// sign of old messages at disturbed, and its last answer without one at calm.
func (s *state) advance(w Waits, now, disturbed, calm time.Time) {
	obstacle, _ := s.obstacle(w, now)
	s.restartQuiet(disturbed, w)
	switch {
	case !s.closes():
	case obstacle != "":
		s.enter(Pull, now)
	case s.Stage == Pull && calm.After(disturbed):
		s.enter(Closing, now)
	case s.Stage == Closing && calm.Sub(s.QuietSince) >= w.Quiet:
		s.enter(Local, now)
	}
}
