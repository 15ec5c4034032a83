package api

import (
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/triage/search"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

// Filters are limited in size because they are applied to every message in a queue.
const (
	maxFindBytes  = 1 << 10
	maxConditions = 100
)

func selectsNothing(s *apitypes.Selection) bool {
	return len(s.Sequences)+len(s.Find)+len(s.State)+len(s.From)+len(s.Where) == 0
}

// queryFilter parses the message filter in the request's query parameters.
func queryFilter(r *request) (search.Filter, error) {
	q := r.query.Values
	return filterOf(&apitypes.Selection{
		Sequences: q["sequences"],
		Find:      q.Get("find"),
		State:     q.Get("state"),
		From:      q["from"],
		Where:     q["where"],
		Except:    q["except"],
	})
}

func filterOf(s *apitypes.Selection) (search.Filter, error) {
	state := slices.Index(stateNames, s.State)
	f := search.Filter{
		Text:  s.Find,
		State: engine.State(state),
		From:  s.From,
		Where: map[string][]string{},
	}
	switch {
	case state < 0:
		return search.Filter{}, jsonapi.Invalid("The state must be visible, in_flight or delayed.")
	case s.Sequences != nil && len(s.Sequences) == 0, len(s.Sequences) > engine.MaxPeek:
		return search.Filter{}, jsonapi.Invalid("Give 1 to %d sequences, or choose by a filter.", engine.MaxPeek)
	case len(s.Except) > engine.MaxPeek:
		return search.Filter{}, jsonapi.Invalid("At most %d messages can be left out by their sequence numbers.", engine.MaxPeek)
	case len(s.Find) > maxFindBytes, len(s.From)+len(s.Where) > maxConditions:
		return search.Filter{}, jsonapi.Invalid("A filter can have at most %d bytes of search text and %d conditions.", maxFindBytes, maxConditions)
	}

	for _, condition := range s.Where {
		path, value, ok := strings.Cut(condition, "=")
		if !ok {
			return search.Filter{}, jsonapi.Invalid("A condition is PATH=VALUE, such as provider=stripe or attribute:tenant=acme.")
		}
		f.AddCondition(path, value)
	}

	var err error
	if f.Sequences, err = parseSequences(s.Sequences); err != nil {
		return search.Filter{}, err
	}
	if f.Except, err = parseSequences(s.Except); err != nil {
		return search.Filter{}, err
	}
	return f, nil
}

func parseSequences(ids []string) ([]uint64, error) {
	var all []uint64
	for _, id := range ids {
		n, err := parseSequence(id)
		if err != nil {
			return nil, err
		}
		all = append(all, n)
	}
	return all, nil
}
