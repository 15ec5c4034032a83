// Package fairshare spreads a set of leases over the nodes that want them.
//
// A node's share is the number of leases divided by the number of nodes, rounded up. A node with
// more offers the rest to the others, and one that has its share asks less eagerly. Every node
// still takes any lease that stays free. So no work waits for a node that is frozen, of an older
// version or unable to do it, and nodes need to know only how many they are.
package fairshare

import (
	"sync"
	"time"
)

const (
	// offerDelay is how long a node keeps more than its share. A node that has died is counted for
	// some seconds after its leases have ended, and one that starts is counted before it is ready.
	offerDelay = 10 * time.Second
	// An offer interrupts the work, and may find no taker. So the pause between two offers of a
	// lease doubles, until the number of nodes changes.
	minOfferPause = 30 * time.Second
	maxOfferPause = time.Hour
)

// Set has the leases that one node wants. It is safe for concurrent use.
type Set struct {
	nodes func() int

	mu           sync.Mutex
	wanted, held int
	// overSince is when the node was first seen with more than its share; zero if it has no more.
	overSince time.Time
}

// Lease is one member of a [Set], for use by one goroutine. A nil Lease is in no set: the node asks
// for it eagerly, and never offers it.
type Lease struct {
	set    *Set
	isHeld bool
	// nodes is the number of nodes at the last look. pause and nextOffer hold for that number.
	nodes     int
	pause     time.Duration
	nextOffer time.Time
}

// New returns an empty set. nodes returns the number of living nodes, at least 1.
func New(nodes func() int) *Set { return &Set{nodes: nodes} }

// Add adds a lease that the node does not hold yet.
func (s *Set) Add() *Lease {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wanted++
	return &Lease{set: s}
}

// share is how many leases a node should hold at most. The caller holds mu.
func (s *Set) share(nodes int) int { return (s.wanted + nodes - 1) / nodes }

// hasSurplus reports whether the node has had more than its share for offerDelay. The caller holds mu.
func (s *Set) hasSurplus(nodes int, now time.Time) bool {
	if s.held <= s.share(nodes) {
		s.overSince = time.Time{}
		return false
	}
	if s.overSince.IsZero() {
		s.overSince = now
	}
	return now.Sub(s.overSince) >= offerDelay
}

// Remove takes the lease out of its set.
func (l *Lease) Remove() {
	if l == nil {
		return
	}
	l.SetHeld(false)
	l.set.mu.Lock()
	defer l.set.mu.Unlock()
	l.set.wanted--
}

// SetHeld records whether the node holds the lease.
func (l *Lease) SetHeld(isHeld bool) {
	if l == nil || l.isHeld == isHeld {
		return
	}
	l.isHeld = isHeld
	l.set.mu.Lock()
	defer l.set.mu.Unlock()
	if isHeld {
		l.set.held++
	} else {
		l.set.held--
	}
}

// IsForOthers reports whether the node has its share without this lease, and so should let the
// others ask first.
func (l *Lease) IsForOthers() bool {
	if l == nil || l.isHeld {
		return false
	}
	l.set.mu.Lock()
	defer l.set.mu.Unlock()
	return l.set.held >= l.set.share(l.set.nodes())
}

// Offer reports whether the node should release the lease now. It then counts as not held.
func (l *Lease) Offer(now time.Time) bool {
	if l == nil || !l.isHeld {
		return false
	}
	if nodes := l.set.nodes(); nodes != l.nodes {
		l.nodes = nodes
		l.pause = 0
		l.nextOffer = now
	}
	l.set.mu.Lock()
	defer l.set.mu.Unlock()
	if !l.set.hasSurplus(l.nodes, now) || now.Before(l.nextOffer) {
		return false
	}
	l.set.held--
	l.isHeld = false
	l.pause = min(max(2*l.pause, minOfferPause), maxOfferPause)
	l.nextOffer = now.Add(l.pause)
	return true
}
