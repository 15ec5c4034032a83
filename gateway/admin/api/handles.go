package api

// RotatedHandles is the answer to a rotation of the secret of receipt handles.
type RotatedHandles struct {
	// OldHandlesEnd is when the last handle of an earlier secret stops working.
	OldHandlesEnd string `json:"old_handles_end"`
}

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
	return RotatedHandles{OldHandlesEnd: stamp(end)}, nil
}
