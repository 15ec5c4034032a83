package sqlite

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/check"
	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

var (
	// readSalvagedMessage reads no delivery row if its last parameter is NULL.
	readSalvagedMessage = newStatement("salvage.message", `SELECT `+beforeContent+`m.meta, m.body`+afterContent+`
		FROM messages AS m NOT INDEXED LEFT JOIN deliveries AS d ON d.epoch = ?4 AND d.id = m.id
		WHERE m.rowid = ?1 AND m.epoch = ?2 AND m.id = ?3`)
	readSalvagedChunk = newStatement("salvage.chunk", `SELECT data FROM chunks WHERE rowid = ?`)
)

const (
	// A salvage writes its buffered rows when they reach either limit.
	salvageBatchRows  = 1024
	salvageBatchBytes = 8 << 20
	// longestHiding is longer than every delay and visibility timeout.
	longestHiding = 15 * 24 * time.Hour
)

// salvagedQueue is a queue whose messages are being copied.
type salvagedQueue struct {
	*engine.Queue
	number rules.Number
	// old is the stored state, and state is recounted from the copied messages.
	old    rules.State
	state  rules.State
	groups map[rules.Key]*rules.Group

	// isIndexWrong is true if the index does not list the messages that old counts.
	isIndexWrong bool

	// lastID, lastRowID and lastArrived belong to the last copied message. Before the first, lastArrived is a lower bound.
	lastID      rules.ID
	lastRowID   int64
	lastArrived rules.Time
	// damaged lists the messages that were found, but could not be read.
	damaged []rules.ID
	loss    QueueLoss
}

// copyQueue copies the intact messages of a queue in order, and stores its recounted groups and state.
func (s *salvage) copyQueue(ctx context.Context, q *salvagedQueue) error {
	locations, err := s.locateMessages(ctx, q)
	if err != nil {
		return err
	}

	q.begin()
	for _, at := range locations {
		if at.id == q.lastID {
			continue // a damaged index has a second location for it
		}
		if q.isIndexWrong && q.Kind == engine.FIFO && at.rowID < q.lastRowID {
			continue // its ID has changed, and would put it behind a message that was stored later
		}
		if err := s.copyMessage(ctx, q, at); err != nil {
			return err
		}
		if s.progress != nil {
			s.progress(s.result.Kept+s.result.Lost+q.state.Messages(), s.total)
		}
	}

	// The surplus could be deleted messages, and the losses could not be counted. If the index confirms the messages, a
	// wrong sum of bytes comes from deleting a message whose stored size had changed.
	hasOtherMessages := q.isIndexWrong && q.state.Messages() == q.old.Messages() && q.state.Bytes != q.old.Bytes
	if q.state.Messages() > q.old.Messages() || q.lastID > q.old.LastID || hasOtherMessages {
		return fmt.Errorf("queue %s has messages that its state does not count", q.Name.Name)
	}

	loss := q.finish()
	s.result.Kept += loss.Kept
	s.result.Lost += loss.Lost
	if loss.Lost > 0 || loss.Reset > 0 {
		s.result.Queues = append(s.result.Queues, loss)
	}
	for _, id := range q.damaged {
		s.lost[messageKey{epoch: q.old.Epoch, id: id}] = true
	}

	s.to.putState(q.number, &q.state)
	if err := s.to.putSweep(q.number, q.state.SweepAt); err != nil {
		return err
	}
	return s.flush()
}

// begin resets the counts and lists of the state, and keeps the rest.
func (q *salvagedQueue) begin() {
	empty := rules.NewState(0, 0, 0)
	q.state = q.old
	q.state.Count = empty.Count
	q.state.Lists = empty.Lists
	q.state.Bytes = empty.Bytes
	q.state.PulledBytes = empty.PulledBytes
	q.state.Oldest = empty.Oldest
	q.state.Parked = empty.Parked
	q.state.SweepAt = q.state.Committed

	q.groups = map[rules.Key]*rules.Group{}
	q.lastArrived = min(q.old.Oldest, q.old.Committed)
}

// finish returns what the queue has lost.
func (q *salvagedQueue) finish() QueueLoss {
	q.groups = nil

	loss := q.loss
	loss.Queue = q.Name
	loss.Kept = q.state.Messages()
	loss.Lost = q.old.Messages() - loss.Kept

	// A valid but wrong page of deliveries makes messages visible without an error.
	unhidden := q.old.Lists[rules.DueList].Size - q.state.Lists[rules.DueList].Size
	loss.Reset = max(loss.Reset, unhidden-loss.Lost)

	switch {
	case loss.Lost == 0:
		loss.From = time.Time{}
		loss.Until = time.Time{}
	case loss.Lost > int64(len(q.damaged)): // some were not even found, so their neighbors are unknown
		loss.From = min(q.old.Oldest, q.old.Committed).UTC()
		loss.Until = q.old.Committed.UTC()
	case loss.Until.IsZero():
		loss.Until = q.old.Committed.UTC()
	}
	return loss
}

// copyMessage copies one message with its large body, or notes that it is lost.
func (s *salvage) copyMessage(ctx context.Context, q *salvagedQueue, at rowLocation) error {
	m, hasLostDelivery, err := s.readMessage(q.old.Epoch, at)
	if err != nil {
		return err
	}
	if m == nil {
		q.noteDamaged(at.id)
		return nil
	}

	content, err := m.DecodeContent()
	if err != nil || q.isChangedWithoutChecksum(m, &content) {
		q.noteDamaged(at.id)
		return nil //nolint:nilerr // the loss is reported
	}

	m.Group = rules.GroupKey(q.Kind, content.Group)
	if q.isIndexWrong {
		isDeleted, err := s.wasDeleted(q, m, hasLostDelivery)
		if err != nil {
			return err
		}
		if isDeleted {
			return nil
		}
	}

	if content.Large != nil {
		intact, err := s.copyLargeBody(ctx, &content)
		if err != nil {
			return err
		}
		if !intact {
			q.noteDamaged(at.id)
			return nil
		}
	}

	hasEncryptedChunks := content.Large != nil && !check.HasPlainChunks(&content)
	if hasEncryptedChunks || !codec.HasChecksum(m.Meta) {
		s.result.Unchecked++
	}

	q.lastRowID = at.rowID
	q.repairTimes(m)
	q.repairDelivery(m, hasLostDelivery)
	if err := s.write(q, m); err != nil {
		return err
	}
	return ctx.Err()
}

// readMessage returns the message at a location, or nil if its row is damaged or holds another message.
func (s *salvage) readMessage(epoch rules.Epoch, at rowLocation) (m *rules.Message, hasLostDelivery bool, err error) {
	scan := func(row sqlitedb.Row) error {
		m = scanMessage(row)
		return nil
	}

	err = s.from.query(readSalvagedMessage, scan, at.rowID, int64(epoch), int64(at.id), int64(epoch))
	if isDamage(err) {
		hasLostDelivery = true
		err = s.from.query(readSalvagedMessage, scan, at.rowID, int64(epoch), int64(at.id), nil)
	}
	if isDamage(err) {
		return nil, false, nil
	}
	return m, hasLostDelivery, err
}

// isChangedWithoutChecksum reports whether a message from format 1 has a body that no API accepts. SQLite does not
// notice damage to the last page of a long value. The hidden queues of topics can hold any text.
func (q *salvagedQueue) isChangedWithoutChecksum(m *rules.Message, content *engine.Message) bool {
	isCheckable := !codec.HasChecksum(m.Meta) && content.Key == 0 && !q.Name.Hidden()
	return isCheckable && !engine.IsText(content.Body)
}

// noteDamaged records a message that cannot be read, and extends the range of time of the losses.
func (q *salvagedQueue) noteDamaged(id rules.ID) {
	if len(q.damaged) == 0 {
		q.loss.From = q.lastArrived.UTC()
	}
	q.loss.Until = time.Time{}
	q.damaged = append(q.damaged, id)
}

// repairTimes makes the times of a message consistent with its queue, because the checksum does not cover them. It
// changes nothing in an intact row.
func (q *salvagedQueue) repairTimes(m *rules.Message) {
	isAged := m.IsAged() && m.Origin != nil && q.Kind != engine.FIFO
	m.Arrived = min(max(m.Arrived, q.lastArrived), q.old.Committed)
	if isAged {
		m.Sent = min(max(m.Sent, q.old.Oldest), m.Arrived)
	} else {
		m.Sent = m.Arrived
	}
}

// repairDelivery makes a message visible if its delivery state is lost or invalid.
func (q *salvagedQueue) repairDelivery(m *rules.Message, isLost bool) {
	m.Parked = false // the next receive parks it again if necessary

	row := check.MessageRow{Message: *m, HasDelivery: m.Delivery != rules.Delivery{}}
	timesFit := m.LastReceived <= q.old.Committed && m.Due <= q.old.Committed.Add(longestHiding)
	lacksRow := m.Place == rules.Fresh && q.Kind != engine.FIFO && m.Group != rules.Key{}
	switch {
	case isLost, lacksRow, !timesFit, !row.PlaceFits(q.Kind):
		m.Delivery = rules.Delivery{Place: rules.Ready}
		q.loss.Reset++
	case m.OriginErr != nil: // it held the receives in earlier queues
		q.loss.Reset++
	}
}

// write buffers the rows of a message and its group, and adds the message to the queue's state.
func (s *salvage) write(q *salvagedQueue, m *rules.Message) error {
	q.lastID = m.ID
	q.lastArrived = m.Arrived
	if len(q.damaged) > 0 && q.loss.Until.IsZero() {
		q.loss.Until = m.Arrived.UTC()
	}

	q.state.Tally(m, q.Kind)
	if group := q.state.TallyGroup(m, q.Kind, q.groups); !group.Empty() {
		if err := s.to.putGroup(q.state.Epoch, &rules.GroupChange{Group: group, Moved: true}); err != nil {
			return err
		}
	}

	s.to.insertMessage(q.state.Epoch, q.Kind, m)
	if m.Place != rules.Fresh {
		s.to.putDelivery(insertDeliveries, q.state.Epoch, q.Kind, m)
	}

	if s.to.writes < salvageBatchRows && s.to.bytes < salvageBatchBytes {
		return nil
	}
	return s.flush()
}

func (s *salvage) flush() error {
	s.to.writes = 0
	s.to.bytes = 0
	return s.to.flush()
}

// copyLargeBody copies the chunks of a message's large body, unless a chunk is missing or changed.
func (s *salvage) copyLargeBody(ctx context.Context, m *engine.Message) (intact bool, _ error) {
	if err := s.scanChunkTable(ctx); err != nil {
		return false, err
	}

	// The body may be larger than the memory, so it is read twice.
	digest := sha256.New()
	complete, err := s.eachChunk(ctx, m.Large, func(_ int, data []byte) error {
		_, err := digest.Write(data)
		return err
	})
	if err != nil {
		return false, err
	}

	isChanged := check.HasPlainChunks(m) && string(digest.Sum(nil)) != m.Large.Digest
	if !complete || isChanged {
		return false, nil
	}

	return s.eachChunk(ctx, m.Large, func(index int, data []byte) error {
		return s.to.exec(insertChunk, m.Large.ID[:], int64(index), data)
	})
}

// eachChunk passes the chunks of a body to use, in order, until one cannot be read.
func (s *salvage) eachChunk(ctx context.Context, body *engine.LargeBody, use func(index int, data []byte) error) (complete bool, _ error) {
	for index := range body.Chunks() {
		if err := ctx.Err(); err != nil {
			return false, err
		}

		rowID, found := s.chunkRows[chunkKey{body: body.ID, index: index}]
		if !found {
			return false, nil
		}

		var data []byte
		err := s.from.query(readSalvagedChunk, func(row sqlitedb.Row) error {
			data = row.Blob(0)
			return nil
		}, rowID)
		if err != nil && !isDamage(err) {
			return false, err
		}
		if err != nil || len(data) == 0 {
			return false, nil //nolint:nilerr // the loss is reported
		}

		if err := use(index, data); err != nil {
			return false, err
		}
	}
	return true, nil
}
