package server

import (
	"os"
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
		if most := here().heap(); most > 0 {
			limit = min(limit, most)
		}
		debug.SetMemoryLimit(limit)
	}
}
