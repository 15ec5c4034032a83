package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
)

// migrateReturnCommand is "queues migrate return".
type migrateReturnCommand struct {
	Flags
	confirmation
	Name  string `arg:"" optional:"" queue:"" name:"queue" help:"Queue to return, together with its dead-letter queue (default: every queue that has an upstream)."`
	Force bool   `help:"Give up the order of FIFO queues, if AWS has newer messages or refuses a message."`
}

func (*migrateReturnCommand) Help() string {
	return "The queues must be in stage proxy, and the return starts no sooner than a minute after their rollback. A FIFO queue first rejects sends for a minute. Pause the senders of FIFO queues before you roll them back, and until this command has succeeded. " +
		"Each message is sent before it is deleted, and gets a new ID and receive count. A message that AWS refuses stays on this server, and the command fails. " +
		"If the command is interrupted, run it again." +
		examples("queues migrate return", "queues migrate return orders")
}

// Validate rejects an empty queue argument, which would otherwise return every queue.
func (c *migrateReturnCommand) Validate(line *kong.Context) error {
	return rejectEmptyQueue(line, c.Name)
}

// queueReturn is the progress of one queue, and its JSON output. Moved adds up all steps.
type queueReturn struct {
	Queue string `json:"queue"`
	upstream.Returned
	Error string `json:"error,omitempty"`
}

func (q *queueReturn) hasFailed() bool { return q.Error != "" || q.IsDone && q.Remaining > 0 }

func (q *queueReturn) isRunning() bool { return !q.IsDone && q.Error == "" }

func (c *migrateReturnCommand) Run(ctx context.Context, s *session) error {
	names, err := c.queuesInProxy(ctx, s)
	if err != nil {
		return err
	}
	subject := c.Name
	if subject == "" {
		subject = count(int64(len(names)), "queue", "queues")
	}
	question := "Move the local messages and dead letters of " + subject + " from the server at " + s.Address() + " to AWS?"
	if slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(name, ".fifo") }) && !c.Force {
		question += " The senders of FIFO queues must be paused."
	}
	if err := c.confirm(s.streams, question); err != nil {
		return err
	}
	all, err := c.returnAll(ctx, s, names)
	if err != nil {
		return fmt.Errorf("the return has not finished, so run the command again: %w", err)
	}
	return s.reportReturns(all)
}

// queuesInProxy returns the names of the selected queues, or an error if one of them has not been rolled back.
func (c *migrateReturnCommand) queuesInProxy(ctx context.Context, s *session) (names []string, _ error) {
	if c.Name != "" {
		return []string{c.Name}, nil
	}
	var m apitypes.Migration
	if err := s.Get(ctx, migrationPath, nil, &m); err != nil {
		return nil, err
	}
	for _, u := range m.Queues {
		if u.Stage != upstream.Proxy {
			return nil, fmt.Errorf(`nothing was returned, because %s is in stage %s; name a queue, or run "queues migrate switch --queue '*' --to proxy" first`, u.Queue, u.Stage)
		}
		names = append(names, u.Queue)
	}
	return names, require(names != nil, `no queue has an upstream; see "queues migrate status"`)
}

// returnAll takes one step of each queue in turn, so that no queue waits for another queue's consumers.
func (c *migrateReturnCommand) returnAll(ctx context.Context, s *session, names []string) (all []*queueReturn, _ error) {
	defer s.errOut.EndProgress()
	include := func(name string) (hasFailed bool) {
		i := slices.IndexFunc(all, func(q *queueReturn) bool { return q.Queue == name })
		if i < 0 {
			all = append(all, &queueReturn{Queue: name})
		} else if !all[i].hasFailed() {
			all[i].IsDone = false
		}
		return i >= 0 && all[i].hasFailed()
	}
	for _, name := range names {
		include(name)
	}
	var moved, movedAtLastCheck int64
	for slices.ContainsFunc(all, (*queueReturn).isRunning) {
		movedBefore := moved
		for _, q := range all {
			if !q.isRunning() {
				continue
			}
			moved += c.step(ctx, s, q)
			if ctx.Err() != nil {
				return nil, ctx.Err()
			}
			if q.DeadLetterQueue != "" {
				include(q.DeadLetterQueue)
			}
			for _, name := range q.Needs {
				if hasFailed := include(name); hasFailed && q.Error == "" {
					q.Error = "To keep the order of dead letters, it can be returned only together with " + name
				}
			}
			s.showReturnProgress(all, moved)
		}
		isRunning := slices.ContainsFunc(all, (*queueReturn).isRunning)
		switch {
		case isRunning && moved == movedBefore:
			sleep(ctx, switchPollInterval)
		case !isRunning && moved > movedAtLastCheck:
			// A redrive may have moved messages into a queue that had already finished.
			movedAtLastCheck = moved
			for _, q := range all {
				include(q.Queue)
			}
		}
	}
	return all, nil
}

// step makes one call for a queue, updates q, and returns the number of messages that were moved.
func (c *migrateReturnCommand) step(ctx context.Context, s *session, q *queueReturn) int64 {
	var got upstream.Returned
	err := s.retry(ctx, func() error {
		return s.Post(ctx, upstreamPath(q.Queue)+"/return", apitypes.Return{Force: c.Force}, &got)
	})
	if err != nil {
		q.Error = err.Error()
		return 0
	}
	total := q.Moved + got.Moved
	q.Returned = got
	q.Moved = total
	return got.Moved
}

func (s *session) showReturnProgress(all []*queueReturn, moved int64) {
	var remaining int64
	var wait string
	for _, q := range all {
		remaining += q.Remaining
		if q.isRunning() && q.WaitsFor != "" {
			wait = " " + q.Queue + " waits for " + q.WaitsFor + "."
		}
	}
	s.errOut.Progress(moved, moved+remaining, "Returned %s of %s.%s", number(moved), number(moved+remaining), wait)
}

// reportReturns prints the result of each queue. It returns an error unless every message has been returned.
func (s *session) reportReturns(all []*queueReturn) error {
	var failed []string
	for _, q := range all {
		s.done(q, "%s: returned %s.", q.Queue, count(q.Moved, "message", "messages"))
		if !q.hasFailed() {
			continue
		}
		failed = append(failed, q.Queue)
		if q.Error != "" {
			s.errOut.Say(terminal.Warn, "%s: %s.", q.Queue, strings.TrimSuffix(q.Error, "."))
			continue
		}
		s.errOut.Say(terminal.Warn, "%s: this server keeps %s.", q.Queue, count(q.Remaining, "message", "messages"))
		for _, m := range q.Refused {
			s.errOut.Say(terminal.Plain, "  Message %d: %s.", m.Sequence, m.Reason)
		}
		if strings.HasSuffix(q.Queue, ".fifo") {
			s.errOut.Say(terminal.Plain, "  Unless you pass --force, these messages hold back the rest of their groups, and the queue rejects sends.")
		}
	}
	if failed == nil {
		return nil
	}
	return errors.New("messages of " + strings.Join(failed, ", ") + ` may remain on this server; fix the cause and run the command again, or see "queues help upstreams"`)
}
