package storetest_test

import (
	"sync"
	"testing"

	"queues/engine"
	"queues/engine/store/storetest"
)

// models makes a harness whose models live on in memory by the name of their
// data.
func models(nodes int) storetest.Harness {
	var known sync.Map
	return storetest.Harness{
		Open: func(_ testing.TB, data string, clock engine.Clock, report engine.ReportFunc) engine.Store {
			if first, ok := known.Load(data); ok {
				return first.(*storetest.Model).Node(clock, report)
			}
			model := storetest.NewModel(clock, report)
			known.Store(data, model)
			return model
		},
		Features: storetest.Features{Persistent: true, Nodes: nodes, NoLargeTests: testing.Short()},
	}
}

func TestModel(t *testing.T) {
	t.Parallel()
	storetest.Run(t, models(1))
}

// TestNodes takes the suite to two nodes over one state.
func TestNodes(t *testing.T) {
	t.Parallel()
	storetest.Run(t, models(2))
}

func BenchmarkModel(b *testing.B) {
	storetest.Benchmark(b, models(1))
}
