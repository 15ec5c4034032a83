package server

import (
	"os"
	"runtime"
	"runtime/debug"
)

// Tune configures the Go runtime as "queues serve" does for the given memory budget.
func Tune(budget Size) {
	tuneGC(budget)
	addProcessor()
}

// gcPercent is the default GOGC. The live heap is only a few megabytes, so at Go's 100
// the GC would run dozens of times a second under load.
const gcPercent = 400

// tuneGC makes the GC run rarely until memory nears a soft limit. The limit is twice
// the budget plus 256 MiB, capped to fit the machine or container. GOGC and GOMEMLIMIT
// take precedence.
func tuneGC(budget Size) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	if os.Getenv("GOMEMLIMIT") == "" {
		limit := 2*int64(budget) + 256<<20
		if heap := thisMachine().heap(); heap > 0 {
			limit = min(limit, heap)
		}
		debug.SetMemoryLimit(limit)
	}
}

// addProcessor raises GOMAXPROCS by one, because the writer occupies a P while it
// syncs. With 64 senders of 1 KB on two cores, sends rose from 26,600 to 28,100 a
// second ("queues bench", medians of alternating runs on a quiet machine). The
// GOMAXPROCS variable takes precedence. As a side effect, Go stops tracking changes to
// the container's CPU limit.
func addProcessor() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 1)
	}
}
