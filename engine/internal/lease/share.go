package lease

import (
	"sync"
	"time"
)

const (
	// offerDelay is how long a node keeps more than its share. A node that has died is counted for
	// some seconds after its leases have ended, and one that starts is counted before it is ready.
	offerDelay = 10 * time.Second
	// Offering a lease interrupts its work, and no other node may take it. The pause between two offers
	// therefore doubles, until the number of nodes changes.
	minOfferPause = 30 * time.Second
	maxOfferPause = time.Hour
)

// Set is a group of leases that are spread evenly over the nodes. It is safe for concurrent use.
//
// A node's share is the number of leases divided by the number of nodes, rounded up. A node with
// more offers the surplus to the other nodes, and a node that has its share asks less often. Every
// node still takes any lease that stays free, so no work waits for a node that is frozen or unable
// to do it.
type Set struct {
	nodes func() int

	mu     sync.Mutex
	wanted int
	held   int
	// overSince is when the node was first seen with more than its share; zero if it has no more.
	overSince time.Time
}

// member is a lease's place in a [Set], for use by one goroutine. It is nil for a lease in no set.
type member struct {
	set    *Set
	isHeld bool
	// nodes is the most recently seen number of nodes. pause and nextOffer are reset when it changes.
	nodes     int
	pause     time.Duration
	nextOffer time.Time
}

// NewSet returns an empty set of leases to balance evenly across nodes. nodes returns the number of live
// nodes, at least 1.
func NewSet(nodes func() int) *Set { return &Set{nodes: nodes} }

// add adds a lease that the node does not hold yet.
func (s *Set) add() *member {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wanted++
	return &member{set: s}
}

// share is how many leases a node should hold at most. The caller holds mu.
func (s *Set) share(nodes int) int { return (s.wanted + nodes - 1) / nodes }

// hasSurplus reports whether this node has held more than its fair share of leases for at least
// offerDelay. It also records when the surplus began. The caller holds mu.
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

// remove takes the lease out of its set.
func (m *member) remove() {
	if m == nil {
		return
	}
	m.setHeld(false)
	m.set.mu.Lock()
	defer m.set.mu.Unlock()
	m.set.wanted--
}

// setHeld records whether the node holds the lease.
func (m *member) setHeld(isHeld bool) {
	if m == nil || m.isHeld == isHeld {
		return
	}

	m.isHeld = isHeld
	m.set.mu.Lock()
	defer m.set.mu.Unlock()
	if isHeld {
		m.set.held++
	} else {
		m.set.held--
	}
}

// isForOthers reports whether other nodes should get the first chance at this lease, because this node
// does not hold it and already holds its fair share of leases.
func (m *member) isForOthers() bool {
	if m == nil || m.isHeld {
		return false
	}
	m.set.mu.Lock()
	defer m.set.mu.Unlock()
	return m.set.held >= m.set.share(m.set.nodes())
}

// offer reports whether this node should give up the lease now because it holds more than its fair share
// of leases. If so, it counts the lease as not held and backs off before the next offer.
func (m *member) offer(now time.Time) bool {
	if nodes := m.set.nodes(); nodes != m.nodes {
		m.nodes = nodes
		m.pause = 0
		m.nextOffer = now
	}

	m.set.mu.Lock()
	defer m.set.mu.Unlock()
	if !m.set.hasSurplus(m.nodes, now) || now.Before(m.nextOffer) {
		return false
	}

	m.set.held--
	m.isHeld = false
	m.pause = min(max(2*m.pause, minOfferPause), maxOfferPause)
	m.nextOffer = now.Add(m.pause)
	return true
}
