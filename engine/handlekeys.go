package engine

import (
	"sync/atomic"
	"time"
)

// HandleKey is a secret that signs receipt handles.
type HandleKey struct {
	Secret [32]byte
	// From is when it begins to sign; zero for at once. Its handles also work before that.
	From time.Time
	// Until is when its handles stop working; zero for never.
	Until time.Time
}

// SetHandleKeys replaces the keys of receipt handles. There must be at least one. The first
// whose time has come signs, or else the very first. Until the first call, the only key is
// the store's secret.
func (e *Engine) SetHandleKeys(keys []HandleKey) { e.sealer.set(keys) }

// sealers makes receipt handles with one key, and opens those of several.
type sealers struct {
	clock Clock
	all   atomic.Pointer[[]timedSealer]
}

// timedSealer is a [HandleKey] that is ready for use.
type timedSealer struct {
	*sealer
	from, until time.Time
}

func newSealers(clock Clock, secret [32]byte) *sealers {
	s := &sealers{clock: clock}
	s.set([]HandleKey{{Secret: secret}})
	return s
}

func (s *sealers) set(keys []HandleKey) {
	all := make([]timedSealer, len(keys))
	for i, k := range keys {
		all[i] = timedSealer{sealer: newSealer(k.Secret), from: k.From, until: k.Until}
	}
	s.all.Store(&all)
}

// sealAll gives deliveries handles with these rights.
func (s *sealers) sealAll(deliveries []Delivery, rights handleRights) {
	if len(deliveries) == 0 {
		return
	}
	signer := s.signer()
	for i := range deliveries {
		deliveries[i].Handle = signer.seal(deliveries[i].Ref, rights)
	}
}

func (s *sealers) signer() *sealer {
	all := *s.all.Load()
	for _, k := range all {
		begun := k.from.IsZero() || !s.clock.Now().Before(k.from)
		if begun && !s.expired(k) {
			return k.sealer
		}
	}
	return all[0].sealer
}

func (s *sealers) expired(k timedSealer) bool {
	return !k.until.IsZero() && !s.clock.Now().Before(k.until)
}

// open returns the store's reference in a handle, or UnknownReceipt.
func (s *sealers) open(handle string) (Ref, handleRights, error) {
	ref, rights, err := s.verify(handle)
	if rights&wrapsUpstream != 0 {
		return "", 0, errNotIssued()
	}
	return ref, rights, err
}

// verify is the open of a [sealer], for every key that has not expired.
func (s *sealers) verify(handle string) (Ref, handleRights, error) {
	for _, k := range *s.all.Load() {
		if s.expired(k) {
			continue
		}
		if ref, rights, err := k.open(handle); err == nil {
			return ref, rights, nil
		}
	}
	return "", 0, errNotIssued()
}
