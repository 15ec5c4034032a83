package consumer_test

import (
	"context"
	"strconv"
	"sync"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
)

// incident is a failure of an endpoint, and the most that it may cost.
type incident struct {
	// groups is the number of FIFO groups, or zero for a standard queue.
	groups int
	// At the start, bad messages and then a backlog of healthy messages are sent.
	bad     int
	backlog int
	// Then one healthy message is sent at each interval, for the time of traffic.
	interval time.Duration
	traffic  time.Duration
	// failure responds to every batch during the outage, and always to a batch with a bad message.
	failure handler
	outage  time.Duration
	// crashes are three minutes apart.
	crashes int

	// wantDead limits the healthy dead letters.
	wantDead int
	// wantDelay limits how long a healthy message waits after the outage, and wantBadGone when the last bad
	// message is dead-lettered. Both allow 20 % more. If wantBadGone is zero, the bad messages must stay.
	wantDelay   time.Duration
	wantBadGone time.Duration
}

func (inc incident) kind() engine.Kind {
	if inc.groups > 0 {
		return engine.FIFO
	}
	return engine.Standard
}

// TestIncidents checks what failures cost with the default settings and a maxReceiveCount of 3. The page
// reference/delivery.md quotes these values.
func TestIncidents(t *testing.T) {
	t.Parallel()
	const s, m, h = time.Second, time.Minute, time.Hour
	// Package push reports 429, 502 and 503 as Throttled, and 500 and 504 as Failed.
	for name, c := range map[string]incident{
		"FailsFor5s":      {backlog: 2000, failure: fail, outage: 5 * s, wantDelay: 16 * s},
		"FailsFor5m":      {backlog: 2000, failure: fail, outage: 5 * m, wantDead: 10, wantDelay: 6 * m},
		"FailsFor2h":      {backlog: 2000, failure: fail, outage: 2 * h, wantDead: 33, wantDelay: 12 * m},
		"ThrottlesFor5s":  {backlog: 2000, failure: throttle, outage: 5 * s, wantDelay: 16 * s},
		"ThrottlesFor5m":  {backlog: 2000, failure: throttle, outage: 5 * m, wantDelay: 6 * m},
		"ThrottlesFor2h":  {backlog: 2000, failure: throttle, outage: 2 * h, wantDelay: 12 * m},
		"BadGatewayFor2h": {backlog: 2000, failure: badGateway, outage: 2 * h, wantDelay: 12 * m},
		"RefusesFor5s":    {backlog: 2000, failure: refuse, outage: 5 * s, wantDelay: 6 * s},
		"RefusesFor5m":    {backlog: 2000, failure: refuse, outage: 5 * m, wantDelay: 6 * s},
		"RefusesFor2h":    {backlog: 2000, failure: refuse, outage: 2 * h, wantDelay: 6 * s},

		"FailsWithCrashes":     {backlog: 2000, failure: fail, outage: 10 * m, crashes: 3, wantDead: 40, wantDelay: 6 * m},
		"ThrottlesWithCrashes": {backlog: 2000, failure: throttle, outage: 10 * m, crashes: 3, wantDelay: 6 * m},
		"MostlyFailsFor5m":     {backlog: 2000, failure: retryNineInTen, outage: 5 * m, wantDead: 10, wantDelay: 3 * m},
		"MostlyFailsFor30s":    {interval: s / 2, traffic: m, failure: retryNineInTen, outage: 30 * s, wantDelay: 72 * s},
		// The delay is usually under 6 minutes. But the jitter decides which messages are kept, and one that is two hours
		// old waits for a tenth of its age.
		"QuietQueueFailsFor2h": {interval: 2 * m, traffic: 2 * h, failure: fail, outage: 2 * h, wantDead: 33, wantDelay: 10 * m},

		"OneBadMessage": {bad: 1, backlog: 300, interval: s, traffic: 5 * m, failure: fail, wantDelay: 10 * s, wantBadGone: 80 * s},
		// The repeated attempts come in waves, and only the successes during a wave add to its allowance of 10. About 170
		// messages are gone after 15 minutes. If the traffic then ends, each of the others takes 5 minutes.
		"ManyBadAmongGood": {bad: 200, backlog: 300, interval: s, traffic: 30 * m, failure: fail, wantDelay: 10 * s, wantBadGone: 20 * m},
		"ManyBadMessages": {
			bad:         200,
			backlog:     300,
			interval:    s,
			traffic:     15 * m,
			failure:     fail,
			wantDelay:   10 * s,
			wantBadGone: 3*h + 30*m,
		},
		"OnlyBadMessages": {bad: 50, failure: fail, wantBadGone: 4 * h},
		"OneAlwaysThrottled": {
			bad:         1,
			backlog:     300,
			interval:    s,
			traffic:     5 * m,
			failure:     throttle,
			wantDelay:   71 * s,
			wantBadGone: 390 * m,
		},
		"ManyAlwaysThrottled": {bad: 200, backlog: 300, interval: 10 * s, traffic: h, failure: throttle, wantDelay: 5 * m},
		"OneCrashesItsHandler": {
			bad:         1,
			backlog:     300,
			interval:    s,
			traffic:     5 * m,
			failure:     badGateway,
			wantDelay:   10 * s,
			wantBadGone: 390 * m,
		},
		"BadHeadOfQuietGroup": {groups: 1, bad: 1, backlog: 20, failure: fail, wantDelay: 80 * s, wantBadGone: 80 * s},
		"ThrottledHeadOfGroup": {
			groups:      50,
			bad:         1,
			interval:    s,
			traffic:     10 * m,
			failure:     throttle,
			wantDelay:   390 * m,
			wantBadGone: 390 * m,
		},
		// The backlog must be gone within 30 minutes and 20 %, while the limit still applies.
		"RateLimit": {backlog: 2000, failure: limitRate(5), outage: 36 * m},
	} {
		retriesLargeBacklog := c.backlog > 300 && c.outage > 5*s
		if testing.Short() && (retriesLargeBacklog || c.bad > 1) {
			continue // these take thousands of requests
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t, setup{kind: c.kind(), maxReceives: 3, retention: 96 * h, sqlite: true}, func(r *rig) {
				p := &incidentRun{incident: c, rig: r}
				p.play()
				p.wantOutcome()
			})
		})
	}
}

func retryNineInTen(_ context.Context, b consumer.Batch) consumer.Result {
	res := resultOf(retryOutcome)
	for _, m := range b.Messages {
		if m.Sequence%10 != 0 {
			res.Outcomes[m.ID] = retry
		}
	}
	return res
}

// limitRate throttles the requests beyond perSecond. Its calls must not overlap.
func limitRate(perSecond int) handler {
	requests := map[int64]int{}
	return func(ctx context.Context, b consumer.Batch) consumer.Result {
		second := time.Now().Unix()
		requests[second]++
		if requests[second] > perSecond {
			return throttle(ctx, b)
		}
		return accept(ctx, b)
	}
}

// incidentRun is the endpoint and the sender of an incident.
type incidentRun struct {
	incident
	rig  *rig
	sent int

	mu         sync.Mutex
	processed  int
	worstDelay time.Duration
}

const incidentLatency = 20 * time.Millisecond

// tolerated allows for jitter, and for a few requests and the pause after a throttled request.
func tolerated(d time.Duration) time.Duration {
	return d*12/10 + 5*incidentLatency + 200*time.Millisecond
}

func (ir *incidentRun) play() {
	r := ir.rig
	subscribe := func() { r.consume(subscription.Default().ConsumerSettings(), after(incidentLatency, ir.respond)) }
	ir.send("!", ir.bad)
	ir.send("healthy", ir.backlog)
	subscribe()

	for time.Since(r.start) < ir.traffic {
		ir.send("healthy", 1)
		advance(ir.interval)
	}
	for range ir.crashes {
		advance(3 * time.Minute)
		for r.status().Busy > 0 { // the guide exempts a crash during a last attempt
			advance(time.Millisecond)
		}
		r.crash()
		subscribe()
	}

	advance(time.Until(r.start.Add(max(ir.outage, ir.traffic) + 2*max(ir.wantDelay, ir.wantBadGone))))
	r.Stop(r.t.Context())
}

func (ir *incidentRun) send(body string, count int) {
	messages := make([]engine.NewMessage, count)
	for i := range messages {
		ir.sent++
		messages[i].Body = body
		if ir.groups > 0 {
			messages[i].Group = strconv.Itoa(ir.sent % ir.groups)
			messages[i].Dedup = strconv.Itoa(ir.sent)
		}
	}
	if count > 0 {
		must(ir.rig.open("q", engine.ActionSend).Send(ir.rig.t.Context(), messages))
	}
}

func (ir *incidentRun) respond(ctx context.Context, b consumer.Batch) consumer.Result {
	ir.mu.Lock()
	defer ir.mu.Unlock()
	outageEnd := ir.rig.start.Add(ir.outage)
	respond := poisoned(ir.failure)
	if time.Now().Before(outageEnd) {
		respond = ir.failure
	}

	res := respond(ctx, b)
	for _, m := range b.Messages {
		if res.Kind == consumer.Answered && res.Outcomes[m.ID].Action == consumer.Ack {
			ir.processed++
			ir.worstDelay = max(ir.worstDelay, time.Since(engine.Latest(m.Sent, outageEnd)))
		}
	}
	return res
}

func (ir *incidentRun) wantOutcome() {
	r := ir.rig
	var healthyDead, badDead int
	var badGone time.Duration
	for _, m := range r.peek("dead") {
		if m.Body == "healthy" {
			healthyDead++
			continue
		}
		badDead++
		badGone = max(badGone, m.Arrived.Sub(r.start))
	}

	r.t.Logf("%d healthy dead letters, delay %v, bad messages gone after %v", healthyDead, ir.worstDelay, badGone)
	if healthyDead > ir.wantDead || ir.worstDelay > tolerated(ir.wantDelay) || badGone > tolerated(ir.wantBadGone) {
		r.t.Errorf("got %d healthy dead letters, a delay of %v, and bad messages gone after %v; want at most %d, %v and %v",
			healthyDead, ir.worstDelay, badGone, ir.wantDead, tolerated(ir.wantDelay), tolerated(ir.wantBadGone))
	}

	r.wantEqual("healthy messages that have ended", ir.processed+healthyDead, ir.sent-ir.bad)
	if ir.wantBadGone > 0 {
		r.wantEqual("bad dead letters", badDead, ir.bad)
	}
	r.wantEqual("messages left", len(r.peek("q")), ir.bad-badDead)
}
