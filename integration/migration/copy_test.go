//go:build external

package migration

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/engine/base/system"
	"queues/engine/store/postgres/pgtest"
	"queues/gateway/admin/apitypes"
)

// startPulling starts a cluster that pulls one queue of an attached account.
func startPulling(t *testing.T, overPostgres bool) (c strictCluster, queue string) {
	c = startStrict(t, overPostgres)
	queue, _ = c.origin.create(t, false, nil)
	c.command("migrate attach --endpoint", c.origin.fake.URL)
	c.command("migrate switch --to pull --yes --force", queue)
	return c, queue
}

func (c *cluster) flag(name string) string { return c.args[slices.Index(c.args, name)+1] }

// restartAfter stops all nodes, calls change, and starts them again.
func (c *cluster) restartAfter(change func()) {
	for i := range c.nodes {
		check(c.t, c.nodes[i].Load().Stop())
	}
	change()
	for i := range c.nodes {
		check(c.t, c.startNode(i))
	}
}

// copyData replaces the store with a copy, made without any command of the server.
func (c *cluster) copyData() {
	if c.schema == "" {
		data := filepath.Join(c.t.TempDir(), "copy")
		check(c.t, exec.CommandContext(c.t.Context(), "cp", "-a", c.flag("--data"), data).Run())
		c.setFlag("--data", data)
		return
	}
	file := filepath.Join(c.t.TempDir(), "dump")
	c.runPostgresTool("pg_dump", file, "--schema", c.schema)
	c.runPostgresTool("psql", file, "--set=ON_ERROR_STOP=1", "--single-transaction", "--command", "drop schema "+c.schema+" cascade")
}

func (c strictCluster) status(queue string) (u apitypes.Upstream, err error) {
	err = c.call(c.t.Context(), http.MethodGet, c.adminURL+"/api/queues/"+queue+"/upstream", nil, &u)
	return u, err
}

func (c strictCluster) wantPaused(queue, after string, want bool) {
	c.t.Helper()
	got, err := c.status(queue)
	check(c.t, err)
	wantEqual(c.t, "paused after "+after, got.Paused, want)
}

func TestOriginalDataIsNeverPaused(t *testing.T) {
	onBothStores(t, func(t *testing.T, overPostgres bool) {
		c, queue := startPulling(t, overPostgres)
		c.restartAfter(func() {})
		c.wantPaused(queue, "a restart", false)
		c.nodes[0].Load().Kill()
		check(t, c.startNode(0))
		c.wantPaused(queue, "a kill", false)

		if overPostgres {
			c.restartAfter(func() {
				c.copyData()
				c.command("admin postgres renew --resume", "--store", pgtest.URL(t), "--store-schema", c.schema)
			})
			c.wantPaused(queue, "a restore with --resume", false)
			return
		}

		c.restartAfter(func() {
			moved := filepath.Join(t.TempDir(), "moved")
			check(t, os.Rename(c.flag("--data"), moved))
			c.setFlag("--data", moved)
		})
		c.wantPaused(queue, "a change of the path", false)

		backup := filepath.Join(t.TempDir(), "backup")
		c.command("backup create", backup)
		c.restartAfter(func() {
			c.setFlag("--data", t.TempDir())
			c.command("backup restore --resume", backup, "--data", c.flag("--data"))
		})
		c.wantPaused(queue, "a restore with --resume", false)

		c.restartAfter(func() {
			schema := pgtest.Schema(t)
			c.command("admin postgres move", "--data", c.flag("--data"), "--store", pgtest.URL(t), "--store-schema", schema)
			c.args[slices.Index(c.args, "--data")] = "--store"
			c.setFlag("--store", postgresOverSocket(t))
			c.args = append(c.args, "--store-schema", schema)
		})
		c.wantPaused(queue, "a move to PostgreSQL", false)
		check(t, c.anyNode().Stop()) // before the schema and the socket are removed
	})
}

func TestCopyLeavesAWSAloneUntilResumed(t *testing.T) {
	onBothStores(t, func(t *testing.T, overPostgres bool) {
		c, queue := startPulling(t, overPostgres)
		var before string
		c.restartAfter(func() {
			c.copyData()
			before = fmt.Sprint(c.origin.fake.Calls())
		})
		_, err := c.origin.sdk.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue, MessageBody: new("production")})
		check(t, err)
		if !overPostgres && system.FileIdentity(c.flag("--data")) == "" {
			c.wantPaused(queue, "a copy on a file system without reliable identities", false)
			return
		}

		c.wantPaused(queue, "a copy", true)
		_, err = c.sdk.DeleteQueue(t.Context(), &sqs.DeleteQueueInput{QueueUrl: &queue})
		wantContains(t, fmt.Sprint(err), `run "queues migrate resume"`)
		wantContains(t, c.nodes[0].Load().Log(), "queues admin resume")
		wantEqual(t, "calls to AWS", fmt.Sprint(c.origin.fake.Calls()), before)

		c.command("migrate resume")
		c.restartAfter(func() {})
		awaitMessage(t, c.sdk, queue, "production")
		if log := c.nodes[0].Load().Log(); strings.Contains(log, "is a copy") {
			t.Errorf("the log after migrate resume and a restart reports a copy, want no second pause:\n%s", log)
		}
	})
}
