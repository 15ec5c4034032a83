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
			archive.setTag(engine.TagArchiveSize, engine.UsualArchiveSize)
			queues[q.Archive] = archive
		}
	}
}

// HasImpliedSize reports whether the declaration is of an archive whose size the file does not state.
func (q *Queue) HasImpliedSize() bool { return q.isSizeImplied }

// WithArchiveSize returns a copy of the declaration that has this size, or no size if it is empty.
func (q *Queue) WithArchiveSize(size string) *Queue {
	sized := *q
	sized.Tags = maps.Clone(q.Tags)
	sized.Tags[engine.TagArchiveSize] = size
	if size == "" {
		delete(sized.Tags, engine.TagArchiveSize)
	}
	return &sized
}

// MarshalJSON omits an implied size, because the server would take it for the user's choice.
func (q *Queue) MarshalJSON() ([]byte, error) {
	type plain Queue
	if q.isSizeImplied {
		q = q.WithArchiveSize("")
	}
	return json.Marshal((*plain)(q))
}

// setTag sets a tag unless the queue has it, and returns the tag's value.
func (q *Queue) setTag(key, value string) string {
	if q.Tags == nil {
		q.Tags = map[string]string{}
	}
	q.Tags[key] = cmp.Or(q.Tags[key], value)
	return q.Tags[key]
}

// checkArchives applies the engine's rules for archives to the file's own queues, so that an error has its line.
func (r *reader) checkArchives(entries []Entry) {
	queues := map[engine.QueueName]*engine.Queue{}
	for _, e := range entries {
		queues[e.Name] = compat.DefaultQueue(e.Name)
		queues[e.Name].Tags = e.Tags
	}

	report := func(err error, e Entry, keys ...string) {
		if err != nil {
			r.failAt(e.at.to(keys...), "%v", err)
		}
	}
	for _, e := range entries {
		q := queues[e.Name]
		if archive := queues[q.ArchiveName()]; archive != nil {
			report(q.CheckArchive(archive), e, "archive")
		}
		if e.Redrive != nil {
			if dead := queues[engine.QueueName{Namespace: e.Name.Namespace, Name: e.Redrive.DeadLetterQueue}]; dead != nil {
				report(dead.RejectDeadLettersInArchive(), e, "redrive", "deadLetterQueue")
			}
		}
		if e.Upstream != nil {
			report(q.RejectUpstreamOfArchive(), e, "upstream")
		}
	}
}
