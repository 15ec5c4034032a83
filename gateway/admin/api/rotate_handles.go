package api

import "queues/gateway/admin/apitypes"

func (a *API) rotateHandles(r *request) (any, error) {
	if err := r.operate(); err != nil {
		return nil, err
	}
	if err := r.decode(&struct{}{}); err != nil {
		return nil, err
	}
	end, err := a.o.RotateHandles(r.ctx)
	if err != nil {
		return nil, err
	}
	return apitypes.RotatedHandles{OldHandlesEnd: stamp(end)}, nil
}
