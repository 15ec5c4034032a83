package engine

import (
	"cmp"
	"fmt"
	"maps"
	"sync"
	"time"
)

// MaxRate bounds both numbers of a [Rate].
const MaxRate = 1_000_000

const (
	// longestRetry is the longest wait that AWS's SDKs honour.
	longestRetry = 5 * time.Second
	// fewBuckets is the number of buckets below which pruning does not pay.
	fewBuckets = 64
)

// Rate limits calls. The zero value is no limit.
type Rate struct {
	PerSecond int
	// Burst is how many calls may come at once after a pause; zero means PerSecond.
	Burst int
}

// Limiter has a token bucket for each key. It forgets buckets that are full, so
// its memory follows the keys in use, and it needs no timer. The zero value is
// ready and safe for concurrent use.
type Limiter[K comparable] struct {
	// Nodes share each rate: this limiter allows one node's share.
	Nodes NodeCount
	// Shares makes that share follow the traffic. With nil all shares are equal.
	Shares *RateShares

	mu      sync.Mutex
	buckets map[K]bucket
	// kept is how many buckets the last pruning left.
	kept int
}

type bucket struct {
	// id is zero until the key is shared with other nodes.
	id    RateID
	rate  Rate
	nodes int
	// full is when the bucket has all its tokens again.
	full time.Time
	// retry is when the last caller who was refused should come back.
	retry time.Time
}

// Take spends a token and returns zero, or spends nothing and returns how long the
// caller should wait. A key whose rate or number of nodes has changed starts with a full bucket.
func (l *Limiter[K]) Take(key K, rate Rate, now time.Time) time.Duration {
	return l.take(key, rate, now, payNow)
}

// payment says when a call spends its token.
type payment uint8

const (
	payNow payment = iota
	// payLater refuses like payNow but spends nothing. payOwed follows it, and is never
	// refused: it may spend a token that is still to come.
	payLater
	payOwed
)

func (l *Limiter[K]) take(key K, rate Rate, now time.Time, pay payment) time.Duration {
	if rate.PerSecond <= 0 {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.buckets == nil {
		l.buckets = make(map[K]bucket)
	}
	if len(l.buckets) >= 2*l.kept+fewBuckets {
		maps.DeleteFunc(l.buckets, func(_ K, b bucket) bool { return !b.full.After(now) })
		l.kept = len(l.buckets)
	}
	b := l.buckets[key]
	nodes := l.Nodes.get()
	if b.rate != rate || b.nodes != nodes || !b.full.After(now) {
		b = bucket{id: b.id, rate: rate, nodes: nodes, full: now}
	}
	divisor := float64(nodes)
	if nodes > 1 && l.Shares != nil {
		if b.id == 0 {
			b.id = rateIDOf(key)
		}
		if pay != payOwed {
			l.Shares.count(b.id, rate)
		}
		divisor = l.Shares.divisor(b.id, nodes)
	}
	wait := b.take(now, pay, divisor)
	l.buckets[key] = b
	return wait
}

// Sharing returns the text that follows the rate in an error. It is empty on a
// single node.
func (l *Limiter[K]) Sharing() string {
	if nodes := l.Nodes.get(); nodes > 1 {
		return fmt.Sprintf(", which %d nodes share", nodes)
	}
	return ""
}

// take allows the rate and the burst divided by divisor. A new divisor leaves the bucket as
// full as it was, so shares that change grant no new bursts.
func (b *bucket) take(now time.Time, pay payment, divisor float64) time.Duration {
	interval := time.Duration(float64(time.Second) * divisor / float64(b.rate.PerSecond))
	spare := float64(cmp.Or(b.rate.Burst, b.rate.PerSecond)-1) / divisor
	next := b.full.Add(-interval * time.Duration(spare))
	if !next.After(now) || pay == payOwed {
		if pay != payLater {
			b.full = b.full.Add(interval)
		}
		return 0
	}
	// Each refused caller is sent to a later token. If all came back for the next
	// one, all but one would waste an attempt, and the SDKs have only three.
	b.retry = b.retry.Add(interval)
	if b.retry.Before(next) || b.retry.Sub(now) > longestRetry {
		b.retry = next
	}
	return b.retry.Sub(now)
}
