package cli

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine/triage"
	"queues/gateway/admin/apitypes"
)

// selection holds the flags with which "queues purge" and "queues redrive" choose messages. IDs are in a flag,
// because an argument from an unset shell variable would vanish and select the whole queue.
type selection struct {
	IDs []string `name:"id" placeholder:"ID" help:"Select a message by its ID in \"queues show\" or its MessageId, even if it is in flight. Can be repeated."`
	Filter
}

func (sel *selection) isAll() bool {
	return len(sel.IDs)+len(sel.Find)+len(sel.Where)+len(sel.Source) == 0
}

// rejectEmptyFlags rejects a flag without text, because a script with an unset variable would otherwise act on
// every message, or skip saving or editing them.
func rejectEmptyFlags(line *kong.Context) error {
	isBlank := func(text string) bool { return strings.TrimSpace(text) == "" }
	for _, given := range line.Path {
		if given.Flag == nil || !slices.Contains([]string{"id", "find", "where", "source", "to", "set", "save"}, given.Flag.Name) {
			continue
		}

		values, isList := given.Flag.Target.Interface().([]string)
		if !isList {
			values = []string{given.Flag.Target.String()}
		}
		if len(values) == 0 || slices.ContainsFunc(values, isBlank) {
			return fmt.Errorf("--%s is empty; give it a value or omit it", given.Flag.Name)
		}
	}
	return nil
}

// resolve returns the request for the selected messages of a queue. It fails if an ID names no message, and
// warns about each named message that is in flight.
func (sel *selection) resolve(ctx context.Context, s *session, queue string) (apitypes.DeleteRequest, error) {
	request := apitypes.DeleteRequest{Selection: apitypes.Selection{Find: sel.Find, From: sel.Source, Where: sel.Where}, All: sel.isAll()}
	if len(sel.IDs) == 0 {
		return request, nil
	}

	request.InFlight = true
	for _, id := range sel.IDs {
		sequence, err := s.sequenceOf(ctx, queue, id)
		if err != nil {
			return request, err
		}
		request.Sequences = append(request.Sequences, sequence)
	}

	found, _, err := s.search(ctx, queue, url.Values{"sequences": request.Sequences}, len(sel.IDs), func(*apitypes.Message) bool { return true })
	if err != nil {
		return request, err
	}
	for _, id := range request.Sequences {
		i := slices.IndexFunc(found, func(m verbatim[apitypes.Message]) bool { return m.value.Sequence == id })
		if i < 0 {
			return request, fmt.Errorf(`nothing was changed, because %s has no message %s; "queues show %[1]s" lists the IDs`, queue, id)
		}
		if found[i].value.State == "in_flight" {
			s.narration().Say(terminal.Warn, "Message %s is in flight, so a consumer may still be processing it.", id)
		}
	}
	return request, nil
}

// preview posts body to path as a dry run, and stores the result in plan. body must be request or embed it. On
// return, request is limited to the messages that the plan covers.
func (s *session) preview(ctx context.Context, path string, body any, request *apitypes.DeleteRequest, plan *verbatim[apitypes.Plan]) error {
	defer s.errOut.EndProgress()
	for request.DryRun = true; request.DryRun; {
		if err := s.Post(ctx, path, body, plan); err != nil {
			return err
		}

		request.After = plan.value.Next
		request.DryRun = plan.value.Next != ""
		if request.DryRun {
			s.showSearchProgress(plan.value.Scanned, plan.value.Of, plan.value.Matched)
		}
	}

	request.Until = new(plan.value.Until)
	request.Expect = plan.value.Count
	return nil
}

// explainNoMatch prints advice if a filter selects none of a queue's messages. Its path is often wrong, because
// an envelope adds to the path.
func (s *session) explainNoMatch(queue string, p *apitypes.Plan) {
	if p.Of > 0 && p.Matched == 0 {
		s.narration().Say(terminal.Warn, `No message matches. Run "queues show %s" to see the paths and values of their fields.`, queue)
	}
}

func (s *session) printLeftOut(all []apitypes.LeftOut) {
	for _, l := range all {
		s.narration().Say(terminal.Warn, "%s skipped: %s.", messages(l.Count), l.Text)
		if l.Reason == triage.InFlight {
			s.narration().Say(terminal.Dim, "To include a message that is in flight, name it with --id.")
		}
	}
}
