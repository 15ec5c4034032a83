package testbench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"queues/gateway/internal/jsonapi"
)

const (
	// quietPeriod is the default wall time without changes before the clock advances. It lets fast
	// handlers finish if their consumer prefetches messages.
	quietPeriod = "50ms"
	// shownQueues is how many queues a failed run describes.
	shownQueues = 3
)

type runRequest struct {
	Queue       string           `json:"queue"`
	Account     string           `json:"account"`
	Region      string           `json:"region"`
	Until       map[string]int64 `json:"until"`
	HandlerTime durationText     `json:"handlerTime"`
	Limit       durationText     `json:"limit"`
	Timeout     durationText     `json:"timeout"`
}

func (b *Bench) runClock(r *request) (any, error) {
	var in runRequest
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	if b.options.Clock == nil {
		return nil, errNotEmbedded
	}

	run, err := r.newRun(in)
	if err != nil {
		return nil, err
	}

	err = run.finish(r.ctx)
	if run.moved > 0 { // a run that fails may also have moved the clock
		if err := b.options.SaveTime(context.WithoutCancel(r.ctx)); err != nil {
			return nil, err
		}
	}
	if err != nil {
		return nil, err
	}

	state := b.clockState(nil)
	state.Moved = run.moved.String()
	return state, nil
}

func (r *request) newRun(in runRequest) (*clockRun, error) {
	pause, err := parseDuration("handlerTime", cmp.Or(in.HandlerTime, quietPeriod), maxTimeout)
	if err != nil {
		return nil, err
	}

	limit, err := parseDuration("limit", cmp.Or(in.Limit, "24h"), maxAdvance)
	if err != nil {
		return nil, err
	}

	timeout, err := parseDuration("timeout", cmp.Or(in.Timeout, defaultTimeout), maxTimeout)
	if err != nil {
		return nil, err
	}

	o := &r.bench.options
	run := &clockRun{
		options:      o,
		pause:        pause,
		watchesPolls: in.HandlerTime == "",
		limit:        min(limit, o.Clock.MaxAdvance()),
		timeout:      timeout,
	}
	if in.Queue == "" {
		if in.Until != nil || in.Account != "" || in.Region != "" {
			return nil, jsonapi.Invalid("The fields until, account and region need a queue.")
		}
		return run, nil
	}

	if len(in.Until) == 0 {
		in.Until = map[string]int64{"visible": 0, "inFlight": 0, "delayed": 0}
	}
	for name, n := range in.Until {
		if n < 0 || !slices.Contains(countNames, name) {
			return nil, jsonapi.Invalid("The field until must have non-negative counts for any of: %s.", strings.Join(countNames, ", "))
		}
	}

	name, err := r.bench.queueName(in.Queue, in.Account, in.Region)
	if err != nil {
		return nil, err
	}

	run.queue, err = r.lookup(name)
	if err != nil {
		return nil, err
	}

	run.until = newCondition(in.Until)
	return run, nil
}

// finish advances the clock until the run's condition is met. If the limit or timeout is reached first,
// the error describes what blocked the run.
func (run *clockRun) finish(ctx context.Context) error {
	inTime, cancel := context.WithTimeout(ctx, run.timeout)
	defer cancel()

	for {
		done, err := run.round(ctx, inTime)
		switch {
		case done:
			return nil
		case ctx.Err() != nil:
			return errShuttingDown
		case errors.Is(err, errLimit):
			return run.failure("clock_limit", fmt.Sprintf("The next step would pass the limit of %s", run.limit))
		case err != nil:
			return err
		case inTime.Err() != nil:
			return run.failure("timeout", fmt.Sprintf("Waited %s", run.timeout))
		}
	}
}

// failure returns a 417 error that gives the cause and describes the queues that are not idle.
func (run *clockRun) failure(code, cause string) error {
	var text strings.Builder
	fmt.Fprintf(&text, "%s, with the clock moved by %s. ", cause, run.moved)
	if run.queue == nil {
		text.WriteString("The queues are not idle.")
	} else {
		fmt.Fprintf(&text, "Wanted queue %s to have %s.", run.queue.Name.Name, run.missing)
	}
	if run.options.Clock.HasExternalWait() {
		text.WriteString(" A push endpoint or function has not responded.")
	}
	if !run.watchesPolls && run.pause > 0 {
		text.WriteString(" Each step waits for handlerTime, which counts against timeout.")
	}

	withoutConsumer := "give a queue and until"
	if run.queue != nil {
		withoutConsumer = "set handlerTime to 0s"
	}
	// The queues that stop the clock come first.
	var stopping, others []string
	for _, q := range run.queues {
		if run.isIdle(q) {
			continue
		}
		name := describeQueue(q.Queue)
		line := fmt.Sprintf(" %s has visible=%d inFlight=%d delayed=%d", strings.ToUpper(name[:1])+name[1:], q.Counts.Visible, q.Counts.InFlight, q.Counts.Delayed)
		switch {
		case run.awaitsConsumer(q):
			stopping = append(stopping, line+", and a consumer has not polled again: raise timeout if it is slow, or set handlerTime if it never will.")
		case run.needsTime(q):
			others = append(others, line+".")
		default:
			others = append(others, line+", and nobody receives: start or resume its consumer, or "+withoutConsumer+".")
		}
	}

	lines := slices.Concat(stopping, others)
	text.WriteString(strings.Join(lines[:min(len(lines), shownQueues)], ""))
	if len(lines) > shownQueues {
		fmt.Fprintf(&text, " And %d more.", len(lines)-shownQueues)
	}
	return jsonapi.Errorf(http.StatusExpectationFailed, code, "%s", text.String())
}
