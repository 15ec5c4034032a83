package server

import (
	"testing"

	"queues/engine"
)

func TestPullLeavesDiskSpaceToSenders(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	for name, test := range map[string]struct {
		free, data int64
		pulls      bool
	}{
		"EmptySmallDisk":       {free: 100 * mib, data: 0, pulls: true},
		"SmallDiskOverQuarter": {free: 26 * mib, data: 74 * mib, pulls: true},
		"SmallDiskAtQuarter":   {free: 25 * mib, data: 75 * mib, pulls: false},
		"LargeDiskOverReserve": {free: 3 * gib, data: 500 * gib, pulls: true},
		"LargeDiskAtReserve":   {free: 2 * gib, data: 500 * gib, pulls: false},
		"Unknown":              {free: -1, data: 500 * gib, pulls: true},
	} {
		got := diskSpace(engine.StoreStatus{FreeBytes: test.free, DataBytes: test.data})
		if got.Free > 0 != test.pulls {
			t.Errorf("%s: diskSpace() = %+v, want free space: %t", name, got, test.pulls)
		}
	}
}
