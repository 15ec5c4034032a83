//go:build postgres

package figures

import (
	"testing"

	"queues/cmd/queues/server"
	"queues/engine/store/postgres/pgtest"
)

func TestFiguresOnTwoPostgreSQLNodes(t *testing.T) {
	t.Parallel()
	database := server.Database{Store: pgtest.URL(t), StoreSchema: pgtest.Schema(t)}
	runTraffic(newCluster(t, server.Config{Database: database, Recent: new(true)}, 2))
}
