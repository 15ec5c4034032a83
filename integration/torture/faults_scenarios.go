//go:build linux

package main

import (
	"fmt"
	"strings"
	"syscall"

	"queues/integration/torture/powercut"
)

// scenario is one way in which the disk fails, and what the server must do.
type scenario struct {
	name  string
	fault powercut.Fault
	// starting arms the fault before the start instead of under load.
	starting bool
	// mustExit requires the server to exit with a message and status 1, and mayExit
	// allows it. Otherwise it must keep running.
	mustExit bool
	mayExit  bool
}

// point is a kind of call on a kind of file.
type point struct {
	name  string
	kind  powercut.Kind
	class powercut.Class
}

var (
	walWrite  = point{name: "wal write", kind: powercut.Write, class: powercut.WAL}
	dbWrite   = point{name: "db write", kind: powercut.Write, class: powercut.Database}
	walSync   = point{name: "wal sync", kind: powercut.SyncBegin, class: powercut.WAL}
	dbSync    = point{name: "db sync", kind: powercut.SyncBegin, class: powercut.Database}
	dirSync   = point{name: "directory sync", kind: powercut.SyncBegin, class: powercut.Directory}
	dbCut     = point{name: "db truncate", kind: powercut.Truncate, class: powercut.Database}
	shmOpen   = point{name: "shm open", kind: powercut.Open, class: powercut.SharedMemory}
	shmSize   = point{name: "shm allocate", kind: powercut.Allocate, class: powercut.SharedMemory}
	walOpen   = point{name: "wal open", kind: powercut.Open, class: powercut.WAL}
	dbOpen    = point{name: "db open", kind: powercut.Open, class: powercut.Database}
	lockOpen  = point{name: "lock open", kind: powercut.Open, class: powercut.Lock}
	reserveOp = point{name: "reserve open", kind: powercut.Open, class: powercut.Reserve}
	dbRoom    = point{name: "db allocate", kind: powercut.Allocate, class: powercut.Database}
	walRoom   = point{name: "wal allocate", kind: powercut.Allocate, class: powercut.WAL}
	dbRead    = point{name: "db read", kind: powercut.ReadAt, class: powercut.Database}
	walRead   = point{name: "wal read", kind: powercut.ReadAt, class: powercut.WAL}
)

// scenarios returns all scenarios.
func scenarios() []scenario {
	var all []scenario
	add := func(p point, err syscall.Errno, times uint32, s scenario) {
		s.fault = powercut.Fault{Kind: p.kind, Class: p.class, Error: err, Times: times}

		often := "always"
		if times < powercut.Always {
			often = fmt.Sprintf("%d times", times)
		}
		what := strings.ToUpper(errorName(err))
		if err == 0 {
			s.fault.Half = true
			what = "SHORT"
		}

		s.name = fmt.Sprintf("%s %s %s", p.name, what, often)
		if s.starting {
			s.name += " during startup"
		}
		all = append(all, s)
	}

	for _, times := range []uint32{1, 20, powercut.Always} {
		for _, p := range []point{walWrite, dbWrite} {
			for _, err := range []syscall.Errno{syscall.ENOSPC, syscall.EIO, syscall.EROFS, 0} {
				add(p, err, times, scenario{})
			}
		}
	}

	for _, p := range []point{dbRead, walRead} {
		for _, times := range []uint32{1, 20, powercut.Always} {
			// A failed read may leave the state unknown. A short read is continued.
			add(p, syscall.EIO, times, scenario{mayExit: true})
			add(p, 0, times, scenario{})
		}
		for _, times := range []uint32{1, powercut.Always} {
			add(p, syscall.EIO, times, scenario{starting: true, mayExit: true})
			add(p, 0, times, scenario{starting: true})
		}
	}

	for _, p := range []point{walSync, dbSync} {
		for _, err := range []syscall.Errno{syscall.EIO, syscall.ENOSPC} {
			add(p, err, 1, scenario{mustExit: true})
		}
		add(p, syscall.EIO, powercut.Always, scenario{mustExit: true})
	}

	for _, p := range []point{walWrite, dbWrite, walSync, dbSync, dirSync, shmOpen, shmSize, walOpen, dbOpen, lockOpen, reserveOp, dbRoom, walRoom, dbCut} {
		for _, err := range []syscall.Errno{syscall.EIO, syscall.ENOSPC, syscall.EROFS} {
			add(p, err, powercut.Always, scenario{starting: true, mayExit: true})
			add(p, err, 1, scenario{starting: true, mayExit: true})
		}
	}

	return all
}

func errorName(err syscall.Errno) string {
	switch err {
	case syscall.ENOSPC:
		return "enospc"
	case syscall.EIO:
		return "eio"
	case syscall.EROFS:
		return "erofs"
	}
	return err.Error()
}
