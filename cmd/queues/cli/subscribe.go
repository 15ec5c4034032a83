package cli

import (
	"context"
	"net/http"

	"queues/gateway/admin/apitypes"
)

// Subscribe is "queues subscribe". Its JSON is the API's request.
type Subscribe struct {
	Flags         `json:"-"`
	Name          string   `json:"-" arg:"" help:"The queue."`
	To            string   `json:"endpoint,omitempty" placeholder:"URL" help:"Where the server posts."`
	Update        bool     `json:"-" help:"Change the subscription that the queue has. Other settings keep their values."`
	NewSecret     bool     `json:"-" help:"With --update: make a new signing secret. The old one also signs for a day."`
	Format        string   `json:"format,omitempty" enum:",queues,lambda,sqsd" default:"" placeholder:"FORMAT" help:"queues, lambda or sqsd (queues)."`
	Header        []string `json:"-" short:"H" sep:"none" placeholder:"NAME:VALUE" help:"A header for each request. Can be repeated."`
	BatchSize     *int     `json:"batch_size,omitempty" placeholder:"N" help:"Maximum messages in a batch (10)."`
	BatchWindow   *Seconds `json:"batch_window,omitempty" placeholder:"TIME" help:"How long a message waits for its batch to fill (5s)."`
	Concurrency   *int     `json:"max_concurrency,omitempty" placeholder:"N" help:"Maximum requests at once (10)."`
	Timeout       *Seconds `json:"timeout,omitempty" placeholder:"TIME" help:"How long a request may take (30s)."`
	MaxRetries    *int     `json:"max_retries,omitempty" placeholder:"N" help:"Maximum retries of a message (-1: as the queue's redrive policy says)."`
	RetryDelay    *Delay   `json:"retry_delay,omitempty" placeholder:"TIME" help:"How long a failed message waits, or \"default\" (1s, doubling up to 1m)."`
	Backoff       *bool    `json:"backoff,omitempty" negatable:"" help:"Double that wait with each receive."`
	MaxRetryDelay *Seconds `json:"max_retry_delay,omitempty" placeholder:"TIME" help:"Where the doubling ends (1h)."`
	StopGroup     *bool    `json:"stop_group,omitempty" negatable:"" help:"FIFO: after its last retry a message stops its group instead of becoming a dead letter."`

	Headers map[string]string `json:"headers,omitempty" kong:"-"`
}

// Delay is [Seconds], or defaultDelay.
type Delay Seconds

// defaultDelay is how the API writes the default retry delay.
const defaultDelay = -1

// UnmarshalText takes whole seconds, or "default".
func (d *Delay) UnmarshalText(text []byte) error {
	if string(text) == "default" {
		*d = defaultDelay
		return nil
	}
	return (*Seconds)(d).UnmarshalText(text)
}

func (c *Subscribe) run(ctx context.Context, s *session) (err error) {
	method, verb, path := http.MethodPost, "Made", queuePath(c.Name)+"/subscription"
	if c.Update {
		method, verb = http.MethodPatch, "Changed"
	} else if c.To == "" || c.NewSecret {
		return usage("give --to URL for a new subscription, or --update to change one")
	}
	if c.Headers, err = headersOf(c.Header); err != nil {
		return err
	}
	var got kept[apitypes.ConsumerDetail]
	// Ctrl-C waits for the answer: it has the only copy of the secret.
	if err = s.send(context.WithoutCancel(ctx), method, path, c, &got); err == nil && c.NewSecret {
		err = s.post(ctx, path+"/rotate-secret", struct{}{}, &got)
	}
	if err != nil {
		return err
	}
	s.done(got, `%s %s. "queues test %s" tries it.`, verb, titleOf(&got.v.Consumer), c.Name)
	s.talk.say(warn, "%s", got.v.Warning)
	if got.v.Secret != "" && !s.json {
		s.out.say(plain, "Its signing secret is shown only now: %s", got.v.Secret)
	}
	return nil
}

// Unsubscribe is "queues unsubscribe".
type Unsubscribe struct {
	Flags
	Name string `arg:"" help:"The queue."`
}

func (c *Unsubscribe) run(ctx context.Context, s *session) error {
	if err := s.call(ctx, http.MethodDelete, queuePath(c.Name)+"/subscription", nil, nil, &struct{}{}); err != nil {
		return err
	}
	s.story().say(plain, "Deleted the subscription of %s. Its messages stay.", c.Name)
	return nil
}
