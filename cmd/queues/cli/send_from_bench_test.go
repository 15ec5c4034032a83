package cli

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// BenchmarkLoadMemory reports how much "queues send --from" adds to the live heap of the command and the server
// together. The figure must not grow with the number of messages.
func BenchmarkLoadMemory(b *testing.B) {
	for _, size := range []int{100_000, 1_000_000} {
		if testing.Short() {
			size /= 10
		}
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			address := serveMessages(b, 0)
			path := filepath.Join(b.TempDir(), "saved.jsonl")
			line := `{"queue":"jobs","body":"` + strings.Repeat("order ", 40) + `","attributes":{"tenant":"acme"}}` + "\n"
			if err := os.WriteFile(path, bytes.Repeat([]byte(line), size), 0o600); err != nil {
				b.Fatal(err)
			}

			var peak uint64
			for b.Loop() {
				var output bytes.Buffer
				args := []string{"send", "*", "--from", path, "--server", address}
				peak = max(peak, heapGrowthDuring(func() { Execute(b.Context(), args, io.Discard, &output) }))
				if want := "Sent " + messages(size); !strings.Contains(output.String(), want) {
					b.Fatalf("queues %s printed %q, want %q in it", args, &output, want)
				}
			}
			b.ReportMetric(float64(peak)/1e6, "peak-MB")
		})
	}
}
