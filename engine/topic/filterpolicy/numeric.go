package filterpolicy

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"sort"
	"strconv"
	"strings"
)

// numeric reads one comparison, such as ["=",5], or a range, such as [">",0,"<=",9].
func (p *parser) numeric(c *conditions) error {
	if p.token != arrayStart {
		return p.reject("Value of numeric must be an array.")
	}

	sign, ok := p.next().(string)
	if !ok {
		return p.reject("Invalid member in numeric match: " + p.spelling())
	}

	limit, err := p.limit(sign)
	if err != nil {
		return err
	}

	allowed := everyNumber.where(sign, limit)
	if p.next() != arrayEnd {
		if sign[0] != '>' {
			return p.reject("Too many elements in numeric expression")
		}
		if allowed, err = p.upperBound(allowed, limit); err != nil {
			return err
		}
	}

	c.ranges = append(c.ranges, allowed)
	return nil
}

// upperBound parses the second comparison of a range, such as "<=",9, and returns allowed narrowed to that
// bound.
func (p *parser) upperBound(allowed interval, bottom float64) (interval, error) {
	sign, ok := p.token.(string)
	if !ok {
		return interval{}, p.reject("Bad value in numeric range: " + p.spelling())
	}
	if sign != "<" && sign != "<=" {
		return interval{}, p.rejectAt(p.end, "Bad numeric range operator: "+sign)
	}

	top, err := p.limit(sign)
	if err != nil {
		return interval{}, err
	}

	if p.next() != arrayEnd {
		return interval{}, p.reject("Too many terms in numeric range expression")
	}
	if bottom >= top {
		return interval{}, p.reject("Bottom must be less than top")
	}
	return allowed.where(sign, top), nil
}

var signNames = map[string]string{"=": "equals", "<": "<", "<=": "<=", ">": ">", ">=": ">="}

// limit validates a comparison operator and parses the number that follows it.
func (p *parser) limit(sign string) (float64, error) {
	text, isNumber := p.next().(json.Number)
	name, isSign := signNames[sign]
	if !isSign {
		return 0, p.reject("Unrecognized numeric range operator: " + sign)
	}
	if !isNumber {
		return 0, p.reject("Value of " + name + " must be numeric")
	}
	return p.number(text)
}

// number converts text to a float64, and returns an error if the conversion would lose precision.
func (p *parser) number(text json.Number) (float64, error) {
	n, err := text.Float64()
	if err != nil || significantDigits(string(text)) != significantDigits(strconv.FormatFloat(n, 'e', -1, 64)) {
		return 0, p.reject("Cannot compare number : " + string(text))
	}
	return n, nil
}

func significantDigits(number string) string {
	mantissa, _, _ := strings.Cut(strings.ToLower(number), "e")
	return strings.Trim(strings.Replace(mantissa, ".", "", 1), "-0")
}

// interval is a closed interval of numbers.
type interval struct {
	low  float64
	high float64
}

var everyNumber = interval{math.Inf(-1), math.Inf(1)}

// where applies a comparison such as "< 5" to the interval, by replacing the corresponding bound with
// limit. "=" replaces both bounds.
func (i interval) where(sign string, limit float64) interval {
	switch sign {
	case "<":
		return interval{i.low, math.Nextafter(limit, i.low)}
	case "<=":
		return interval{i.low, limit}
	case ">":
		return interval{math.Nextafter(limit, i.high), i.high}
	case ">=":
		return interval{limit, i.high}
	}
	return interval{limit, limit}
}

// intervals holds the "numeric" conditions of a key.
type intervals []interval

// merged returns the same numbers as sorted intervals that do not overlap.
func (ivs intervals) merged() intervals {
	slices.SortFunc(ivs, func(a, b interval) int { return cmp.Compare(a.low, b.low) })
	var merged intervals
	for _, next := range ivs {
		if last := len(merged) - 1; last >= 0 && next.low <= merged[last].high {
			merged[last].high = max(merged[last].high, next.high)
		} else {
			merged = append(merged, next)
		}
	}
	return merged
}

// contain reports whether a leaf is a number within one of the intervals, which must be merged.
func (ivs intervals) contain(leaf any) bool {
	n, ok := leaf.(float64)
	if !ok {
		return false
	}
	after := sort.Search(len(ivs), func(i int) bool { return ivs[i].low > n })
	return after > 0 && n <= ivs[after-1].high
}
