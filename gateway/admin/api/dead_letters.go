package api

import (
	"cmp"

	"queues/gateway/admin/apitypes"
)

func (a *API) listDeadLetters(r *request) (any, error) {
	c, err := renderOnce(r, deadLettersPage)
	if err != nil {
		return nil, err
	}
	return c.DeadLetters, nil
}

func deadLettersPage(r *request) (page, error) {
	empty, err := pagerOf(r)
	return func(s *callerView, c *renderedPage) {
		p := empty
		list := &apitypes.DeadLetterList{Queues: []apitypes.DeadLetterQueue{}}
		for _, q := range s.queues() {
			if len(q.Sources) > 0 && p.offer(q, -q.Messages(), 0) {
				list.Count += q.Messages()
				list.Hour += q.ArrivedLastHour
			}
		}
		queues, next := p.page()
		for _, q := range queues {
			list.Queues = append(list.Queues, apitypes.DeadLetterQueue{
				Name: q.Queue.Name.Name, Count: q.Messages(), Hour: q.ArrivedLastHour, Sources: s.sources(q),
				FirstExpires: stamp(q.FirstExpires()), Notice: s.noticeOf(q),
			})
		}
		list.Total = p.total
		list.Next = next
		list.Can = s.canAny(queues)
		c.DeadLetters = list
		c.Can = list.Can
	}, cmp.Or(r.mayList(), err)
}
