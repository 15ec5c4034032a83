package signout

import (
	"fmt"
	"testing"
	"time"

	"queues/engine/auth/keyring"
)

func TestWrongClockLocksNobodyOut(t *testing.T) {
	t.Parallel()
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	sources := []keyring.SessionSource{{Token: "TOKEN", Expires: now.Add(time.Hour)}}
	loaded := principalHistory{}.withSources(sources, now)

	for name, history := range map[string]principalHistory{
		"HoursAhead":        loaded.withSources(sources, now.Add(2*time.Hour)),
		"YearsAhead":        loaded.withSources(sources, now.AddDate(10, 0, 0)),
		"RemovedYearsAhead": loaded.withSources(nil, now.AddDate(10, 0, 0)),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			corrected := history.withSources(sources, now)
			session := keyring.OriginOf(fmt.Sprintf("TOKEN.0.%d.0.nonce.mac", now.Add(time.Minute).UnixMicro()), &keyring.Principal{})

			if !sources[0].Admits(session) || corrected.hasEnded(session) {
				t.Errorf("a session from after the clock was corrected is rejected, with the endings %+v", corrected.Endings)
			}
		})
	}
}
