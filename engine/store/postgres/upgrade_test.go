//go:build postgres

package postgres

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"queues/engine"
	"queues/engine/store/postgres/pgtest"
)

func TestUpgradeFromTheFirstVersion(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	ctx := t.Context()
	const sender = "pg_signal_backend" // any role that exists
	sql := fmt.Sprintf("create schema %s; set search_path = %[1]s;", o.Schema)
	names, _ := filepath.Glob("internal/schema/migrations/0001_*")
	for _, name := range names {
		text, err := os.ReadFile(name)
		succeed(t, err)
		sql += string(text)
	}
	pgtest.Exec(t, o.URL, sql+fmt.Sprintf(`insert into migration values (1, 0);
		insert into node (id, name, version, schema, listens, expires, revision) values (1, '', '', 1, false, 'infinity', 1e18);
		grant usage on schema %s to %s; grant execute on function send to %[2]s`, o.Schema, sender))
	failWith(t, Check(ctx, o), engine.DataUnusable, "queues postgres migrate")

	b := openBackstage(t, o)
	q := b.create("q")
	b.session().do("set role " + sender).do("select send('q', 'a')")
	b.awaitRows(1, "message")
	putKey := func() error {
		_, err := b.PutRecord(ctx, engine.Record{Kind: dataKeyKind, Key: "1", Value: []byte("wrapped")})
		return err
	}
	b.ok(Migrate(ctx, o, Roles{}))
	failWith(t, putKey(), engine.Unavailable, "queues postgres migrate")
	failWith(t, b.PutChunk(ctx, engine.PutChunkParams{Queue: q.ID, Body: engine.BodyID{1}, Data: []byte{1}}), engine.Unavailable, "queues postgres migrate")
	_, err := b.PutRecord(ctx, engine.Record{Kind: upstreamKind, Key: q.ID.String(), Value: []byte("{}")})
	failWith(t, err, engine.Unavailable, "an upstream must wait")
	b.ok(b.Status().Err)

	b.sql.do("delete from node where id = 1")
	b.ok(Migrate(ctx, o, Roles{}))
	b.wantRows(2, "migration where oldest > 1")
	b.ok(putKey())
	b.ok(b.sendLarge(q, b.upload(q, 1)))
	b.ok(Check(ctx, o))
}
