package api

import "cmp"

// DeadLetterList is a page of dead-letter queues. Count and Hour sum up all that match.
type DeadLetterList struct {
	Queues []DeadLetterQueue `json:"queues"`
	Total  int               `json:"total"`
	Count  int64             `json:"count"`
	Hour   int64             `json:"hour"`
	Next   string            `json:"next,omitempty"`
	Rev    string            `json:"rev"`
	Can    Can               `json:"can"`
}

// DeadLetterQueue is a queue that gets the dead letters of others.
type DeadLetterQueue struct {
	Name         string   `json:"name"`
	Count        int64    `json:"count"`
	Hour         int64    `json:"hour"`
	Sources      []string `json:"sources"`
	FirstExpires string   `json:"first_expires,omitempty"`
	Notice       *Notice  `json:"notice,omitempty"`
}

func (a *API) listDeadLetters(r *request) (any, error) {
	c, err := r.drawOnce(r.deadLettersPage)
	if err != nil {
		return nil, err
	}
	return c.DeadLetters, nil
}

func (r *request) deadLettersPage() (page, error) {
	empty, err := r.pager()
	return func(s *scene, c *Changes) {
		p, list := empty, &DeadLetterList{Queues: []DeadLetterQueue{}}
		for _, q := range s.queues() {
			if len(q.Sources) > 0 && p.offer(q, -q.Messages(), 0) {
				list.Count += q.Messages()
				list.Hour += q.ArrivedHour
			}
		}
		queues, next := p.page()
		for _, q := range queues {
			list.Queues = append(list.Queues, DeadLetterQueue{
				q.Queue.Name.Name, q.Messages(), q.ArrivedHour, s.sources(q), stamp(q.FirstExpires()), s.noticeOf(q),
			})
		}
		list.Total, list.Next, list.Can = p.total, next, s.canAny(queues)
		c.DeadLetters, c.Can = list, list.Can
	}, cmp.Or(r.mayList(), err)
}
