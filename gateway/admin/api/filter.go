package api

import (
	"cmp"
	"slices"
	"strings"
	"time"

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
	return len(s.Sequences)+len(s.Find)+len(s.Search)+len(s.State)+len(s.From)+len(s.Where)+len(s.ArrivedFrom)+len(s.ArrivedBefore) == 0
}

// queryFilter parses the message filter in the request's query parameters.
func queryFilter(r *request) (search.Filter, error) {
	q := r.query.Values
	return r.filterWithRange(&apitypes.Selection{
		Sequences:     q["sequences"],
		Find:          q.Get("find"),
		Search:        q.Get("search"),
		State:         q.Get("state"),
		From:          q["from"],
		Where:         q["where"],
		Except:        q["except"],
		ArrivedFrom:   cmp.Or(q.Get("arrivedFrom"), q.Get("sentFrom")),
		ArrivedBefore: q.Get("arrivedBefore"),
	})
}

// filterWithRange is [filterOf] for a selection that may have a range of times, which it converts to the engine's clock.
func (r *request) filterWithRange(s *apitypes.Selection) (search.Filter, error) {
	f, err := filterOf(s)
	if err != nil {
		return search.Filter{}, err
	}

	if f.ArrivedFrom, err = r.parseTime(s.ArrivedFrom); err != nil {
		return search.Filter{}, err
	}
	if f.ArrivedBefore, err = r.parseTime(s.ArrivedBefore); err != nil {
		return search.Filter{}, err
	}
	if s.ArrivedBefore != "" && !f.ArrivedFrom.Before(f.ArrivedBefore) {
		return search.Filter{}, jsonapi.Invalid("The start of the time range must be before its end.")
	}
	return f, nil
}

// parseTime converts a wall time to the engine's clock. It returns zero for an empty text.
func (r *request) parseTime(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}

	at, err := time.Parse(time.RFC3339, text)
	if err != nil || at.Unix() < 0 || at.Year() > 9000 {
		return time.Time{}, jsonapi.Invalid("%.40q is not a time such as 2026-03-04T05:00:00Z.", text)
	}
	return at.Add(r.skew().Ahead).UTC(), nil
}

// isCondition reports whether the text of a search field means PATH=VALUE. JSON, XML, URLs and base64 also contain
// equals signs, and are searched for as text.
func isCondition(text string) bool {
	path, value, _ := strings.Cut(text, "=")
	return path != "" && value != "" && !strings.ContainsAny(path, `"<?`) && !strings.ContainsAny(value[:1], `="`)
}

// resolveSearch returns a selection in which Search has become a condition or the text to find.
func resolveSearch(s apitypes.Selection) *apitypes.Selection {
	quoted := strings.TrimSuffix(strings.TrimPrefix(s.Search, `"`), `"`)
	switch {
	case isCondition(s.Search):
		s.Where = append(slices.Clip(s.Where), s.Search)
	case s.Search == `"`+quoted+`"` && isCondition(quoted):
		s.Find = quoted
	case s.Search != "":
		s.Find = s.Search
	}
	return &s
}

func filterOf(s *apitypes.Selection) (search.Filter, error) {
	if s.Search != "" && s.Find != "" {
		return search.Filter{}, jsonapi.Invalid("Give either search or find.")
	}
	s = resolveSearch(*s)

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
