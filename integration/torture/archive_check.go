//go:build linux

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/integration/internal/harness"
	"queues/integration/torture/contents"
)

// clockSlack is how far the store's time of a delete may be from the clients' clock.
const clockSlack = time.Second

// archivedMessage is a row of the admin API's list of an archive's messages.
type archivedMessage struct {
	MessageID string    `json:"messageId"`
	ArrivedAt time.Time `json:"arrivedAt"`
	Start     string    `json:"start"`
}

func (m archivedMessage) key() string {
	key, _, _ := strings.Cut(m.Start, "|")
	return key
}

func (a *archiveTrial) listArchive(ctx context.Context, q *archivedQueue) (all []archivedMessage, err error) {
	query := url.Values{"limit": {"100"}}
	for {
		address := a.nodes[0].AdminURL() + "/api/queues/" + q.archive + "/messages?" + query.Encode()
		status, body, err := httpGet(ctx, http.DefaultClient, address, "")
		if err != nil {
			return nil, err
		}

		var page struct {
			Messages []archivedMessage `json:"messages"`
			Next     string            `json:"next"`
		}
		if status != http.StatusOK || json.Unmarshal([]byte(body), &page) != nil {
			return nil, fmt.Errorf("GET %s: status %d %.200s", address, status, body)
		}

		all = append(all, page.Messages...)
		if page.Next == "" {
			return all, nil
		}
		query.Set("after", page.Next)
	}
}

// replayAll checks the archive against the deletes, and then replays it in three ranges. The consumers keep working, so
// the replayed messages return to the archive meanwhile.
func (a *archiveTrial) replayAll(ctx context.Context, q *archivedQueue) (err error) {
	if q.original, err = q.drain(ctx); err != nil {
		return err
	}
	if q.archived, err = a.listArchive(ctx, q); err != nil {
		return err
	}
	if len(q.archived) == 0 {
		return fmt.Errorf("the archive is empty after %d deletes", len(q.original.order))
	}

	// The ends of the ranges are the exact times of deletes. The middle range goes first, while it has neighbors.
	var times []time.Time
	for _, m := range q.archived {
		times = append(times, m.ArrivedAt)
	}
	slices.SortFunc(times, time.Time.Compare)
	half := (len(times) + 1) / 2
	first := times[0]
	second := times[a.random.IntN(half)]
	third := times[len(times)-1-a.random.IntN(half)]
	end := times[len(times)-1].Add(time.Millisecond)

	for _, period := range [][2]time.Time{{second, third}, {third, end}, {first, second}} {
		if err := a.replay(ctx, q, period[0], period[1]); err != nil {
			return err
		}
	}
	return nil
}

// replay redrives the messages that were deleted from the time after until just before the time before, and checks what
// the consumers get.
func (a *archiveTrial) replay(ctx context.Context, q *archivedQueue, after, before time.Time) error {
	inRange := map[string]bool{}
	for _, m := range q.archived {
		if !m.ArrivedAt.Before(after) && m.ArrivedAt.Before(before) {
			inRange[m.key()] = true
		}
	}
	if len(inRange) == 0 {
		return nil
	}

	redrive := exec.CommandContext(ctx, a.server, "redrive", q.archive, "--yes",
		"--after", after.Format(time.RFC3339Nano), "--before", before.Format(time.RFC3339Nano))
	redrive.Env = append(harness.Environ(), "QUEUES_SERVER="+a.nodes[a.random.IntN(len(a.nodes))].AdminURL())
	if out, err := redrive.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", redrive, err, out)
	}

	replayed, err := q.drain(ctx)
	if err != nil {
		return err
	}

	want := slices.DeleteFunc(slices.Clone(q.original.order), func(key string) bool { return !inRange[key] })
	if diff := cmp.Diff(q.promisedOrder(want), q.promisedOrder(replayed.order)); diff != "" {
		a.violated("%s: %s: the replay from %v to %v differs (-want +got):\n%.2000s", a.name, q.name, after, before, diff)
	}
	for key, m := range replayed.byKey {
		if len(m.ids) > 1 {
			a.violated("%s: %s: %s was replayed %d times", a.name, q.name, key, len(m.ids))
		}
	}
	return nil
}

// promisedOrder sorts keys so that only the order within FIFO groups remains.
func (q *archivedQueue) promisedOrder(keys []string) []string {
	if !q.isFIFO {
		return slices.Sorted(slices.Values(keys))
	}
	return slices.SortedStableFunc(slices.Values(keys), func(a, b string) int { return strings.Compare(groupOfKey(a), groupOfKey(b)) })
}

// checkAccounts checks that each deleted message was archived once, or is counted in a gap that covers its delete.
func (a *archiveTrial) checkAccounts(q *archivedQueue, found contents.Found) {
	violated := func(format string, args ...any) {
		a.violated("%s: %s: %s", a.name, q.name, fmt.Sprintf(format, args...))
	}
	for _, key := range q.sent {
		if q.original.byKey[key] == nil {
			violated("%s was sent, but never delivered", key)
		}
	}
	for _, key := range q.altered {
		violated("%s arrived with another body", key)
	}

	missing := maps.Clone(q.original.byKey)
	for _, kept := range q.archived {
		m := missing[kept.key()]
		delete(missing, kept.key())
		switch {
		case m == nil:
			violated("%s is in the archive twice, or was never deleted", kept.key())
		case !slices.Equal(m.ids, []string{kept.MessageID}):
			violated("%s has the ID %s in the archive, but was delivered as %v", kept.key(), kept.MessageID, m.ids)
		case !m.mayHaveBeenDeleted(kept.ArrivedAt, kept.ArrivedAt):
			violated("%s arrived in the archive at %v, but was deleted between %v and %v", kept.key(), kept.ArrivedAt, m.from, m.to)
		}
	}

	source := found.Stats[q.name]
	archive := found.Stats[q.archive]
	skipped := source.Missing(engine.GapSkipped)
	dropped := archive.Missing(engine.GapDropped)
	if int64(len(missing)) != skipped+dropped {
		violated("the archive lacked %d messages, but %d are counted as skipped and %d as dropped", len(missing), skipped, dropped)
	}
	for key, m := range missing {
		if m.from.After(a.recovered) {
			violated("messages that were deleted after %v are missing, although the disk had room", a.recovered)
		}
		if !slices.ContainsFunc(slices.Concat(source.Gaps, archive.Gaps), func(gap engine.Gap) bool {
			return gap.Cause != engine.GapRemoved && m.mayHaveBeenDeleted(gap.First, gap.Last)
		}) {
			violated("%s was deleted at about %v and is missing, but no gap covers that time", key, m.to)
		}
	}

	// The consumers have deleted each replayed message, which has put it into the archive again.
	if got := len(found.Messages[q.archive]); got != len(q.archived) {
		violated("the archive has %d messages after the replays, want %d", got, len(q.archived))
	}

	a.reportf("%s: %s: %d messages were deleted: %d archived and replayed, %d skipped, %d dropped for disk space",
		a.name, q.name, len(q.original.order), len(q.archived), skipped, dropped)
}

// mayHaveBeenDeleted reports whether the message's delete can have taken effect between two times of the store.
func (m *consumedMessage) mayHaveBeenDeleted(first, last time.Time) bool {
	return m.from.Before(last.Add(clockSlack)) && m.to.After(first.Add(-clockSlack))
}
