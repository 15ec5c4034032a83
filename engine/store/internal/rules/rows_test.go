package rules_test

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

func TestDurationsAreRoundedUpToMilliseconds(t *testing.T) {
	for d, want := range map[time.Duration]rules.Time{-time.Second: 0, 0: 0, 1: 1, ms: 1, ms + 1: 2, time.Second: 1000} {
		wantEqual(t, fmt.Sprint("Add ", d), start.Add(d), start+want)
		wantEqual(t, fmt.Sprint("Back ", d), start.Back(d), start-want)
	}
	wantEqual(t, "Sub", start.Sub(start+3), -3*ms)
}

func TestZeroAndNeverConvertToZeroTime(t *testing.T) {
	for at, want := range map[rules.Time]time.Time{0: {}, rules.Never: {}, 1: time.Unix(0, 1e6).UTC()} {
		wantEqual(t, fmt.Sprintf("Time(%d).UTC()", at), at.UTC(), want)
	}
	wantEqual(t, "TimeOf", rules.TimeOf(time.Unix(2, 999_999)), 2000)
	wantEqual(t, "Time(119_999).Minute()", rules.Time(119_999).Minute(), 1)
	wantEqual(t, "Time(120_000).Minute()", rules.Time(120_000).Minute(), 2)
}

func TestPlaceValid(t *testing.T) {
	for place := rules.Place(-1); place <= 5; place++ {
		wantEqual(t, fmt.Sprint("Valid ", place), place.Valid(), place >= 0 && place < 5)
	}
}

func TestStoredPlaceSaysWhetherAMessageIsParked(t *testing.T) {
	for stored, want := range map[int64]rules.Delivery{
		0:  {},
		1:  {Place: rules.Delayed},
		2:  {Place: rules.InFlight},
		3:  {Place: rules.Ready},
		4:  {Place: rules.Late},
		11: {Place: rules.Ready, Parked: true},
		12: {Place: rules.Late, Parked: true},
	} {
		got := rules.Delivery{Place: rules.Late, Parked: true}
		got.SetStoredPlace(stored)
		wantEqual(t, fmt.Sprintf("SetStoredPlace(%d)", stored), got, want)
		wantEqual(t, fmt.Sprintf("StoredPlace() of %+v", want), want.StoredPlace(), stored)
	}
}

func TestMessageListKey(t *testing.T) {
	group := rules.GroupKey(standard, "a")
	for name, c := range map[string]struct {
		kind engine.Kind
		row  row
		want rules.Key
	}{
		"fresh":              {standard, row{}, rules.Key{}},
		"hidden":             {standard, row{group: "a", inFlight: ms}, rules.Key{}},
		"ready":              {standard, row{receives: 1}, rules.Key{15: 4}},
		"ready in a group":   {standard, row{group: "a"}, group},
		"late in a group":    {standard, row{group: "a", receives: late}, rules.Key{15: 5}},
		"on a FIFO queue":    {fifo, row{group: "a", receives: 1}, rules.Key{}},
		"parked on that one": {fifo, row{group: "a", key: 7, parked: true}, rules.Key{7: 7, 15: 3}},
	} {
		wantEqual(t, name, c.row.message(c.kind, 1, start).ListKey(c.kind), c.want)
	}
}

func TestOnlyAFIFOQueueHasAGroupWithoutAName(t *testing.T) {
	wantEqual(t, "GroupKey on a standard queue", rules.GroupKey(standard, ""), rules.Key{})
	q := newFakeStore(t).fifo()
	q.send("- -")
	wantEqual(t, "received from a FIFO queue", q.receive(1).ids(), "1")
	wantEqual(t, "received behind the message in flight", q.receive(1).ids(), "")
}

func TestGroupIsEmptyWithoutMembersAndHiddenMessages(t *testing.T) {
	for g, want := range map[rules.Group]bool{{Version: 1}: true, {Hidden: 1}: false, {Members: rules.Extent{Size: 1}}: false} {
		wantEqual(t, fmt.Sprintf("%+v", g), g.Empty(), want)
	}
}

func TestExtentHasTheLowestKeyAsItsFloor(t *testing.T) {
	extent := rules.Extent{Floor: 1}
	for i, c := range []struct {
		key   int64
		floor int64
	}{{5, 5}, {7, 5}, {4, 4}} {
		extent.Include(c.key)
		wantEqual(t, fmt.Sprintf("the extent after Include(%d)", c.key), extent, rules.Extent{Floor: c.floor, Size: int64(i + 1)})
	}
}

func TestTwoStatesAreOfOneCommitIfVersionAndTokenAgree(t *testing.T) {
	state := rules.State{Version: 1, Token: 2}
	for other, want := range map[rules.State]bool{{Version: 1, Token: 2}: true, {Version: 1, Token: 3}: false, {Version: 2, Token: 2}: false} {
		wantEqual(t, fmt.Sprintf("SameCommit with Version %d and Token %d", other.Version, other.Token), state.SameCommit(&other), want)
	}
}

func TestFirstStateOfAQueue(t *testing.T) {
	want := rules.State{Version: 1, Epoch: 2, Revision: 3, Committed: start, Oldest: rules.Never, SweepAt: rules.Never}
	wantEqual(t, "NewState", rules.NewState(2, 3, start), want)
}

func TestTallyFindsTheOldestMessage(t *testing.T) {
	store := newFakeStore(t)
	q := store.standard(row{age: time.Minute}, row{sentAge: time.Hour, source: store.standard()}, row{})
	wantEqual(t, "Oldest", q.state.Oldest, start.Back(time.Hour))
}

func TestMessageWithoutAnOriginStoresNone(t *testing.T) {
	var none *rules.Origin
	got, err := rules.DecodeOrigin(none.Encode())
	wantEqual(t, "DecodeOrigin", got, nil)
	wantEqual(t, "the error of DecodeOrigin", err, nil)
	if stored := none.Encode(); stored != nil {
		t.Errorf("Encode() of no origin = %#v, want nil", stored)
	}
}

func TestParkingsStopsAtCorruptData(t *testing.T) {
	for stored, want := range map[string]int{"": 0, "\x07\x03\x01\x01": 1, "\x07\x03\x01\x01\x08": 1, "\x07\x03\x01\x01\x08\x03\x01\x01": 2} {
		state := rules.State{Parked: stored}
		wantEqual(t, fmt.Sprintf("the number of Parkings in %q", stored), len(maps.Collect(state.Parkings)), want)
		for p := range state.Parkings {
			wantEqual(t, fmt.Sprintf("the first of the Parkings in %q", stored), p, rules.Parking{DataKey: 7, Place: rules.Ready})
			break
		}
	}
}
