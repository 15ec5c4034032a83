package server

import "testing"

func cpuTime(b *testing.B) int64 {
	b.Skip("the benchmarks need Unix")
	return 0
}
