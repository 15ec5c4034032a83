//go:build linux

package main

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/google/uuid"

	"queues/engine/store/sqlite"
	"queues/integration/torture/history"
	"queues/integration/torture/load"
)

const (
	// storedMessagesSQL selects the messages of all queues whose messages outlast the test. A compressed
	// message's meta has a header of five bytes, which begins with 0x80.
	storedMessagesSQL = `SELECT m.rowid AS row, m.id, m.epoch, q.name, q.kind, m.origin IS NOT NULL AS has_origin,
			substr(m.meta, 1, 1) = x'80' AS compressed, octet_length(m.body) AS body_bytes,
			iif(substr(m.meta, 1, 1) = x'80', substr(m.meta, 6), m.meta) AS head
		FROM messages AS m JOIN states AS s USING (epoch) JOIN queues AS q ON q.number = s.queue
		WHERE q.name <> 'brief'`
	// isLargeSQL is true for a row of storedMessagesSQL whose body is in chunks.
	isLargeSQL = `substr(head, 18, 16) IN (SELECT body FROM chunks)`
)

// messageKinds counts the kinds of messages in a data directory.
type messageKinds struct {
	all         int
	fifo        int
	fair        int
	deadLetters int
	ofTopics    int
	delayed     int
	inFlight    int
	compressed  int
	large       int
}

func countKinds(ctx context.Context, data string) (k messageKinds, err error) {
	db, err := sql.Open("sqlite3", "file:"+filepath.Join(data, sqlite.DataName)+"?immutable=1")
	if err != nil {
		return k, err
	}

	err = db.QueryRowContext(ctx, `SELECT count(*), total(kind = 1), total(name = 'fair'), total(has_origin AND name LIKE '%-dead%'),
			total(name LIKE 'events-%'), total(place = 1), total(place = 2), total(compressed), total(`+isLargeSQL+`)
		FROM (`+storedMessagesSQL+`) LEFT JOIN deliveries USING (epoch, id)`).
		Scan(&k.all, &k.fifo, &k.fair, &k.deadLetters, &k.ofTopics, &k.delayed, &k.inFlight, &k.compressed, &k.large)
	return k, errors.Join(err, db.Close())
}

// hasAll reports whether there is a message of each kind. Encrypted bodies are never compressed.
func (k messageKinds) hasAll(encrypted bool) bool {
	return min(k.fifo, k.fair, k.deadLetters, k.ofTopics, k.delayed, k.inFlight, k.large) > 0 && (encrypted || k.compressed > 0)
}

func (k messageKinds) String() string {
	return fmt.Sprintf("%d messages: %d in FIFO queues, %d in a fair queue, %d dead letters, %d from a topic, %d delayed, %d in flight, %d compressed, %d large",
		k.all, k.fifo, k.fair, k.deadLetters, k.ofTopics, k.delayed, k.inFlight, k.compressed, k.large)
}

// changedMessage is a message in which one byte was changed.
type changedMessage struct {
	queue string
	id    string
	// part is the key of the changed part in messageParts.
	part string
}

// messageParts has the condition that selects the messages with each part that can be changed. An encrypted body includes
// the attributes.
var messageParts = map[string]string{
	"body":            `body_bytes > 0`,
	"compressed body": `compressed`,
	"attribute":       `instr(head, CAST('` + load.AttributeName + `' AS BLOB)) > 0`,
	"large body":      isLargeSQL,
}

// changeBytes changes one byte of one message in each of n copies of the data, and checks that only this message is lost.
func (d *damageTrial) changeBytes(ctx context.Context, n int) error {
	parts := []string{"body", "attribute", "compressed body", "large body"}
	if d.keys != "" {
		parts = []string{"body", "body", "body", "large body"}
	}

	changes := map[string]int{}
	heldBack := 0
	for i := range n {
		err := d.withCopy(fmt.Sprint("byte-", i), func(dir, data string) error {
			m, err := d.changeByte(ctx, data, parts[i%len(parts)])
			if err != nil {
				return err
			}
			changes[m.part]++

			what := fmt.Sprintf("trial %d, a changed %s of message %s in %s", i, m.part, m.id, m.queue)
			heldBack += d.checkDeliveries(ctx, what, data, m)
			if isCheckable := d.keys == "" || m.part != "large body"; isCheckable {
				d.checkCommands(ctx, what, data, filepath.Join(dir, "salvaged"), m)
			}
			return ctx.Err()
		})
		if err != nil {
			return err
		}
	}

	d.reportf("damage: %d changed bytes: %d in bodies, %d in compressed bodies, %d in attributes, %d in large bodies; they held back %d messages of their FIFO groups",
		n, changes["body"], changes["compressed body"], changes["attribute"], changes["large body"], heldBack)
	return nil
}

// changeByte changes one bit in a part of a random message. It writes with SQL, because the same bytes can occur in many
// places of the file.
func (d *damageTrial) changeByte(ctx context.Context, data, part string) (m changedMessage, err error) {
	db, err := sql.Open("sqlite3", "file:"+filepath.Join(data, sqlite.DataName))
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()

	var row int64
	var head []byte
	candidates := ` FROM (` + storedMessagesSQL + `) WHERE ` + messageParts[part]
	err = db.QueryRowContext(ctx, `SELECT row, name, head`+candidates+` ORDER BY row LIMIT 1 OFFSET ? % (SELECT count(*)`+candidates+`)`,
		d.random.Int32()).Scan(&row, &m.queue, &head)
	if err != nil {
		return m, err
	}
	m.id = uuid.UUID(head[1:17]).String()
	m.part = part

	table, column, kind := "messages", "body", "TEXT"
	switch part {
	case "attribute":
		column, kind = "meta", "BLOB"
	case "large body":
		table, column, kind = "chunks", "data", "BLOB"
		err := db.QueryRowContext(ctx, `SELECT rowid FROM chunks WHERE body = ?1 ORDER BY number
			LIMIT 1 OFFSET ?2 % (SELECT count(*) FROM chunks WHERE body = ?1)`, head[17:33], d.random.Int32()).Scan(&row)
		if err != nil {
			return m, err
		}
	}

	var value []byte
	if err := db.QueryRowContext(ctx, `SELECT CAST(`+column+` AS BLOB) FROM `+table+` WHERE rowid = ?`, row).Scan(&value); err != nil {
		return m, err
	}

	changeable := value
	if part == "attribute" {
		changeable = value[bytes.Index(value, []byte(load.AttributeName))-1:] // from the length of its name
	}
	changeable[d.random.IntN(len(changeable))] ^= 1 << d.random.IntN(8)

	_, err = db.ExecContext(ctx, `UPDATE `+table+` SET `+column+` = CAST(? AS `+kind+`) WHERE rowid = ?`, value, row)
	return m, err
}

// checkDeliveries checks that data delivers every message except the changed message and those behind it in its FIFO
// group. It returns how many are behind it.
func (d *damageTrial) checkDeliveries(ctx context.Context, what, data string, changed changedMessage) (heldBack int) {
	found, err := d.read(ctx, data)
	if err != nil {
		d.violated("damage: %s: %v", what, err)
		return 0
	}

	missing := d.missingFrom(what, found)
	isHarmless := changed.part == "compressed body" && len(missing[changed.queue]) == 0 // it decompresses to the same text
	if isHarmless {
		return 0
	}
	if len(found.Corrupt) != 1 || found.Corrupt[0].ID.String() != changed.id {
		d.violated("damage: %s: the corrupt messages are %v", what, found.Corrupt)
	}

	all := d.intact.Messages[changed.queue]
	at := slices.IndexFunc(all, func(m history.Stored) bool { return m.ID == changed.id })
	want := all[at : at+1]
	if d.load.History.Queues[changed.queue].FIFO && changed.part != "large body" { // a consumer downloads a large body later
		want = slices.DeleteFunc(slices.Clone(all[at:]), func(m history.Stored) bool { return m.Group != all[at].Group })
	}

	for queue, got := range missing {
		isExpected := len(got) == 0
		if queue == changed.queue {
			isExpected = slices.Equal(got, want)
		}
		if !isExpected {
			d.violated("damage: %s: %s did not deliver %v", what, queue, got)
		}
	}
	return len(want) - 1
}

// checkCommands checks that a verification names the changed message, and that a salvage loses no other.
func (d *damageTrial) checkCommands(ctx context.Context, what, data, salvaged string, changed changedMessage) {
	var verified struct {
		CorruptMessages []struct{ MessageID string }
	}
	if err := d.command(ctx, &verified, "backup", "verify", data); err != nil {
		d.violated("damage: %s: %v", what, err)
		return
	}

	named := verified.CorruptMessages
	isHarmless := changed.part == "compressed body" && len(named) == 0
	if !isHarmless && (len(named) != 1 || named[0].MessageID != changed.id) {
		d.violated("damage: %s: the verification names %v", what, named)
	}

	report, err := d.salvage(ctx, what, data, salvaged)
	if err != nil {
		d.violated("damage: %s: %v", what, err)
		return
	}
	if report.Lost != len(named) {
		d.violated("damage: %s: the salvage lost %d messages, want %d", what, report.Lost, len(named))
	}
}
