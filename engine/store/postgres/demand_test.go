package postgres

import (
	"slices"
	"testing"

	"queues/engine"
)

func FuzzDemand(f *testing.F) {
	f.Add([]byte("arrival"))
	f.Add(make([]byte, 8+12))
	f.Add(make([]byte, 9+27))
	f.Fuzz(func(t *testing.T, body []byte) {
		secret := [32]byte{1}
		for _, forged := range []string{string(body), signedPayload([32]byte{2}, demandFormat, body), signedPayload(secret, notificationFormat, body)} {
			if _, _, ok := decodeDemand(secret, forged); ok {
				t.Fatalf("%q was believed", forged)
			}
		}
		decodeDemand(secret, signedPayload(secret, demandFormat, body))
	})
}

func TestDemandFitsItsPayload(t *testing.T) {
	t.Parallel()
	want := slices.Repeat([]engine.Demand{{ID: 1 << 63, Load: 1.5}}, maxNotificationDemands)
	payload := encodeDemand([32]byte{}, 7, want)
	from, got, ok := decodeDemand([32]byte{}, payload)
	if !ok || from != 7 || !slices.Equal(got, want) || len(payload) >= 8000 {
		t.Errorf("a payload of %d bytes gave %v from node %d", len(payload), got, from)
	}
}
