package engine

import (
	"sync/atomic"
	"time"
)

// HandleKey is a secret that signs receipt handles.
type HandleKey struct {
	Secret [32]byte
	// From is when the key starts signing, or zero for immediately. The key verifies handles even before
	// then.
	From time.Time
	// Until is when its handles stop working; zero for never.
	Until time.Time
}

// SetHandleKeys replaces the keys that sign and verify receipt handles. keys must not be empty. New
// handles are signed with the first key that is currently active, or with keys[0] if no key is. Before the
// first call, the only key is the store's secret.
func (e *Engine) SetHandleKeys(keys []HandleKey) { e.handles.set(keys) }

// handleKeyring signs receipt handles with the active key and verifies them with any unexpired key, so that
// handles survive a key rotation.
type handleKeyring struct {
	clock Clock
	all   atomic.Pointer[[]timedSigner]
}

// timedSigner is a [HandleKey] that is ready for use.
type timedSigner struct {
	*handleSigner
	from  time.Time
	until time.Time
}

func newHandleKeyring(clock Clock, secret [32]byte) *handleKeyring {
	s := &handleKeyring{clock: clock}
	s.set([]HandleKey{{Secret: secret}})
	return s
}

func (h *handleKeyring) set(keys []HandleKey) {
	all := make([]timedSigner, len(keys))
	for i, k := range keys {
		all[i] = timedSigner{handleSigner: newHandleSigner(k.Secret), from: k.From, until: k.Until}
	}
	h.all.Store(&all)
}

// signAll sets the Handle of each delivery to a signed receipt handle with the given permissions.
func (h *handleKeyring) signAll(deliveries []Delivery, permissions handlePermissions) {
	if len(deliveries) == 0 {
		return
	}
	signer := h.signer()
	for i := range deliveries {
		deliveries[i].Handle = signer.sign(deliveries[i].Ref, permissions)
	}
}

// signer returns the key that signs new handles. See [Engine.SetHandleKeys].
func (h *handleKeyring) signer() *handleSigner {
	all := *h.all.Load()
	for _, k := range all {
		begun := k.from.IsZero() || !h.clock.Now().Before(k.from)
		if begun && !h.expired(k) {
			return k.handleSigner
		}
	}
	return all[0].handleSigner
}

func (h *handleKeyring) expired(k timedSigner) bool {
	return !k.until.IsZero() && !h.clock.Now().Before(k.until)
}

// verifyLocal verifies the receipt handle of a local message and returns its reference and permissions, or
// UnknownReceipt.
func (h *handleKeyring) verifyLocal(handle string) (Ref, handlePermissions, error) {
	ref, permissions, err := h.verify(handle)
	if err != nil {
		return "", 0, err
	}
	if permissions&wrapsUpstream != 0 {
		return "", 0, errNotIssued()
	}
	return ref, permissions, nil
}

// verify checks a receipt handle against every unexpired key and returns its contents, or UnknownReceipt.
func (h *handleKeyring) verify(handle string) (Ref, handlePermissions, error) {
	for _, k := range *h.all.Load() {
		if h.expired(k) {
			continue
		}
		if ref, permissions, err := k.verify(handle); err == nil {
			return ref, permissions, nil
		}
	}
	return "", 0, errNotIssued()
}
