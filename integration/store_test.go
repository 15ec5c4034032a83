package integration

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"queues/cmd/queues/app"
	"queues/engine"
	"queues/integration/dealer"
)

// With -store each data folder of a test stands for a schema, and -target-url is two
// nodes over one.
var storeURL = flag.String("store", "", "run over the PostgreSQL database at this URL")

// aboutFolders are the tests that -store leaves out: they are about the files of the
// embedded store, or about the machine's clock, which only that store follows.
var aboutFolders = []string{
	"TestBackup", "TestHandlesFromBeforeARestore", "TestNeighbourFillsDisk", "TestUpgradeOnFullDisk", "TestReadinessOfAHungStore",
	"TestSecondServerOnTheSameDataIsRefused", "TestTooMuchWaitsForTheDisk", "TestClockJumps", "TestWrongClockDeletesNothing",
	"TestReports/Kind22/(B185|B187|B188|B191)",
	// These would only run once more, and take long.
	"TestSmallContainer", "TestFewDescriptors", "TestLogThatHangs", "TestStormChecker", "TestStormJudges", "Fuzz",
}

// usedSchemas has the names of all schemas of this run as its keys.
var usedSchemas sync.Map

func schemaOf(folder string) string {
	name := fmt.Sprintf("test_%.8x", sha256.Sum256([]byte(folder)))
	usedSchemas.Store(name, nil)
	return name
}

// databaseArgs are the arguments that stand for a data folder.
func databaseArgs(folder string) []string {
	return []string{"--store", *storeURL, "--store-schema", schemaOf(folder)}
}

// overStore moves the data of a server in this process to where -store says. It may
// run in a bubble, where a connection that listens would stop time.
func overStore(t *testing.T, c app.Config) app.Config {
	t.Helper()
	if *storeURL == "" || c.Database.Store != "" {
		return c
	}
	c.Database = app.Database{Store: *storeURL, StoreSchema: schemaOf(c.Data)}
	c.Data, c.Sync, c.NoListen = "", "", true
	if c.Clock == nil {
		c.Clock = engine.NewSystemClock()
	}
	return c
}

// runOverStore runs the tests beside two nodes, and drops all schemas afterwards.
func runOverStore(m *testing.M) (code int, err error) {
	defer func() { err = errors.Join(err, dropSchemas(context.Background())) }()
	var nodes []string
	for range 2 {
		p, failed := start(append([]string{"dev", "--listen=127.0.0.1:0", "--admin=127.0.0.1:0"}, databaseArgs(binaryDir)...)...)
		if failed != nil {
			return 1, failed
		}
		defer func() {
			if err = errors.Join(err, p.stop()); strings.Contains(p.text.String(), `"level":"ERROR"`) {
				err = errors.Join(err, fmt.Errorf("a node logged an error:\n%s", p.text))
			}
		}()
		nodes = append(nodes, p.server().host)
	}
	d, err := dealer.New(nodes...)
	if err != nil {
		return 1, err
	}
	defer d.Close()
	*targetURL = d.URL()
	skip := flag.Lookup("test.skip").Value
	if err := skip.Set(strings.TrimSuffix(strings.Join(append(aboutFolders, skip.String()), "|"), "|")); err != nil {
		return 1, err
	}
	return m.Run(), nil
}

func dropSchemas(ctx context.Context) error {
	conn, err := pgx.Connect(ctx, *storeURL)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	for name := range usedSchemas.Range {
		if _, err := conn.Exec(ctx, fmt.Sprintf("drop schema if exists %s cascade", name)); err != nil {
			return err
		}
	}
	return nil
}
