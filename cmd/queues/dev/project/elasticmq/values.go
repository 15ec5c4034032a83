package elasticmq

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// unit is a factor with its spellings, as in the specification's "Units format".
type unit struct {
	factor int64
	names  string
}

var (
	// durationUnits count nanoseconds. A number without a unit is in milliseconds.
	durationUnits = []unit{
		{int64(time.Nanosecond), "ns,nano,nanos,nanosecond,nanoseconds"},
		{int64(time.Microsecond), "us,micro,micros,microsecond,microseconds"},
		{int64(time.Millisecond), ",ms,milli,millis,millisecond,milliseconds"},
		{int64(time.Second), "s,second,seconds"},
		{int64(time.Minute), "m,minute,minutes"},
		{int64(time.Hour), "h,hour,hours"},
		{int64(24 * time.Hour), "d,day,days"},
	}
	// sizeUnits count bytes. No message is large enough for the specification's other units.
	sizeUnits = []unit{
		{1, ",B,b,byte,bytes"},
		{1e3, "kB,kilobyte,kilobytes"},
		{1e6, "MB,megabyte,megabytes"},
		{1e9, "GB,gigabyte,gigabytes"},
		{1 << 10, "K,k,Ki,KiB,kibibyte,kibibytes"},
		{1 << 20, "M,m,Mi,MiB,mebibyte,mebibytes"},
		{1 << 30, "G,g,Gi,GiB,gibibyte,gibibytes"},
	}
	trueWords    = []string{"true", "yes", "on"}
	falseWords   = []string{"false", "no", "off"}
	quantityForm = regexp.MustCompile(`^\s*([0-9]+(?:\.[0-9]+)?)\s*([A-Za-z]*)\s*$`)
)

// quantity reads a number with one of the units, such as "1.5 minutes".
func quantity(text string, units []unit) (value int64, ok bool) {
	match := quantityForm.FindStringSubmatch(text)
	if match == nil {
		return 0, false
	}

	i := slices.IndexFunc(units, func(u unit) bool { return slices.Contains(strings.Split(u.names, ","), match[2]) })
	if i < 0 {
		return 0, false
	}

	number, err := strconv.ParseFloat(match[1], 64)
	if err != nil {
		return 0, false
	}

	product := math.Round(number * float64(units[i].factor))
	if product >= math.MaxInt64 {
		return 0, false
	}
	return int64(product), true
}

func (r *reader) text(n *node) string {
	if n.kind >= list {
		r.Fail(n.at, "expected a single value")
	}
	return n.text
}

func (r *reader) number(n *node) int {
	number, err := strconv.ParseInt(n.text, 10, 32)
	if err != nil {
		r.Fail(n.at, "expected a whole number")
	}
	return int(number)
}

func (r *reader) boolean(n *node) bool {
	word := strings.ToLower(n.text)
	if !slices.Contains(trueWords, word) && !slices.Contains(falseWords, word) {
		r.Fail(n.at, "expected true or false")
	}
	return slices.Contains(trueWords, word)
}

func (r *reader) bytes(n *node) string {
	size, ok := quantity(n.text, sizeUnits)
	if !ok {
		r.Fail(n.at, "expected a size such as 256 KiB")
	}
	return strconv.FormatInt(size, 10)
}

// seconds converts a HOCON duration to whole seconds. It rounds up, so that a short delay does not become
// zero.
func (r *reader) seconds(n *node) string {
	nanoseconds, ok := quantity(n.text, durationUnits)
	if !ok {
		r.Fail(n.at, "expected a duration such as 10 seconds")
	}

	duration := time.Duration(nanoseconds)
	seconds := int64(duration / time.Second)
	if duration%time.Second > 0 {
		seconds++
		r.Note(n.at, "%s is rounded up to %d s: SQS counts whole seconds", duration, seconds)
	}
	return strconv.FormatInt(seconds, 10)
}
