package rest

import (
	"cmp"
	"encoding/base64"
	"slices"
	"strconv"
	"strings"

	"queues/compat"
	"queues/engine"
	"queues/gateway/internal/jsonapi"
	"queues/gateway/internal/wire"
)

type queueList struct {
	Queues     []queueObject `json:"queues"`
	NextCursor *string       `json:"nextCursor"`
}

// parsePagination parses the limit and cursor query parameters. The cursor encodes after, the last queue name of the
// previous page.
func (r *request) parsePagination() (after string, limit int, err error) {
	const badCursor = "cursor must be the nextCursor of an earlier response."

	name, err := base64.RawURLEncoding.DecodeString(r.query.Get("cursor"))
	if err != nil {
		return "", 0, jsonapi.Invalid(badCursor)
	}

	after = string(name)
	if after != "" && !compat.ValidName(strings.TrimSuffix(after, wire.FIFOSuffix), engine.Standard) {
		return "", 0, jsonapi.Invalid(badCursor)
	}

	limit, _ = strconv.Atoi(cmp.Or(r.query.Get("limit"), "100")) // an invalid number fails the range check
	if err := jsonapi.CheckRange("limit", &limit, compat.RangePage); err != nil {
		return "", 0, err
	}
	return after, limit, nil
}

func (api *API) listQueues(r *request) (any, error) {
	after, limit, err := r.parsePagination()
	if err != nil {
		return nil, err
	}

	kind := r.query.Get("type")
	if err := checkType(kind); err != nil {
		return nil, err
	}

	include := r.query.Get("include")
	if include != "" && include != "counts" {
		return nil, jsonapi.Invalid(`include must be "counts".`)
	}

	p := engine.ListQueuesParams{
		Namespace: r.space,
		Prefix:    r.query.Get("prefix"),
		After:     after,
		Limit:     limit + 1,
	}
	if kind != "" {
		p.Limit = int(compat.RangePage.Max) // fetch more, because the type filter may discard most queues
	}

	var found []*engine.Queue
	for more := true; more && len(found) <= limit; {
		page, err := r.candidates(p)
		if err != nil {
			return nil, err
		}
		for _, q := range page.Queues {
			ofType := kind == "" || kind == wire.Type(q)
			if ofType && q.Name.Name > after && strings.HasPrefix(wire.Name(q), p.Prefix) {
				found = append(found, q)
			}
			p.After = q.Name.Name
		}
		more = page.More
	}

	return api.list(r, engine.ListQueuesResult{Queues: found[:min(limit, len(found))], More: len(found) > limit}, include != "")
}

// candidates returns a page of the project's queues, or only the queues that match the name parameter. A
// lookup by name needs permission either to list all queues or to find that queue.
func (r *request) candidates(p engine.ListQueuesParams) (engine.ListQueuesResult, error) {
	if !r.query.Has("name") {
		return r.engine.ListQueues(r.ctx, r.who, p)
	}

	var found engine.ListQueuesResult
	name := r.query.Get("name")
	for _, stored := range []string{name, name + wire.FIFOSuffix} {
		q, err := ignoreNotFound(r.engine.LookupName(r.ctx, engine.QueueName{Namespace: r.space, Name: stored}))
		if err != nil {
			return engine.ListQueuesResult{}, err
		}
		if q != nil {
			found.Queues = append(found.Queues, q)
		}
	}

	if denied := r.engine.AuthorizeList(r.ctx, r.who, r.space); denied != nil {
		found.Queues = slices.DeleteFunc(found.Queues, func(q *engine.Queue) bool { return !r.may(engine.ActionFind, q) })
		if len(found.Queues) == 0 {
			return engine.ListQueuesResult{}, denied
		}
	}
	return found, nil
}

func (api *API) listSources(r *request) (any, error) {
	g, err := r.open(engine.ActionListSources)
	if err != nil {
		return nil, err
	}

	after, limit, err := r.parsePagination()
	if err != nil {
		return nil, err
	}

	page, err := g.Sources(r.ctx, after, limit)
	if err != nil {
		return nil, err
	}
	return api.list(r, page, withoutCounts)
}

// list converts a page of queues to a response, with message counts if counted is true.
func (api *API) list(r *request, page engine.ListQueuesResult, counted bool) (queueList, error) {
	page = limitTagBytes(page)
	out := queueList{Queues: make([]queueObject, len(page.Queues))}
	for i, q := range page.Queues {
		described, err := api.describe(r, q, counted)
		if err != nil {
			return queueList{}, err
		}
		out.Queues[i] = described
	}

	if page.More {
		out.NextCursor = new(base64.RawURLEncoding.EncodeToString([]byte(page.Queues[len(page.Queues)-1].Name.Name)))
	}
	return out, nil
}

// maxPageTagBytes limits the total size of the tags in a page. A thousand queues can have 75 MB of tags.
const maxPageTagBytes = 1 << 20

// limitTagBytes truncates a page of queues after the first queue that brings the total size of the tags
// over maxPageTagBytes. It sets More if it removed any queues.
func limitTagBytes(page engine.ListQueuesResult) engine.ListQueuesResult {
	size := 0
	for i, q := range page.Queues {
		if size > maxPageTagBytes {
			return engine.ListQueuesResult{Queues: page.Queues[:i], More: true}
		}
		for key, value := range q.Tags {
			size += len(key) + len(value)
		}
	}
	return page
}
