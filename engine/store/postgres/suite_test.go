//go:build postgres

package postgres

import (
	"sync"
	"testing"

	"queues/engine"
	"queues/engine/store/postgres/pgtest"
	"queues/engine/store/storetest"
)

func TestSuite(t *testing.T) { storetest.Run(t, harness(1, Options{})) }

func TestSuiteTwoNodes(t *testing.T) { storetest.Run(t, harness(2, Options{})) }

func TestSuitePartitions(t *testing.T) { storetest.Run(t, harness(1, Options{MinPartitions: 3})) }

func TestRandomizedOverPartitionsAndNodes(t *testing.T) {
	t.Parallel()
	storetest.RunRandomized(t, harness(2, Options{MinPartitions: 3}), 5)
}

// The end of a small read is easily taken for the end of the queue.
func TestSuiteReadsOfOneRow(t *testing.T) { variant(t, Options{ReadRows: 1}) }

func TestSuiteReadsOfThreeRows(t *testing.T) { variant(t, Options{ReadRows: 3}) }

func TestSuiteNoCache(t *testing.T) { variant(t, Options{NoCache: true}) }

func variant(t *testing.T, o Options) {
	t.Parallel()
	if !testing.Short() {
		storetest.Run(t, harness(1, o))
	} else {
		storetest.RunRandomized(t, harness(1, o), 6)
	}
}

// harness gives each case of the suite a schema of its own, unless the options
// name a database.
func harness(nodes int, base Options) storetest.Harness {
	var schemas sync.Map
	options := func(t testing.TB, data string) Options {
		if base.URL != "" {
			return base
		}
		name, ok := schemas.Load(data)
		if !ok {
			name = pgtest.Schema(t)
			schemas.Store(data, name)
		}
		o := base
		o.URL = pgtest.URL(t)
		o.Schema = name.(string)
		return o
	}

	return storetest.Harness{
		Open: func(t testing.TB, data string, clock engine.Clock, report engine.ReportFunc) engine.Store {
			t.Helper()
			o := options(t, data)
			o.Clock = clock
			o.Report = report
			s, err := Open(t.Context(), o)
			if err != nil {
				t.Fatalf("Open: %v", err)
			}
			return s
		},
		Check: func(t testing.TB, data string) {
			t.Helper()
			if err := Check(t.Context(), options(t, data)); err != nil {
				t.Errorf("Check: %v", err)
			}
		},
		Features: storetest.Features{Persistent: true, Nodes: nodes, Bounded: true, Partitioned: base.MinPartitions > 1},
	}
}
