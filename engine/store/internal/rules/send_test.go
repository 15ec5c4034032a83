package rules_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

func TestSendKeepsOrMakesTheIDsAndCountsTheBytes(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.standard()
		given := message("", "same")
		given.ID = messageID(77)
		sent := q.sendAll(given, message("", "same"), message("a", "same"))
		wantEqual(store, "the first result of Send", sent[0], engine.Sent{ID: given.ID, Sequence: 1})
		if sent[1].ID == sent[2].ID || sent[1].ID == (engine.MessageID{}) {
			store.Errorf("Send made the IDs %v and %v, want distinct, nonzero IDs", sent[1].ID, sent[2].ID)
		}
		wantEqual(store, "the totals", q.totals(), engine.Totals{Sent: 3, SentBytes: int64(3 * len("body"))})
		wantEqual(store, "ID", q.receive(3).Messages[2].ID, sent[2].ID)
	})
}

func TestNewMessageHasADeliveryRowOnlyForFairness(t *testing.T) {
	for kind, want := range map[engine.Kind]string{standard: "2", fifo: ""} {
		t.Run(kindNames[kind], func(t *testing.T) {
			q := newFakeStore(t).create(kind)
			q.send("- a")
			wantEqual(t, "ready", q.at(rules.Ready), want)
		})
	}
}

func TestMessageHasItsOwnDelayOnlyOnAStandardQueue(t *testing.T) {
	for i, c := range []struct {
		kind engine.Kind
		own  *time.Duration
		want rules.Time
	}{
		{standard, nil, start + 1000},
		{standard, new(time.Duration(0)), 0},
		{standard, new(time.Nanosecond), start + 1},
		{fifo, new(time.Hour), start + 1000},
	} {
		q := newFakeStore(t).create(c.kind)
		q.settings.Delay = time.Second
		m := message("a", "id")
		m.Delay = c.own

		q.sendAll(m)
		wantEqual(t, fmt.Sprintf("Due in case %d, on a %s queue", i, kindNames[c.kind]), q.message(1).Due, c.want)
	}
}

func TestSendMayFillAQueueAndItsAccountToTheLastByte(t *testing.T) {
	const others = 1000
	sized := newFakeStore(t).standard(row{size: 100})
	sized.sendAll(message("", ""), message("", ""))
	full := sized.state.Bytes
	for limits, want := range map[engine.ByteLimits]engine.Code{
		{Queue: full}:                noError,
		{Queue: full - 1}:            engine.QueueFull,
		{Account: others + full}:     noError,
		{Account: others + full - 1}: engine.AccountFull,
	} {
		t.Run(fmt.Sprintf("%+v", limits), func(t *testing.T) {
			q := newFakeStore(t).standard(row{size: 100})
			_, err := q.trySend(engine.SendParams{Messages: []engine.NewMessage{message("", ""), message("", "")}, Limits: limits}, others)
			wantEqual(t, "the code", code(err), want)
			wantEqual(t, "wrote", q.wrote(), want == noError)
		})
	}
}

func TestPulledDeadLetterIsNotDelayed(t *testing.T) {
	for kind, name := range kindNames {
		q := newFakeStore(t).create(kind)
		q.settings.Delay = time.Second
		m := message("a", "id")
		m.UpstreamOrigin = &engine.UpstreamOrigin{Source: engine.QueueName{Name: "source"}}

		q.sendAll(m)
		wantEqual(t, "Due on a "+name+" queue", q.message(1).Due, 0)
	}
}

// The drivers leave out expired entries too, which would hide a wrong comparison in the rules.
func TestDedupEntryThatEndsNowDropsNoMessage(t *testing.T) {
	store := newFakeStore(t)
	q := store.fifo()
	q.sendAll(message("a", "id"))
	entry := q.dedupEntry(rules.DedupKey("", "id"), store.now)
	store.changeResult = func(query *rules.Query) { query.DedupEntry = entry }

	store.advance(engine.DedupWindow - ms)
	wantEqual(t, "Duplicate in the last millisecond", q.sendAll(message("a", "id"))[0].Duplicate, true)

	store.advance(ms)
	wantEqual(t, "Duplicate at the end of the window", q.sendAll(message("a", "id"))[0].Duplicate, false)
}

func TestDeduplicationIDLastsToTheLastMillisecondOfItsWindow(t *testing.T) {
	for tag, window := range map[string]time.Duration{"": engine.DedupWindow, "1": time.Second, "10m": 10 * time.Minute, "1h": time.Hour} {
		for _, offset := range []time.Duration{0, ms, 2 * ms, rules.GenerationSpan - ms} {
			t.Run(fmt.Sprintf("window %v, offset %v", window, offset), func(t *testing.T) {
				forEachCacheMode(t, func(store *fakeStore) {
					q := store.fifo()
					q.settings.Tags = map[string]string{engine.TagDedupWindow: tag}
					store.advance(offset)
					want := q.sendAll(message("a", "id"))[0]
					want.Duplicate = true

					for _, step := range []time.Duration{window / 2, window/2 - ms} {
						store.advance(step)
						wantEqual(store, fmt.Sprintf("Send within the window, after another %v", step), q.sendAll(message("b", "id"))[0], want)
					}

					store.advance(ms)
					wantEqual(store, "Sequence from Send after the window", q.sendAll(message("a", "id"))[0].Sequence, 2)
				})
			})
		}
	}
}

func TestDedupEntryHasRowInEverySecondGeneration(t *testing.T) {
	span := rules.Time(rules.GenerationSpan.Milliseconds())
	for _, c := range []struct {
		at    rules.Time
		until rules.Time
		want  []int64
	}{
		{span, span + 1, []int64{1}}, {span - 1, 2 * span, []int64{0}}, {span - 1, 2*span + 1, []int64{0, 2}}, {span, 6 * span, []int64{1, 3, 5}},
	} {
		entry := rules.DedupEntry{At: c.at, Until: c.until}
		if got := slices.Collect(entry.Generations); !slices.Equal(got, c.want) {
			t.Errorf("Generations from %d until %d = %v, want %v", c.at, c.until, got, c.want)
		}
		for first := range entry.Generations {
			wantEqual(t, fmt.Sprintf("the first of the Generations from %d until %d", c.at, c.until), first, c.want[0])
			break
		}
	}
}

func sequences(sent []engine.Sent) string {
	var ids []uint64
	for _, s := range sent {
		ids = append(ids, s.Sequence)
	}
	return runs(ids)
}

func TestDeduplicationMayBeWithinGroups(t *testing.T) {
	for perGroup, want := range map[bool]string{false: "1 1 1-2", true: "1-2 1 3"} {
		t.Run(fmt.Sprintf("DedupPerGroup=%t", perGroup), func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				q := store.fifo()
				q.settings.DedupPerGroup = perGroup
				wantEqual(store, "sent", sequences(q.sendAll(message("a", "bc"), message("b", "bc"), message("a", "bc"), message("ab", "c"))), want)
			})
		})
	}
}

func TestOtherDedupMatchesOnlyEarlierCalls(t *testing.T) {
	withOther := func(dedup, other string) engine.NewMessage {
		m := message("a", dedup)
		m.OtherDedup = other
		return m
	}
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.fifo()
		wantEqual(store, "sent in one call", sequences(q.sendAll(message("a", "x"), withOther("y", "x"), message("a", ""))), "1-3")
		wantEqual(store, "sent in the next call", sequences(q.sendAll(withOther("z", "x"), withOther("y", "x"), message("a", "z"))), "1-2 4")
	})
}

func TestTruncatedDedupEntryDropsNoMessage(t *testing.T) {
	value := rules.SentEntry{MessageID: messageID(9), ID: 9}.Encode()
	for size, want := range map[int]uint64{len(value): 9, len(value) - 1: 1, len(value) - 2: 1} {
		q := newFakeStore(t).fifo()
		key := rules.DedupKey("", "id")
		q.dedupEntries[dedupRow{rules.Generation(start), key}] = rules.DedupEntry{Key: key, At: start, Until: start + 1, Value: value[:size]}
		wantEqual(t, fmt.Sprintf("Sequence with an entry of %d bytes", size), q.sendAll(message("a", "id"))[0].Sequence, want)
	}
}

func TestOptimisticDedupSkipsReadAndIsVerifiedAtCommit(t *testing.T) {
	store := newFakeStore(t)
	store.keep = 1 << 20
	store.guessing = true
	q := store.fifo()

	q.sendAll(message("a", "first"))
	wantEqual(t, "guesses beside the read of a group", len(q.last.Assumed), 0)

	m := message("a", "second")
	m.OtherDedup = "other"
	wantEqual(t, "sent", sequences(q.sendAll(m, m)), "2 2")
	wantEqual(t, "round trips", store.trips, 0)
	for _, id := range []string{"second", "other"} {
		if key := rules.DedupKey("", id); !slices.Contains(q.last.Assumed, key) {
			t.Errorf("Assumed after Send = %v, want it to contain %v, the key of %q", q.last.Assumed, key, id)
		}
	}

	q.receiveWith(attempt)
	q.settle()
	wantEqual(t, "guesses of a later transaction", len(q.last.Assumed), 0)

	err := store.try(func() { q.sendAll(message("a", "first")) })
	if !errors.Is(err, errConflict) {
		t.Errorf("Send with a wrong guess = %v, want %v", err, errConflict)
	}
	store.guessing = false
	wantEqual(t, "sent without a guess", sequences(q.sendAll(message("a", "first"))), "1")
}

func TestOptimisticDedupSeesSendsInSameTransaction(t *testing.T) {
	store := newFakeStore(t)
	store.keep = 1 << 20
	store.guessing = true
	q := store.fifo()
	q.send("a")
	m := message("a", "id")

	store.inOneTx(func() {
		open := q.join(func(open *rules.Queue) { open.ExpectSend(m, m) })
		send := func() {
			_, err := open.Send(&engine.SendParams{Messages: []engine.NewMessage{m}}, 0)
			wantEqual(t, "error", err, nil)
		}
		send()
		store.prefetch()
		send()
	})

	wantEqual(t, "stored", q.stored(), "1-2")
}

func largeBody(n byte) *engine.LargeBody {
	return &engine.LargeBody{ID: engine.BodyID{n}, Bytes: engine.ChunkBytes + 1}
}

// upload returns a message whose body is uploaded.
func upload(q *queue, n byte) engine.NewMessage {
	m := message("a", "id")
	m.Large = largeBody(n)
	q.store.uploads[m.Large.ID] = rules.Upload{Queue: q.number, Chunks: 2, Until: q.store.now + 1}
	return m
}

func TestSendTakesOnlyALiveAndCompleteUploadOfItsQueue(t *testing.T) {
	for stored, want := range map[rules.Upload]engine.Code{
		{Queue: 1, Chunks: 2, Until: start + 1}: noError,
		{Queue: 1, Chunks: 2, Until: start}:     engine.BodyGone,
		{Queue: 2, Chunks: 2, Until: start + 1}: engine.BodyGone,
		{Queue: 1, Chunks: 1, Until: start + 1}: engine.BodyGone,
		{Queue: 1, Chunks: 3, Until: start + 1}: engine.BodyGone,
		{}:                                      engine.BodyGone,
	} {
		t.Run(fmt.Sprintf("%+v", stored), func(t *testing.T) {
			store := newFakeStore(t)
			q := store.standard()
			messages := []engine.NewMessage{message("", ""), upload(q, 1), upload(q, 2)}
			store.uploads[engine.BodyID{2}] = stored
			_, err := q.trySend(engine.SendParams{Messages: messages}, 0)
			wantEqual(t, "the code", code(err), want)
			wantEqual(t, "wrote", q.wrote(), want == noError)
		})
	}
}

func TestUploadIsTakenOnce(t *testing.T) {
	store := newFakeStore(t)
	q := store.standard()
	m := upload(q, 1)

	_, err := q.trySend(engine.SendParams{Messages: []engine.NewMessage{m, m}}, 0)
	wantEqual(t, "Send of an upload twice in a call", code(err), engine.BodyGone)

	_, err = q.trySend(engine.SendParams{Messages: []engine.NewMessage{m, m}, Limits: engine.ByteLimits{Queue: 1}}, 0)
	wantEqual(t, "the limits come first", code(err), engine.QueueFull)

	store.inOneTx(func() {
		q.sendAll(m)
		q.edit(engine.EditRemove, 1, nil)
		_, err = q.trySend(engine.SendParams{Messages: []engine.NewMessage{m}}, 0)
	})
	wantEqual(t, "Send of an upload twice in a transaction", code(err), engine.BodyGone)
	wantEqual(t, "the body", q.last.Bodies[m.Large.ID], rules.BodyChange{Taken: true, Orphaned: true})
}

func TestDuplicateDropsItsUpload(t *testing.T) {
	q := newFakeStore(t).fifo()
	q.sendAll(upload(q, 1))
	if want := (map[engine.BodyID]rules.BodyChange{{1}: {Taken: true}}); !maps.Equal(q.last.Bodies, want) {
		t.Errorf("Bodies after the first Send = %+v, want %+v", q.last.Bodies, want)
	}
	wantEqual(t, "Bytes", q.state.Bytes, q.message(1).Size+engine.ChunkBytes+1)
	q.sendAll(upload(q, 2))
	wantEqual(t, "the duplicate", q.last.Bodies[engine.BodyID{2}], rules.BodyChange{Taken: true, Orphaned: true})
	wantEqual(t, "wrote", q.wrote(), true)
}
