// Package signout remembers the sessions that ended before they expired. A [List] has the console sessions that
// were signed out, and a [History] has the tokens and trust rules that stopped being valid.
//
// A session is self-contained, so a copy of it would otherwise keep working, or work again. Both are
// stored, with one record per principal, and every node keeps them in memory so that the console
// stays usable while the store is down.
package signout

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/engine/internal/background"
)

// maxPerPrincipal keeps a caller who signs in and out in a loop from filling the store.
const maxPerPrincipal = 1000

// ErrTooMany is returned if a principal has too many sessions that are signed out but not yet expired.
var ErrTooMany = fmt.Errorf("the principal has signed out of %d sessions that have not expired yet", maxPerPrincipal)

// sessions maps the digest of a cookie to the Unix time, in seconds, by which its session expires.
type sessions map[string]int64

func (s sessions) removeExpired(now time.Time) {
	maps.DeleteFunc(s, func(_ string, expires int64) bool { return expires < now.Unix() })
}

var records = engine.Records[sessions]{
	Kind: engine.SignedOutRecord,
	Decode: func(r engine.Record) sessions {
		var s sessions
		if json.Unmarshal(r.Value, &s) != nil || s == nil {
			return sessions{} // the next sign-out replaces a corrupt record
		}
		return s
	},
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:16])
}

// List is one node's copy of the signed-out sessions. It is safe for concurrent use.
type List struct {
	engine  *engine.Engine
	log     *slog.Logger
	started startTime
	loaded  atomic.Bool

	mu    sync.RWMutex
	known sessions
}

// New returns a list that rejects every session until [List.Start] has read the store.
func New(e *engine.Engine, log *slog.Logger) *List {
	return &List{engine: e, log: log, started: startNow(), known: sessions{}}
}

// Start loads the sessions that were signed out on any node, and keeps the list up to date until stop is
// called. It returns after the first attempt to load them, or when ctx is canceled.
func (l *List) Start(ctx context.Context) (stop func()) {
	group := background.NewGroup(l.engine.Clock())
	reconciler := background.NewReconciler(l.engine, background.ReconcilerOptions{
		Kind:         records.Kind,
		IgnoreQueues: true,
		Apply:        l.apply,
		AfterPass:    l.afterPass,
		OnFailure:    func(err error) { l.log.Info("cannot read the signed-out sessions; retrying", slog.Any("error", err)) },
	})
	select {
	case <-reconciler.Start(group):
	case <-ctx.Done():
	}
	return group.Close
}

func (l *List) apply(_ context.Context, r engine.Record) error {
	if !strings.Contains(r.Key, "/") { // the other records belong to the History
		l.remember(records.Decode(r))
	}
	return nil
}

func (l *List) afterPass(context.Context) (due time.Time, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.known.removeExpired(l.started.certainTime())
	l.loaded.Store(true)
	return time.Time{}, nil
}

// remember adds signed-out sessions to the in-memory list. It merges instead of replacing, so that a slow
// read cannot undo a later sign-out.
func (l *List) remember(stored sessions) {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.Copy(l.known, stored)
}

// IsLoaded reports whether the store has been read.
func (l *List) IsLoaded() bool { return l.loaded.Load() }

// Rejects reports whether the session with this cookie value must no longer be accepted.
func (l *List) Rejects(session string) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	_, signedOut := l.known[digest(session)]
	return signedOut || !l.loaded.Load()
}

// Add signs out a valid session of the principal with the given ARN. expires must not be before
// the session's own expiry. Add returns [ErrTooMany] or an error of the store.
func (l *List) Add(ctx context.Context, principal, session string, expires time.Time) error {
	stored, err := records.Update(ctx, l.engine, digest(principal), func(s sessions) (*sessions, error) {
		s.removeExpired(l.started.certainTime())
		if len(s) >= maxPerPrincipal {
			s.removeExpired(wallTime())
		}
		if len(s) >= maxPerPrincipal {
			return nil, ErrTooMany
		}

		s[digest(session)] = expires.Unix()
		return &s, nil
	})
	if err != nil {
		return err
	}

	l.remember(stored)
	return nil
}
