package engine

import (
	"container/list"
	"sync"
	"time"
)

// Wakeups wakes long polls and background work when the store reports a commit.
//
// Each queue with waiting receives has a wait list, ordered by arrival. A report wakes just enough waiters
// to take the ready messages. A waiter that finds messages leaves the list, and wakes the next waiter if
// more remain. A waiter that finds nothing keeps its position. A waiter that leaves without using its
// wake-up hands it to the next waiter. Each list also has a timer for the queue's next deadline.
//
// The mutex is never held during a store call.
type Wakeups struct {
	clock     SteppedClock
	mu        sync.Mutex
	waitLists map[QueueID]*waitList
	// watches receive every report for their queue, independently of the wait lists.
	watches map[QueueID][]*Watch
	// drained is closed at shutdown to end all waits.
	drained chan struct{}
	// activity is signaled after each commit.
	activity chan struct{}
	// due is the earliest deadline that commits have set since the sweeper's last step, or zero. sooner is
	// signaled when due moves earlier.
	due    time.Time
	sooner chan struct{}
	// firstWaiter is signaled when a wait list or watch is created. workSignals wake the background
	// workers.
	firstWaiter   chan struct{}
	workSignals   [workKinds]chan struct{}
	notifications notifications
	// onDeadLetters may be nil.
	onDeadLetters func(QueueID, *DeadLetters)
}

// waitList holds the receives that are waiting on one queue, longest waiting first.
type waitList struct {
	waiters *list.List // of *Waiter
	// due is when the timer fires; zero for no timer. cancel ends its wait.
	due    time.Time
	cancel chan struct{}
}

// Waiter is a long poll's entry in the wait list of its queue.
type Waiter struct {
	wakeups  *Wakeups // its mutex guards all other fields but wake
	queue    QueueID
	waitList *waitList
	element  *list.Element
	// max is the maximum number of messages that the receive accepts.
	max int
	// woken is true from a wake-up until the next attempt starts.
	woken bool
	// deleted is true once its queue is deleted.
	deleted bool
	// wake holds a token while woken or deleted, and after a handoff.
	wake chan struct{}
	// parked is the receive that the store may repeat for the waiter, or nil.
	parked *ReceiveParams
	// handoff is the receive that the store has begun for the waiter, until an attempt takes it.
	handoff Handoff
	// hadHandoff stays true afterwards.
	hadHandoff bool
}

// NewWakeups returns an empty Wakeups that uses clock for its timers.
func NewWakeups(clock Clock) *Wakeups {
	w := &Wakeups{
		clock:       stepped(clock),
		waitLists:   map[QueueID]*waitList{},
		watches:     map[QueueID][]*Watch{},
		firstWaiter: make(chan struct{}, 1),
		drained:     make(chan struct{}),
		activity:    make(chan struct{}, 1),
		sooner:      make(chan struct{}, 1),
	}
	for i := range w.workSignals {
		w.workSignals[i] = make(chan struct{}, 1)
	}
	return w
}

// OnDeadLetters sets a callback for each report that has [Report].DeadLetters. f must be quick, and must call neither
// the store nor w.
func (w *Wakeups) OnDeadLetters(f func(source QueueID, moved *DeadLetters)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.onDeadLetters = f
}

// Report wakes waiters after a commit; it is the [ReportFunc] for a store.
func (w *Wakeups) Report(reports []Report) {
	signal(w.activity)

	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range reports {
		if isSooner(r.Due, w.due) {
			w.due = r.Due
			signal(w.sooner)
		}
		if r.Deleted {
			w.Notify(QueueChanges)
		}
		if r.DeadLetters != nil && w.onDeadLetters != nil {
			w.onDeadLetters(r.Queue, r.DeadLetters)
		}
		for _, watch := range w.watches[r.Queue] {
			watch.add(r)
		}

		l := w.waitLists[r.Queue]
		if l == nil {
			continue
		}
		if r.Deleted {
			for e := l.waiters.Front(); e != nil; e = e.Next() {
				e.Value.(*Waiter).deleted = true
				e.Value.(*Waiter).notify()
			}
		}
		l.wakeFor(r.Ready)
		w.arm(l, r.Due)
	}
}

// isSooner reports whether a comes before b, where zero is never.
func isSooner(a, b time.Time) bool { return !a.IsZero() && (b.IsZero() || a.Before(b)) }

// firstDue returns the earliest deadline reported since forgetDue, zero for none.
func (w *Wakeups) firstDue() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.due
}

// forgetDue clears the earliest reported deadline. The sweeper calls it before each sweep, whose result
// covers all earlier reports.
func (w *Wakeups) forgetDue() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.due = time.Time{}
}

// join appends a receive to its queue's wait list. Call it before the first attempt, so that no commit is
// missed between the attempt and the wait.
func (w *Wakeups) join(queue QueueID, max int) *Waiter {
	w.mu.Lock()
	defer w.mu.Unlock()

	l := w.waitLists[queue]
	if l == nil {
		l = &waitList{waiters: list.New()}
		w.waitLists[queue] = l
		signal(w.firstWaiter)
	}

	waiter := &Waiter{wakeups: w, queue: queue, waitList: l, max: max, wake: make(chan struct{}, 1)}
	waiter.element = l.waiters.PushBack(waiter)
	return waiter
}

// beginAttempt clears a long poll's pending wake-up before it tries to receive, so that only a later
// wake-up causes another try. It returns false if the queue has been deleted.
func (w *Wakeups) beginAttempt(waiter *Waiter) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if waiter.handoff == nil {
		waiter.woken = false
	} else if waiter.woken {
		waiter.notify() // the handoff may be older than the wake-up, so it cannot use the wake-up
	}
	return !waiter.deleted
}

// scheduleWakeup schedules a wake-up of the waiter's list at due, which is the next deadline that its attempt saw.
// It does not block.
func (w *Wakeups) scheduleWakeup(waiter *Waiter, due time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.arm(waiter.waitList, due)
}

// leave removes a receive from its wait list. It wakes the next waiter if more messages are available, or
// if this waiter had an unused wake-up. It returns the handoff that no attempt has taken, or nil.
func (w *Wakeups) leave(waiter *Waiter, more bool) Handoff {
	w.mu.Lock()
	defer w.mu.Unlock()

	l := waiter.waitList
	l.waiters.Remove(waiter.element)
	if l.waiters.Len() == 0 {
		l.disarm()
		delete(w.waitLists, waiter.queue)
	} else if more || waiter.woken {
		l.wakeNext()
	}
	return waiter.handoff
}

// drain ends all current waits and prevents future waits.
func (w *Wakeups) drain() {
	w.mu.Lock()
	defer w.mu.Unlock()
	select {
	case <-w.drained:
	default:
		close(w.drained)
	}
}

// wakeFor wakes sleeping waiters, oldest first, until they could take n
// messages.
func (l *waitList) wakeFor(n int) {
	for e := l.waiters.Front(); e != nil && n > 0; e = e.Next() {
		if waiter := e.Value.(*Waiter); !waiter.woken {
			waiter.woken = true
			waiter.notify()
			n -= waiter.max
		}
	}
}

// wakeNext wakes the oldest waiter, unless another is already awake and will
// pass the wake-up on.
func (l *waitList) wakeNext() {
	for e := l.waiters.Front(); e != nil; e = e.Next() {
		if e.Value.(*Waiter).woken {
			return
		}
	}
	l.wakeFor(1)
}

// notify wakes the waiter's goroutine without blocking.
func (w *Waiter) notify() { signal(w.wake) }

// arm sets the wait list's timer to due, unless due is zero or the timer would fire by then anyway.
func (w *Wakeups) arm(l *waitList, due time.Time) {
	if !isSooner(due, l.due) {
		return
	}

	l.disarm()
	cancel := make(chan struct{})
	l.due = due
	l.cancel = cancel

	timer := w.clock.NewTimer(due)
	w.clock.Begin()
	go func() {
		defer w.clock.End()
		defer timer.Stop()
		if w.clock.Select(Signals{cancel, timer.C()}) != cancel {
			w.fire(l, cancel)
		}
	}()
}

// fire handles the expiry of a wait list's timer by waking the oldest waiter. That waiter's attempt makes
// the due messages visible and reports them, which wakes the other waiters.
func (w *Wakeups) fire(l *waitList, cancel chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if l.cancel != cancel {
		return // rearmed or disarmed meanwhile
	}
	l.due = time.Time{}
	l.cancel = nil
	l.wakeFor(1)
}

// disarm stops the wait list's timer, if it is running.
func (l *waitList) disarm() {
	if l.cancel != nil {
		close(l.cancel)
		l.due = time.Time{}
		l.cancel = nil
	}
}
