package postgres

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"queues/engine"
	"queues/engine/base/realtime"
)

const (
	// echoWait is how long the node's own notification may take to come back.
	echoWait = 3 * time.Second
	// quietWait is how long the connection may be silent before it is tested.
	quietWait = 15 * time.Second
	// longestRelisten limits the retry delay when LISTEN delivers nothing.
	longestRelisten = 30 * time.Minute
)

var errNoDelivery = errors.New("LISTEN needs a connection to the database without a pooler in between")

// listener receives other nodes' notifications on a dedicated connection.
type listener struct {
	*node
	// conn is nil while disconnected, and err then holds the cause.
	conn *conn
	err  error
	// on is the channel that it listens on.
	on string
	// undelivered counts the connections in a row that delivered nothing.
	undelivered int
}

func (l *listener) open(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, quietWait)
	defer cancel()
	if l.conn, l.err = l.driver.dialer.connect(ctx); l.err != nil {
		return
	}

	if l.conn.pooler {
		// Do not even try: the pooler would hand the listening session to its other
		// clients.
		l.err = errNoDelivery
	} else {
		l.on = l.channel()
		l.err = l.exec(ctx, "listen "+l.on)
	}
	if l.err != nil {
		l.close()
		return
	}

	l.listens.Store(l.undelivered == 0)
}

func (l *listener) close() {
	l.listens.Store(false)
	if l.conn != nil {
		l.conn.close()
		l.conn = nil
	}
}

// run handles PostgreSQL notifications from other nodes until ctx is done. It reconnects after a failure,
// and backs off if the connection delivers no notifications.
func (l *listener) run(ctx context.Context) {
	for {
		if l.conn != nil {
			l.err = l.listen(ctx)
			l.close()
		}

		pause := heartbeatInterval
		if errors.Is(l.err, errNoDelivery) {
			l.undelivered++
			if l.undelivered == 1 {
				l.driver.log.Warn("waiting receives notice sends on other nodes only once a second", slog.Any("reason", l.err))
			}
			pause = min(quietWait<<min(l.undelivered-1, 10), longestRelisten)
		}
		realtime.Sleep(ctx, pause)
		if ctx.Err() != nil {
			return
		}

		l.driver.log.Debug("listening for other nodes again", slog.Any("reason", l.err))
		l.open(ctx)
	}
}

// listen handles notifications until the connection fails, the channel name changes, or a failover may have
// left the connection on a former primary. It first sends a test notification over another connection, and
// returns errNoDelivery if nothing arrives.
func (l *listener) listen(ctx context.Context) error {
	renewed := l.driver.timeline.renewed.Load()
	if err := l.notify(ctx, notification{}); err != nil {
		return err
	}

	received, err := l.next(ctx, echoWait)
	if err != nil {
		return err
	}
	if !received {
		return errNoDelivery
	}

	if l.undelivered > 0 {
		l.driver.log.Info("waiting receives notice sends on other nodes at once again")
	}
	l.undelivered = 0
	l.listens.Store(true)
	l.driver.changes.suspect.Store(true)
	l.heartbeatNow.raise()

	for l.on == l.channel() && renewed == l.driver.timeline.renewed.Load() {
		if _, err := l.next(ctx, quietWait); err != nil {
			return err
		}
	}
	return nil
}

// next waits for one notification and handles it. If none arrives within wait, it checks that the
// connection is alive and returns false.
func (l *listener) next(ctx context.Context, wait time.Duration) (received bool, err error) {
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()

	n, err := l.conn.WaitForNotification(waiting)
	switch {
	case n != nil:
		l.handle(n.Payload)
		return true, nil
	case waiting.Err() != nil:
		return false, l.exec(ctx, "-- listening")
	}
	return false, err
}

func (l *listener) exec(ctx context.Context, sql string) error {
	ctx, cancel := context.WithTimeout(ctx, echoWait)
	defer cancel()
	_, err := l.conn.Exec(ctx, sql)
	return err
}

func (l *listener) handle(payload string) {
	b, ok := decodeNotification(l.driver.Secret(), payload)
	if !ok || b.from == l.id {
		return
	}

	if len(b.reports) > 0 {
		l.driver.options.Report(b.reports)
	}
	if b.about&aboutCommits != 0 {
		l.driver.changes.suspect.Store(true)
	}
	if b.about&aboutLeases != 0 {
		l.driver.notifyEngine(engine.FreeLeases)
	}
	if b.about&(aboutQueues|aboutNodes|aboutRecords) != 0 || l.driver.changes.wanted() {
		l.heartbeatNow.raise()
	}
}
