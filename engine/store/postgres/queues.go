package postgres

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

const (
	lockCatalogSQL  = `select pg_advisory_xact_lock($1)`
	nextRevisionSQL = `select nextval('number'), ` + databaseNow
	putQueueSQL     = `insert into queue (` + queueColumns + `, target) values ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14)
		on conflict (number) do update set revision = $2, settings = $10, tags = $11, modified = $13, target = $14`
	// With "name = $1" the primary key could give the order too.
	lastDroppedSQL = `select (select deleted from dropped where name between $1 and $1 order by name desc, revision desc limit 1)`
)

// lockCatalog adds the statements that begin every queue change: they lock the
// catalog, refresh the registry and allocate a revision. Queue locks must be
// taken first.
func (s *Store) lockCatalog(b *pgx.Batch, revision *int64) {
	b.Queue(lockCatalogSQL, s.lockKey(0))
	s.registry.queueRefresh(b)
	b.Queue(nextRevisionSQL).QueryRow(func(row pgx.Row) error {
		var now int64
		if err := row.Scan(revision, &now); err != nil {
			return err
		}
		s.sawTime(now)
		return nil
	})
}

// lacks reports whether a required queue is missing. The caller has locked the catalog.
func (s *Store) lacks(required engine.QueueName) bool {
	return required != (engine.QueueName{}) && s.registry.knownName(required) == nil
}

// putQueue adds the statement that stores a new or changed queue.
func putQueue(b *pgx.Batch, e *entry) error {
	settings, tags, err := codec.EncodeSettings(e.Queue)
	if err != nil {
		return err
	}
	var target *string
	if r := e.Redrive; r != nil && r.Target.Namespace == e.Name.Namespace && isText(r.Target.Name) {
		target = &r.Target.Name
	}
	b.Queue(putQueueSQL, e.number, e.revision, [16]byte(e.ID), e.Slug, e.Name.Account, e.Name.Region, e.Name.Name,
		int16(e.Kind), e.DedupPerGroup, []byte(settings), []byte(tags), e.Created.UnixMilli(), e.Modified.UnixMilli(), target)
	return nil
}

func droppedName(n engine.QueueName) []byte {
	return fmt.Appendf(nil, "%q%q%q", n.Account, n.Region, n.Name)
}

// CreateQueue makes a queue, or finds the one that has the name.
func (s *Store) CreateQueue(ctx context.Context, p engine.CreateQueueParams) (engine.CreateQueueResult, error) {
	return ask(ctx, s, func(ctx context.Context, c *conn) (r engine.CreateQueueResult, err error) {
		var look, write pgx.Batch
		var number int64
		var dropped *int64
		look.Queue("begin")
		s.lockCatalog(&look, &number)
		look.Queue(lastDroppedSQL, droppedName(p.Name)).QueryRow(func(row pgx.Row) error { return row.Scan(&dropped) })
		if err := c.SendBatch(ctx, &look).Close(); err != nil {
			return r, err
		}
		if e := cmp.Or(s.registry.knownName(p.Name), s.registry.knownName(p.RivalName())); e != nil {
			write.Queue("rollback")
			confirm(&write)
			return engine.CreateQueueResult{Queue: e.Queue}, c.commit(ctx, &write)
		}
		if s.lacks(p.Requires) {
			return r, engine.ErrNoTarget
		}
		now := time.UnixMilli(max(s.now(), s.clock.opened)).UTC()
		if dropped != nil && max(0, now.UnixMilli()-*dropped) < p.Cooldown.Milliseconds() {
			left := p.Cooldown - now.Sub(time.UnixMilli(*dropped))
			return r, &engine.Error{Code: engine.QueueDeletedRecently, Text: "a queue of that name was deleted a moment ago", RetryAfter: left}
		}
		queues, _ := s.registry.extent()
		if err := p.CheckRoom(queues, s.registry.eachName); err != nil {
			return r, err
		}
		e := &entry{number: number, revision: number, Queue: &engine.Queue{
			ID: engine.QueueID(uuid.New()), Slug: engine.NewSlug(), Name: p.Name, Kind: p.Kind, DedupPerGroup: p.Kind == engine.FIFO && p.DedupPerGroup,
			Settings: p.Settings.Clone(), Tags: maps.Clone(p.Tags), Created: now, Modified: now,
		}}
		if err := putQueue(&write, e); err != nil {
			return r, err
		}
		insertState(&write, number, rules.NewState(number, number, now.UnixMilli()))
		write.Queue("commit")
		c.onCommit = func() {
			s.registry.apply(e)
			s.committed(nil)
			s.queuesChanged()
		}
		return engine.CreateQueueResult{Queue: e.Queue, Created: true}, c.commit(ctx, &write)
	})
}
