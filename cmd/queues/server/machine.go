package server

import (
	"fmt"
	"math"
	"os"
	"runtime"
	"sync"

	"queues/engine/base/system"
	"queues/engine/upstream"
	"queues/gateway/admin"
)

// machine describes the resources available to the process. The default limits derive
// from it.
type machine struct {
	// memory is in bytes, zero for unknown. It is a container's limit when
	// inContainer is true, else the machine's.
	memory      int64
	inContainer bool
	// files is the open file limit, or zero if unknown.
	files int
}

// thisMachine returns this machine's resources, measured on first use.
var thisMachine = sync.OnceValue(func() machine {
	m := machine{memory: system.Memory(), files: system.OpenFiles()}
	if runtime.GOOS != "linux" {
		return m
	}
	if limit := containerMemory(os.DirFS("/")); limit > 0 && (m.memory == 0 || limit < m.memory) {
		m.memory = limit
		m.inContainer = true
	}
	return m
})

// DefaultMaxRequestMemory returns the default of [Config.MaxRequestMemory] on this machine.
func DefaultMaxRequestMemory() Size { return thisMachine().budget() }

// DefaultMaxConnections returns the default of [Config.MaxConnections] on this machine.
func DefaultMaxConnections() int { return thisMachine().connections() }

const (
	// maxBudget and maxConnections are the defaults on a large machine.
	maxBudget      = 512 << 20
	maxConnections = 16384
	// minBudget fits the default maximum body twice: raw and decoded.
	minBudget = 32 << 20
	// outsideHeap is the memory used besides the Go heap and SQLite's page cache: the
	// binary, SQLite's working memory and threads.
	outsideHeap = 48 << 20
	// maxPageCache limits the writer's page cache. The other connections share the same
	// amount.
	maxPageCache = 16 << 20
	// connectionBytes is the memory of a connection with a waiting receive.
	connectionBytes = 32 << 10
	// minMachineMemory is the memory needed to run with minBudget.
	minMachineMemory = 120 << 20
)

// pageCache returns the size of the SQLite writer's page cache, in bytes.
func (m machine) pageCache() int64 {
	if m.memory == 0 {
		return maxPageCache
	}
	return min(maxPageCache, m.memory/32)
}

// heap returns the limit for the Go heap, or zero for no limit. It leaves an eighth of
// the memory for socket buffers, which cgroup v2 counts. They took 41 MiB for 200
// connections with 1 MiB messages.
func (m machine) heap() int64 {
	if m.memory == 0 {
		return 0
	}
	return max(2*minBudget, m.memory-m.memory/8-outsideHeap-2*m.pageCache())
}

// budget returns the default of --max-request-memory.
func (m machine) budget() Size { return min(maxBudget, m.largestBudget()) }

// largestBudget returns the largest --max-request-memory that is known to fit: three fifths of the heap.
// The rest is for GC headroom, connections and queues.
func (m machine) largestBudget() Size {
	if m.memory == 0 {
		return maxBudget
	}
	return Size((m.heap() * 3 / 5) >> 20 << 20)
}

const (
	// storeFiles is the most descriptors needed apart from connections, even during a
	// backup.
	storeFiles = 64
	// spareConnections serve the clients beyond --max-connections, one request at a time.
	spareConnections = 64
	// minFiles is the smallest usable open file limit.
	minFiles = 256
)

// connectionsByFiles returns how many API connections fit the open file limit. It
// reserves descriptors for the store, the spare connections, the admin port, pushes
// and upstream polls, so that all of them still work at the connection limit.
func (m machine) connectionsByFiles() int {
	if m.files == 0 {
		return math.MaxInt
	}
	outgoing := m.pushConnections() + m.upstreamPolls()
	return max(1, m.files-storeFiles-m.adminConnections()-spareConnections-outgoing)
}

// clientDescriptors returns how many connections the API port and the functions' ports may have together.
func (m machine) clientDescriptors() int {
	return min(m.connectionsByFiles(), math.MaxInt-spareConnections) + spareConnections
}

// upstreamPolls returns the limit on concurrent polls of upstream queues.
func (m machine) upstreamPolls() int {
	if m.files == 0 {
		return upstream.MaxPolls
	}
	return min(upstream.MaxPolls, m.files/8)
}

// adminConnections returns the admin port's connection limit. Each open console needs a few connections,
// so the limit is higher if the open file limit allows it.
func (m machine) adminConnections() int {
	if m.files > 0 && m.files <= 4096 {
		return admin.MaxConnections
	}
	return 256
}

// connections returns the default of --max-connections. Connections may use a third of the heap, which
// fits beside the three fifths of --max-request-memory.
func (m machine) connections() int {
	limit := m.connectionsByFiles()
	if m.memory > 0 {
		limit = min(limit, int(m.heap()/3/connectionBytes))
	}
	return min(limit, maxConnections)
}

// String describes the available memory.
func (m machine) String() string {
	switch {
	case m.memory == 0:
		return "memory unknown"
	case m.inContainer:
		return fmt.Sprintf("%d MiB container", m.memory>>20)
	default:
		return fmt.Sprintf("%d MiB machine", m.memory>>20)
	}
}
