package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"queues/engine/monitor"
	"queues/gateway/internal/jsonapi"
)

// place is a queue's position in a list. A cursor is the place of a page's last row, so
// it stays valid if that queue is deleted.
type place struct {
	first, second int64
	name          string
}

const placeFormat = "%d~%d~%s"

func (p place) compare(o place) int {
	if c := cmp.Or(cmp.Compare(p.first, o.first), cmp.Compare(p.second, o.second)); c != 0 {
		return c
	}
	return strings.Compare(p.name, o.name)
}

func parsePlace(text string) (*place, error) {
	var p place
	if _, err := fmt.Sscanf(text, placeFormat, &p.first, &p.second, &p.name); err != nil || p.String() != text {
		return nil, jsonapi.Invalid("The parameter after must be the next of an earlier response.")
	}
	return &p, nil
}

func (p place) String() string { return fmt.Sprintf(placeFormat, p.first, p.second, p.name) }

// pager picks one page out of any number of queues, without sorting them all.
type pager struct {
	request *request
	// find is in lower case.
	find  string
	after *place
	limit int
	// total counts the queues that match.
	total int
	// best holds the candidates. Once cut is set, the first limit of them are sorted.
	best []placed
	cut  bool
}

type placed struct {
	place
	queue *monitor.Queue
}

// pagerOf reads find, after and limit.
func pagerOf(r *request) (p pager, err error) {
	p.request = r
	p.find = strings.ToLower(r.query.Get("find"))
	if p.limit, err = r.limit(); err == nil && r.query.Get("after") != "" {
		p.after, err = parsePlace(r.query.Get("after"))
	}
	return p, err
}

// matches reports whether find names a tag of the queue, or else is part of the text.
func (p *pager) matches(q *monitor.Queue, text string) bool {
	if wanted, byTag := strings.CutPrefix(p.find, tagPrefix); byTag {
		return hasTag(p.request.queueTags(q.Queue), wanted)
	}
	return p.find == "" || strings.Contains(strings.ToLower(text), p.find)
}

// offer adds a queue with the keys of its order, smallest first. It reports whether the
// queue matches.
func (p *pager) offer(q *monitor.Queue, first, second int64) bool {
	at := place{first: first, second: second, name: q.Queue.Name.Name}
	if !p.matches(q, at.name) {
		return false
	}
	p.total++
	if p.after != nil && at.compare(*p.after) <= 0 || p.cut && at.compare(p.best[p.limit-1].place) > 0 {
		return true
	}
	if p.best = append(p.best, placed{at, q}); len(p.best) >= 2*p.limit {
		p.trim()
	}
	return true
}

func (p *pager) trim() {
	slices.SortFunc(p.best, func(a, b placed) int { return a.compare(b.place) })
	if len(p.best) > p.limit {
		p.best = p.best[:p.limit]
		p.cut = true
	}
}

// page returns the page, and the cursor of the next one if there is one.
func (p *pager) page() (queues []*monitor.Queue, next string) {
	p.trim()
	for _, b := range p.best {
		queues = append(queues, b.queue)
	}
	if p.cut {
		next = p.best[p.limit-1].String()
	}
	return queues, next
}
