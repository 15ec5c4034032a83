package api

import "queues/gateway/admin/apitypes"

func rotateHandles(r *request) (*action, error) {
	if err := r.api.options.CheckRotateHandles(); err != nil {
		return nil, err
	}

	apply := func() (any, error) {
		end, err := r.api.options.RotateHandles(r.ctx)
		if err != nil {
			return nil, err
		}
		return apitypes.RotatedHandles{OldHandlesEnd: stamp(end)}, nil
	}

	effect := note("handles", "Receipt handles get a new secret. Existing handles remain valid for at least 12 hours.")
	return &action{effects: []apitypes.Effect{effect}, apply: apply}, nil
}
