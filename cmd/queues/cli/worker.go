package cli

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine/consumer"
	"queues/gateway/admin/apitypes"
	"queues/gateway/admin/relay"
)

// leaveTimeout limits each of the last calls to the server.
const leaveTimeout = 5 * time.Second

// maxTestReports is how often the result of a test batch is sent in search of the node that waits for it.
const maxTestReports = 20

// workerFlags are the flags that apply to both functions and URLs.
type workerFlags struct {
	Create       bool          `help:"Create the queue with default settings if it does not exist."`
	BatchSize    *int          `group:"Batches" placeholder:"N" help:"Maximum number of messages in a batch (default: 10)."`
	BatchTimeout *Seconds      `group:"Batches" placeholder:"DURATION" help:"How long to wait for a batch to fill (default: 0s)."`
	Timeout      *Seconds      `group:"Batches" placeholder:"DURATION" help:"Time limit for processing a batch (default: 30s)."`
	Grace        time.Duration `group:"Batches" default:"2s" placeholder:"DURATION" help:"How long running batches may continue after Ctrl-C before their messages are released (default: ${default})."`
	Bodies       bool          `short:"v" help:"Print the message bodies of each batch."`
}

func (f *workerFlags) options(retryDelay *Seconds) relay.Options {
	return relay.Options{
		BatchSize:             f.BatchSize,
		BatchTimeoutSeconds:   (*int)(f.BatchTimeout),
		RequestTimeoutSeconds: (*int)(f.Timeout),
		RetryDelaySeconds:     (*int)(retryDelay),
	}
}

// worker fetches batches over the admin API, delivers them to local targets, and reports the results.
type worker struct {
	api     *session
	log     *deliveryLog
	path    string
	request relay.Join
	grace   time.Duration
	create  bool
	// joined is the server's first response.
	joined relay.Joined
	// problem holds the [relay.Join].Problem of the next heartbeat, as a string.
	problem        atomic.Value
	warnOverloaded sync.Once

	mu sync.Mutex
	// finished and lost are [relay.Join].Finished and Lost.
	finished []int64
	lost     []int64
	// interrupted are the responses that release the batches whose deliveries were aborted.
	interrupted []relay.Response
}

// startWorker registers this process with the server as a message consumer, retrying until the server is
// reachable. Deliveries do not start until [worker.run] is called.
func (s *session) startWorker(ctx context.Context, f *deliveryLog, flags *workerFlags, request relay.Join) (*worker, error) {
	w := &worker{
		api:      s,
		log:      f,
		path:     "/workers/" + rand.Text(),
		request:  request,
		grace:    flags.Grace,
		create:   flags.Create,
		finished: make([]int64, request.MaxConcurrency),
		lost:     make([]int64, request.MaxConcurrency),
	}
	joined, err := w.joinWithRetry(ctx)
	if adminclient.CodeOf(err) == "invalid_request" {
		return nil, usage("%s", terminal.Escape(err.Error()))
	}
	if err != nil {
		return nil, err
	}

	w.joined = joined
	w.request.Declared = !joined.Temporary
	return w, nil
}

// describe returns the worker's current description. Every call includes it, because a balancer may choose a
// node that does not know the worker.
func (w *worker) describe() *relay.Join {
	request := w.request
	request.Problem, _ = w.problem.Load().(string)

	w.mu.Lock()
	defer w.mu.Unlock()
	request.Finished = slices.Clone(w.finished)
	request.Lost = slices.Clone(w.lost)
	return &request
}

func (w *worker) joinWithRetry(ctx context.Context) (j relay.Joined, err error) {
	err = w.withRetry(ctx, func() (err error) {
		j, err = w.join(ctx)
		return err
	})
	return j, err
}

// join registers the worker or sends its heartbeat. With --create it creates a missing queue
// on every call, because "queues dev" loses its queues when it restarts.
func (w *worker) join(ctx context.Context) (j relay.Joined, err error) {
	request := w.describe()
	j, err = sendHedged[relay.Joined](ctx, w, http.MethodPut, "", request)
	if !w.create || !lacksOwnQueue(err) {
		return j, err
	}
	if err := w.createQueue(ctx); err != nil {
		return j, err
	}
	err = w.api.Send(ctx, http.MethodPut, w.path, request, &j)
	return j, err
}

// createQueue creates the queue with default settings, unless somebody else just did.
func (w *worker) createQueue(ctx context.Context) error {
	err := w.api.Send(ctx, http.MethodPost, "/queues", map[string]string{"name": w.request.Name}, &struct{}{})
	if adminclient.CodeOf(err) == "queue_name_taken" {
		return nil
	}
	if err != nil {
		return err
	}

	at := w.api.describe(ctx)
	w.log.say(terminal.Plain, "Created the queue %s in %s.", w.request.Name, at.Region)
	w.log.say(terminal.Warn, "%s", otherNamespaces(at))
	return nil
}

// lacksOwnQueue reports whether err says that the queue that the worker consumes does not exist or was
// deleted.
func lacksOwnQueue(err error) bool {
	return adminclient.CodeOf(err) == "queue_not_found" || adminclient.CodeOf(err) == relay.CodeQueueDeleted
}

// withRetry retries call with backoff while the server is unavailable or the queue is missing. It
// registers the worker again before each retry.
func (w *worker) withRetry(ctx context.Context, call func() error) error {
	mustJoin := false
	attempt := func() error {
		if mustJoin {
			if _, err := w.join(ctx); err != nil {
				return err
			}
			w.log.noteConnection(nil)
		}
		mustJoin = true
		return call()
	}

	return adminclient.Retry(ctx, attempt, func(err error, _ time.Duration) bool {
		code := adminclient.CodeOf(err)
		switch {
		case lacksOwnQueue(err):
			w.log.noteMissingQueue(func() string { return w.waitingText(ctx) })
		case code == relay.CodeNoQueueYet, code == "queue_deleted_recently":
			w.log.noteMissingQueue(func() string { return err.Error() + " Waiting." })
		case adminclient.IsTemporary(err), adminclient.StatusOf(err) == http.StatusInternalServerError:
			w.log.noteConnection(err)
		case w.joined.Consumer != "" && adminclient.IsForeignNotFound(err): // the address has worked, so a balancer lacks a node
			w.log.noteConnection(err)
		case code != relay.CodeNoWorker:
			return false
		}
		return true
	})
}

// waitingText returns the warning that the worker's queue does not exist, with hints at likely mistakes.
func (w *worker) waitingText(ctx context.Context) string {
	at := w.api.describe(ctx)
	hint := cmp.Or(w.api.suggestFIFO(ctx, w.request.Name), otherNamespaces(at))
	text := fmt.Sprintf("There is no queue %s in %s. Waiting for it to be created; pass --create to create it now. %s", w.request.Name, at.Region, hint)
	if w.request.Format == relay.Function {
		return strings.TrimSpace(text) + " For a function that topics call, add --topics."
	}
	return strings.TrimSpace(text)
}

// run fetches batches of messages and delivers them to the targets, one batch per target at a time, while
// sending heartbeats. When ctx is done or the server rejects a call, it gives running deliveries w.grace
// to finish and deregisters the worker.
func (w *worker) run(ctx context.Context, targets []consumer.Target) error {
	defer w.leave(ctx)
	taking, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	working, stopWorking := outlive(taking, w.grace)

	var heartbeats, deliveries sync.WaitGroup
	w.log.state(w.joined)
	heartbeats.Go(func() { fail(w.sendHeartbeats(working)) })
	for i, t := range targets {
		deliveries.Go(func() {
			for taking.Err() == nil {
				if err := w.step(taking, working, i, t); err != nil {
					fail(err)
				}
			}
		})
	}

	deliveries.Wait()
	stopWorking()
	heartbeats.Wait()
	return unlessStopped(ctx, context.Cause(taking))
}

// unlessStopped returns err, or nil if ctx was canceled, because Ctrl-C is the normal way to exit.
func unlessStopped(ctx context.Context, err error) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return nil
	}
	return err
}

// outlive returns a context that ends some time after its parent.
func outlive(parent context.Context, by time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(parent))
	forget := context.AfterFunc(parent, func() {
		sleep(ctx, by)
		cancel()
	})
	return ctx, func() {
		forget()
		cancel()
	}
}

func (w *worker) sendHeartbeats(ctx context.Context) error {
	for sleep(ctx, relay.Heartbeat) {
		j, err := w.joinWithRetry(ctx)
		if err != nil {
			return err
		}
		w.log.state(j)
	}
	return nil
}

// step waits until the target is ready, then fetches and delivers one batch and reports its result.
// Canceling taking stops the wait for a batch, and canceling working aborts the delivery. index is the target's
// position among the worker's targets.
func (w *worker) step(taking, working context.Context, index int, t consumer.Target) error {
	slot, err := t.Reserve(taking)
	if err != nil {
		return err
	}

	var packed relay.Batch
	began := time.Now()
	err = w.withRetry(taking, func() error {
		err := w.poll(taking, index, &packed)
		if adminclient.CodeOf(err) == "overloaded" {
			w.warnOverloaded.Do(func() { w.log.say(terminal.Warn, "Deliveries may be slow. %s", err) })
			return nil
		}
		return err
	})
	if err != nil {
		slot.Cancel()
		return err
	}
	if len(packed.Messages) == 0 {
		slot.Cancel()
		// A full server ends polls early, and other workers need their turn.
		sleep(taking, time.Second/2+mathrand.N(time.Second)-time.Since(began))
		return nil
	}

	batch := packed.Unpack(time.Now())
	result := slot.Deliver(working, batch)
	aborted := result.Kind != consumer.Answered && working.Err() != nil
	// Whatever stops this command may stop its function too, and then the messages have not failed.
	stoppedTogether := result.Kind == consumer.Crashed && taking.Err() != nil
	if aborted || stoppedTogether {
		w.releaseOnLeave(packed)
		return taking.Err()
	}

	line := newDelivery(batch, result, packed.MaxReceiveCount)
	response := relay.ResponseOf(batch, result)
	response.Receipt = packed.Receipt
	if line.Settled, err = w.reportResult(working, response); err != nil {
		w.log.say(terminal.Warn, "The server did not accept the result for %s, which may be delivered again.", messages(line.Messages))
		return err
	}

	w.mu.Lock()
	w.finished[index]++
	w.mu.Unlock()
	return w.log.delivered(line, batch)
}

// poll waits for a batch. If another node delivers the function's batches, it tries new connections until a balancer
// chooses that node. The pauses grow, because the address may always lead to the same node.
func (w *worker) poll(ctx context.Context, index int, batch *relay.Batch) error {
	for misses := 1; ; misses++ {
		body, err := json.Marshal(relay.Poll{Worker: w.describe(), Slot: index})
		if err != nil {
			return err
		}

		err = w.api.Call(ctx, http.MethodPost, w.path+"/next", url.Values{"waitSeconds": {"25"}}, bytes.NewReader(body), batch)
		if err != nil {
			w.notePollFailed(index)
		}
		if adminclient.CodeOf(err) != relay.CodeOtherNode {
			return err
		}

		w.api.Close()
		sleep(ctx, min(time.Duration(misses*misses)*time.Millisecond, adminclient.MaxBackoff))
	}
}

// notePollFailed makes the next calls tell the server to release a batch that it may have sent in response to the poll.
func (w *worker) notePollFailed(index int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.finished[index]++
	w.lost[index] = w.finished[index]
}

// reportResult reports a batch's result to the server. It returns no counts if the batch's queue or consumer is gone.
func (w *worker) reportResult(ctx context.Context, response relay.Response) (s relay.Settled, err error) {
	ctx, cancel := outlive(ctx, leaveTimeout)
	defer cancel()

	for range maxTestReports {
		err = w.withRetry(ctx, func() error { return w.answer(ctx, response, &s) })
		if adminclient.CodeOf(err) != relay.CodeNoBatch {
			return s, err
		}

		// Only a test batch lacks a receipt, and only the node that sent it waits for its result.
		if response.Receipt != "" {
			break
		}
		w.api.Close()
	}
	return s, nil
}

func (w *worker) answer(ctx context.Context, response relay.Response, s *relay.Settled) (err error) {
	response.Worker = w.describe()
	*s, err = sendHedged[relay.Settled](ctx, w, http.MethodPost, "/answer", response)
	return err
}

// releaseOnLeave makes [worker.leave] release a batch without counting its receives.
func (w *worker) releaseOnLeave(b relay.Batch) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.interrupted = append(w.interrupted, relay.Response{
		Batch:   b.ID,
		Receipt: b.Receipt,
		Result:  consumer.Unreached,
		Text:    "the worker was stopped and released the batch",
	})
}

// leave deregisters the worker, even if ctx is done, so that the server makes the messages of its
// unfinished batches visible again. A failure only prints a warning.
func (w *worker) leave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()

	var released int64
	var failure error
	for _, response := range w.interrupted {
		var s relay.Settled
		if err := w.answer(ctx, response, &s); err != nil && adminclient.CodeOf(err) != relay.CodeNoBatch {
			failure = err
		}
		released += s.Released
	}

	// The node also releases a batch that was on its way to a canceled poll.
	var s relay.Settled
	err := w.api.Call(ctx, http.MethodDelete, w.path, nil, nil, &s)
	released += s.Released
	if err != nil || failure != nil {
		w.log.say(terminal.Warn, "Could not notify the server. Messages in flight become visible after their timeout.")
	} else if released > 0 {
		w.log.say(terminal.Plain, "Released %s.", messages(released))
	}
}

// printIntro prints the queue that the command consumes, and its other consumers.
func (w *worker) printIntro(ctx context.Context, doing string) {
	if w.joined.Queue == "" {
		w.log.say(terminal.Bold, "%s: %s", w.joined.Consumer, doing)
		w.log.say(terminal.Dim, "Region %s. Up to %s for each event.", w.joined.Region, period(w.joined.RequestTimeoutSeconds))
		return
	}

	var q apitypes.QueueDetail
	visible := ""
	if w.api.Get(ctx, queuePath(w.joined.Queue), nil, &q) == nil { // without it the greeting is only shorter
		visible = number(q.Visible) + " available, "
	}

	w.log.say(terminal.Bold, "%s: %s%s", w.joined.Queue, visible, doing)
	w.log.say(terminal.Plain, "%s", explainInFlight(&q))
	w.log.say(terminal.Dim, "Region %s. Up to %s and %s for each batch.", w.joined.Region, messages(w.joined.BatchSize), period(w.joined.RequestTimeoutSeconds))
	if w.joined.BatchTimeoutSeconds > 0 && w.joined.BatchSize > 1 {
		w.log.say(terminal.Plain, "The batching window is %s, so a message waits that long unless its batch fills.", period(w.joined.BatchTimeoutSeconds))
	}

	if q.Paused {
		w.log.say(terminal.Warn, "The queue is paused, so nothing is delivered.")
	}
	for _, c := range q.Consumers {
		if c.Name != w.joined.Consumer && c.State != string(consumer.Paused) {
			w.log.say(terminal.Warn, "The queue is also consumed by %s.", titleOf(&c.Consumer))
		}
	}
}
