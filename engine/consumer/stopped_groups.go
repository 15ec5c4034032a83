package consumer

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

const (
	// stoppedFor is the visibility timeout of a stopped group's first message. It exceeds the maximum
	// retention period.
	stoppedFor = 30 * 24 * time.Hour
	// temporaryStop replaces stoppedFor for a temporary consumer, which renews the timeout. Such a consumer
	// stores nothing, so nobody could resume its groups after a crash.
	temporaryStop = time.Minute
	// maxStoppedGroups is the number of groups that always fit in one record.
	maxStoppedGroups = 200
	// maintainInterval is how often stopped groups are checked. Removing a message causes no
	// notification.
	maintainInterval = 2 * time.Second
)

// stoppedHead is the stored form of a stopped group.
type stoppedHead struct {
	StoppedGroup
	// Ref and Deadline identify the message's last delivery.
	Ref      []byte    `json:"ref"`
	Deadline time.Time `json:"deadline"`
	// handle and receives are set only by a temporary consumer, to renew the timeout of that delivery.
	handle   string
	receives int
}

// isStopped reports whether the group's first message, m, still has the timeout that stopped the group.
func (h stoppedHead) isStopped(m engine.Peeked, now time.Time) bool {
	if h.handle == "" {
		return m.Until.After(now.Add(2 * MaxDelay))
	}
	return m.Receives == h.receives && m.Until.After(now) && !m.Until.Equal(h.Deadline)
}

func (h stoppedHead) same(o stoppedHead) bool {
	return h.MessageID == o.MessageID && h.Deadline.Equal(o.Deadline)
}

type storedQueue struct {
	Account string    `json:"account"`
	Region  string    `json:"region"`
	Name    string    `json:"name"`
	ID      uuid.UUID `json:"id"`
}

func (q storedQueue) source(e *engine.Engine) source {
	space := engine.Namespace{Account: q.Account, Region: q.Region}
	return source{engine: e, name: engine.QueueName{Namespace: space, Name: q.Name}, queue: engine.QueueID(q.ID)}
}

// stopGroups blocks the FIFO groups of the messages in s.stop by keeping those messages invisible
// indefinitely. It records the groups in the consumer's state first, so that a crash leaves no stopped
// group unlisted, and again afterwards, in case a resume ran in between.
func (s *settlement) stopGroups(ctx context.Context) error {
	if err := s.storeGroups(ctx); err != nil || len(s.stop) == 0 {
		return err
	}
	timeout := stoppedFor
	if s.config.Temporary {
		timeout = temporaryStop
	}
	if _, err := s.changeVisibility(ctx, visibilityChanges(s.stop, timeout)); err != nil {
		return err
	}
	if err := s.storeGroups(ctx); err != nil {
		return err
	}
	s.tally.Stopped = int64(len(s.stop))
	for _, d := range s.stop {
		s.log.Warn("a group has stopped; resume the consumer or remove the message", slog.String("group", d.Group), slog.String("message_id", d.ID.String()))
	}
	return nil
}

// storeGroups adds the groups of the messages in s.stop to the consumer's stored state. If that would
// exceed maxStoppedGroups, it pauses the consumer and moves the remaining messages to s.undo.
func (s *settlement) storeGroups(ctx context.Context) error {
	listed := 0
	now := s.clock.Now()
	err := s.update(ctx, func(st *storedState) error {
		if st.Queue.ID != uuid.UUID(s.queue) {
			// Restart the groups of the consumer's previous queue before forgetting them.
			if err := s.registry.restartGroups(ctx, *st); err != nil {
				return err
			}
			st.Groups = nil
		}
		st.Queue = storedQueue{Account: s.name.Account, Region: s.name.Region, Name: s.name.Name, ID: uuid.UUID(s.queue)}
		for listed = 0; listed < len(s.stop); listed++ {
			d := &s.stop[listed]
			st.Groups = slices.DeleteFunc(st.Groups, func(h stoppedHead) bool { return h.Sequence == d.Sequence })
			if len(st.Groups) >= maxStoppedGroups {
				st.State = Paused
				st.Reason = ReasonStoppedGroups
				st.Since = now
				break
			}
			group := StoppedGroup{Group: strings.Clone(d.Group), MessageID: d.ID.String(), Sequence: d.Sequence, Since: now}
			head := stoppedHead{StoppedGroup: group, Ref: []byte(d.Ref), Deadline: d.Deadline}
			if s.config.Temporary {
				head.handle = d.Handle
				head.receives = d.Receives
			}
			st.Groups = append(st.Groups, head)
		}
		return nil
	})
	if errors.Is(err, ErrNotFound) {
		listed = 0
	} else if err != nil {
		return err
	}
	s.tally.Undone += int64(len(s.stop) - listed)
	s.stop, s.undo = s.stop[:listed], append(s.undo, s.stop[listed:]...)
	return nil
}

// partitionGroups splits the recorded groups into those that are still stopped and those whose first
// message was removed or released. A group that is just being stopped is in neither result.
func (r *Registry) partitionGroups(ctx context.Context, s storedState) (stopped, freed []stoppedHead, err error) {
	if len(s.Groups) == 0 {
		return nil, nil, nil
	}
	var sequences []uint64
	for _, h := range s.Groups {
		sequences = append(sequences, h.Sequence)
	}
	found, err := s.Queue.source(r.engine).peek(ctx, sequences)
	if err != nil && !engine.HasCode(err, engine.QueueNotFound) {
		return nil, nil, err
	}
	now := r.engine.Clock().Now()
	for _, h := range s.Groups {
		if h.isStopped(found[h.Sequence], now) {
			stopped = append(stopped, h)
		} else if !found[h.Sequence].Until.Equal(h.Deadline) { // else it is about to be hidden
			freed = append(freed, h)
		}
	}
	return stopped, freed, nil
}

// checkGroups removes FIFO groups from the consumer's stored list of stopped groups if their first message
// was deleted or released. It reports whether the list had any groups before the check.
func (c *consumer) checkGroups(ctx context.Context) (bool, error) {
	c.mu.Lock()
	s := c.stored
	c.mu.Unlock()
	_, freed, err := c.registry.partitionGroups(ctx, s)
	if len(freed) > 0 {
		err = c.update(ctx, func(s *storedState) error {
			// Check again: a group may have stopped again while update waited for recordLock.
			_, freed, err := c.registry.partitionGroups(ctx, *s)
			s.Groups = slices.DeleteFunc(s.Groups, func(h stoppedHead) bool { return slices.ContainsFunc(freed, h.same) })
			return err
		})
	}
	return len(s.Groups) > 0, err
}

// renewStops keeps the groups of a temporary consumer stopped. See temporaryStop.
func (c *consumer) renewStops(ctx context.Context) error {
	c.mu.Lock()
	hasGroups := len(c.stored.Groups) > 0
	c.mu.Unlock()
	now := c.clock.Now()
	if !hasGroups || !c.spec.Load().Temporary || now.Sub(c.stopsRenewed) < temporaryStop/4 {
		return nil
	}
	c.stopsRenewed = now
	return c.registry.recordLock.With(ctx, func() error { // so that no renewal follows a resume
		stopped, _, err := c.registry.partitionGroups(ctx, c.stored)
		if len(stopped) == 0 {
			return err
		}
		var changes []engine.HandleChange
		for _, h := range stopped {
			changes = append(changes, engine.HandleChange{Handle: h.handle, Timeout: temporaryStop})
		}
		_, err = c.stored.Queue.source(c.registry.engine).changeVisibility(ctx, changes)
		return err
	})
}

// RestartAbandonedGroups unblocks the FIFO groups of the consumers whose IDs begin with prefix and that this node
// does not have, because nobody could resume them. If another node still has such a consumer, it retries the
// first messages once. Before [Registry.Start], it does nothing.
func (r *Registry) RestartAbandonedGroups(ctx context.Context, prefix string) error {
	r.mu.Lock()
	states := maps.Clone(r.states)
	r.mu.Unlock()
	for id, state := range states {
		if !strings.HasPrefix(id, prefix) || len(state.Groups) == 0 || r.find(id) != nil {
			continue
		}
		err := r.rewrite(ctx, id, func(s storedState) (*storedState, error) {
			err := r.restartGroups(ctx, s)
			s.Groups = nil
			return &s, err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// restartGroups releases the first message of each stopped FIFO group. It undoes the last receive, so that
// the message is tried once more instead of being dead-lettered.
func (r *Registry) restartGroups(ctx context.Context, s storedState) error {
	stopped, _, err := r.partitionGroups(ctx, s)
	if len(stopped) == 0 {
		return err
	}
	var deliveries []engine.Delivery
	for _, h := range stopped {
		deliveries = append(deliveries, engine.Delivery{Ref: engine.Ref(h.Ref)})
	}
	queue := s.Queue.source(r.engine)
	if err := queue.release(ctx, deliveries, engine.PreviousPosition); err != nil {
		return err
	}
	// Release the rest by sequence number, because a Ref is invalid after the data moves to another store.
	stopped, _, err = r.partitionGroups(ctx, s)
	if len(stopped) == 0 {
		return err
	}
	var edits []engine.Edit
	for _, h := range stopped {
		edits = append(edits, engine.Edit{Sequence: h.Sequence, Op: engine.EditRelease})
	}
	_, err = queue.edit(ctx, edits)
	return err
}
