package server

import (
	"os"
	"runtime"
)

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
