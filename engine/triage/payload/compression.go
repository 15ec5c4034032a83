package payload

import (
	"bytes"
	"io"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zlib"
)

// compression is gzip or zlib. It reuses its readers and writers, because making one costs many times as much as
// running it on a typical body. The standard library's writers also clear large tables for each body.
type compression struct {
	name string
	// open returns a reader of source. It reuses old, unless that is nil.
	open    func(old io.Reader, source io.Reader) (io.Reader, error)
	readers sync.Pool
	writers sync.Pool
	// framers are writers that do not compress, for [Estimate].
	framers sync.Pool
}

type compressor interface {
	io.WriteCloser
	Reset(io.Writer)
}

var gzipFormat = &compression{
	name: nameGzip,
	open: func(old, source io.Reader) (io.Reader, error) {
		if old == nil {
			return gzip.NewReader(source)
		}
		return old, old.(*gzip.Reader).Reset(source)
	},
	writers: sync.Pool{New: func() any { return gzip.NewWriter(nil) }},
	framers: sync.Pool{New: func() any {
		w, _ := gzip.NewWriterLevel(nil, gzip.NoCompression) // the level is valid
		return w
	}},
}

var zlibFormat = &compression{
	name: nameZlib,
	open: func(old, source io.Reader) (io.Reader, error) {
		if old == nil {
			return zlib.NewReader(source)
		}
		return old, old.(zlib.Resetter).Reset(source, nil)
	},
	writers: sync.Pool{New: func() any { return zlib.NewWriter(nil) }},
	framers: sync.Pool{New: func() any {
		w, _ := zlib.NewWriterLevel(nil, zlib.NoCompression) // the level is valid
		return w
	}},
}

// compressionOf recognizes a format by the first bytes of its data. It returns nil for other data.
func compressionOf(data string) *compression {
	switch data[:min(len(data), 2)] {
	case "\x1f\x8b":
		return gzipFormat
	case "x\x01", "x\x5e", "x\x9c", "x\xda":
		return zlibFormat
	}
	return nil
}

// decompress reads at most one byte more than d may still decode, so that [decoder.admit] rejects a bomb.
func (d *decoder) decompress(text string, format *compression) (string, layer) {
	if !d.admit(decompressorBytes, 0) {
		return "", layer{}
	}

	source := strings.NewReader(text)
	old, _ := format.readers.Get().(io.Reader) // nil if the pool is empty
	r, err := format.open(old, source)
	if err != nil {
		return "", layer{}
	}
	defer format.readers.Put(r)

	var content bytes.Buffer
	if _, err := content.ReadFrom(io.LimitReader(r, int64(d.remaining)+1)); err != nil {
		d.remaining -= content.Len()
		return "", layer{}
	}

	writers := &format.writers
	if d.estimates {
		writers = &format.framers
	}
	isWhole := source.Len() == 0 // an edit would lose the bytes after the stream
	return content.String(), layer{format.name, func(content string) (string, bool) { return writeThrough(writers, content), isWhole }}
}

// writeThrough returns the output of one of the writers for content.
func writeThrough(writers *sync.Pool, content string) string {
	w := writers.Get().(compressor)
	defer writers.Put(w)

	var compressed bytes.Buffer
	w.Reset(&compressed)
	_, _ = io.WriteString(w, content) // a buffer never fails
	_ = w.Close()
	return compressed.String()
}
