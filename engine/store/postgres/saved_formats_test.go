//go:build postgres

package postgres

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/store/postgres/internal/schema"
	"queues/engine/store/postgres/pgtest"
	"queues/engine/store/storetest"
)

// loadFormat loads the saved database of a format into a new schema. The clock stands at the time of its last commit.
func loadFormat(t *testing.T, format int) (Options, *storetest.ManualClock) {
	t.Helper()
	dump, err := os.ReadFile(fmt.Sprintf("testdata/format-%d.sql", format))
	if err != nil {
		t.Fatalf("%v: write it with testdata/save-format", err)
	}

	o := peerOptions(t)
	pgtest.Exec(t, o.URL, strings.ReplaceAll(string(dump), "saved_format", o.Schema))

	c, err := pgx.Connect(t.Context(), o.URL)
	wantOK(t, err)
	defer c.Close(t.Context())
	var latest int64
	wantOK(t, c.QueryRow(t.Context(), "select max(latest) from "+o.Schema+".states").Scan(&latest))

	clock := storetest.NewManualClock(time.UnixMilli(latest))
	o.Clock = clock
	return o, clock
}

func (p *peer) findSaved(name string) *engine.Queue {
	p.t.Helper()
	space := engine.Namespace{Account: "000000000000", Region: "us-east-1"}
	q, err := p.FindQueue(p.t.Context(), engine.QueueName{Namespace: space, Name: name})
	p.wantOK(err)
	return q
}

// consumeOnly receives and deletes the only visible message of a queue.
func (p *peer) consumeOnly(q *engine.Queue, body string) engine.Delivery {
	p.t.Helper()
	d := p.takeOnly(q, body)
	p.wantOK(p.tryDelete(q, d))
	return d
}

// TestSavedFormats opens a database that the binary of each earlier format wrote. See testdata/save-format for its content.
func TestSavedFormats(t *testing.T) {
	t.Parallel()
	for format := 1; format < schema.Version; format++ {
		t.Run(fmt.Sprint(format), func(t *testing.T) {
			t.Parallel()
			o, clock := loadFormat(t, format)
			p := startPeer(t, o)
			wantOK(t, Check(t.Context(), o))

			standard := p.findSaved("standard")
			if standard.Tags["team"] != "shop" || standard.VisibilityTimeout != 10*time.Minute {
				t.Errorf("the queue has the tags %v and the visibility timeout %v, want team=shop and 10m", standard.Tags, standard.VisibilityTimeout)
			}
			wantAttributes := []engine.Attribute{{Name: "color", Type: "String", Value: []byte("é")}}
			if diff := cmp.Diff(wantAttributes, p.consumeOnly(standard, "attributes").Attributes); diff != "" {
				t.Errorf("the attributes differ (-want +got):\n%s", diff)
			}

			// The stored totals continue, and the processing time starts with the upgrade.
			stats, err := p.Stats(t.Context(), engine.StatsParams{Queue: standard.ID})
			wantOK(t, err)
			if got := stats.Queues[0].Totals; got.Sent != 3 || got.Received != 2 || got.Processed != 1 {
				t.Errorf("the queue has the totals %+v, want 3 sent, 2 received and 1 processed", got)
			}

			if dead := p.consumeOnly(p.findSaved("letters"), "dead"); dead.Source.Name != "source" || dead.Receives != 2 {
				t.Errorf("the dead letter is from %q and has %d receives, want source and 2", dead.Source.Name, dead.Receives)
			}

			// The repeated send is dropped, and a message in flight still blocks its group.
			line := p.findSaved("line.fifo")
			repeated := engine.NewMessage{Message: engine.Message{Body: "repeated", Group: "b", Dedup: "3"}}
			_, err = p.Send(t.Context(), engine.SendParams{Queue: line.ID, Messages: []engine.NewMessage{repeated}})
			wantOK(t, err)
			p.consumeOnly(line, "free")

			clock.Advance(time.Hour)
			if diff := cmp.Diff([]string{"delayed", "held"}, slices.Sorted(slices.Values(p.takeAll(standard)))); diff != "" {
				t.Errorf("the hidden messages differ (-want +got):\n%s", diff)
			}
			r, err := p.Receive(t.Context(), engine.ReceiveParams{Queue: line.ID, Max: 10})
			wantOK(t, err)
			if len(r.Messages) != 2 || r.Messages[0].Body != "held" || r.Messages[1].Body != "behind" {
				t.Errorf("the group has the messages %+v, want held and behind", r.Messages)
			}

			// The migration has added the checksums of the settings.
			p.changeSettings("standard", `replace(s, '"retention":3', '"retention":1')`)
			wantCorruptSettings(t, o, standard)
		})
	}
}
