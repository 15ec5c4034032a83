package gateway

import (
	"cmp"
	"time"

	"golang.org/x/sync/semaphore"
)

// Limits caps the resources that peers can hold. Zero fields default to
// [DefaultLimits].
type Limits struct {
	// MaxBody bounds the body of one request, in bytes. The largest legal
	// request, 1 MiB of payload, can grow to 6 MiB in JSON, where every byte
	// may be written as \u00XX.
	MaxBody int64
	// MaxRequestMemory limits the total bytes of request bodies and responses in memory. A
	// response's messages are counted before they are read, at three times their size to
	// allow for encoding. Decoded requests and garbage awaiting GC are not counted. The
	// bodies of unverified callers share an eighth of it.
	MaxRequestMemory int64
	// MaxConnections limits the open connections. Further clients wait to be accepted.
	MaxConnections int
	// SpareConnections are accepted in addition to MaxConnections, and serve one request each, so that all of
	// MaxConnections may be persistent. If it is zero, a quarter of MaxConnections serves as the spare connections.
	SpareConnections int
	// Descriptors, if set, also limits the total connections of all servers that share it.
	Descriptors *Descriptors
	// WaitForMemory makes a body that does not fit MaxRequestMemory wait instead of being rejected. Use it
	// for a port whose clients do not retry.
	WaitForMemory bool
	// MaxHeader bounds the request line and headers, in bytes. A GET carries
	// its parameters there.
	MaxHeader int
	// HeaderTimeout is how long a peer may take to send request line and
	// headers.
	HeaderTimeout time.Duration
	// BodyTimeout is how long a peer may take to send its body. Waiting for memory does not count.
	BodyTimeout time.Duration
	// WriteTimeout is how long a peer may take to read its response. It
	// starts when the response is ready, so it does not affect long polls.
	WriteTimeout time.Duration
	// IdleTimeout is how long a connection is kept without a request. It must exceed the idle
	// timeout of a load balancer, which is 600 seconds at Google Cloud.
	IdleTimeout time.Duration
	// StopTimeout is how long Shutdown waits for requests to finish.
	StopTimeout time.Duration
}

// Descriptors is a budget of file descriptors for the connections of several servers.
type Descriptors struct {
	open       *semaphore.Weighted
	persistent *semaphore.Weighted
}

// NewDescriptors returns a budget of total connections. Persistent connections leave spare of them free, because
// the servers together could otherwise lock out every new client.
func NewDescriptors(total, spare int) *Descriptors {
	return &Descriptors{open: semaphore.NewWeighted(int64(total)), persistent: semaphore.NewWeighted(int64(total - spare))}
}

// DefaultLimits returns the limits used for zero fields.
func DefaultLimits() Limits {
	return Limits{
		MaxBody:          16 << 20,
		MaxRequestMemory: 512 << 20,
		MaxConnections:   16384,
		MaxHeader:        64 << 10,
		HeaderTimeout:    10 * time.Second,
		BodyTimeout:      30 * time.Second,
		WriteTimeout:     60 * time.Second,
		IdleTimeout:      620 * time.Second,
		StopTimeout:      10 * time.Second,
	}
}

// orDefaults returns l with each zero field replaced by its value in [DefaultLimits].
func (l Limits) orDefaults() Limits {
	d := DefaultLimits()
	l.MaxBody = cmp.Or(l.MaxBody, d.MaxBody)
	l.MaxRequestMemory = cmp.Or(l.MaxRequestMemory, d.MaxRequestMemory)
	l.MaxConnections = cmp.Or(l.MaxConnections, d.MaxConnections)
	l.MaxHeader = cmp.Or(l.MaxHeader, d.MaxHeader)
	l.HeaderTimeout = cmp.Or(l.HeaderTimeout, d.HeaderTimeout)
	l.BodyTimeout = cmp.Or(l.BodyTimeout, d.BodyTimeout)
	l.WriteTimeout = cmp.Or(l.WriteTimeout, d.WriteTimeout)
	l.IdleTimeout = cmp.Or(l.IdleTimeout, d.IdleTimeout)
	l.StopTimeout = cmp.Or(l.StopTimeout, d.StopTimeout)
	return l
}
