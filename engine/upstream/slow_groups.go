package upstream

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"queues/engine"
)

// One slow FIFO group must not take the room that the other groups need. SQS delivers nothing more of a group while one
// of its messages is in flight, so the pull parks a slow group: it keeps the group's next messages hidden upstream, and
// goes on polling.

const (
	// maxParkedGroups limits the calls that keep parked messages hidden, and maxParkedBytes limits their memory.
	maxParkedGroups = 100
	maxParkedBytes  = 16 << 20
	// maxParkedTime is less than the 12 hours for which SQS can hide a message.
	maxParkedTime = 11 * time.Hour
	// maxPassingGroups and passingFraction, of the smallest limit, bound the messages that are stored without room.
	maxPassingGroups = 10
	passingFraction  = 32
)

// slowGroups is this node's account of a FIFO queue's parked and passing groups. The zero value is ready to use.
type slowGroups struct {
	mu          sync.Mutex
	parked      int
	parkedBytes int64
	// parkedSince is since when there have been parked groups, or zero.
	parkedSince time.Time
	// passing has the bytes that each group has stored without room since it was last seen empty.
	passing map[string]int64
}

// noteParked adds to the parked groups and bytes. Both numbers are negative for a group that leaves.
func (g *slowGroups) noteParked(groups int, bytes int64, now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.parked == 0 {
		g.parkedSince = now
	}
	g.parked += groups
	g.parkedBytes += bytes
	if g.parked == 0 {
		g.parkedSince = time.Time{}
	}
}

func (g *slowGroups) canPark() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.parked < maxParkedGroups && g.parkedBytes < maxParkedBytes
}

func (g *slowGroups) parkedState() (bytes int64, since time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.parkedBytes, g.parkedSince
}

func (g *slowGroups) notePassing(m Received) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.passing == nil {
		g.passing = map[string]int64{}
	}
	g.passing[m.Group] += int64(m.Size())
}

// passingState returns the groups that have stored messages without room, and the size of those messages.
func (g *slowGroups) passingState() (groups []string, bytes int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, size := range g.passing {
		bytes += size
	}
	return slices.Collect(maps.Keys(g.passing)), bytes
}

func (g *slowGroups) noteEmpty(group string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.passing, group)
}

// busyGroups returns those of the groups that have local messages.
func (l *link) busyGroups(ctx context.Context, groups ...string) (map[string]bool, error) {
	if len(groups) == 0 {
		return nil, nil
	}

	probes := make([]engine.NewMessage, len(groups))
	for i, group := range groups {
		probes[i].Group = group
	}
	found, err := l.local().Probe(ctx, probes)
	if err != nil {
		return nil, err
	}

	isBusy := map[string]bool{}
	for i, group := range groups {
		if found[i].GroupHasMessages {
			isBusy[group] = true
		} else {
			l.slow.noteEmpty(group)
		}
	}
	return isBusy, nil
}

// mayPass reports whether a FIFO queue without room may poll for a single message. Parking cannot prevent that a
// slow group fills the queue with local sends, and the other groups must then still get past it.
func (l *link) mayPass(ctx context.Context) bool {
	if !l.isFIFO || !l.hasConsumers() || !l.slow.canPark() || l.deadLettersFillAccount(ctx) {
		return false
	}

	groups, _ := l.slow.passingState()
	if _, err := l.busyGroups(ctx, groups...); err != nil {
		return false
	}

	groups, bytes := l.slow.passingState()
	isWithin := func(limit int64) bool { return limit == 0 || bytes <= limit/passingFraction }
	limits := l.engine.MaxBytes()
	return len(groups) < maxPassingGroups && isWithin(limits.Queue) && isWithin(limits.Account)
}

// hasRoomForBusyGroups reports whether messages of groups that have local messages may be stored. Those groups get half
// of the pull's share, so that polling continues for the others.
func (l *link) hasRoomForBusyGroups(ctx context.Context, messages []Received) bool {
	return !isFull(l.checkRoomIn(ctx, shareOf(l.engine.MaxBytes(), pollShare, 0), sizeOf(messages)))
}

// parkBusyGroups takes the groups that must wait for their local messages out of a batch, and parks them.
func (p *puller) parkBusyGroups(ctx context.Context, b *batch) {
	if !p.isFIFO || !p.hasConsumers() || !p.slow.canPark() || p.hasRoomForBusyGroups(ctx, b.messages) {
		return
	}

	byGroup := map[string][]Received{}
	for _, m := range b.messages {
		byGroup[m.Group] = append(byGroup[m.Group], m)
	}
	isBusy, err := p.busyGroups(ctx, slices.Collect(maps.Keys(byGroup))...)
	if err != nil { // the commit reports what is wrong with the store
		return
	}

	b.messages = slices.DeleteFunc(b.messages, func(m Received) bool { return isBusy[m.Group] })
	for group := range isBusy {
		p.park(&batch{messages: byGroup[group], receivedAt: b.receivedAt, claimEnds: b.claimEnds})
	}
}

// park keeps the messages of one group hidden upstream, and commits them in the background.
func (p *puller) park(b *batch) {
	size := sizeOf(b.messages)
	p.noteBacklog()
	p.options.Memory.Force(size)
	p.unfinished.begin()
	p.slow.noteParked(1, size, p.clock.Now())
	end := func() {
		p.slow.noteParked(-1, -size, p.clock.Now())
		p.options.Memory.Release(size)
		p.unfinished.end()
	}

	isStarted := p.group.Go(func(ctx context.Context) {
		defer end()
		p.commitParked(ctx, b)
	})
	if !isStarted {
		end()
	}
}

// commitParked commits parked messages when there is room, when their group has no local message left, or when waiting
// any longer would use up a receive.
func (p *puller) commitParked(ctx context.Context, b *batch) {
	// Messages that were received before may have been parked at a crash, and must not be exposed to another.
	isRepeated := b.messages[0].Receives > 1
	group := b.messages[0].Group

	for delay := minRetryDelay; len(b.messages) > 0; delay = min(2*delay, maxRoomDelay, p.options.Waits.Arrival) {
		isPulling := p.sleepWithClaim(ctx, p.term, b, delay)
		p.noteBacklog()
		if !p.clock.Now().Before(b.claimEnds) {
			return
		}

		if !isPulling {
			if cached, _ := p.cached(); cached.pulls() {
				p.unpark(ctx, b)
			}
			if len(b.messages) > 0 {
				p.bufferOrRelease(ctx, b)
			}
			return
		}

		isBusy, err := p.busyGroups(ctx, group)
		isEmpty := err == nil && !isBusy[group]
		isDue := isRepeated || p.clock.Now().Sub(b.receivedAt) > maxParkedTime
		if isEmpty || isDue || p.hasRoomForBusyGroups(ctx, b.messages) {
			isRepeated = false
			p.unpark(ctx, b)
		}
	}
}

// unpark commits parked messages, or only the first if they do not fit, and leaves the others in b.
func (p *puller) unpark(ctx context.Context, b *batch) {
	if p.extendClaim(ctx, b) != nil { // a purge may have deleted the messages
		return
	}

	next := &batch{messages: b.messages, receivedAt: b.receivedAt, claimEnds: b.claimEnds}
	if len(b.messages) == 1 || p.committer.commit(ctx, next) != nil {
		next.messages = b.messages[:1]
		next.isPassing = isFull(p.checkRoom(ctx, sizeOf(next.messages)))
		if p.committer.commit(ctx, next) != nil {
			return
		}
	}

	b.messages = b.messages[len(next.messages):]
	p.deleteWithRetries(ctx, next)
	_ = p.noteSenders(ctx, next) // the next batch records the times again
}
