package queuefile

import (
	"cmp"
	"encoding/json"
	"maps"

	"queues/compat"
	"queues/engine"
)

// expandArchives adds the tags that each "archive" key stands for. It declares the archive unless the file
// does, and gives it the default size unless the file gives it a size.
func (r *reader) expandArchives(f *File) {
	sections := f.sections(engine.Namespace{})
	for _, s := range sections {
		for key, q := range s.Queues {
			if q == nil || q.Archive == "" {
				continue
			}
			if q.setTag(engine.TagArchive, q.Archive) != q.Archive {
				r.failAt(s.at.to("queues", key, "archive"), "the tag %s names another archive; remove the tag", engine.TagArchive)
			}

			// Several sections can be for the same account and region.
			queues := s.Queues
			for _, other := range sections {
				if _, isDeclared := other.Queues[q.Archive]; isDeclared && other.name == s.name {
					queues = other.Queues
				}
			}
			archive := cmp.Or(queues[q.Archive], &Queue{})
			archive.isSizeImplied = archive.isSizeImplied || archive.Tags[engine.TagArchiveSize] == ""
			archive.setTag(engine.TagArchiveSize, engine.DefaultArchiveSize(engine.ByteLimits{}))
			queues[q.Archive] = archive
		}
	}
}

// WithArchiveSize returns the declaration with this size, if it is of an archive whose size the file does not state.
func (q *Queue) WithArchiveSize(size string) *Queue {
	if !q.isSizeImplied {
		return q
	}

	sized := *q
	sized.Tags = maps.Clone(q.Tags)
	sized.Tags[engine.TagArchiveSize] = size
	return &sized
}

// MarshalJSON omits an implied size, because the server would take it for the user's choice.
func (q *Queue) MarshalJSON() ([]byte, error) {
	type plain Queue
	written := plain(*q)
	if q.isSizeImplied {
		written.Tags = maps.Clone(q.Tags)
		delete(written.Tags, engine.TagArchiveSize)
	}
	return json.Marshal(written)
}

// setTag sets a tag unless the queue has it, and returns the tag's value.
func (q *Queue) setTag(key, value string) string {
	if q.Tags == nil {
		q.Tags = map[string]string{}
	}
	q.Tags[key] = cmp.Or(q.Tags[key], value)
	return q.Tags[key]
}

// checkArchives reports the archives that the server would refuse.
func (r *reader) checkArchives(entries []Entry) {
	queues := map[engine.QueueName]*engine.Queue{}
	for _, e := range entries {
		queues[e.Name] = compat.DefaultQueue(e.Name)
		queues[e.Name].Tags = e.Tags
	}

	for _, e := range entries {
		q := queues[e.Name]
		if archive := queues[q.ArchiveName()]; archive != nil {
			if err := q.CheckArchive(archive); err != nil {
				r.failAt(e.at.to("archive"), "%v", err)
			}
		}
		if e.Redrive != nil {
			if dead := queues[engine.QueueName{Namespace: e.Name.Namespace, Name: e.Redrive.DeadLetterQueue}]; dead != nil && dead.IsArchive() {
				r.failAt(e.at.to("redrive", "deadLetterQueue"), "an archive cannot be a dead-letter queue, because it drops its oldest messages")
			}
		}
		if e.Upstream != nil && q.IsArchive() {
			r.failAt(e.at.to("upstream"), "an archive cannot have an upstream")
		}
	}
}
