package api

import (
	"errors"
	"fmt"
	"net/http"

	"queues/engine"
	"queues/engine/triage/erasure"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

func eraseMessages(r *request) (*action, error) {
	var in apitypes.EraseRequest
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	e, err := newErasure(r, &in)
	if err != nil {
		return nil, erasureError(err)
	}

	if !in.DryRun {
		apply := func() (any, error) {
			report, err := e.Apply()
			r.audit("%s", e.AuditDetail())
			if err != nil {
				return nil, err
			}
			return apitypes.Erasure{Preview: apitypes.Preview{Effects: []apitypes.Effect{}}, Report: report}, nil
		}
		return &action{effects: erasureEffects(r, e), apply: apply}, nil
	}

	report, err := e.Preview()
	if err != nil {
		return nil, erasureError(err)
	}
	r.exchange.Entry.ReadsBodies = true
	r.exchange.Entry.Hint = func() string { return fmt.Sprintf("previewed erasing from the queues %.200s", in.Queues) }

	a := &action{details: func(p apitypes.Preview) (any, error) { return apitypes.Erasure{Preview: p, Report: report}, nil }}
	if report.Next == "" {
		a.effects = erasureEffects(r, e)
	}
	return a, nil
}

func newErasure(r *request, in *apitypes.EraseRequest) (*erasure.Erasure, error) {
	switch {
	case in.Queues == "" || len(in.Where) == 0:
		return nil, jsonapi.Invalid("Erasing requires a pattern in queues, and a condition in where.")
	case !in.DryRun && (in.Plan == "") == (in.After == ""):
		return nil, jsonapi.Invalid("Make a dry run first, and pass its plan. To continue, pass only after.")
	case !in.DryRun && in.Confirm != in.Queues:
		return nil, jsonapi.Errorf(http.StatusBadRequest, "not_confirmed", "This cannot be undone. Set confirm to the pattern.")
	}

	filter, err := filterOf(&apitypes.Selection{Where: in.Where})
	if err != nil {
		return nil, err
	}

	// A queue of the pattern may have been deleted since the first request, which must not stop the erasure.
	covered := coverage{pattern: in.Queues}
	if in.After != "" || !in.DryRun {
		covered.from = "-" // precedes every name
	}

	o := &r.api.options
	services := erasure.Services{Engine: o.Engine, Triage: o.Triage, Topics: o.Topics, Consumers: o.Consumers, Recent: o.Recent, Erasures: o.Erasures}
	return erasure.New(r.ctx, services, erasure.Request{
		Who:       r.who,
		Space:     r.space,
		Filter:    filter,
		DryRun:    in.DryRun,
		State:     in.After + in.Plan,
		Pattern:   in.Queues,
		Selects:   func(name string) bool { return apitypes.MatchesPattern(in.Queues, name) },
		SeesTopic: r.seesTopic,
		ListQueues: func() ([]*engine.Queue, error) {
			queues, err := r.coveredQueues(covered)
			r.measureUpstreamsOf(queues) // there are none after an error
			return queues, err
		},
		LeftUpstream: func(q *engine.Queue) (string, error) {
			left, err := r.leftUpstream(q)
			if left == nil {
				return "", err
			}
			return left.Text, nil
		},
		Explain: func(err error) string {
			r.exchange.Entry.Cause = err
			return translate(triageError(engine.QueueName{}, err)).Message
		},
	})
}

func erasureEffects(r *request, e *erasure.Erasure) (all []apitypes.Effect) {
	e.Describe(
		func(code, text string) { all = append(all, warning(code, "%s", text)) },
		func(code, text string) { all = append(all, note(code, "%s", text)) },
	)

	// The note does not depend on whether there are other queues, because the caller must not learn that.
	if r.exchange.Caller.Identity() != nil {
		all = append(all, note("left_out", "This covers only the queues and topics that your token may list."))
	}
	return all
}

func erasureError(err error) error {
	if errors.Is(err, erasure.ErrEmptyCondition) || errors.Is(err, erasure.ErrBadState) || errors.Is(err, erasure.ErrTooManyQueues) {
		return jsonapi.StatusError(http.StatusBadRequest, err.Error())
	}
	return err
}
