package engine

// The queue tags for archives. TagArchiveSize makes a queue an archive, and limits its size. TagArchive names the
// archive, in the queue's own namespace, that keeps the messages that the queue's consumers delete.
const (
	TagArchive     = "queues:archive"
	TagArchiveSize = "queues:archive-size"
)

var archiveSizeTag = limitTag{
	key:        TagArchiveSize,
	keyLetters: letters(TagArchiveSize),
	min:        1 << 20,
	max:        1 << 50,
	units:      bytesIn,
	want:       "a size of at least 1MiB, such as 10GiB",
}

// ArchiveSize returns how many bytes an archive keeps, or zero if the queue is not an archive. The tags of a topic,
// which are stored with a hidden queue, have no effect.
func (q *Queue) ArchiveSize() int64 {
	size := archiveSizeTag.valueIn(q.Tags)
	if size == 0 || q.Name.Hidden() {
		return 0
	}
	return size
}

// IsArchive reports whether the queue keeps deleted messages, so that nobody is expected to receive them.
func (q *Queue) IsArchive() bool { return q.ArchiveSize() > 0 }

// ArchiveName returns the name that [TagArchive] gives, or the zero name. That queue need not exist.
func (q *Queue) ArchiveName() QueueName {
	name := q.Tags[TagArchive]
	if name == "" || q.Name.Hidden() {
		return QueueName{}
	}
	return QueueName{Namespace: q.Name.Namespace, Name: name}
}

// HasArchive reports whether the queue names an archive.
func (q *Queue) HasArchive() bool { return q.ArchiveName().Name != "" }

// ArchivesTo reports whether the queue's deleted messages move to the other queue. Damaged tags are not trusted.
func (q *Queue) ArchivesTo(other *Queue) bool {
	isIntact := q.Damage != DamagedAccess && other.Damage != DamagedAccess
	return other.Name == q.ArchiveName() && other.Kind == q.Kind && other.IsArchive() && !q.IsArchive() && isIntact
}
