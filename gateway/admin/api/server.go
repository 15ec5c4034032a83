package api

import "queues/gateway/admin/apitypes"

const maxNamespaces = 1000

func (a *API) getServer(r *request) (any, error) {
	s, err := viewFor(r, 0)
	if err != nil {
		return nil, err
	}
	out := apitypes.Server{
		Version: a.o.Version, Now: stamp(s.view.Now), Endpoint: a.o.Endpoint(r.x.Host()), Region: r.space.Region, Account: r.space.Account,
		Namespaces: []apitypes.Namespace{{Region: r.space.Region, Account: r.space.Account}}, Keys: a.engine.Guarded(), Can: r.can(), Trouble: serverNotice(r),
	}
	if id := r.x.Caller.Identity(); id != nil {
		out.Who = id.ARN
	}
	for space, n := range s.view.Namespaces() {
		switch {
		case a.engine.MayList(r.ctx, r.who, space) != nil:
		case space == r.space:
			out.Namespaces[0].Queues = n
		case len(out.Namespaces) <= maxNamespaces:
			out.Namespaces = append(out.Namespaces, apitypes.Namespace{Region: space.Region, Account: space.Account, Queues: n})
		}
	}
	return out, nil
}
