package topic

import (
	"context"
	"sync"
	"time"

	"queues/engine"
	"queues/engine/internal/background"
)

// maxTurnWait is how long a request waits for its turn before it is throttled.
const maxTurnWait = 10 * time.Second

// turns limits how many expensive operations of one kind run at a time on this node. Each account
// competes for a slot with only one operation, so accounts are served in round-robin order,
// however many requests one of them sends.
type turns struct {
	// operations describes the limited operations in the throttling error.
	operations string
	slots      background.Semaphore

	mu       sync.Mutex
	accounts map[string]*accountTurn
}

type accountTurn struct {
	lock background.Semaphore
	// users counts the operations that hold the lock or wait for it.
	users int
}

func newTurns(slots int, operations string) *turns {
	return &turns{operations: operations, slots: make(background.Semaphore, slots), accounts: map[string]*accountTurn{}}
}

// acquire waits for a slot to run an expensive operation, and returns the function that frees the slot.
// Each account holds at most one slot at a time. It returns the context's error, or Overloaded after
// [maxTurnWait].
func (t *turns) acquire(ctx context.Context, account string) (release func(), err error) {
	throttled := &engine.Error{
		Code:  engine.Overloaded,
		Limit: engine.LimitTopicWork,
		Text:  "too many " + t.operations + " are waiting; nothing was done, try again",
	}
	ctx, cancel := context.WithTimeoutCause(ctx, maxTurnWait, throttled)
	defer cancel()

	lock := t.join(account)
	if lock.Acquire(ctx) != nil {
		t.leave(account)
		return nil, context.Cause(ctx)
	}
	if t.slots.Acquire(ctx) != nil {
		lock.Release()
		t.leave(account)
		return nil, context.Cause(ctx)
	}

	return func() {
		t.slots.Release()
		lock.Release()
		t.leave(account)
	}, nil
}

// join registers an operation for the account and returns the account's lock. The caller must call leave.
func (t *turns) join(account string) background.Semaphore {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.accounts[account] == nil {
		t.accounts[account] = &accountTurn{lock: make(background.Semaphore, 1)}
	}
	t.accounts[account].users++
	return t.accounts[account].lock
}

// leave unregisters an operation, and frees the account's lock when it has no users.
func (t *turns) leave(account string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.accounts[account].users--
	if t.accounts[account].users == 0 {
		delete(t.accounts, account)
	}
}
