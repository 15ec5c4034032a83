//go:build postgres

package postgres

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/base/polltest"
	"queues/engine/store/postgres/pgtest"
	"queues/engine/store/storetest"
)

func TestOpenConcurrently(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	var nodes sync.WaitGroup
	for range 4 {
		nodes.Go(func() {
			if err := openError(t, o); err != nil {
				t.Errorf("Open: %v", err)
			}
		})
	}
	nodes.Wait()
}

func TestOpenRejectsSchemas(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	wantOK(t, Probe(t.Context(), o))
	wantError(t, Renew(t.Context(), o), engine.DataUnusable, "no data") // Probe has created nothing
	o.Schema = "a';b"
	wantError(t, openError(t, o), engine.DataUnusable, "the schema name")
}

func TestForeignSchemaIsRejectedAndLeftUnchanged(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	pgtest.Exec(t, o.URL, fmt.Sprintf("create schema %s; create table %[1]s.migrations as select 12 number", o.Schema))
	ctx := t.Context()
	for name, err := range map[string]error{
		"Open":    openError(t, o),
		"Probe":   Probe(ctx, o),
		"Migrate": Migrate(ctx, o, ""),
		"Renew":   Renew(ctx, o),
		"Check":   Check(ctx, o),
	} {
		t.Run(name, func(t *testing.T) { wantError(t, err, engine.DataForeign, "was not changed") })
	}
	pgtest.Exec(t, o.URL, fmt.Sprintf("drop table %s.migrations; drop schema %[1]s restrict", o.Schema)) // fails if anything was added
}

// addMigrationSQL imitates a newer release. Updating a row instead would look like a loaded dump.
const addMigrationSQL = "insert into %s.migrations (number) values (100)"

func TestOpenNodeStopsWhenTheSchemaIsNoLongerItsOwn(t *testing.T) {
	t.Parallel()
	for sql, code := range map[string]engine.Code{
		addMigrationSQL:                          engine.DataNewer,
		"update %s.meta set secret = sha256('')": engine.DataUnusable,
	} {
		o := peerOptions(t)
		fatal := make(chan error, 1)
		o.OnFatal = func(err error) { fatal <- err }
		p := startPeer(t, o)
		q := p.create("q")
		pgtest.Exec(t, o.URL, fmt.Sprintf(sql, o.Schema))
		polltest.Until(p.t, "the node gives up", func() bool { return len(fatal) > 0 })
		wantError(t, <-fatal, code, "")
		wantError(t, p.trySend(q, "a"), engine.Unavailable, "node")
	}
}

func TestNodeThatWasFrozenDuringAMigrationDoesNotWrite(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	p := startPeer(t, o)
	q := p.create("q")
	p.silence()
	pool := p.driver.pool
	pool.tasks.Wait()

	// The node freezes while one of its connections is in use.
	p.wantOK(p.driver.withConn(t.Context(), func(context.Context, *conn) error {
		pgtest.Exec(t, o.URL, fmt.Sprintf(addMigrationSQL, o.Schema))
		pool.change(func() {
			for c := range pool.all {
				c.used = c.used.Add(-nodeTTL)
			}
		})
		return nil
	}))

	wantError(t, p.trySend(q, "a"), engine.Unavailable, "")
}

func TestOpenComparesTheClockWithTheLastCommit(t *testing.T) {
	t.Parallel()
	for _, off := range []time.Duration{-2 * time.Hour, -time.Minute, time.Minute} {
		o := peerOptions(t)
		committed := time.Now().Add(off).Truncate(time.Second)
		o.Clock = storetest.NewManualClock(committed)
		startPeer(t, o).create("q")

		o.Clock = nil
		running := startPeer(t, o)
		o.ExpiryGrace = time.Minute
		for _, p := range []*peer{startPeer(t, o), running} {
			p.wantOK(p.driver.withConn(t.Context(), p.driver.verifyDatabase))
			if p.driver.mayExpire() != (off > -time.Hour) || p.Clock().Now().Before(committed) {
				t.Errorf("last commit %v: the time is %v, may expire %v; want a time not before the commit, and %t",
					committed, p.Clock().Now(), p.driver.mayExpire(), off > -time.Hour)
			}
		}
	}
}

func TestOpenRecoversFromAClockThatWasAhead(t *testing.T) {
	t.Parallel()
	o := peerOptions(t)
	p := startPeer(t, o)
	old := p.create("old")
	p.wantOK(p.trySend(old, "kept"))
	p.engine.Close()
	p.Close()
	pgtest.Exec(t, o.URL, fmt.Sprintf("update %s.states set latest = latest + %d", o.Schema, (3650*24*time.Hour).Milliseconds()))

	p = startPeer(t, o)
	d := p.sendAndReceive(p.create("new"), "a")
	if time.Since(d.Sent).Abs() > time.Minute || time.Until(p.Clock().Now()) < time.Hour || p.Status().Clock != engine.ClockTrusted {
		t.Errorf("sent at %v, the store's time is %v, and its state is %v; want a send time near now, a store at least an hour ahead, and ClockTrusted",
			d.Sent, p.Clock().Now(), p.Status().Clock)
	}
	p.takeOnly(old, "kept")
}

func TestOpenWithSeparateRoles(t *testing.T) {
	t.Parallel()
	server := peerServer(t, "synchronous_commit = off", "default_transaction_isolation = serializable")
	wantOK(t, server.Exec(t.Context(), "create user owner", "create user server", "create user stranger", `create schema "order" authorization owner`))
	as := func(role string) Options { return Options{URL: server.URL() + "&user=" + role, Schema: "order"} }

	wantError(t, Probe(t.Context(), as("server")), engine.DataUnusable, "needs a migration")
	wantError(t, openError(t, as("server")), engine.DataUnusable, "needs a migration")
	wantError(t, Migrate(t.Context(), as("owner"), "nobody"), engine.DataUnusable, "does not exist")

	wantOK(t, Migrate(t.Context(), as("owner"), "server"))
	wantError(t, openError(t, as("stranger")), engine.DataUnusable, "lacks permissions")
	wantError(t, Migrate(t.Context(), as("server"), "stranger"), engine.DataUnusable, "only the owner")
	wantOK(t, Renew(t.Context(), as("server")))

	p := startPeer(t, as("server"))
	q := p.create("q")
	p.wantOK(p.tryDelete(q, p.sendAndReceive(q, "a")))
	waiting := p.poll(q)
	p.wantOK(p.trySend(q, "b"))
	p.wantOK(errors.Join(<-waiting, p.Health(t.Context()), p.driver.withConn(t.Context(), p.driver.evict), p.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: q.ID})))

	for role, statements := range map[string][]string{
		"server":   {`create table "order".t ()`, `drop table "order".messages`, `truncate "order".messages`},
		"stranger": {`table "order".messages`, `select "order".resize_reserve(0)`},
	} {
		for _, sql := range statements {
			if _, err := p.session(as(role).URL, "select").Exec(t.Context(), sql); sqlState(err) != stateInsufficientPrivilege {
				t.Errorf("as %s, %q returned %v; want insufficient privilege", role, sql, err)
			}
		}
	}

	p.wantOK(p.driver.withConn(t.Context(), func(ctx context.Context, c *conn) error {
		_, err := c.Exec(ctx, `do $$ begin
			assert current_setting('synchronous_commit') = 'on' and current_setting('transaction_isolation') = 'read committed';
			assert not exists (table pg_db_role_setting), 'a role was changed'; end $$`, pgx.QueryExecModeSimpleProtocol)
		return err
	}))

	if size := p.Status().DataBytes; size <= 0 {
		t.Errorf("Status().DataBytes = %d, want a positive size", size)
	}
}

func TestOpenAndHealthDetectMissingPermission(t *testing.T) {
	t.Parallel()
	server := peerServer(t)
	owner := Options{URL: server.URL()}
	node := Options{URL: server.URL() + "&user=server"}
	wantOK(t, server.Exec(t.Context(), "create user server", "create user colleague superuser"))
	wantOK(t, Migrate(t.Context(), owner, "server"))
	pgtest.Exec(t, server.URL()+"&user=colleague", "create table queues.spare ()")
	p := startPeer(t, node)
	q := p.create("q")

	p.wantOK(server.Exec(t.Context(), "revoke usage on queues.number from server"))
	wantError(t, Probe(t.Context(), node), engine.DataUnusable, "usage on number")
	p.wantOK(server.Exec(t.Context(), "revoke insert on queues.messages from server"))
	wantError(t, openError(t, node), engine.DataUnusable, "--serve-role server")
	wantError(t, p.trySend(q, "refused"), engine.Unavailable, "lacks a permission")
	wantError(t, p.Health(t.Context()), engine.Unavailable, "insert on messages")

	p.wantOK(Migrate(t.Context(), owner, "server"))
	polltest.Until(p.t, "the node is ready without a call", func() bool { return p.Status().Err == nil })
	p.sendAndReceive(q, "a")
}

// secure makes a server admit the role app only by TLS and password. It returns the certificate's file.
func secure(t *testing.T, server *pgtest.Server, password string) string {
	t.Helper()
	web := httptest.NewTLSServer(nil) // it has a certificate for 127.0.0.1
	web.Close()
	key, err := x509.MarshalPKCS8PrivateKey(web.TLS.Certificates[0].PrivateKey)
	var owner syscall.Stat_t
	wantOK(t, errors.Join(err, syscall.Stat(server.Dir(), &owner)))

	for name, content := range map[string][]byte{
		"server.crt":  pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}),
		"server.key":  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		"pg_hba.conf": []byte("host all postgres all trust\nhostssl all app all scram-sha-256\n"),
	} {
		path := filepath.Join(server.Dir(), name)
		wantOK(t, errors.Join(os.WriteFile(path, content, 0o600), os.Chown(path, int(owner.Uid), -1)))
	}

	wantOK(t, server.Exec(t.Context(), "create user app superuser password '"+password+"'"))
	wantOK(t, server.Set(t.Context(), "ssl", "on"))
	wantOK(t, server.Await(t.Context(), "select current_setting('ssl')::boolean"))
	return filepath.Join(server.Dir(), "server.crt")
}

func TestOpenWithTLSAndPassword(t *testing.T) {
	t.Parallel()
	const password = "swordfish"
	server := peerServer(t)
	wantError(t, openError(t, Options{URL: "postgres://postgres@" + server.Addr() + "?sslmode=require"}), engine.Unavailable, "TLS")

	at := "@" + server.Addr() + "/postgres?sslmode="
	verified := at + "verify-full&sslrootcert=" + secure(t, server, password)
	for rest, text := range map[string]string{
		at + "disable":            "no encryption",
		at + "verify-full":        "certificate",
		at + "nonsense":           "not valid",
		verified + ".missing":     "cannot be read",
		"-wrong" + verified:       "password authentication failed",
		"%zz" + verified:          "not valid",
		"/x" + verified:           "not valid",
		"@" + password + verified: "not valid",
	} {
		err := openError(t, Options{URL: "postgres://app:" + password + rest})
		wantError(t, err, engine.DataUnusable, text)
		if strings.Contains(err.Error(), password) {
			t.Errorf("Open = %v, want an error without the password", err)
		}
	}

	passwords := filepath.Join(t.TempDir(), "pgpass")
	o := Options{URL: "postgres://app" + verified + "&passfile=" + passwords}
	wantError(t, openError(t, o), engine.DataUnusable, "no password was found")
	wantOK(t, os.WriteFile(passwords, []byte(server.Addr()+":*:app:"+password), 0o600))
	p := startPeer(t, o)
	p.sendAndReceive(p.create("q"), "a")

	p.wantOK(server.Exec(t.Context(), "alter user app password 'new'"))
	polltest.Until(p.t, "the node says that its login is refused", func() bool {
		p.driver.pool.closeSockets(nil)
		return strings.Contains(fmt.Sprint(p.Health(t.Context())), "rejected this node's login")
	})
	p.wantOK(os.WriteFile(passwords, []byte("*:*:*:app:new"), 0o600))
	p.awaitReady()
}
