package state

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"

	"queues/engine/store/sqlite"
	"queues/gateway/admin/apitypes"
	"queues/gateway/admin/testbench"
)

// Limits for all snapshots combined.
const (
	maxSnapshots = 100
	maxBytes     = 2 * sqlite.MaxSnapshotBytes
)

// catalog stores immutable snapshots by name.
type catalog struct {
	// saveMu serializes saves, so that memory use exceeds the limits by at most one snapshot.
	saveMu sync.Mutex
	mu     sync.Mutex
	saved  map[string]*sqlite.Snapshot
}

// put builds a snapshot and stores it under name, replacing any snapshot with that name. It fails if there
// would be more than maxSnapshots snapshots, or more than maxBytes in total.
func (s *catalog) put(name string, build func() (*sqlite.Snapshot, error)) (testbench.Snapshot, error) {
	s.saveMu.Lock()
	defer s.saveMu.Unlock()
	snap, err := build()
	if err != nil {
		return testbench.Snapshot{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	next := map[string]*sqlite.Snapshot{}
	bytes := 0
	maps.Copy(next, s.saved)
	next[name] = snap
	for _, one := range next {
		bytes += one.Bytes()
	}
	if len(next) > maxSnapshots || bytes > maxBytes {
		text := fmt.Sprintf("The server keeps at most %d snapshots and %d MiB. Delete one.", maxSnapshots, maxBytes>>20)
		return testbench.Snapshot{}, &apitypes.Error{Status: http.StatusConflict, Code: "too_many_snapshots", Message: text}
	}
	s.saved = next
	return describe(name, snap), nil
}

func (s *catalog) get(name string) (*sqlite.Snapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if snap := s.saved[name]; snap != nil {
		return snap, nil
	}
	text := fmt.Sprintf("There is no snapshot %q. Available snapshots: %v.", name, slices.Sorted(maps.Keys(s.saved)))
	return nil, &apitypes.Error{Status: http.StatusNotFound, Code: "snapshot_not_found", Message: text}
}

// List returns the snapshots, ordered by name.
func (s *State) List() []testbench.Snapshot {
	s.catalog.mu.Lock()
	defer s.catalog.mu.Unlock()
	list := []testbench.Snapshot{}
	for _, name := range slices.Sorted(maps.Keys(s.catalog.saved)) {
		list = append(list, describe(name, s.catalog.saved[name]))
	}
	return list
}

// Remove deletes the named snapshot if it exists.
func (s *State) Remove(name string) {
	s.catalog.mu.Lock()
	defer s.catalog.mu.Unlock()
	delete(s.catalog.saved, name)
}

func describe(name string, s *sqlite.Snapshot) testbench.Snapshot {
	return testbench.Snapshot{Name: name, Saved: s.Saved, Queues: s.Queues, Messages: s.Messages, Bytes: s.Bytes()}
}
