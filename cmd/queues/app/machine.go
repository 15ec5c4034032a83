package app

import (
	"fmt"
	"math"
	"os"
	"sync"

	"queues/gateway"
	"queues/gateway/admin"
)

// machine is what the process may use of the machine that it runs on. The
// defaults of what callers may take together follow from it.
type machine struct {
	// memory is in bytes, zero for unknown. It is a container's limit when
	// contained is true, else the machine's.
	memory    int64
	contained bool
	// files is how many may be open, zero for unknown.
	files int
}

// here is the machine as it is when somebody asks first.
var here = sync.OnceValue(func() machine {
	root := os.DirFS("/")
	m := machine{memory: machineMemory(root), files: openFiles()}
	if limit := containerMemory(root); limit > 0 && (m.memory == 0 || limit < m.memory) {
		m.memory, m.contained = limit, true
	}
	return m
})

const (
	// mostBudget and mostConnections are the defaults where there is plenty.
	mostBudget      = 512 << 20
	mostConnections = 16384
	// leastBudget has room for the largest body that is let in by default, twice:
	// as it came and as it is decoded.
	leastBudget = 32 << 20
	// outsideHeap is what a server takes beside Go's heap and SQLite's pages: the
	// program, what SQLite works with and threads.
	outsideHeap = 48 << 20
	// mostPages is the most memory for the writer's pages of the data file. All other
	// connections have as much together.
	mostPages = 16 << 20
	// eachConnection is what a connection takes with a receive that waits on it.
	eachConnection = 32 << 10
	// leastMemory is what a server needs for its least budget.
	leastMemory = 120 << 20
)

// pages is how many bytes SQLite's writer may keep of the data file.
func (m machine) pages() int64 {
	if m.memory == 0 {
		return mostPages
	}
	return min(mostPages, m.memory/32)
}

// heap is how large Go's heap may be, zero for any size. An eighth of the memory
// is left for what the kernel keeps of connections, which version 2 of control
// groups counts: 41 MiB of 200 connections with messages of 1 MiB.
func (m machine) heap() int64 {
	if m.memory == 0 {
		return 0
	}
	return max(2*leastBudget, m.memory-m.memory/8-outsideHeap-2*m.pages())
}

// budget is the default of --max-memory: three fifths of the heap, since the
// collector needs room to work in, and connections and queues some too.
func (m machine) budget() Size {
	if m.memory == 0 {
		return mostBudget
	}
	return Size(min(mostBudget, m.heap()*3/5) >> 20 << 20)
}

const (
	// storeFiles is how many files the store opens at most, with a backup under way,
	// and the rest of the server beside its connections.
	storeFiles = 64
	// leastFiles is how many files a server needs to serve somebody.
	leastFiles = 256
)

// connectionsByFiles is how many connections may be open to callers of the API when
// so many files may be open. The others are for the store and the admin port, so
// that health always answers, and for connections that are told that there is no
// room.
func (m machine) connectionsByFiles() int {
	if m.files == 0 {
		return math.MaxInt
	}
	return max(1, m.files-storeFiles-m.adminConnections()-gateway.SpareConnections)
}

// adminConnections bounds the connections of the admin port. Each open console holds a
// few, so there are more where files are not scarce.
func (m machine) adminConnections() int {
	if m.files > 0 && m.files <= 4096 {
		return admin.MaxConnections
	}
	return 256
}

// connections is the default of --max-connections.
func (m machine) connections() int {
	most := m.connectionsByFiles()
	if m.memory > 0 {
		most = min(most, int(m.memory/8/eachConnection))
	}
	return min(most, mostConnections)
}

// String says in words what there is.
func (m machine) String() string {
	switch {
	case m.memory == 0:
		return "memory unknown"
	case m.contained:
		return fmt.Sprintf("%d MiB container", m.memory>>20)
	default:
		return fmt.Sprintf("%d MiB machine", m.memory>>20)
	}
}
