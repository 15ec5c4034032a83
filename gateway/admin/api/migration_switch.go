package api

import (
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
)

// The planners of a switch find its warnings without calling AWS. The checks that call AWS run once for each request,
// either in the details of the dry run or in the switch itself.

func switchUpstream(r *request) (*action, error) {
	var in apitypes.Switch
	g, err := decodeUpstreamChange(r, &in)
	if err != nil {
		return nil, err
	}

	p := switchParams(r, in)
	warnings, err := r.api.options.Account.QueueWarnings(r.ctx, r.who, r.queue(), p)
	if err != nil {
		return nil, err
	}
	p.AcceptRemovals = hasRemovals(warnings)

	details := func(preview apitypes.Preview) (any, error) {
		p.DryRun = true
		done, err := switchQueue(r, p)
		if err != nil {
			return nil, err
		}
		preview.Effects = append(switchNotes(done, in.To), preview.Effects...)
		return apitypes.SwitchPreview{Switched: done, Preview: preview}, nil
	}
	return &action{
		effects:    warnings,
		resourceID: g.ID.String(),
		details:    details,
		apply:      func() (any, error) { return switchQueue(r, p) },
	}, nil
}

func switchQueue(r *request, p upstream.SwitchParams) (apitypes.Switched, error) {
	done, err := r.api.options.Account.SwitchQueue(r.ctx, r.who, r.queue(), p)
	if err != nil {
		return apitypes.Switched{}, err
	}

	s, err := viewFor(r, 0)
	if err != nil {
		return apitypes.Switched{}, err
	}

	ofSubscriptions, err := r.api.options.Upstreams.SubscriptionDeadLetterQueues(r.ctx)
	if err != nil {
		return apitypes.Switched{}, err
	}

	convert := func(done upstream.Switched) apitypes.Switched {
		return apitypes.Switched{
			Upstream: upstreamOf(s, done.Status, ofSubscriptions[done.Status.Queue]),
			Findings: append([]upstream.Finding{}, done.Findings...),
			Removed:  done.Removed,
		}
	}
	out := convert(done)
	for _, dead := range done.DeadLetterQueues {
		out.DeadLetterQueues = append(out.DeadLetterQueues, convert(dead))
	}
	return out, nil
}

// switchNotes describes the result of a switch's dry run.
func switchNotes(done apitypes.Switched, to upstream.Stage) []apitypes.Effect {
	u := done.Upstream
	notes := []apitypes.Effect{note("stage", "%s will switch from %s to %s.", u.Queue, u.Stage, to)}
	notes = append(notes, findingNotes(done.Findings)...)

	for _, dead := range done.DeadLetterQueues {
		if !slices.ContainsFunc(dead.Findings, func(f upstream.Finding) bool { return f.Level == upstream.Stop }) {
			notes = append(notes, note("queue:"+dead.Upstream.Queue, "The dead-letter queue %s will return to proxy too.", dead.Upstream.Queue))
		}
		notes = append(notes, findingNotes(dead.Findings)...)
	}
	return notes
}

func switchTopic(r *request) (*action, error) {
	var in apitypes.Switch
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	p := switchParams(r, in)
	warnings, err := r.api.options.Account.TopicWarnings(r.ctx, r.who, r.topic(), p)
	if err != nil {
		return nil, err
	}
	p.AcceptRemovals = hasRemovals(warnings)

	g, err := r.openTopic(engine.ActionConfigure)
	if err != nil {
		return nil, err
	}

	run := func() (apitypes.TopicSwitched, error) {
		done, err := r.api.options.Account.SwitchTopic(r.ctx, r.who, r.topic(), p)
		if err != nil {
			return apitypes.TopicSwitched{}, err
		}
		return apitypes.TopicSwitched{
			Topic:    r.topic().Name,
			Stage:    in.To,
			Findings: append([]upstream.Finding{}, done.Findings...),
			Removed:  done.Removed,
		}, nil
	}
	details := func(preview apitypes.Preview) (any, error) {
		p.DryRun = true
		done, err := run()
		if err != nil {
			return nil, err
		}
		preview.Effects = append(preview.Effects, findingNotes(done.Findings)...)
		return apitypes.TopicSwitchPreview{TopicSwitched: done, Preview: preview}, nil
	}
	return &action{
		effects:    warnings,
		resourceID: g.ID.String(),
		details:    details,
		apply:      func() (any, error) { return run() },
	}, nil
}

// switchParams audits the request for a switch, and returns its parameters.
func switchParams(r *request, in apitypes.Switch) upstream.SwitchParams {
	r.audit("to %.20q, force %t, senders paused %t", in.To, in.Force, in.SendersPaused)
	return upstream.SwitchParams{To: in.To, Force: in.Force, SendersPaused: in.SendersPaused}
}

// hasRemovals reports whether a switch applies removals on AWS. It runs only if the caller has accepted each of them.
func hasRemovals(warnings []apitypes.Effect) bool {
	return slices.ContainsFunc(warnings, func(w apitypes.Effect) bool { return strings.HasPrefix(w.Code, upstream.CodeRemoval) })
}

func findingNotes(findings []upstream.Finding) (notes []apitypes.Effect) {
	for _, f := range findings {
		notes = append(notes, note("check", "%s", f.Text))
	}
	return notes
}
