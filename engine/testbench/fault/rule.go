package fault

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"queues/engine"
)

// Kind is a type of fault.
type Kind string

// The kinds. The guide to testing describes what a client sees of each.
const (
	Duplicate     Kind = "duplicate"
	Late          Kind = "late"
	OutOfOrder    Kind = "out_of_order"
	LostDelete    Kind = "lost_delete"
	StaleHandle   Kind = "stale_handle"
	PartialBatch  Kind = "partial_batch"
	EmptyPoll     Kind = "empty_poll"
	LostResponse  Kind = "lost_response"
	Throttle      Kind = "throttle"
	InternalError Kind = "internal_error"
	Unavailable   Kind = "unavailable"
	Latency       Kind = "latency"
	// BadDay is the preset "AWS on a bad day". It stands for a rule of every other kind.
	BadDay Kind = "bad_day"
)

// The actions on messages. Rules use the names of SQS and SNS, whichever API a call comes through.
const (
	send    = "SendMessage"
	receive = "ReceiveMessage"
	remove  = "DeleteMessage"
	change  = "ChangeMessageVisibility"
	publish = "Publish"
)

// manageTopic stands for the other calls on a topic, which only rules without an action hit.
const manageTopic = "manage a topic"

var traits = map[Kind]struct {
	// actions is nil for a kind that can hit any.
	actions []string
	// standardOnly marks faults that would violate the guarantees of a FIFO queue.
	standardOnly bool
	// delay is the default; empty for a kind that takes none.
	delay string
}{
	Duplicate:    {actions: []string{send, publish}, standardOnly: true, delay: "0s"},
	Late:         {actions: []string{send, publish}, standardOnly: true, delay: "5s"},
	OutOfOrder:   {actions: []string{receive}, standardOnly: true, delay: ""},
	LostDelete:   {actions: []string{remove}, standardOnly: true, delay: ""},
	StaleHandle:  {actions: []string{remove, change}},
	PartialBatch: {actions: []string{send, remove, change}},
	EmptyPoll:    {actions: []string{receive}},
	Latency:      {delay: "1s"},

	LostResponse:  {},
	Throttle:      {},
	InternalError: {},
	Unavailable:   {},
	BadDay:        {},
}

// badDay lists the rules of the [BadDay] preset. It never drops the response of a management call, because
// a retried DeleteQueue would fail a test's cleanup.
var badDay = []Rule{
	{Kind: Duplicate, Rate: new(0.05)},
	{Kind: Late, Rate: new(0.05), Delay: "2s"},
	{Kind: OutOfOrder, Rate: new(0.2)},
	{Kind: LostDelete, Rate: new(0.01)},
	{Kind: StaleHandle, Rate: new(0.01)},
	{Kind: PartialBatch, Rate: new(0.05)},
	{Kind: EmptyPoll, Rate: new(0.2)},
	{Kind: LostResponse, Rate: new(0.01), Action: send},
	{Kind: LostResponse, Rate: new(0.01), Action: receive},
	{Kind: LostResponse, Rate: new(0.01), Action: remove},
	{Kind: LostResponse, Rate: new(0.01), Action: publish},
	{Kind: Throttle, Rate: new(0.02)},
	{Kind: InternalError, Rate: new(0.01)},
	{Kind: Unavailable, Rate: new(0.01)},
	{Kind: Latency, Rate: new(0.05), Delay: "300ms"},
}

// Rule says which fault to inject into which calls, and how often. An empty filter field matches
// everything.
type Rule struct {
	Kind Kind `json:"fault"`
	// Queue and Topic are each a name, or a prefix followed by "*".
	Queue   string `json:"queue,omitempty"`
	Topic   string `json:"topic,omitempty"`
	Account string `json:"account,omitempty"`
	Region  string `json:"region,omitempty"`
	// Action is an action of SQS, or Publish. A batch is the same action as its single form.
	Action string `json:"action,omitempty"`
	// Rate is the probability of a hit; nil means 1.
	Rate *float64 `json:"rate,omitempty"`
	// Count limits the hits on each queue; nil for no limit.
	Count *int   `json:"count,omitempty"`
	Delay string `json:"delay,omitempty"`
	Seed  int64  `json:"seed"`
	// Optional keeps the rule out of [Injector.TakeUnused].
	Optional bool `json:"optional,omitempty"`
	// Lasting makes the rule survive [Injector.Reset].
	Lasting bool `json:"-"`
}

const maxDelay = 15 * time.Minute

var (
	queuePattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\w.-]{0,80}\*?$`) })
	topicPattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\w.-]{0,256}\*?$`) })
)

// check rejects a rule that is malformed or could never hit.
func (r *Rule) check() error {
	t, known := traits[r.Kind]
	if t.actions == nil {
		t.actions = append(slices.Sorted(maps.Values(engine.SQSActions)), publish)
	}

	switch {
	case !known:
		return fmt.Errorf("fault must be one of %v", slices.Sorted(maps.Keys(traits)))
	case !queuePattern().MatchString(r.Queue):
		return errors.New("queue must be a name, URL or ARN, or a prefix followed by *")
	case r.Kind == BadDay && (r.Action != "" || r.Rate != nil || r.Count != nil):
		return errors.New("bad_day takes no action, rate or count")
	case r.Action != "" && !slices.Contains(t.actions, r.Action):
		return fmt.Errorf("the action of %s must be one of %v", r.Kind, t.actions)
	case r.Action == engine.SQSActions[engine.ActionList] && r.Queue != "":
		return errors.New("a rule for ListQueues takes no queue")
	case t.standardOnly && strings.HasSuffix(r.Queue, ".fifo"):
		return fmt.Errorf("%s happens only on standard queues", r.Kind)
	case r.Rate != nil && (*r.Rate <= 0 || *r.Rate > 1):
		return errors.New("rate must be above 0 and at most 1")
	case r.Count != nil && *r.Count < 1:
		return errors.New("count must be at least 1")
	case r.Delay != "" && t.delay == "":
		return fmt.Errorf("%s takes no delay", r.Kind)
	}

	d, err := engine.ParseDuration(cmp.Or(r.Delay, "0s"))
	if err != nil || d < 0 || d > maxDelay {
		return fmt.Errorf(`delay must be a duration such as "5s", from 0s to 15m, but got %.40s`, r.Delay)
	}
	return r.checkTopic(t.actions)
}

// checkTopic rejects a rule about topics that could never hit. actions are the actions of its kind.
func (r *Rule) checkTopic(actions []string) error {
	if r.Topic == "" && r.Action != publish {
		return nil
	}

	hitsCopies := r.Kind == Duplicate || r.Kind == Late
	switch {
	case !topicPattern().MatchString(r.Topic):
		return errors.New("topic must be a name or ARN, or a prefix followed by *")
	case !slices.Contains(actions, publish):
		return fmt.Errorf("%s does not apply to topics", r.Kind)
	case !matchesField(r.Action, publish):
		return errors.New("the action of a rule for a topic must be Publish")
	case r.Queue != "" && !hitsCopies:
		return fmt.Errorf("%s affects a whole publish, so name its topic instead of a queue", r.Kind)
	}
	return nil
}

// expand validates and normalizes a rule. It returns the rule itself, or the applicable rules if it is a
// preset.
func expand(r Rule) ([]Rule, error) {
	single := strings.TrimSuffix(r.Action, "Batch")
	if single == publish || slices.Contains(traits[PartialBatch].actions, single) {
		r.Action = single
	}

	if err := r.check(); err != nil {
		return nil, err
	}
	if r.Kind != BadDay {
		return []Rule{r}, nil
	}

	var rules []Rule
	for _, part := range badDay {
		part.Queue = r.Queue
		part.Topic = r.Topic
		part.Account = r.Account
		part.Region = r.Region
		part.Seed = r.Seed
		part.Optional = r.Optional
		part.Lasting = r.Lasting
		if part.check() == nil { // leaves out what does not apply to the queue or topic
			rules = append(rules, part)
		}
	}
	return rules, nil
}

// target describes the call or message that rules are matched against.
type target struct {
	// queue names a topic if isTopic is true.
	queue   engine.QueueName
	isTopic bool
	// topic is set for a call on a topic, and for the copy that a queue gets of a published message.
	topic  string
	fifo   bool
	action string
	// client is nil for the server's own consumers.
	client Client
}

func (r *Rule) matches(kind Kind, t target) bool {
	kindFits := r.Kind == kind && (!t.fifo || !traits[kind].standardOnly)
	namespaceFits := matchesField(r.Account, t.queue.Account) && matchesField(r.Region, t.queue.Region)
	queueFits := r.Queue == "" || (!t.isTopic && matchesName(r.Queue, t.queue.Name))
	topicFits := r.Topic == "" || (t.topic != "" && matchesName(r.Topic, t.topic))
	isCopy := t.topic != "" && !t.isTopic
	actionFits := matchesField(r.Action, t.action) || (isCopy && r.Action == publish)
	return kindFits && actionFits && namespaceFits && queueFits && topicFits && !t.queue.Hidden()
}

// matchesName reports whether a name equals pattern, or starts with what precedes its final "*".
func matchesName(pattern, name string) bool {
	if prefix, ok := strings.CutSuffix(pattern, "*"); ok {
		return strings.HasPrefix(name, prefix)
	}
	return pattern == name
}

// matchesField reports whether got equals want. An empty want matches everything.
func matchesField(want, got string) bool { return want == "" || want == got }
