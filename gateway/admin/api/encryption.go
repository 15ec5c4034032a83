package api

import "queues/gateway/admin/apitypes"

func rewrap(r *request) (*action, error) {
	if err := r.api.options.CheckRewrap(); err != nil {
		return nil, err
	}

	apply := func() (any, error) {
		res, err := r.api.options.Rewrap(r.ctx)
		r.audit("%d keys, %d problems", len(res.Keys), len(res.Problems)) // a failed attempt is audited too
		if err != nil {
			return nil, err
		}
		return res, nil
	}

	effect := note("data_keys", "The data keys are wrapped under the newest versions of their keys, which every node's key file must have. No message changes.")
	return &action{effects: []apitypes.Effect{effect}, apply: apply}, nil
}
