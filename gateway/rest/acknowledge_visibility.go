package rest

import (
	"slices"

	"queues/compat"
	"queues/engine"
	"queues/gateway/internal/jsonapi"
	"queues/gateway/requestlog"
)

// result is the outcome of one entry of a batch.
type result struct {
	Index     int            `json:"index"`
	OK        bool           `json:"ok"`
	VisibleAt string         `json:"visibleAt,omitempty"`
	Error     *jsonapi.Error `json:"error,omitempty"`
}

func (api *API) acknowledge(r *request) (any, error) {
	var in struct {
		Handle  *string  `json:"receiptHandle"`
		Handles []string `json:"receiptHandles"`
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	single := in.Handle != nil
	multiple := in.Handles != nil
	if (single && multiple) || (!single && !multiple) {
		return nil, jsonapi.Invalid("Give either receiptHandle or receiptHandles.")
	}
	if single {
		in.Handles = []string{*in.Handle}
	}

	results, err := api.settle(r, engine.ActionAcknowledge, in.Handles, func(p queueBatch) ([]error, error) {
		return p.Acknowledge(r.ctx, engine.AcknowledgeHandlesParams{Handles: pick(in.Handles, p.entries), Stale: engine.RejectStale})
	})
	if err != nil {
		return nil, err
	}

	switch {
	case !single:
		return r.batchResponse(results), nil
	case !results[0].OK:
		return nil, results[0].Error
	}
	return nil, nil
}

// visibilityChange is a new timeout for one message.
type visibilityChange struct {
	Handle  *string `json:"receiptHandle"`
	Timeout *int    `json:"visibilityTimeoutSeconds"`
}

func (c visibilityChange) check() error {
	if c.Handle == nil || c.Timeout == nil {
		return jsonapi.Invalid("Give both receiptHandle and visibilityTimeoutSeconds.")
	}
	return jsonapi.CheckRange("visibilityTimeoutSeconds", c.Timeout, compat.RangeVisibility)
}

func (api *API) changeVisibility(r *request) (any, error) {
	var in struct {
		visibilityChange
		Entries []visibilityChange `json:"entries"`
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	single := in.Entries == nil
	if single {
		in.Entries = []visibilityChange{in.visibilityChange}
	} else if in.visibilityChange != (visibilityChange{}) {
		return nil, jsonapi.Invalid("Give either entries, or receiptHandle and visibilityTimeoutSeconds.")
	}

	handles := make([]string, len(in.Entries))
	changes := make([]engine.HandleChange, len(in.Entries))
	for i, h := range in.Entries {
		if err := h.check(); err != nil {
			return nil, jsonapi.AtIndex(i, err)
		}
		handles[i] = *h.Handle
		changes[i] = engine.HandleChange{Handle: *h.Handle, Timeout: *duration(h.Timeout)}
	}

	now := r.engine.Clock().Now() // before the commit, so that visibleAt is never too late
	results, err := api.settle(r, engine.ActionChangeVisibility, handles, func(p queueBatch) ([]error, error) {
		return p.ChangeVisibility(r.ctx, engine.ChangeHandlesParams{Changes: pick(changes, p.entries), Stale: engine.RejectStale, MaxTotal: compat.MaxTotalVisibility})
	})
	if err != nil {
		return nil, err
	}

	for i := range results {
		if results[i].OK {
			results[i].VisibleAt = r.timestamp(now.Add(changes[i].Timeout))
		}
	}

	switch {
	case !single:
		return r.batchResponse(results), nil
	case !results[0].OK:
		return nil, results[0].Error
	}
	return map[string]string{"visibleAt": results[0].VisibleAt}, nil
}

// queueBatch holds the indexes of a call's entries that belong to one queue.
type queueBatch struct {
	engine.Grant
	entries []int
}

func pick[T any](all []T, indexes []int) []T {
	picked := make([]T, len(indexes))
	for k, i := range indexes {
		picked[k] = all[i]
	}
	return picked
}

// settle groups receipt handles by queue, calls do for each queue, and returns a result for each handle. A
// store error on the first queue fails the whole call. Later errors are reported per entry.
func (api *API) settle(r *request, action engine.Action, handles []string, do func(queueBatch) ([]error, error)) ([]result, error) {
	if err := jsonapi.CheckRange("The number of receipt handles", new(len(handles)), compat.RangeBatch); err != nil {
		return nil, err
	}

	outcomes := make([]error, len(handles))
	parts, err := api.groupByQueue(r, action, handles, outcomes)
	if err != nil {
		return nil, err
	}

	for n, p := range parts {
		done, err := do(p)
		if err != nil && n == 0 && !engine.HasCode(err, engine.QueueNotFound) {
			return nil, err
		}
		for k, i := range p.entries {
			outcomes[i] = err
			if err == nil {
				outcomes[i] = done[k]
			}
		}
	}

	results := make([]result, len(handles))
	for i, err := range outcomes {
		results[i] = result{Index: i, OK: err == nil}
		if err == nil {
			continue
		}
		if engine.HasCode(err, engine.QueueNotFound) {
			err = &engine.Error{Code: engine.MessageGone, Text: "the queue was deleted"}
		}
		results[i].Error = jsonapi.Translate(err)
	}
	return results, nil
}

// groupByQueue groups receipt handles by queue and opens each queue for the action. If the path names a queue,
// all handles belong to that queue. It records errors for individual handles in outcomes.
func (api *API) groupByQueue(r *request, action engine.Action, handles []string, outcomes []error) (parts []queueBatch, err error) {
	if r.vars.queue != "" {
		g, err := r.open(action)
		if err != nil {
			return nil, err
		}

		all := queueBatch{Grant: g}
		for i := range handles {
			all.entries = append(all.entries, i)
		}
		return []queueBatch{all}, nil
	}

	forged := 0
	for i, handle := range handles {
		g, err := r.engine.OpenHandle(r.ctx, r.who, action, handle)
		outcomes[i] = err
		switch {
		case err == nil:
			k := slices.IndexFunc(parts, func(p queueBatch) bool { return p.ID == g.ID })
			if k < 0 {
				k = len(parts)
				parts = append(parts, queueBatch{Grant: g})
			}
			parts[k].entries = append(parts[k].entries, i)
			r.queue = parts[0].Queue // for the log
		case engine.HasCode(err, engine.UnknownReceipt):
			forged++
		case !engine.HasCode(err, engine.QueueNotFound) && !engine.HasCode(err, engine.AccessDenied):
			return nil, err
		}
	}

	r.exchange.Entry.HasReceipt = forged < len(handles)
	if err := api.throttleLive(r, forged == len(handles)); err != nil {
		return nil, err
	}
	return parts, nil
}

// batchResponse returns the response body for a batch, and records its failed entries in the request log.
func (r *request) batchResponse(results []result) any {
	entry := &r.exchange.Entry
	for _, res := range results {
		if res.OK {
			continue
		}
		if entry.Partial == nil {
			entry.Partial = &requestlog.Failure{Code: res.Error.Code, Text: res.Error.Message}
		}
		entry.Partial.Entries++
	}
	return map[string]any{"results": results}
}
