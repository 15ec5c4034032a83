package powercut

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
)

// FileSystem models a recorded directory, with its durable and pending changes.
type FileSystem struct {
	// names are the files as the process sees them, byID their inodes.
	names map[string]*file
	byID  map[uint64]*file
	// durable holds the synced directory entries, and pending holds the unsynced changes to them.
	durable map[string]*file
	pending []change
	done    int

	folder uint64
	syncs  map[uint64]mark
	count  int
}

// file is one file, whatever its name.
type file struct {
	durable []byte
	pending []change
	// done is how many changes have become durable.
	done int
}

// change is a change of a file or of the directory.
type change struct {
	kind Kind
	at   int // the number of its record
	// offset and data are of a file.
	offset int64
	data   []byte
	// lost is set once a sync of it has failed: the kernel marks it clean, and no
	// later sync makes it durable.
	lost bool
	// name, target and file are of the directory.
	name   string
	target string
	file   *file
}

// mark identifies the changes that a sync in progress covers.
type mark struct {
	file *file // nil for the directory
	upTo int
}

// NewFileSystem returns an empty directory.
func NewFileSystem() *FileSystem {
	return &FileSystem{
		names:   make(map[string]*file),
		byID:    make(map[uint64]*file),
		durable: make(map[string]*file),
		syncs:   make(map[uint64]mark),
	}
}

// Apply replays one record. It fails if the record refers to a file that was never created.
func (fs *FileSystem) Apply(r *Record) error {
	fs.count++
	switch r.Kind {
	case Create:
		f := &file{}
		fs.names[r.Path] = f
		fs.byID[r.File] = f
		fs.pending = append(fs.pending, change{kind: Create, at: fs.count, name: r.Path, file: f})
	case Open:
		if r.Path == "" {
			fs.folder = r.File
		} else if fs.names[r.Path] == nil {
			return fmt.Errorf("%s was opened and never created", r.Path)
		}
	case Write, Truncate, Allocate:
		f := fs.byID[r.File]
		if f == nil {
			return fmt.Errorf("a file that nobody created was changed")
		}
		f.pending = append(f.pending, change{kind: r.Kind, at: fs.count, offset: r.Offset, data: r.Data})
	case SyncBegin:
		fs.beginSync(r)
	case SyncEnd:
		m := fs.syncs[r.ID]
		if r.Result == 0 {
			fs.endSync(m)
		} else if m.file != nil {
			for i := range m.upTo - m.file.done {
				m.file.pending[i].lost = true
			}
		}
	case Link:
		fs.names[r.Target] = fs.names[r.Path]
		fs.pending = append(fs.pending, change{kind: Link, at: fs.count, name: r.Path, target: r.Target, file: fs.names[r.Path]})
	case Unlink:
		delete(fs.names, r.Path)
		fs.pending = append(fs.pending, change{kind: Unlink, at: fs.count, name: r.Path})
	case Rename:
		fs.names[r.Target] = fs.names[r.Path]
		delete(fs.names, r.Path)
		fs.pending = append(fs.pending, change{kind: Rename, at: fs.count, name: r.Path, target: r.Target})
	}
	return nil
}

func (fs *FileSystem) beginSync(r *Record) {
	f := fs.byID[r.File]
	switch {
	case r.File == fs.folder:
		fs.syncs[r.ID] = mark{nil, fs.done + len(fs.pending)}
	case f != nil:
		fs.syncs[r.ID] = mark{f, f.done + len(f.pending)}
	}
}

func (fs *FileSystem) endSync(m mark) {
	if m.file == nil {
		for n := m.upTo - fs.done; n > 0; n-- {
			fs.pending[0].link(fs.durable)
			fs.pending = fs.pending[1:]
			fs.done++
		}
		return
	}

	f := m.file
	for n := m.upTo - f.done; n > 0; n-- {
		if c := &f.pending[0]; !c.lost {
			f.durable = c.bytes(f.durable)
		}
		f.pending = f.pending[1:]
		f.done++
	}
}

// link applies a directory change to a set of names.
func (c *change) link(names map[string]*file) {
	switch c.kind {
	case Create:
		names[c.name] = c.file
	case Link: // whether or not the old name has survived
		names[c.target] = c.file
	case Unlink:
		delete(names, c.name)
	case Rename:
		if f := names[c.name]; f != nil {
			names[c.target] = f
			delete(names, c.name)
		}
	}
}

// bytes applies a file change to its contents.
func (c *change) bytes(b []byte) []byte {
	grow := func(size int64) {
		if n := size - int64(len(b)); n > 0 {
			b = append(b, make([]byte, n)...)
		}
	}

	switch c.kind {
	case Truncate:
		grow(c.offset)
		b = b[:c.offset:c.offset]
	case Allocate:
		grow(c.offset)
	case Write:
		grow(c.offset + int64(len(c.data)))
		copy(b[c.offset:], c.data)
	}
	return b
}

// Image maps file names to their contents after a power loss.
type Image map[string][]byte

// Image returns the directory's contents after a power loss at this point, with s deciding which unsynced
// changes survive.
func (fs *FileSystem) Image(s *Survival) Image {
	s.begin(fs)
	names := maps.Clone(fs.durable)
	for i := range fs.pending {
		if s.survives(&fs.pending[i]) {
			fs.pending[i].link(names)
		}
	}

	image := make(Image, len(names))
	for name, f := range names {
		b := append([]byte(nil), f.durable...)
		for i := range f.pending {
			c := f.pending[i]
			if !s.survives(&c) {
				continue
			}
			if s.torn == c.at {
				b = s.tear(&c, b)
				continue
			}
			b = c.bytes(b)
		}
		image[name] = b
	}
	return image
}

// Write writes an image into a new directory.
func (img Image) Write(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for name, b := range img {
		if err := os.WriteFile(filepath.Join(dir, name), b, 0o600); err != nil {
			return err
		}
	}
	return nil
}
