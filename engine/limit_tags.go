package engine

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// The queue tags that extend AWS's limits. They are tags because every SDK and deployment
// tool passes those through unchanged.
const (
	TagMaxDelay    = "queues:max-delay"
	TagMaxSize     = "queues:max-size"
	TagDedupWindow = "queues:dedup-window"
)

const (
	// DefaultMaxDelay is the longest delay on a queue without [TagMaxDelay].
	DefaultMaxDelay = 15 * time.Minute
	// MaxDedupWindow is the longest window that [TagDedupWindow] can set.
	MaxDedupWindow = time.Hour
)

// limitTag defines the valid values of a tag that sets a limit: an integer with an optional unit.
type limitTag struct {
	key string
	// keyLetters is the result of [letters] for key, which every new tag is compared with.
	keyLetters string
	min        int64
	max        int64
	units      map[string]int64
	want       string
}

var (
	secondsIn = map[string]int64{"": 1, "s": 1, "m": 60, "h": 3600, "d": 86400}
	bytesIn   = map[string]int64{"": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30}

	maxDelayTag = limitTag{
		key:        TagMaxDelay,
		keyLetters: letters(TagMaxDelay),
		min:        900,
		max:        14 * 86400,
		units:      secondsIn,
		want:       "a time from 15m to 14d, such as 86400 or 24h",
	}
	maxSizeTag = limitTag{
		key:        TagMaxSize,
		keyLetters: letters(TagMaxSize),
		min:        1 << 10,
		max:        MaxBodyBytes,
		units:      bytesIn,
		want:       "a size from 1KiB to 2GiB, such as 16777216 or 16MiB",
	}
	dedupWindowTag = limitTag{
		key:        TagDedupWindow,
		keyLetters: letters(TagDedupWindow),
		min:        1,
		max:        int64(MaxDedupWindow / time.Second),
		units:      secondsIn,
		want:       "a time from 1s to 1h, such as 600 or 10m",
	}
)

// valueIn returns the tag's value in seconds or bytes; zero if it is missing or invalid.
func (t *limitTag) valueIn(tags map[string]string) int64 {
	text, ok := tags[t.key]
	if !ok {
		return 0
	}

	unit := strings.TrimLeft(text, "0123456789")
	number, err := strconv.ParseUint(text[:len(text)-len(unit)], 10, 32)
	if err != nil {
		return 0
	}

	n := int64(number) * t.units[unit]
	if n < t.min || n > t.max {
		return 0
	}
	return n
}

// misspelledAs reports whether key differs from the tag's key only in case and punctuation.
func (t *limitTag) misspelledAs(key string) bool {
	return key != t.key && letters(key) == t.keyLetters
}

// letters returns the letters and digits of a text, in lower case.
func letters(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, text)
}

// MaxSize returns the largest [Message.Size] that the queue accepts, in bytes. Zero means no limit.
func (q *Queue) MaxSize() int64 { return cmp.Or(maxSizeTag.valueIn(q.Tags), int64(q.MaxMessageBytes)) }

// MaxDelay returns the longest delay that the queue or one of its messages may have. A limit raised by
// [TagMaxDelay] is capped at one second below the retention period, because a message with a longer delay
// would expire before it became visible.
func (q *Queue) MaxDelay() time.Duration {
	extended := time.Duration(maxDelayTag.valueIn(q.Tags)) * time.Second
	return max(DefaultMaxDelay, min(extended, q.Retention-time.Second))
}

// DedupWindow returns how long the queue remembers the deduplication ID of a new message. Changing the
// window does not affect messages that were already sent.
func (q *Queue) DedupWindow() time.Duration {
	return cmp.Or(time.Duration(dedupWindowTag.valueIn(q.Tags))*time.Second, DedupWindow)
}

// CheckLimits returns InvalidLimit if one of the queue's limit tags is invalid or misspelled, or if its
// delay exceeds [Queue.MaxDelay]. old holds the previous tags, or nil for a new queue. Unchanged tags are
// not checked, because they may predate the version that gave them a meaning.
func (q *Queue) CheckLimits(old map[string]string) error {
	if err := q.checkArchiveTag(old); err != nil {
		return err
	}

	for _, t := range []*limitTag{&maxDelayTag, &maxSizeTag, &dedupWindowTag, &partitionsTag, &archiveSizeTag} {
		for key := range q.Tags {
			if _, had := old[key]; !had && t.misspelledAs(key) {
				return invalidLimit("The tag %s would have no effect. Name it %s.", key, t.key)
			}
		}

		if oldValue, had := old[t.key]; had && oldValue == q.Tags[t.key] {
			continue
		}
		if _, has := q.Tags[t.key]; has && t.valueIn(q.Tags) == 0 {
			return invalidLimit("The tag %s must be %s.", t.key, t.want)
		}
		if t == &partitionsTag && q.Kind == FIFO && q.MinPartitions() > 1 {
			return invalidLimit("A FIFO queue has one partition, so its tag %s can only be 1.", t.key)
		}
	}

	if q.Delay > q.MaxDelay() {
		return invalidLimit("The queue's delay of %d seconds needs a tag %s of at least that, and a longer retention.",
			int64(q.Delay/time.Second), TagMaxDelay)
	}
	return nil
}

func invalidLimit(format string, args ...any) error {
	return &Error{Code: InvalidLimit, Text: fmt.Sprintf(format, args...)}
}

// TagPartitions is the queue tag that sets the minimum number of partitions.
const TagPartitions = "queues:partitions"

// MaxPartitions is the maximum number of partitions per queue.
const MaxPartitions = 64

var partitionsTag = limitTag{
	key:        TagPartitions,
	keyLetters: letters(TagPartitions),
	min:        1,
	max:        MaxPartitions,
	units:      map[string]int64{"": 1},
	want:       "a number from 1 to 64",
}

// Partitions returns the queue's number of partitions, which never decreases. See [Store].
func (q *Queue) Partitions() int { return 1 + q.AddedPartitions }

// MinPartitions returns the number of partitions that the queue's partitions tag requests, or 1 if the tag
// is missing or invalid.
func (q *Queue) MinPartitions() int { return max(1, int(partitionsTag.valueIn(q.Tags))) }

// Add adds the message counts in o to c, and keeps the earlier Oldest.
func (c *Counts) Add(o Counts) {
	c.Visible += o.Visible
	c.InFlight += o.InFlight
	c.Delayed += o.Delayed
	c.Oldest = Earliest(c.Oldest, o.Oldest)
}
