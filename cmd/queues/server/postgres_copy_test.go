//go:build postgres

package server

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"queues/engine"
	"queues/engine/store/postgres/pgtest"
)

func TestPostgresCopyIsPaused(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		record     string
		wantPaused bool
	}{
		"Copy":               {record: `{"id":"other","isExact":true}`, wantPaused: true},
		"CopyOfFormat3":      {record: `{"isDatabase":true,"id":"other","isFollowed":true}`, wantPaused: true},
		"MovedInFormat3":     {record: `{"isDatabase":false,"id":"a file"}`},
		"UpgradeFromFormat2": {record: `{"isDatabase":true,"id":"other"}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := Database{pgtest.URL(t), pgtest.Schema(t)}
			first := run(t, nodeOf(d))
			first.addWebhook(t, unusedURL)
			first.addArchive(t)
			noErrors(t, first.End(t))
			pgtest.Exec(t, d.Store, "update "+d.StoreSchema+".records set value = '"+test.record+"' where kind = 'store-identity'")

			second := run(t, nodeOf(d))
			second.wantPaused(t, test.wantPaused)
			second.wantRestoredGap(t, test.wantPaused)
		})
	}
}

func runPostgresTool(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := exec.Command(filepath.Join(os.Getenv(pgtest.BinDirEnv), name), args...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", name, err, out)
	}
}

func TestPostgresCopyStaysPausedWhenItIsRefreshedUnderARunningNode(t *testing.T) {
	t.Parallel()
	var posts atomic.Int64
	webhook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { posts.Add(1) }))
	t.Cleanup(webhook.Close)

	d := Database{pgtest.URL(t), pgtest.Schema(t)}
	production := run(t, nodeOf(d))
	production.addWebhook(t, webhook.URL)
	noErrors(t, production.End(t))
	dump := filepath.Join(t.TempDir(), "dump")
	runPostgresTool(t, "pg_dump", "--schema", d.StoreSchema, "--file", dump, d.Store)
	load := func() {
		runPostgresTool(t, "psql", "--set=ON_ERROR_STOP=1", "--single-transaction",
			"--command", "drop schema "+d.StoreSchema+" cascade", "--file", dump, d.Store)
	}
	load()
	staging := run(t, nodeOf(d))
	staging.wantPaused(t, true)

	load()

	if err := staging.AwaitExit(t); err == nil || !strings.Contains(err.Error(), "was replaced") {
		t.Errorf("the node ended with %v, want an error that says that its database was replaced", err)
	}
	staging = run(t, nodeOf(d))
	staging.wantPaused(t, true)
	staging.WantSQS(t, "SendMessage", `{"QueueUrl":"/000000000000/jobs","MessageBody":"staging"}`, 200, "MessageId")
	staging.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"/000000000000/jobs"}`, 200, "staging")
	if got := posts.Load(); got != 0 {
		t.Errorf("the copy posted %d times, want 0", got)
	}
}

// moveToPostgres moves the data of a stopped server, and starts a node on it.
func moveToPostgres(t *testing.T, dir, wantText string) *running {
	t.Helper()
	d := Database{pgtest.URL(t), pgtest.Schema(t)}
	wantExit(t, exitOK, wantText, d.args("admin", "postgres", "move", "--data", dir)...)
	return run(t, nodeOf(d))
}

func TestPostgresMovePausesOnlyACopy(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	original := run(t, c)
	original.addWebhook(t, unusedURL)
	noErrors(t, original.End(t))
	copied, isRecognizable := copyOf(t, c.Data)

	if isRecognizable {
		moveToPostgres(t, copied, "queues admin resume").wantPaused(t, true)
	}
	moveToPostgres(t, c.Data, "moved to").wantPaused(t, false)
}

func TestPostgresMoveKeepsTheTimeBeforeExpiry(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	noErrors(t, runInThePast(t, c).End(t))
	restarted := run(t, c)
	restarted.WantSQS(t, "CreateQueue", `{"QueueName":"new"}`, 200, "new")
	noErrors(t, restarted.End(t))

	node := moveToPostgres(t, c.Data, "moved to")

	if got := node.store.Status().Clock; got != engine.ClockUnconfirmed {
		t.Errorf("the clock's state is %v, want %v", got, engine.ClockUnconfirmed)
	}
	node.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"/000000000000/old"}`, 200, "kept")
}
