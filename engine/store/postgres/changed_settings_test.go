//go:build postgres

package postgres

import (
	"errors"
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/postgres/pgtest"
)

// changeSettings replaces the stored settings of a queue with the result of an SQL expression on their text, s.
func (p *peer) changeSettings(queue, expression string) {
	p.t.Helper()
	p.session(pgtest.URL(p.t), "update "+p.o.Schema+".queues set settings = convert_to((select "+expression+
		" from convert_from(settings, 'UTF8') s), 'UTF8') where name = '"+queue+"'")
}

func wantCorruptSettings(t *testing.T, o Options, q *engine.Queue) {
	t.Helper()
	err := Check(t.Context(), o)
	if found, ok := errors.AsType[*engine.CorruptMessagesError](err); !ok || !slices.Equal(found.Settings, []engine.QueueName{q.Name}) {
		t.Errorf("Check = %v, want only the corrupt settings of %s", err, q.Name.Name)
	}
}

func TestChangedSettingsLoseNoMessageOrPartition(t *testing.T) {
	t.Parallel()
	for test, expression := range map[string]string{
		"MissingRetention":  `replace(s, '"retention"', '"retentiom"')`,
		"MissingPartitions": `replace(s, 'added_partitions', 'added_partitionr')`,
		"NotJSON":           `'{'`,
	} {
		t.Run(test, func(t *testing.T) {
			t.Parallel()
			const partitions, sent = 4, 20
			o := peerOptions(t)
			p := startPeer(t, o)
			bad := p.create("bad")
			good := p.create("good")
			p.raise(bad, partitions)
			for range sent {
				p.put(bad, 0)
			}
			p.changeSettings("bad", expression)
			wantCorruptSettings(t, o, bad)

			p = startPeer(t, o)
			p.sendAndReceive(good, "works")
			if counts, err := p.Counts(t.Context(), bad.ID); err != nil || counts.Visible != sent {
				t.Errorf("Counts = %+v, %v; want %d visible messages", counts, err, sent)
			}

			repaired, err := p.UpdateQueue(t.Context(), engine.UpdateQueueParams{
				Queue: bad.ID,
				Change: func(q *engine.Queue) error {
					q.Retention = time.Hour
					q.Tags = nil
					return nil
				},
			})
			wantOK(t, err)
			if repaired.Damage != engine.NoDamage || repaired.Partitions() != partitions {
				t.Errorf("the repaired queue has damage %d and %d partitions, want none and %d", repaired.Damage, repaired.Partitions(), partitions)
			}
			if got := len(p.takeAll(bad)); got != sent {
				t.Errorf("received %d messages after the repair, want %d", got, sent)
			}
			wantOK(t, Check(t.Context(), o))
		})
	}
}
