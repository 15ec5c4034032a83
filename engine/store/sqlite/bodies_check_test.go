package sqlite

import (
	"strings"
	"testing"

	"queues/engine"
)

func TestCheckFindsBodies(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	fillSealed(f, q)
	f.sendAll(q, engine.Message{Large: f.upload(q, 3)})
	const whole = "a message without its whole body"
	for breakIt, want := range map[string]string{
		"DELETE FROM messages WHERE large":                       "a body without its message",
		"UPDATE bodies SET due = NULL":                           "a body without its message",
		"DELETE FROM bodies WHERE due":                           "a piece without its body",
		"DELETE FROM bodies WHERE message":                       whole,
		"DELETE FROM pieces WHERE number = 1":                    whole,
		"UPDATE pieces SET number = 3 WHERE number = 1":          whole,
		"UPDATE pieces SET data = x'00' WHERE number = 2":        whole,
		"UPDATE messages SET large = large + 1":                  whole,
		"UPDATE messages SET large = large - 1":                  "without the body that it names",
		"UPDATE messages SET large = NULL":                       "bytes that differ",
		"UPDATE bodies SET id = randomblob(16)":                  "without the body that it names",
		"UPDATE bodies SET due = 0":                              "a body that cannot be",
		"UPDATE bodies SET due = due + 1":                        "a body that cannot be",
		"UPDATE deliveries SET state = -8 WHERE state < 0":       "set aside under another key",
		"UPDATE deliveries SET due = 1 WHERE state < 0":          "state that cannot be",
		"UPDATE groups SET data_key = 8":                         "set aside under another key",
		"UPDATE groups SET receives = NULL":                      "cannot come back",
		"UPDATE dedup SET at = at + 1, generation = at / 300000": "deduplication id that cannot be",
	} {
		f.writer.turn.Lock()
		c := f.writer.conn
		if err := c.Exec("BEGIN; " + breakIt); err != nil {
			t.Errorf("%s: %v", breakIt, err)
		}
		if err := rowRules().All(t.Context(), c, true); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("after %s Check found %v, want %q", breakIt, err, want)
		}
		if err := c.Exec("ROLLBACK"); err != nil {
			t.Error(err)
		}
		f.writer.turn.Unlock()
	}
}
