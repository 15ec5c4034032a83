package engine

import (
	"crypto/sha256"
	"strings"
)

// An upstream's receipt handle identifies neither the local queue nor any permissions, which
// [Engine.OpenHandle] needs. It is therefore wrapped as "LOCAL.UPSTREAM", where LOCAL is a signed handle
// that contains the queue ID and a digest of the upstream's handle. The result may exceed SQS's limit of
// 1,024 characters, so the SQS API never wraps handles.

// wrappedHandle is the decoded form of a wrapped upstream receipt handle.
type wrappedHandle struct {
	queue       QueueID
	permissions handlePermissions
	upstream    string
}

// ref returns the payload to sign: the queue ID and the SHA-256 of the upstream's handle.
func (w wrappedHandle) ref() Ref {
	digest := sha256.Sum256([]byte(w.upstream))
	return Ref(append(w.queue[:], digest[:]...))
}

// wrap returns the upstream's receipt handle with a signed local prefix.
func (h *handleKeyring) wrap(w wrappedHandle) string {
	return h.signer().sign(w.ref(), w.permissions|wrapsUpstream) + "." + w.upstream
}

// unwrap verifies and decodes a handle that wrap produced. It returns false for any other handle.
func (h *handleKeyring) unwrap(handle string) (wrappedHandle, bool) {
	ours, theirs, hasDot := strings.Cut(handle, ".")
	if !hasDot {
		return wrappedHandle{}, false
	}

	ref, permissions, err := h.verify(ours)
	if err != nil {
		return wrappedHandle{}, false
	}

	w := wrappedHandle{permissions: permissions, upstream: theirs}
	copy(w.queue[:], ref)
	return w, permissions&wrapsUpstream != 0 && ref == w.ref()
}

// upstreamHandle removes the local prefix from a wrapped receipt handle. It returns other handles
// unchanged.
func (h *handleKeyring) upstreamHandle(handle string) string {
	w, isWrapped := h.unwrap(handle)
	if !isWrapped {
		return handle
	}
	return w.upstream
}
