package sqlite_test

import (
	"testing"

	"queues/engine"
	"queues/engine/store/sqlite"
	"queues/engine/store/sqlite/sqlitetest"
	"queues/engine/store/storetest"
)

// TestStore proves the store by the suite that every store must pass.
func TestStore(t *testing.T) {
	t.Parallel()
	storetest.Run(t, harness())
}

// BenchmarkContract measures the store as every store is measured, without the
// sync.
func BenchmarkContract(b *testing.B) { storetest.Benchmark(b, harness()) }

func harness() storetest.Harness {
	return storetest.Harness{
		Open: func(t testing.TB, dir string, clock engine.Clock, report engine.ReportFunc) engine.Store {
			t.Helper()
			sqlitetest.Prepare(t, dir)
			s, err := sqlite.Open(t.Context(), sqlite.Options{Dir: dir, Clock: clock, Report: report, Sync: sqlite.Off})
			if err != nil {
				t.Fatalf("Open: %v", err)
			}
			return s
		},
		Check:    sqlite.CheckClosed,
		Features: storetest.Features{Persistent: true},
	}
}
