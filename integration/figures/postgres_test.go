//go:build postgres

package figures

import (
	"testing"

	"queues/cmd/queues/server"
	"queues/engine/store/postgres/pgtest"
)

func newPostgreSQLCluster(t *testing.T) *cluster {
	database := server.Database{Store: pgtest.URL(t), StoreSchema: pgtest.Schema(t)}
	return newCluster(t, server.Config{Database: database, Recent: new(true)}, 2)
}

func TestFiguresOnTwoPostgreSQLNodes(t *testing.T) {
	t.Parallel()
	runTraffic(newPostgreSQLCluster(t))
}
