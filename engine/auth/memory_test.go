//go:build slow

package auth_test

import (
	"fmt"
	"log/slog"
	"runtime"
	"strings"
	"testing"

	"queues/engine"
	"queues/engine/auth"
)

// This test measures the heap of the process, so it must not run in parallel.
func TestMemoryOfCompiledPoliciesIsBounded(t *testing.T) {
	const limit = 4 << 20
	heap := func() int64 {
		runtime.GC()
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}

	caller := user(t, owner) // has no policy, so the queue's policy decides
	many := func(item string, n int) string { return "[" + strings.Repeat(item+",", n) + item + "]" }
	for name, rest := range map[string]string{
		"resources": `"Resource":` + many(`"*"`, 1900),
		"ARNs":      `"Condition":{"ArnNotLike":{"aws:SourceArn":` + many(`"*"`, 1900) + `}}`,
		"strings":   `"Condition":{"StringNotEquals":{"aws:SourceArn":` + many(`1`, 3800) + `}}`,
	} {
		z := auth.New(slog.New(slog.DiscardHandler))
		z.SetCacheBytes(limit)
		var queues []*engine.Queue
		for i := range 50 {
			queues = append(queues, queueWith(statement("Allow", fmt.Sprintf(`"Sid":"s%d","Principal":"*","Action":"sqs:SendMessage",%s`, i, rest))))
		}

		before := heap()
		for _, q := range append(queues, queues[0]) {
			if err := z.Authorize(t.Context(), accessFor(caller, engine.ActionSend, q)); err != nil {
				t.Fatalf("%s: Authorize = %v, want nil", name, err)
			}
		}
		if grown := heap() - before; grown > limit*5/4 {
			t.Errorf("%s: the policies take %d bytes, want about %d", name, grown, limit)
		}

		wantDenial(t, z, accessFor(caller, engine.ActionSend, queueWith("")))
		runtime.KeepAlive(queues)
	}
}
