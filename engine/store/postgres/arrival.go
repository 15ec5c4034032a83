package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
)

const (
	markIntakeSQL   = `select pg_try_advisory_xact_lock('arrival'::regclass::int, 0)`
	readArrivalsSQL = `select a.number, a.queue, greatest(0, date_part('epoch', now() - a.sent) * 1000)::bigint,
			a.id, a.name, a.sender, coalesce(a.trace_header, ''), a.body,
			a.group_id, a.deduplication_id, a.delay_seconds, coalesce(a.attributes, '{}'),
			coalesce((select a.number <= last_number and pg_visible_in_snapshot(a.xid, seen) from cleared where queue = a.queue), false)
		from unnest($1::bigint[]) n cross join lateral (select * from arrival where number = n and queue = any($2) limit 1) a`
	// removeArrivalsSQL deletes the arrivals $1, and copies the rejected arrivals $2 to the table
	// undelivered with the reasons $3.
	removeArrivalsSQL = `with gone as (delete from arrival where ctid = any(array(
			select a.ctid from unnest($1::bigint[]) n cross join lateral (select ctid from arrival where number = n limit 1) a)) returning *)
		insert into undelivered select ($3::text[])[array_position($2::bigint[], number)], now(), * from gone where number = any($2)`
	// clearArrivalsSQL records which arrivals a purge or queue deletion covers, so that the intake drops
	// them later. Deleting them immediately could take unbounded time.
	clearArrivalsSQL = `insert into cleared select $1, pg_current_snapshot(), n, $2 from pg_sequence_last_value('arrival_number') n where n is not null
		on conflict (queue) do update set seen = excluded.seen, last_number = excluded.last_number, at = excluded.at`
)

// arrival is a row of the staging table arrival: a message that an application sent with the SQL function
// send, and that is not in its queue yet.
type arrival struct {
	Number                    int64
	Queue                     rules.Number
	WaitedMS                  int64
	ID                        [16]byte
	Name, Sender, Trace, Body string
	Group, Dedup              *string
	DelaySeconds              *int64
	Attributes                []byte
	// Cleared is true if it was committed before a purge or the deletion of its queue.
	Cleared bool
}

// message converts the staged row to a message for q, which is nil if the queue was deleted. It returns an
// error if the message cannot be delivered. It does not check the queue's settings, because the SQL
// function did so while it could still fail the application's call.
func (a *arrival) message(q *rules.Queue) (m engine.NewMessage, err error) {
	if q == nil {
		return m, errors.New("the queue was deleted before the transaction committed")
	}
	if err := (&engine.Queue{Kind: q.Kind}).CheckIDs(a.Group, a.Dedup); err != nil {
		return m, err
	}
	m.Message = engine.Message{ID: a.ID, Body: a.Body, Sender: a.Sender, Trace: a.Trace}
	if a.Group != nil {
		m.Group = *a.Group
	}
	if a.Dedup != nil {
		m.Dedup = *a.Dedup
	}
	if a.DelaySeconds != nil {
		m.Delay = new(time.Duration(*a.DelaySeconds) * time.Second)
	}
	var attributes map[string]struct {
		DataType, StringValue string
		BinaryValue           []byte
	}
	if json.Unmarshal(a.Attributes, &attributes) != nil {
		return m, errors.New("the attributes cannot be read") // without the cause, which may quote them
	}
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		v := attributes[name]
		m.Attributes = append(m.Attributes, engine.Attribute{Name: name, Type: v.DataType, Value: append(v.BinaryValue, v.StringValue...)})
	}
	return m, nil
}

// rejections lists the staged messages that cannot be delivered, with their queue names and the reasons.
type rejections struct {
	numbers        []int64
	names, reasons []string
}

// takeArrivals moves the staged messages with the given numbers into their queues in one transaction. It
// skips messages that were already moved or that belong to a queue not in queues. Invalid messages go to
// the table undelivered.
func (d *driver) takeArrivals(ctx context.Context, queues []rules.Number, numbers []int64) error {
	var rejected rejections
	err := d.store.Transact(ctx, queues, func(t *store.Transaction) error {
		tx := t.Driver().(*transaction)
		var all []arrival
		tx.batch().Queue(markIntakeSQL)
		tx.batch().Queue(readArrivalsSQL, numbers, bigints(queues)).Query(func(rows pgx.Rows) (err error) {
			all, err = pgx.CollectRows(rows, pgx.RowToStructByPos[arrival])
			return err
		})
		err := tx.send()
		if err != nil {
			return err
		}
		if rejected, err = deliver(t, all); err != nil {
			return err
		}
		var taken []int64
		for _, a := range all {
			taken = append(taken, a.Number)
		}
		tx.write(removeArrivalsSQL, taken, rejected.numbers, rejected.reasons)
		return nil
	})
	// Warn after an unknown outcome too: a spurious warning is better than none.
	if len(rejected.numbers) > 0 && (err == nil || engine.ErrorCode(err) == engine.OutcomeUnknown) {
		d.health.undelivered.Add(int64(len(rejected.numbers))) // until the next measurement
		d.log.Warn("messages sent in SQL were put into the table undelivered", slog.Int("messages", len(rejected.numbers)),
			slog.String("queue", rejected.names[0]), slog.String("reason", rejected.reasons[0]))
	}
	return err
}

// admission is a validated staged message that is about to be added to its queue.
type admission struct {
	queue   *rules.Queue
	message engine.NewMessage
	waited  time.Duration
}

// deliver adds staged messages to their queues and returns the rejected messages. It only counts the
// messages that a purge or a deletion covers. Storage limits do not apply, because the messages are
// already in the database.
func deliver(t *store.Transaction, all []arrival) (r rejections, err error) {
	var admissions []admission
	for _, a := range all {
		q, err := t.Queue(a.Queue)
		if err != nil && engine.ErrorCode(err) != engine.QueueNotFound {
			return rejections{}, err
		}
		if a.Cleared {
			t.CountCleared(q)
			continue
		}
		m, err := a.message(q)
		if err != nil {
			r = rejections{numbers: append(r.numbers, a.Number), names: append(r.names, a.Name), reasons: append(r.reasons, err.Error())}
			continue
		}
		q.ExpectSend(m)
		admissions = append(admissions, admission{queue: q, message: m, waited: time.Duration(a.WaitedMS) * time.Millisecond})
	}
	t.Prefetch()
	for _, a := range admissions {
		a.queue.Admit(a.message, a.waited)
	}
	return r, nil
}
