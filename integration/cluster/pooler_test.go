//go:build postgres && external

package cluster

import (
	"strings"
	"testing"

	"queues/engine/store/postgres/pgtest"
	"queues/integration/internal/harness"
)

func TestNodeStartsBehindAPoolerAfterItsPrintedStatements(t *testing.T) {
	server, err := pgtest.NewServer(t.Context(), pgtest.ServerOptions{})
	check(t, err)
	t.Cleanup(func() { server.Close() })

	nodeBehindNewPooler := func() *harness.Process {
		pooler, err := server.NewPooler(t.Context())
		check(t, err)
		t.Cleanup(func() { pooler.Close() })

		return &harness.Process{Args: []string{binary, "serve", "--store", pooler.URL(), "--listen", "127.0.0.1:0", "--admin", "off"}}
	}

	refused := nodeBehindNewPooler()
	if err := refused.Serve(); err == nil {
		refused.Kill()
		t.Fatal("the node started although its role lacks the settings")
	}
	<-refused.Done()

	// A user copies whole lines.
	log := strings.TrimSpace(refused.Log())
	lastLine := log[strings.LastIndex(log, "\n")+1:]
	check(t, server.Exec(t.Context(), lastLine))

	node := nodeBehindNewPooler()
	check(t, node.Serve())
	node.Kill()
}
