//go:build linux

package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"queues/integration/internal/harness"
)

// usage is a sample of a server's resource use.
type usage struct {
	at time.Time
	// resident, heap, database and log are in bytes.
	resident    int64
	heap        int64
	database    int64
	log         int64
	files       int64
	threads     int64
	goroutines  int64
	connections int64
	requests    int64
	// reserved is what requests and responses hold of their budget, in bytes.
	reserved int64
}

// usageTimeout bounds one look at the admin port.
const usageTimeout = 10 * time.Second

// usage samples the process, its data files and, if it has an admin port, its metrics.
func (s *server) usage(ctx context.Context, data string) (usage, error) {
	u, err := s.processUsage(data)
	if err != nil {
		return u, err
	}
	if s.Addresses().Admin == "" {
		return u, nil
	}

	err = u.readMetrics(ctx, s.AdminURL())
	return u, err
}

// processUsage returns the figures that the operating system provides, which cost the server nothing.
func (s *server) processUsage(data string) (usage, error) {
	u := usage{at: time.Now()}
	proc := filepath.Join("/proc", strconv.Itoa(s.PID()))
	status, err := os.ReadFile(filepath.Join(proc, "status"))
	if err != nil {
		return u, err
	}
	for field, to := range map[string]*int64{"VmRSS:": &u.resident, "Threads:": &u.threads} {
		_, rest, _ := bytes.Cut(status, []byte("\n"+field))
		if _, err := fmt.Sscan(string(rest[:min(len(rest), 40)]), to); err != nil {
			return u, fmt.Errorf("no %s in the status of the server", field)
		}
	}
	u.resident <<= 10

	files, err := os.ReadDir(filepath.Join(proc, "fd"))
	if err != nil {
		return u, err
	}
	u.files = int64(len(files))

	for name, to := range map[string]*int64{"queues.db": &u.database, "queues.db-wal": &u.log} {
		info, err := os.Stat(filepath.Join(data, name))
		if err != nil {
			return u, err
		}
		*to = info.Size()
	}
	return u, nil
}

// readMetrics fills in the fields that come from /metrics.
func (u *usage) readMetrics(ctx context.Context, admin string) error {
	ctx, cancel := context.WithTimeout(ctx, usageTimeout)
	defer cancel()
	return harness.ReadMetrics(ctx, admin, map[string]*int64{
		"go_goroutines":                &u.goroutines,
		"go_memstats_heap_alloc_bytes": &u.heap,
		"queues_connections":           &u.connections,
		"queues_requests_running":      &u.requests,
		"queues_request_memory_bytes":  &u.reserved,
	})
}

func (u *usage) String() string {
	return fmt.Sprintf("memory %.1f MB, database %.1f MB, WAL %.1f MB, %d descriptors, %d goroutines, %d threads, %d connections",
		mega(u.resident), mega(u.database), mega(u.log), u.files, u.goroutines, u.threads, u.connections)
}

func mega(n int64) float64 { return float64(n) / 1e6 }
