package cli

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"

	"queues/engine/consumer"
	"queues/gateway/admin/apitypes"
)

// Chosen names one consumer.
type Chosen struct {
	Flags
	Name     string `arg:"" help:"A queue or a function."`
	Consumer string `arg:"" optional:"" help:"If the queue has several: \"subscription\", or a function."`
}

type (
	// Pause is "queues pause".
	Pause struct{ Chosen }
	// Test is "queues test".
	Test struct{ Chosen }
)

// Resume is "queues resume".
type Resume struct {
	Flags
	Name     string `arg:"" optional:"" help:"A queue or a function."`
	Consumer string `arg:"" optional:"" help:"If the queue has several: \"subscription\", or a function."`
	Restored bool   `help:"Resume all subscriptions that a restore has paused, in every account and region."`
}

// post makes a call on the consumer. It never guesses among several.
func (c *Chosen) post(ctx context.Context, s *session, verb string, answer any) error {
	found, err := s.findConsumers(ctx, c.Name, c.Consumer)
	if err != nil {
		return err
	}
	if len(found) > 1 {
		var names []string
		for _, one := range found {
			names = append(names, escape(one.Name))
		}
		return usage("%s has several consumers: add one of %s", c.Name, strings.Join(names, ", "))
	}
	return s.send(ctx, http.MethodPost, consumerPath(&found[0])+"/"+verb, struct{}{}, answer)
}

// done prints the server's answer to a change, or the formatted message.
func (s *session) done(answer any, format string, args ...any) {
	if s.json {
		s.out.object(answer)
	} else {
		s.out.say(plain, format, args...)
	}
}

func (c *Pause) Run(ctx context.Context, s *session) error {
	var got kept[apitypes.ConsumerDetail]
	if err := c.post(ctx, s, "pause", &got); err != nil {
		return err
	}
	s.done(got, "Paused %s. Messages wait in %s until they expire.", titleOf(&got.v.Consumer), got.v.Queue)
	return nil
}

func (c *Resume) Run(ctx context.Context, s *session) error {
	named := c.Name != ""
	if named == c.Restored {
		return usage("name a queue or a function, or give --restored")
	}
	if c.Restored {
		return resumeRestored(ctx, s)
	}
	var got kept[apitypes.ConsumerDetail]
	chosen := Chosen{Name: c.Name, Consumer: c.Consumer}
	if err := chosen.post(ctx, s, "resume", &got); err != nil {
		return err
	}
	s.done(got, "Resumed %s.", titleOf(&got.v.Consumer))
	return nil
}

func resumeRestored(ctx context.Context, s *session) error {
	var got kept[apitypes.ResumedSubscriptions]
	if err := s.send(ctx, http.MethodPost, "/consumers/resume-restored", struct{}{}, &got); err != nil {
		return err
	}
	s.done(got, "Subscriptions resumed: %s.", number(got.v.Resumed))
	if got.v.Left > 0 {
		return errors.New("the server cannot read " + number(got.v.Left) + " more, which stay paused: give it its --encryption-keys, and run this again")
	}
	return nil
}

func (c *Test) Run(ctx context.Context, s *session) error {
	var got kept[apitypes.Delivery]
	if err := c.post(ctx, s, "test", &got); err != nil {
		return err
	}
	d := deliveryOf(got.v)
	s.done(got, "A made-up message → %s in %s ms.", d.answer(), number(d.TookMS))
	if d.Result != string(consumer.Answered) || d.Retried+d.DeadLettered > 0 {
		return errors.New("the test failed: " + cmp.Or(d.Text, "the message was not acknowledged"))
	}
	return nil
}
