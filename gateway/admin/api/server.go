package api

// Server describes the server and the caller.
type Server struct {
	Version    string      `json:"version"`
	Now        string      `json:"now"`
	Endpoint   string      `json:"endpoint"`
	Region     string      `json:"region"`
	Account    string      `json:"account"`
	Namespaces []Namespace `json:"namespaces"`
	Keys       bool        `json:"keys"`
	Who        string      `json:"who,omitempty"`
	Can        Can         `json:"can"`
	Trouble    *Notice     `json:"trouble,omitempty"`
}

// Namespace is a region and an account, with the number of their queues.
type Namespace struct {
	Region  string `json:"region"`
	Account string `json:"account"`
	Queues  int    `json:"queues"`
}

const maxNamespaces = 1000

func (a *API) getServer(r *request) (any, error) {
	s, err := r.scene(0)
	if err != nil {
		return nil, err
	}
	out := Server{
		Version: a.o.Version, Now: stamp(s.view.Now), Endpoint: a.o.Endpoint(r.x.Host()), Region: r.space.Region, Account: r.space.Account,
		Namespaces: []Namespace{{Region: r.space.Region, Account: r.space.Account}}, Keys: a.engine.Guarded(), Can: r.can(), Trouble: r.trouble(),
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
			out.Namespaces = append(out.Namespaces, Namespace{space.Region, space.Account, n})
		}
	}
	return out, nil
}
