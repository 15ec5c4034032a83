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

// BlockKey names a row of a queue's history. Both numbers are minutes.
type BlockKey struct {
	// Step is the resolution of its points, and Start counts from 1970.
	Step, Start int64
}

// Block is such a row: the minutes of an hour, the hours of a day, or 32 days.
type Block struct {
	BlockKey
	Data []byte
}

var pointsInBlock = map[engine.Resolution]int64{engine.ByMinute: 60, engine.ByHour: 24, engine.ByDay: 32}

// BlockAt returns the key of the block that has the point of a time.
func BlockAt(r engine.Resolution, t time.Time) BlockKey {
	step := int64(time.Duration(r) / time.Minute)
	minute := t.UnixMilli() / MinuteMS
	return BlockKey{Step: step, Start: minute - minute%(step*pointsInBlock[r])}
}

func minuteTime(number int64) time.Time { return time.UnixMilli(number * MinuteMS).UTC() }

// Pack returns the blocks of points, which are the oldest first.
//
// A block has the Before of its first point, and then each point without it: the sizes before
// one point are those after the previous one.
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

// appendCounts stores Oldest in seconds before a time. One more is added to a distance that is
// not negative, so that zero can stand for none.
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

func (d *reader) number() int64 { return int64(d.uvarint()) }

func (d *reader) counts(at time.Time) engine.Counts {
	c := engine.Counts{Visible: d.number(), InFlight: d.number(), Delayed: d.number()}
	age, size := binary.Varint(d.rest)
	if size <= 0 {
		*d = reader{failed: true}
		return c
	}
	d.rest = d.rest[size:]
	switch {
	case age > 0:
		c.Oldest = time.Unix(at.Unix()-age+1, 0).UTC()
	case age < 0:
		c.Oldest = time.Unix(at.Unix()-age, 0).UTC()
	}
	return c
}

func (d *reader) peak() engine.Peak {
	const maxSeconds = uint64(math.MaxInt64 / time.Second) // a corrupt age must not overflow
	p := engine.Peak{Visible: d.number(), InFlight: d.number(), Delayed: d.number()}
	p.Age = time.Duration(min(d.uvarint(), maxSeconds)) * time.Second
	return p
}

// Unpack appends the points of a block. With [ErrBlock] it appends none.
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
		p := engine.Point{Start: minuteTime(b.Start + index*b.Step), Before: before, Marks: engine.Marks(d.number()), Totals: d.totals()}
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
