package contents

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/jackc/pgx/v5"
	_ "github.com/mattn/go-sqlite3" // to count chunks

	"queues/engine"
	"queues/engine/store/encryption"
	"queues/integration/torture/history"
	"queues/integration/torture/load"
)

// chunkCounter counts the chunks of large bodies with SQL, because the Store interface does not expose
// orphaned chunks.
type chunkCounter func(ctx context.Context) (int, error)

func chunksInFile(file string) chunkCounter {
	return func(ctx context.Context) (n int, err error) {
		db, err := sql.Open("sqlite3", "file:"+file)
		if err != nil {
			return 0, err
		}
		err = db.QueryRowContext(ctx, "SELECT count(*) FROM chunks").Scan(&n)
		return n, errors.Join(err, db.Close())
	}
}

func chunksInSchema(url, schema string) chunkCounter {
	return func(ctx context.Context) (n int, err error) {
		conn, err := pgx.Connect(ctx, url)
		if err != nil {
			return 0, err
		}
		err = conn.QueryRow(ctx, "SELECT count(*) FROM "+pgx.Identifier{schema, "chunks"}.Sanitize()).Scan(&n)
		return n, errors.Join(err, conn.Close(ctx))
	}
}

// readAll opens a store, drains it, sweeps it and closes it. It fails if any chunks remain.
func (k Keys) readAll(ctx context.Context, clock engine.Clock, chunks chunkCounter, open func() (engine.Store, error)) (found Found, err error) {
	before, err := chunks(ctx)
	if err != nil {
		return found, err
	}

	s, err := open()
	if err != nil {
		return found, fmt.Errorf("the data cannot be opened: %w", err)
	}

	found, err = k.decrypt(ctx, clock, s)
	if err != nil {
		return found, errors.Join(err, s.Close())
	}

	for more := before > 0; more; {
		swept, err := s.Sweep(ctx)
		if err != nil {
			return found, errors.Join(err, s.Close())
		}
		more = swept.More
	}
	if err := s.Close(); err != nil {
		return found, err
	}

	found.Orphaned += before
	left, err := chunks(ctx)
	if err != nil {
		return found, err
	}
	if left > 0 && len(found.Corrupt) == 0 {
		return found, fmt.Errorf("%d orphaned chunks remain after sweeping", left)
	}
	return found, nil
}

// decrypt drains a store, through the encryption layer if k is set.
func (k Keys) decrypt(ctx context.Context, clock engine.Clock, s engine.Store) (found Found, err error) {
	o := encryption.Options{Wakeups: engine.NewWakeups(clock), Log: slog.New(slog.DiscardHandler)}
	read := func(s engine.Store) (Found, error) {
		r := reader{
			store:     s,
			engine:    engine.New(s, engine.Options{Clock: clock, Log: o.Log, Wakeups: o.Wakeups}),
			encrypted: k != "",
		}
		err := r.read(ctx)
		return r.Found, err
	}
	if k == "" {
		return read(s)
	}

	if o.Keys, err = encryption.OpenKeys(string(k), o.Log, nil); err != nil {
		return found, err
	}
	defer func() { err = errors.Join(err, o.Keys.Close()) }()

	layer, err := encryption.Wrap(ctx, s, o)
	if err != nil {
		return found, err
	}
	defer layer.Stop()

	return read(layer)
}

// identify converts a stored message for the history checker, and verifies its body and attribute.
func (r *reader) identify(ctx context.Context, q *engine.Queue, m engine.Message) (stored history.Stored, err error) {
	if m.Large != nil {
		if m.Body, err = r.largeBody(ctx, q, m); err != nil {
			return stored, fmt.Errorf("the message %v is without its body: %w", m.ID, err)
		}
		r.Large++
		r.Orphaned -= m.Large.Chunks()
	}

	stored = load.Identify(q.Name.Name, m.Body)
	stored.ID = m.ID.String()
	stored.Group = m.Group

	isEnvelope := stored.Sequence != "" // it has the attribute in its body
	hasAttribute := r.encrypted || len(m.Attributes) > 0
	if hasAttribute && !isEnvelope && !strings.HasPrefix(stored.Key, load.Ballast) {
		a := m.Attributes
		want := load.Attribute(history.PublishedKey(stored.Key))
		stored.Altered = stored.Altered || len(a) != 1 || a[0].Name != load.AttributeName || string(a[0].Value) != want
	}
	return stored, nil
}

func (r *reader) largeBody(ctx context.Context, q *engine.Queue, m engine.Message) (string, error) {
	g, err := r.engine.Open(ctx, engine.Principal{}, engine.ActionPeek, q.Name)
	if err != nil {
		return "", err
	}
	body, err := g.PeekedBody(&engine.Peeked{Message: m})
	if err != nil {
		return "", err
	}
	return body.ReadPrefix(ctx, body.Bytes)
}
