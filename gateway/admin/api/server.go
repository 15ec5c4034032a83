package api

import (
	"slices"

	"queues/engine"
	"queues/engine/monitor"
	"queues/gateway/admin/apitypes"
)

const maxNamespaces = 1000

func getServer(r *request) (any, error) {
	s, err := viewFor(r, 0)
	if err != nil {
		return nil, err
	}

	out := apitypes.Server{
		Version:      r.api.options.Version,
		Now:          stamp(s.view.Now),
		Endpoint:     r.api.options.Endpoint(r.exchange.Host()),
		Region:       r.space.Region,
		Account:      r.space.Account,
		Namespaces:   s.namespaces(),
		Keys:         r.api.engine.HasAuthorizer(),
		Can:          r.pagePermissions(),
		ServerNotice: s.serverNotice(),
		OtherNodes:   r.otherNodes(),
		TestBench:    r.api.options.HasBench,
		Recent:       r.api.options.Recent != nil,
		Attached:     r.api.engine.IsAttached(r.space),
	}
	out.Migrating = out.Attached || slices.ContainsFunc(s.queues(), func(q *monitor.Queue) bool { return q.Queue.HasUpstream })
	if id := r.exchange.Caller.Identity(); id != nil {
		out.Who = id.ARN
	}
	return out, nil
}

// namespaces returns the caller's namespace, and then those with queues or topics that the caller may list.
func (v *callerView) namespaces() []apitypes.Namespace {
	list := []apitypes.Namespace{{Region: v.space.Region, Account: v.space.Account}}
	index := map[engine.Namespace]int{v.space: 0}
	count := func(space engine.Namespace, queues, topics, needAttention int) {
		if _, known := index[space]; !known && len(list) <= maxNamespaces {
			index[space] = len(list)
			list = append(list, apitypes.Namespace{Region: space.Region, Account: space.Account})
		}
		if i, known := index[space]; known {
			list[i].Queues += queues
			list[i].Topics += topics
			list[i].NeedAttention += needAttention
		}
	}

	for space, n := range v.view.Namespaces() {
		if v.api.engine.AuthorizeList(v.ctx, v.who, space) == nil {
			needAttention := 0
			for _, q := range v.view.In(space) {
				if q.Worst() != nil && v.sees(q) {
					needAttention++
				}
			}
			count(space, n, 0, needAttention)
		}
	}

	for _, t := range v.view.Topics {
		if v.authorizeListTopics(t.Name.Namespace) == nil {
			needAttention := 0
			if t.Worst() != nil && v.seesTopic(t.Topic) {
				needAttention = 1
			}
			count(t.Name.Namespace, 0, 1, needAttention)
		}
	}

	return list
}
