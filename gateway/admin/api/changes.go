package api

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/monitor"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

// renderedPage is the data for one console page, and the revision that identifies it.
type renderedPage struct {
	apitypes.Changes
	rev revision
	// commits changes with every commit to the page's queue: its messages may have changed
	// though its statistics have not.
	commits uint64
}

// page is a function that adds page-specific data to a response. An ordinary GET calls it once, while
// getChanges calls it until the result differs from the client's revision.
type page func(*callerView, *renderedPage)

// render builds the data for a page, including the summary that all pages share, and computes its
// revision.
func (v *callerView) render(p page) *renderedPage {
	c := &renderedPage{Changes: apitypes.Changes{Summary: v.summary(), ServerNotice: v.serverNotice(), Can: v.pagePermissions()}}
	p(v, c)

	for i := range c.Queues {
		c.rev.rows = append(c.rev.rows, checksum(&c.Queues[i]))
	}
	rest := *c
	rest.Queues = nil
	c.rev.at = v.api.engine.Clock().Now()
	c.rev.whole = checksum(&rest, c.rev.rows, c.commits)

	c.Rev = c.rev.String()
	c.Now = stamp(c.rev.at)
	switch {
	case c.Queue != nil:
		c.Queue.Rev = c.Rev
	case c.DeadLetters != nil:
		c.DeadLetters.Rev = c.Rev
	case c.Topology != nil:
		c.Topology.Rev = c.Rev
	case c.Topics != nil:
		c.Topics.Rev = c.Rev
	case c.Topic != nil:
		c.Topic.Rev = c.Rev
	}
	return c
}

// getPage returns the handler of an ordinary GET, which renders a page once and responds with a part of it.
func getPage(open func(*request) (page, error), part func(*renderedPage) any) handler {
	return func(r *request) (any, error) {
		p, err := open(r)
		if err != nil {
			return nil, err
		}

		showsAllQueues := r.vars["name"] == ""
		s, err := viewWithUpstreams(r, 0, showsAllQueues)
		if err != nil {
			return nil, err
		}

		switch c := s.render(p); {
		case !c.Gone:
			return part(c), nil
		case r.vars["topic"] != "":
			return nil, errNoTopic
		}
		return nil, errNoQueue
	}
}

var (
	listQueues      = getPage(queuesPage, queueListOf)
	getQueue        = getPage(queuePage, func(c *renderedPage) any { return c.Queue })
	listDeadLetters = getPage(deadLettersPage, func(c *renderedPage) any { return c.DeadLetters })
	getTopology     = getPage(topologyPage, func(c *renderedPage) any { return c.Topology })
	listTopics      = getPage(topicsPage, func(c *renderedPage) any { return c.Topics })
	getTopic        = getPage(topicPage, func(c *renderedPage) any { return c.Topic })
)

// followedPage returns the page selected by the query parameters view, queue and topic.
func followedPage(r *request) (page, error) {
	view := cmp.Or(r.query.Get("view"), "queues")

	queue := r.query.Get("queue")
	topic := r.query.Get("topic")
	r.vars["name"] = queue
	r.vars["topic"] = topic
	if !r.query.Has("view") {
		if topic != "" {
			view = "topic"
		} else if queue != "" {
			view = "queue"
		}
	}

	isQueueView, hasQueue := view == "queue", queue != ""
	if isQueueView != hasQueue {
		return nil, jsonapi.Invalid("The view queue needs the parameter queue, and no other view takes it.")
	}

	isTopicView, hasTopic := view == "topic", topic != ""
	if isTopicView != hasTopic {
		return nil, jsonapi.Invalid("The view topic needs the parameter topic, and no other view takes it.")
	}
	return pages[view](r)
}

// pages maps each value of the view parameter to its page. Every page includes the summary.
var pages = map[string]func(*request) (page, error){
	"queues":       queuesPage,
	"queue":        queuePage,
	"dead_letters": deadLettersPage,
	"topology":     topologyPage,
	"topics":       topicsPage,
	"topic":        topicPage,
	"summary":      func(*request) (page, error) { return func(*callerView, *renderedPage) {}, nil },
}

const (
	// changeInterval is the minimum time between two responses with changes.
	changeInterval = time.Second
	// sharedAge is the maximum age of the view that open pages share. Sharing makes a
	// hundred pages cost the store little more than one.
	sharedAge = changeInterval / 2
)

func getChanges(r *request) (any, error) {
	p, err := followedPage(r)
	if err != nil {
		return nil, err
	}

	since, err := parseRevision(r.query.Get("since"))
	if err != nil {
		return nil, err
	}

	c, err := followPage(r, p, since, r.wait())
	if err != nil {
		return nil, err
	}
	if c.rev.whole == since.whole {
		return apitypes.Changes{
			Rev:          since.String(),
			Now:          stamp(r.api.engine.Clock().Now()),
			Can:          c.Can,
			Summary:      c.Summary,
			ServerNotice: c.ServerNotice,
		}, nil
	}

	changed := c.Queues[:0]
	for i, row := range c.Queues {
		if !slices.Contains(since.rows, c.rev.rows[i]) {
			changed = append(changed, row)
		}
	}
	c.Queues = changed
	return c.Changes, nil
}

// followPage long-polls until the page differs from the revision since, or until wait has elapsed, and
// returns the current page.
func followPage(r *request, p page, since revision, wait time.Duration) (*renderedPage, error) {
	clock := r.api.engine.Clock()
	end := clock.Now().Add(wait)
	begun := time.Now()
	next := earliest(since.at, clock.Now()).Add(changeInterval)
	var c *renderedPage
	var rendered uint64

	for woken := false; ; {
		var maxAge time.Duration
		if until := earliest(next, end); until.After(clock.Now()) {
			ctx, cancel := r.waitContext(until)
			<-ctx.Done()
			cancel()
			maxAge = sharedAge
		}

		if err := r.reidentify(); err != nil {
			return nil, err
		}

		const showsAllQueues = true // in the summary
		s, err := viewWithUpstreams(r, maxAge, showsAllQueues)
		if err != nil {
			return nil, err
		}

		isCurrent := c != nil && s.view.Version == rendered && c.Summary.AlarmsFiring == firingAlarms(s)
		if !isCurrent || !reflect.DeepEqual(s.serverNotice(), c.ServerNotice) {
			c = s.render(p)
			rendered = s.view.Version
		}

		now := clock.Now()
		elapsedWhileFrozen := clock.Frozen() && time.Since(begun) >= wait
		waitIsOver := !now.Before(end) || elapsedWhileFrozen
		if c.rev.whole != since.whole || waitIsOver || r.api.isStopping() {
			return c, nil
		}
		// The page is unchanged, so the commit that ended the wait concerned a queue that it does not show.
		if woken {
			next = now.Add(changeInterval)
		}

		// Wake periodically: elapsed time, a full disk and new workers cause no commit.
		nextStep := s.view.Now.Truncate(monitor.Step).Add(monitor.Step)
		ctx, cancel := r.waitContext(earliest(nextStep, end))
		err = r.api.engine.AwaitChange(ctx, s.view.Revision)
		cancel()
		woken = err == nil
		if engine.HasCode(err, engine.Closed) {
			return nil, err // the client would immediately repeat the request after an empty response
		}
		if err := r.ctx.Err(); err != nil {
			return nil, err
		}
	}
}

// earliest returns the earlier of two times. Unlike [engine.Earliest], it treats the zero time as
// earliest.
func earliest(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
