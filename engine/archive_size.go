package engine

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/bits"
)

// UsualArchiveSize is the value of [TagArchiveSize] for an archive whose size nobody has chosen, if the limits allow it.
const UsualArchiveSize = "2GiB"

// extraSmallArchive is the key of [Settings].Extra for the size that an archive got for lack of disk space.
const extraSmallArchive = "SmallArchiveSize"

const (
	usualArchiveBytes = 2 << 30
	// archiveDiskFactor is the disk space that each byte of an archive's size stands for. Small messages take two to three
	// times their size, and bodies of one byte four times. The rest is left to the backlog.
	archiveDiskFactor = 5
	// backupMarginBytes is the space that a backup needs besides its copy of the data.
	backupMarginBytes = 64 << 20
	// smallArchiveShare is the part of the disk that an archive gets if the disk has no room left: one in so many bytes.
	smallArchiveShare = 1024
)

// ArchiveSizer chooses the sizes of new archives whose size nobody has chosen. The sizes leave most of an account's limit to
// other archives. On an embedded store they also leave room for a backup once all archives are full.
type ArchiveSizer struct {
	// most is what the storage limits allow, and room what the disk allows. An archive gets small if room is less.
	most  int64
	room  int64
	small int64
}

// NewArchiveSizer returns a sizer for the current archives and disk space.
func (e *Engine) NewArchiveSizer(ctx context.Context) (*ArchiveSizer, error) {
	limits := e.options.MaxBytes
	s := &ArchiveSizer{
		most: min(usualArchiveBytes, cmp.Or(limits.Queue, usualArchiveBytes), cmp.Or(limits.Account/4, usualArchiveBytes)),
		room: AllBytes,
	}
	if e.options.Disk == nil {
		return s, nil
	}

	disk := e.options.Disk()
	if disk.FreeBytes < 0 || disk.DataBytes < 0 {
		return s, nil
	}

	// The data may grow until the free space just holds a copy of it.
	growth := (disk.FreeBytes - disk.DataBytes - disk.WALBytes - backupMarginBytes) / 2
	s.room = growth / archiveDiskFactor
	s.small = max((disk.FreeBytes+disk.DataBytes)/smallArchiveShare, 1<<20)

	stats, err := e.store.Stats(ctx, StatsParams{})
	if err != nil {
		return nil, err
	}
	for i := range stats.Queues {
		s.Reserve(stats.Queues[i].Queue.ArchiveSize() - stats.Queues[i].Bytes)
	}
	return s, nil
}

// Reserve accounts for an archive that will grow by so many bytes. It ignores a negative number.
func (s *ArchiveSizer) Reserve(bytes int64) { s.room -= max(bytes, 0) }

// Next returns the value of [TagArchiveSize] for one more archive. If the disk has no room left, it returns a small size
// and true, and the caller must pass the archive to [Engine.MarkSmallArchive].
func (s *ArchiveSizer) Next() (size string, isSmall bool) {
	bytes := s.most
	if onDisk := max(s.room, s.small); onDisk < bytes {
		// A power of two stays the same from a preview to the change, although the free space does not.
		bytes = 1 << (bits.Len64(uint64(max(onDisk, 1))) - 1)
		isSmall = s.room < s.small
	}

	s.Reserve(bytes)
	if bytes == usualArchiveBytes {
		return UsualArchiveSize, false
	}
	return fmt.Sprintf("%dMiB", max(bytes>>20, 1)), isSmall
}

// MarkSmallArchive records that a new archive got its size for lack of disk space. It checks no permissions.
func (e *Engine) MarkSmallArchive(ctx context.Context, archive *Queue) error {
	return e.Local(archive).update(ctx, func(q *Queue) {
		q.Extra = maps.Collect(maps.All(q.Extra))
		q.Extra[extraSmallArchive] = archive.Tags[TagArchiveSize]
	})
}

// IsSmallArchive reports whether the queue still has the size that it got for lack of disk space.
func (q *Queue) IsSmallArchive() bool {
	return q.IsArchive() && q.Tags[TagArchiveSize] == q.Extra[extraSmallArchive]
}
