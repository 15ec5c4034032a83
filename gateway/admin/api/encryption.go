package api

func rewrap(r *request) (any, error) {
	if err := r.decode(&struct{}{}); err != nil {
		return nil, err
	}

	res, err := r.api.options.Rewrap(r.ctx)
	r.audit("%d keys, %d problems", len(res.Keys), len(res.Problems)) // a failed attempt is audited too
	if err != nil {
		return nil, err
	}

	return res, nil
}
