package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
)

// migrateDetachCommand is "queues migrate detach".
type migrateDetachCommand struct {
	Flags
	confirmation
	Name  string `arg:"" optional:"" queue:"" name:"queue" help:"Queue to detach from its upstream, or a pattern such as 'orders*,billing' (default: the account)."`
	Force bool   `help:"Detach a queue that is not local or still exists on AWS. For the account, accept a failed sync, and remove the topics that are still in proxy from this server."`
}

func (*migrateDetachCommand) Help() string {
	return "Detach the account first. After a last sync, this server owns the configuration, and topics can no longer be rolled back.\n\n" +
		"The server keeps pulling from each queue for as long as that queue exists on AWS, and detaches it only after it was deleted there. " +
		`Read "Finish" in "queues help from-aws" before you delete a queue. ` + deleteQueueWarning +
		examples("queues migrate detach", "queues migrate detach orders", "queues migrate detach 'orders*'")
}

// deleteQueueWarning accompanies every hint to delete a queue on AWS, because the runbook has the operator export this
// server's endpoint.
const deleteQueueWarning = "DeleteQueue through this server's endpoint deletes the local queue and its messages, so pass AWS's own --endpoint-url."

// Validate rejects an empty queue argument, which would otherwise detach the whole AWS account.
func (c *migrateDetachCommand) Validate(line *kong.Context) error {
	return rejectEmptyQueue(line, c.Name)
}

func (c *migrateDetachCommand) query(dryRun bool) url.Values {
	return url.Values{"force": {strconv.FormatBool(c.Force)}, "dryRun": {strconv.FormatBool(dryRun)}}
}

func (c *migrateDetachCommand) Run(ctx context.Context, s *session) error {
	if c.Name == "" {
		return c.detachAccount(ctx, s)
	}

	queues, err := c.selectQueues(ctx, s)
	// The queues that were selected are detached even if part of the selection failed.
	detachErr := c.detachQueues(ctx, s, queues)
	return errors.Join(err, detachErr)
}

// detachQueues checks the queues, and detaches those that pass after one confirmation.
func (c *migrateDetachCommand) detachQueues(ctx context.Context, s *session, queues []apitypes.Upstream) error {
	ready, refusals := s.checkEach(ctx, queueNames(queues), func(name string) error {
		return s.Call(ctx, http.MethodDelete, upstreamPath(name), c.query(asDryRun), nil, &struct{}{})
	})
	if len(ready) == 0 || ctx.Err() != nil {
		return refusals
	}

	queues = slices.DeleteFunc(queues, func(u apitypes.Upstream) bool { return !slices.Contains(ready, u.Queue) })
	if err := c.confirmQueues(s, queues); err != nil {
		return errors.Join(refusals, err)
	}

	_, failures := tryEach(ctx, ready, func(name string) error {
		if err := s.Call(ctx, http.MethodDelete, upstreamPath(name), c.query(forReal), nil, &struct{}{}); err != nil {
			return err
		}
		s.done(map[string]any{"queue": name, "removed": true}, "Detached %s on the server at %s.", name, s.Address())
		return nil
	})
	return errors.Join(refusals, failures)
}

// selectQueues returns the queues that the argument names or matches. Like [session.matchingQueues], it can return both
// queues and an error.
func (c *migrateDetachCommand) selectQueues(ctx context.Context, s *session) ([]apitypes.Upstream, error) {
	if !isPattern(c.Name) {
		var u apitypes.Upstream
		if err := s.Get(ctx, upstreamPath(c.Name), nil, &u); err != nil {
			return nil, err
		}
		return []apitypes.Upstream{u}, nil
	}

	queues, err := s.matchingQueues(ctx, c.Name, c.Name)
	if len(queues) > 0 && queues[0].Attached {
		return nil, errors.New(`nothing was detached, because the queues belong to the attached AWS account; see "queues migrate status"`)
	}
	return queues, err
}

// confirmQueues lists the queues that have passed the server's check, says what detaching them risks, and asks for
// confirmation.
func (c *migrateDetachCommand) confirmQueues(s *session, queues []apitypes.Upstream) error {
	var rows []terminal.Row
	for _, u := range queues {
		rows = append(rows, terminal.Cells(u.Queue, stageOf(&u), upstreamCount(&u)))
	}
	s.narration().Table([]terminal.Column{{Title: "Queue"}, {Title: "Stage"}, {Title: "Upstream", Right: true}}, rows)

	const leavesMessages = "After a detach, AWS keeps any messages that the upstream has or gets later, and this server no longer pulls them."
	switch {
	case c.Force:
		s.narration().Say(terminal.Warn, leavesMessages)
	case slices.ContainsFunc(queues, func(u apitypes.Upstream) bool { return u.Stage != upstream.Proxy }):
		s.narration().Say(terminal.Warn, "AWS reports that no listed upstream exists. %s", upstream.MissingMeanings)
	default: // only a development server accepts the stage proxy, and it has taken nothing over
		s.narration().Say(terminal.Plain, leavesMessages)
		return nil
	}

	return c.confirm(s.streams, "Detach "+count(int64(len(queues)), "queue", "queues")+" on the server at "+s.Address()+"?")
}

func (c *migrateDetachCommand) detachAccount(ctx context.Context, s *session) error {
	// The detach syncs again, because AWS can change while the question is open.
	var accepted []string
	if !c.Yes {
		plan, err := c.syncAndDetach(ctx, s, asDryRun)
		if err != nil {
			return err
		}

		accepted = detachWarnings(plan.value)
		for _, warning := range accepted {
			s.narration().Say(terminal.Warn, "%s", warning)
		}
		question := "Detach the AWS account from the server at " + s.Address() + "? It cannot be attached again, and topics can no longer be rolled back."
		if err := c.confirm(s.streams, question); err != nil {
			return err
		}
	}

	got, err := c.syncAndDetach(ctx, s, forReal)
	if err != nil {
		return err
	}

	for _, warning := range detachWarnings(got.value) {
		if !slices.Contains(accepted, warning) {
			s.narration().Say(terminal.Warn, "%s", warning)
		}
	}
	s.done(got, "Detached the AWS account. This server now owns the configuration, and nothing was changed on AWS.")
	s.narration().Say(terminal.Plain, `It keeps pulling from each queue that exists on AWS. "queues migrate status" shows how to finish.`)
	s.narration().Say(terminal.Warn, `Removing a queue from Terraform or a stack deletes it on AWS, with its messages. Read "Finish" in "queues help from-aws" first.`)
	return nil
}

// syncAndDetach makes the request to detach the account.
func (c *migrateDetachCommand) syncAndDetach(ctx context.Context, s *session, dryRun bool) (got verbatim[apitypes.Detached], _ error) {
	err := s.awaitSync(func() error {
		return s.CallWithoutTimeout(ctx, http.MethodDelete, accountPath, c.query(dryRun), nil, &got)
	})
	return got, err
}

// detachWarnings returns sentences about what a detach of the account gives up.
func detachWarnings(d apitypes.Detached) []string {
	warnings := slices.Clone(d.SyncFailures)
	if len(d.SyncFailures) > 0 {
		warnings = append(warnings, "After the detach, a subscriber that was not imported misses every publish.")
	}

	for _, r := range d.NotImported {
		warnings = append(warnings, fmt.Sprintf("The %s has not been imported, so it stays on AWS, and its clients must call AWS: %s.", r.ResourceName, r.Error))
	}
	if len(d.RemovedTopics) > 0 {
		warnings = append(warnings, fmt.Sprintf("After the detach, these topics exist only on AWS: %s.", strings.Join(d.RemovedTopics, ", ")))
	}
	for _, text := range d.Outdated {
		warnings = append(warnings, text+" After the detach, no sync corrects that.")
	}
	return warnings
}
