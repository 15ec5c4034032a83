package engine

import (
	"crypto/sha256"
	"strings"
)

// An upstream's receipt handle does not name our queue, and carries no rights. For
// [Engine.OpenHandle] it is wrapped: a handle of ours, a dot, and the upstream's. Ours has the
// queue's id and a digest of the upstream's in place of a reference. The result may exceed the
// 1,024 characters of SQS, so the SQS API never wraps.

// wrappedHandle is the content of such a handle.
type wrappedHandle struct {
	queue    QueueID
	rights   handleRights
	upstream string
}

func (w wrappedHandle) ref() Ref {
	digest := sha256.Sum256([]byte(w.upstream))
	return Ref(append(w.queue[:], digest[:]...))
}

func (s *sealers) wrap(w wrappedHandle) string {
	return s.signer().seal(w.ref(), w.rights|wrapsUpstream) + "." + w.upstream
}

// unwrap reports false for any handle that wrap has not made.
func (s *sealers) unwrap(handle string) (w wrappedHandle, isWrapped bool) {
	ours, theirs, hasDot := strings.Cut(handle, ".")
	if !hasDot {
		return w, false
	}
	ref, rights, err := s.verify(ours)
	w = wrappedHandle{rights: rights, upstream: theirs}
	copy(w.queue[:], ref)
	return w, err == nil && rights&wrapsUpstream != 0 && ref == w.ref()
}

// upstreamHandle returns a handle as the upstream has issued it.
func (s *sealers) upstreamHandle(handle string) string {
	w, isWrapped := s.unwrap(handle)
	if !isWrapped {
		return handle
	}
	return w.upstream
}
