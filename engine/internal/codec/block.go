package codec

import (
	"encoding/binary"
	"errors"
	"math"
	"time"

	"queues/engine"
)

// ErrBlock is returned for bytes that are not a valid block.
var ErrBlock = errors.New("a stored part of a queue's history cannot be read")

// BlockKey identifies a stored row of a queue's metrics history.
type BlockKey struct {
	// Step is the resolution of the points in minutes. Start is in minutes since the Unix epoch.
	Step  int64
	Start int64
}

// Block is a stored row of a queue's metrics history. It holds up to 60 minutes, 24 hours or 32 days.
type Block struct {
	BlockKey
	Data []byte
}

var pointsInBlock = map[engine.Resolution]int64{engine.ByMinute: 60, engine.ByHour: 24, engine.ByDay: 32}

// BlockAt returns the key of the block with resolution r that contains time t.
func BlockAt(r engine.Resolution, t time.Time) BlockKey {
	step := int64(time.Duration(r) / time.Minute)
	minute := t.UnixMilli() / MinuteMS
	return BlockKey{Step: step, Start: minute - minute%(step*pointsInBlock[r])}
}

// minuteTime converts minutes since the Unix epoch to a time.
func minuteTime(number int64) time.Time { return time.UnixMilli(number * MinuteMS).UTC() }

// Pack encodes points, which must be ordered oldest first, into blocks of resolution r.
//
// A block stores Before only for its first point, because each later point's Before equals the previous
// point's Last.
func Pack(r engine.Resolution, points []engine.Point) (blocks []Block) {
	for i := range points {
		p := &points[i]
		key := BlockAt(r, p.Start)
		if len(blocks) == 0 || blocks[len(blocks)-1].BlockKey != key {
			blocks = append(blocks, Block{BlockKey: key, Data: appendCounts(nil, p.Before, minuteTime(key.Start))})
		}
		b := &blocks[len(blocks)-1]
		b.Data = appendPoint(b.Data, (p.Start.UnixMilli()/MinuteMS-key.Start)/key.Step, p)
	}
	return blocks
}

func appendPoint(b []byte, index int64, p *engine.Point) []byte {
	b = appendNumbers(b, index, int64(p.Marks))
	b = appendTotals(b, &p.Totals)
	b = appendCounts(b, p.Last, p.Start)
	return appendNumbers(b, p.Peak.Visible, p.Peak.InFlight, p.Peak.Delayed, int64(p.Peak.Age/time.Second))
}

// appendCounts appends the encoding of c to b. Oldest is stored as its age in seconds at the time at. Ages
// that are not negative are incremented, so that zero can mean an empty queue.
func appendCounts(b []byte, c engine.Counts, at time.Time) []byte {
	b = appendNumbers(b, c.Visible, c.InFlight, c.Delayed)
	if c.Oldest.IsZero() {
		return append(b, 0)
	}
	age := at.Unix() - c.Oldest.Unix()
	if age >= 0 {
		age++
	}
	return binary.AppendVarint(b, age)
}

func appendNumbers(b []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, uint64(n))
	}
	return b
}

func (r *reader) number() int64 { return int64(r.uvarint()) }

// counts decodes the output of appendCounts for the same reference time.
func (r *reader) counts(at time.Time) engine.Counts {
	c := engine.Counts{Visible: r.number(), InFlight: r.number(), Delayed: r.number()}
	age, size := binary.Varint(r.rest)
	if size <= 0 {
		*r = reader{failed: true}
		return c
	}
	r.rest = r.rest[size:]

	switch {
	case age > 0:
		c.Oldest = time.Unix(at.Unix()-age+1, 0).UTC()
	case age < 0:
		c.Oldest = time.Unix(at.Unix()-age, 0).UTC()
	}
	return c
}

func (r *reader) peak() engine.Peak {
	const maxSeconds = uint64(math.MaxInt64 / time.Second) // a corrupt age must not overflow
	p := engine.Peak{Visible: r.number(), InFlight: r.number(), Delayed: r.number()}
	p.Age = time.Duration(min(r.uvarint(), maxSeconds)) * time.Second
	return p
}

// Unpack decodes the block and appends its points. If the block is corrupt, it appends nothing and returns
// [ErrBlock].
func (b Block) Unpack(points []engine.Point) ([]engine.Point, error) {
	had := len(points)
	size := pointsInBlock[engine.Resolution(time.Duration(b.Step)*time.Minute)]
	d := reader{rest: b.Data}
	before := d.counts(minuteTime(b.Start))

	for next := int64(0); len(d.rest) > 0; {
		index := d.number()
		if index < next || index >= size {
			return points[:had], ErrBlock
		}
		next = index + 1

		p := engine.Point{
			Start:  minuteTime(b.Start + index*b.Step),
			Before: before,
			Marks:  engine.Marks(d.number()),
			Totals: d.totals(),
		}
		p.Last = d.counts(p.Start)
		p.Peak = d.peak()
		points = append(points, p)
		before = p.Last
	}

	if d.failed || len(points) == had {
		return points[:had], ErrBlock
	}
	return points, nil
}
