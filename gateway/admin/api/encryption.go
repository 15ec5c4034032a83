package api

func (a *API) rewrap(r *request) (any, error) {
	if err := r.operate(); err != nil {
		return nil, err
	}
	if err := r.decode(&struct{}{}); err != nil {
		return nil, err
	}
	res, err := a.o.Rewrap(r.ctx)
	r.audit("%d keys, %d problems", len(res.Keys), len(res.Problems))
	return res, err
}
