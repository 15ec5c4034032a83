package engine

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// sweepLag is the maximum delay between a commit and the next sweep, which lets one sweep cover many
// commits. Deadlines are swept on time, because Stats shows a timeout only after it has been applied.
const sweepLag = 30 * time.Second

// sweepPause is the wait before retrying a failed step.
const sweepPause = 5 * time.Second

// sweeper calls [Store].Sweep or [Store].Move in the background whenever work is due. It does not run
// while the store is idle.
type sweeper struct {
	step    func(context.Context) (SweepResult, error)
	clock   SteppedClock
	log     *slog.Logger
	commits *Wakeups
	kicked  chan struct{}
	cancel  context.CancelFunc
	ctx     context.Context
	started sync.Once
	done    chan struct{}
}

// newSweeper returns a background loop, not yet started, that calls step whenever work is due or kicked is
// signaled. If commits is not nil, the store's commits also wake the loop.
func newSweeper(step func(context.Context) (SweepResult, error), clock Clock, log *slog.Logger, commits *Wakeups, kicked chan struct{}) *sweeper {
	ctx, cancel := context.WithCancel(context.Background())
	return &sweeper{
		step:    step,
		clock:   stepped(clock),
		log:     log,
		commits: commits,
		kicked:  kicked,
		ctx:     ctx,
		cancel:  cancel,
		done:    make(chan struct{}),
	}
}

func (s *sweeper) start() {
	s.started.Do(func() {
		s.clock.Begin()
		go s.run()
	})
}

// stop ends the background work and waits for the current step. A sweeper that
// was never started cannot be started after it.
func (s *sweeper) stop() {
	s.cancel()
	s.started.Do(func() { close(s.done) })
	<-s.done
}

// kick wakes the sweeper without blocking.
func (s *sweeper) kick() { signal(s.kicked) }

func (s *sweeper) run() {
	defer close(s.done)
	defer s.clock.End()

	for s.ctx.Err() == nil {
		var next time.Time
		kicked := s.kicked
		var activity, sooner <-chan struct{}
		if s.commits != nil {
			s.commits.forgetDue()
			activity = s.commits.activity
			sooner = s.commits.sooner
		}

		res, err := s.step(s.ctx)
		switch {
		case s.ctx.Err() != nil:
			return
		case err != nil:
			s.log.Warn("background work failed and will be tried again", slog.Any("error", err))
			// Ignore kicks during the pause: the step would fail again.
			next = s.clock.Now().Add(sweepPause)
			kicked = nil
			sooner = nil
		case res.More:
			continue
		default:
			next = res.Next
		}

		s.sleep(next, kicked, activity, sooner)
	}
}

func (s *sweeper) newTimer(at time.Time) Timer {
	// Only the loop that runs move tasks has no commits to watch.
	if s.commits == nil {
		return s.clock.NewRateTimer(at)
	}
	return s.clock.NewTimer(at)
}

// sleep blocks until the next step is due. That is the earliest of next (unless it is zero), a kick, a
// deadline that a commit sets, and sweepLag after the first commit.
func (s *sweeper) sleep(next time.Time, kicked, activity, sooner <-chan struct{}) {
	for {
		var timer Timer
		var due <-chan struct{}
		if !next.IsZero() {
			timer = s.newTimer(next)
			due = timer.C()
		}

		keepSleeping := false
		switch s.clock.Select(Signals{s.ctx.Done(), kicked, due, sooner, activity}) {
		case sooner:
			keepSleeping = true
			next = Earliest(next, s.commits.firstDue())
		case activity:
			// The first commit's timer also covers the later ones.
			activity = nil
			keepSleeping = true
			next = Earliest(next, s.clock.Now().Add(sweepLag))
		}

		if timer != nil {
			timer.Stop()
		}
		if !keepSleeping {
			return
		}
	}
}
