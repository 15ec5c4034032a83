package cli

import (
	"context"
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/gateway/gatewaytest"
)

// nowhere is a database at a port on which nothing listens.
const nowhere = "postgres://me@127.0.0.1:1/db"

func TestInvalidDatabaseFlagsAreRejected(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"serve --store=URL --data=d":         "leave out --data",
		"dev --store=URL --sync=off":         "leave out --sync",
		"serve --store=./data":               "postgres://USER@HOST",
		"serve --store=URL?sslmode=perhaps":  "sslmode",
		"serve --store-schema=other":         "specify it with --store",
		"serve --data=URL":                   "use --store",
		"backup verify URL":                  "pass its URL with --store",
		"backup verify":                      "--store",
		"admin postgres migrate":             "--store",
		"admin postgres renew":               "--store",
		"backup create --store=URL copy.db":  "pg_dump",
		"backup restore --store=URL copy.db": "queues admin postgres renew",
	} {
		wantExit(t, exitUsage, want, strings.Fields(strings.ReplaceAll(line, "URL", nowhere))...)
	}
}

// withPasswords are ways to write a password, right and wrong.
var withPasswords = []string{
	"admin postgres://me:hunter2@127.0.0.1:1/db",
	"postgresql://:hunter2@127.0.0.1:1,127.0.0.1:2/db",
	"admin postgres://me:hunter2@127.0.0.1:1/db?sslmode=perhaps",
	"admin postgres://me:hunter2@127.0.0.1:port/db",
	"admin postgres://localhost:1/hunter2@127.0.0.1:1/db",
	"admin postgres://me:a@hunter2@127.0.0.1:1/db",
	"admin postgres://me:hunter2#@127.0.0.1:1/db",
	"admin postgres://me:%hunter2@127.0.0.1:1/db",
	"admin postgres://me:a hunter2@127.0.0.1:1/db",
	nowhere + "?password=hunter2",
	nowhere + "?password=%hunter2",
	nowhere + "?sslmode=perhaps&sslpassword=hunter2",
	"host=127.0.0.1 password=hunter2",
}

func TestPasswordOnTheCommandLine(t *testing.T) {
	t.Parallel()
	for _, store := range withPasswords {
		for _, args := range [][]string{{"serve", "--store", store}, {"admin", "postgres", "migrate", "--store=" + store}, {"serve", store}, {"backup", "verify", store}} {
			if code, _, said := execute(t, args...); code != exitUsage || !strings.Contains(said, "PGPASSFILE") || strings.Contains(said, "hunter2") {
				t.Errorf("%q: exit status %d and %q, want a refusal without the password", args, code, said)
			}
		}
	}
}

func TestPasswordInTheEnvironmentIsNotPrinted(t *testing.T) {
	for _, store := range withPasswords {
		t.Setenv("QUEUES_STORE", store)
		for _, line := range []string{"serve --dry-run", "serve --help", "admin postgres migrate", "admin postgres renew", "backup verify", "backup restore copy.db"} {
			if _, out, said := execute(t, strings.Fields(line)...); out+said == "" || strings.Contains(out+said, "hunter2") {
				t.Errorf("queues %s with QUEUES_STORE=%s printed %q, want some output without the password", line, store, out+said)
			}
		}
	}
}

func TestUnreachableDatabase(t *testing.T) {
	t.Parallel()
	wantExit(t, exitNotChecked, "could not be checked", "backup", "verify", "--store", nowhere)
	wantExit(t, exitFailed, "refused", "serve", "--dry-run", "--store", nowhere)

	ctx, stop := context.WithCancel(t.Context())
	out := &gatewaytest.Log{}
	code := make(chan int, 1)
	go func() {
		code <- Execute(ctx, []string{"serve", "--listen=127.0.0.1:0", "--admin=off", "--store", nowhere}, out, out)
	}()
	servertest.AwaitLine(t, out, "waiting for the database")
	stop()
	if got := <-code; got != exitFailed {
		t.Errorf("queues serve, interrupted while waiting for the database: exit %d, want %d", got, exitFailed)
	}
}
