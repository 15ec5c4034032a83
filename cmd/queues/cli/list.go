package cli

import (
	"cmp"
	"context"
	"math"
	"net/url"
	"strconv"
	"strings"
	"time"

	"queues/gateway/admin/apitypes"
)

const (
	// maxPage is the API's largest page size.
	maxPage = 1000
	// screenful is how many queues a terminal gets: the worst must not scroll away.
	screenful = 40
)

// List is "queues ls".
type List struct {
	Flags
	Find  string  `arg:"" optional:"" name:"text" help:"Only queues with this in their name."`
	Only  string  `enum:"all,need-you,fifo,on-hold,idle" default:"all" placeholder:"WHICH" help:"need-you, fifo, on-hold or idle (${default})."`
	Order string  `enum:"worst,name,visible,oldest,sent" default:"worst" placeholder:"BY" help:"worst, name, visible, oldest or sent (${default})."`
	Limit *uint32 `short:"n" placeholder:"N" help:"Maximum queues to list, 0 for all (40 in a table on a terminal, else all)."`
}

// queueList keeps the JSON of each queue.
type queueList struct {
	apitypes.QueueList
	Queues []kept[apitypes.Queue] `json:"queues"`
}

func (c *List) Run(ctx context.Context, s *session) error {
	limit := math.MaxInt
	if c.Limit != nil {
		limit = cmp.Or(int(*c.Limit), limit)
	} else if !s.json && s.out.width > 0 {
		limit = screenful
	}
	list, err := c.fetch(ctx, s, limit)
	if err != nil {
		return err
	}
	s.now = func() time.Time { return list.Now.Time }
	s.talk.say(dead, "%s", s.notice(list.Trouble))
	if s.json {
		for _, q := range list.Queues {
			s.out.object(q)
		}
		return nil
	}
	s.out.say(strong, "%s", list.heading())
	switch {
	case list.Summary.All == 0:
		return s.firstSteps(ctx)
	case len(list.Queues) == 0:
		s.out.say(plain, "No queue matches.")
		return nil
	}
	var rows []row
	for _, q := range list.Queues {
		rows = append(rows, row{append([]string{q.v.Name}, s.flow(&q.v)...), s.notice(q.v.Notice)})
	}
	s.out.gap()
	s.out.table(append([]column{{head: "Queue"}}, flowColumns...), rows)
	if more := list.Total - len(rows); more > 0 {
		s.out.say(soft, "%s more: --limit 0 lists all.", number(more))
	}
	return nil
}

// fetch joins pages. A queue that changes its place meanwhile is listed once at most.
func (c *List) fetch(ctx context.Context, s *session, limit int) (queueList, error) {
	defer s.talk.endProgress()
	query := url.Values{"find": {c.Find}, "show": {strings.ReplaceAll(c.Only, "-", "_")}, "order": {c.Order}}
	var all []kept[apitypes.Queue]
	seen := make(map[string]bool)
	for {
		var page queueList
		query.Set("limit", strconv.Itoa(min(limit-len(all), maxPage)))
		if err := s.get(ctx, "/queues", query, &page); err != nil {
			return page, err
		}
		for _, q := range page.Queues {
			if !seen[q.v.Name] {
				all, seen[q.v.Name] = append(all, q), true
			}
		}
		if page.Queues = all; page.Next == "" || len(all) >= limit {
			return page, nil
		}
		query.Set("after", page.Next)
		s.talk.progress(int64(len(all)), int64(page.Total), "%s of %s queues", number(len(all)), number(page.Total))
	}
}

func (l *queueList) heading() string {
	switch n := l.Summary; {
	case n.NeedYou > 0:
		return count(n.NeedYou, "queue needs you", "queues need you")
	case n.All == 0:
		return "No queues yet"
	default:
		return "No queue needs you"
	}
}

// firstSteps says where the queues are, or how to make one.
func (s *session) firstSteps(ctx context.Context) error {
	var at apitypes.Server
	if err := s.get(ctx, "/server", nil, &at); err != nil {
		return err
	}
	s.out.say(plain, "%s", otherNamespaces(at))
	s.out.facts(cells("Create one:", "aws --endpoint-url "+at.Endpoint+" --region "+at.Region+" sqs create-queue --queue-name jobs"))
	return nil
}

// flowColumns follow the way of a message, from left to right.
var flowColumns = []column{
	{over: "Sent", head: "a min", right: true, spare: 3},
	{head: "Delayed", right: true, spare: 5},
	{head: "Visible", right: true},
	{head: "Oldest", right: true},
	{head: "Pace", spare: 2},
	{over: "In", head: "flight", right: true, spare: 1},
	{over: "Deleted", head: "a min", right: true, spare: 4},
	{over: "Dead,", head: "last hour", right: true},
}

// flow returns the cells of flowColumns.
func (w words) flow(q *apitypes.Queue) []string {
	died := number(q.DiedHour)
	if q.DeadLetters == nil && q.DiedHour == 0 {
		died = none
	}
	return []string{number(q.Sent), number(q.Delayed), number(q.Visible), w.age(q.Oldest.Time), q.Pace.Text, number(q.InFlight), number(q.Deleted), died}
}
