package rest

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"queues/engine"
)

func TestAgeIsAbsentOnlyIfAllMessagesAreUpstream(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for _, test := range []struct {
		counts  engine.Counts
		wantEnd string
	}{
		{counts: engine.Counts{}, wantEnd: `"oldestMessageAgeSeconds":0}`},
		{counts: engine.Counts{Visible: 5, Oldest: now.Add(-time.Minute)}, wantEnd: `"oldestMessageAgeSeconds":60}`},
		{counts: engine.Counts{Visible: 5}, wantEnd: `"truncated":false}`},
	} {
		got, err := json.Marshal(countsOf(test.counts, now))
		if err != nil || !strings.HasSuffix(string(got), test.wantEnd) {
			t.Errorf("countsOf(%+v) = %s, %v; want it to end with %s", test.counts, got, err, test.wantEnd)
		}
	}
}
