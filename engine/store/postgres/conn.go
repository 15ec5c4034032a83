package postgres

import (
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"queues/engine/base/system"
	"queues/engine/store/postgres/internal/schema"
)

const (
	insertConfirmationSQL = `insert into confirmations values ($1)`
	deleteConfirmationSQL = `delete from confirmations where id = $1`
	formatSQL             = `select max(number) from migrations`
)

// conn is a connection to the primary that has the store's settings.
type conn struct {
	*pgx.Conn
	// pooler is true behind a pooler such as PgBouncer, where session state does not outlast a
	// transaction.
	pooler bool
	// unconfirmed is the database's warning that it has stopped waiting for its standby.
	unconfirmed error
	// incarnation is set by [driver.verifyDatabase].
	incarnation incarnation
	// used is when the connection's last use began. The end of that use would hide a freeze of the node in
	// between.
	used time.Time
}

// notice records a warning from the server that a commit did not wait for the synchronous standby.
func (c *conn) notice(_ *pgconn.PgConn, n *pgconn.Notice) {
	// The warning has no code of its own, and its text depends on the server's language.
	if n.File == "syncrep.c" {
		c.unconfirmed = errors.New(n.Message)
	}
}

// commit sends a batch that is either an implicit transaction or ends with "commit". It returns nil only
// if the commit is durable, and OutcomeUnknown if the commit may have happened. After any other error
// nothing was committed.
func (c *conn) commit(ctx context.Context, b *pgx.Batch) error {
	c.unconfirmed = nil
	status := c.PgConn().TxStatus()
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case status == 'E':
		return internal("cannot commit a transaction that has failed")
	case c.IsClosed(), status == 'T' && c.hungUp():
		return pgconn.ErrConnClosed
	}

	err := c.SendBatch(ctx, b).Close()
	switch {
	case c.unconfirmed != nil:
		return outcomeUnknown("the database has committed, but its standby has not confirmed that", c.unconfirmed)
	case err != nil && rolledBack(err):
		return err
	case err != nil:
		return outcomeUnknown("the database did not respond to a commit, which may have succeeded", err)
	case c.PgConn().TxStatus() != 'I':
		return internal("a batch has left its transaction open")
	}
	return nil
}

// rolledBack reports whether the error of a batch proves that it has not committed.
func rolledBack(err error) bool {
	if _, unsent := errors.AsType[pgx.ErrPreprocessingBatch](err); unsent {
		return true
	}
	// A FATAL error can occur after the commit, and a connection error (class 08) can come from a pooler.
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return false
	}
	statementFailed := e.SeverityUnlocalized == "ERROR" && sqlClass(err) != "08"
	return e.Code == stateIdleTooLong || statementFailed
}

// forceReplicatedCommit adds a dummy write to a batch, so that its commit waits until the standby has
// everything that the batch has read. A call that responds "already done" needs this, because it may have
// seen a commit that was never replicated.
func forceReplicatedCommit(b *pgx.Batch) {
	id := rand.Int64()
	b.Queue(insertConfirmationSQL, id)
	b.Queue(deleteConfirmationSQL, id)
}

func (c *conn) socket() net.Conn {
	if secured, ok := c.PgConn().Conn().(*tls.Conn); ok {
		return secured.NetConn()
	}
	return c.PgConn().Conn()
}

// hungUp reports whether the server has closed the connection or sent a final
// error. It needs no round trip. No response may be outstanding.
func (c *conn) hungUp() bool {
	socket, ok := c.socket().(syscall.Conn)
	return ok && system.Readable(socket)
}

// isUsable reports whether the server responds and the schema still has this version's format number. A
// migration does not wait for a frozen node, whose connections stay open. The timeout leaves the caller
// enough time to reconnect.
func (c *conn) isUsable() bool {
	ctx, cancel := context.WithTimeout(context.Background(), connectionWait/2)
	defer cancel()

	var format int
	err := c.QueryRow(ctx, formatSQL, pgx.QueryExecModeExec).Scan(&format)
	return err == nil && format == schema.Version
}

// close ends the connection without waiting for the server.
func (c *conn) close() {
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	// Close the socket directly too, because pgx would keep a failed socket open for a while.
	_ = c.Close(ctx)
	_ = c.socket().Close()
}
