package policy

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"
)

// operator is a condition operator, such as StringEquals.
type operator struct {
	// parse compiles one of the condition's values.
	parse   func(text string, s syntax) (operand, error)
	negated bool
}

// operators are the condition operators except Null, by their names in lower
// case.
//
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_condition_operators.html
var operators = map[string]operator{
	"stringequals":              {parse: parseExact},
	"stringnotequals":           {parse: parseExact, negated: true},
	"stringequalsignorecase":    {parse: parseFolded},
	"stringnotequalsignorecase": {parse: parseFolded, negated: true},
	"stringlike":                {parse: parseLike},
	"stringnotlike":             {parse: parseLike, negated: true},
	"numericequals":             {parse: numeric(equals)},
	"numericnotequals":          {parse: numeric(equals), negated: true},
	"numericlessthan":           {parse: numeric(less)},
	"numericlessthanequals":     {parse: numeric(less | equals)},
	"numericgreaterthan":        {parse: numeric(greater)},
	"numericgreaterthanequals":  {parse: numeric(greater | equals)},
	"dateequals":                {parse: date(equals)},
	"datenotequals":             {parse: date(equals), negated: true},
	"datelessthan":              {parse: date(less)},
	"datelessthanequals":        {parse: date(less | equals)},
	"dategreaterthan":           {parse: date(greater)},
	"dategreaterthanequals":     {parse: date(greater | equals)},
	"bool":                      {parse: parseBool},
	"binaryequals":              {parse: parseBinary},
	"ipaddress":                 {parse: parseNetwork},
	"notipaddress":              {parse: parseNetwork, negated: true},
	"arnequals":                 {parse: parseARNValue},
	"arnlike":                   {parse: parseARNValue},
	"arnnotequals":              {parse: parseARNValue, negated: true},
	"arnnotlike":                {parse: parseARNValue, negated: true},
}

// operand is a value of a condition: one of the types below.
type operand any

type (
	exact   pattern
	folded  pattern // compared without regard to case
	like    pattern
	boolean bool
	binary  string
	network netip.Prefix
	// arnLike has the six parts of a resource name; none means that nothing
	// matches.
	arnLike struct{ parts []pattern }
	number  struct {
		n      float64
		accept order
	}
	instant struct {
		t      time.Time
		accept order
	}
)

// order is a set of outcomes of a comparison.
type order uint8

const (
	less order = 1 << iota
	equals
	greater
)

// has reports whether the set includes a comparison result of -1, 0 or +1.
func (o order) has(sign int) bool { return o&(1<<(sign+1)) != 0 }

// matchesOperand reports whether a value of the request matches the operand.
func matchesOperand(r *Request, o operand, value string) bool {
	switch o := o.(type) {
	case exact:
		text, ok := (*pattern)(&o).expand(r)
		return ok && text == value
	case folded:
		text, ok := (*pattern)(&o).expand(r)
		return ok && strings.EqualFold(text, value)
	case like:
		return (*pattern)(&o).matches(r, value)
	case arnLike:
		parts := strings.SplitN(value, ":", 6)
		if len(parts) != len(o.parts) {
			return false
		}
		for i := range parts {
			if !o.parts[i].matches(r, parts[i]) {
				return false
			}
		}
		return true
	case number:
		n, err := parseNumber(value)
		return err == nil && o.accept.has(cmp.Compare(n, o.n))
	case instant:
		t, err := parseTime(value)
		return err == nil && o.accept.has(t.Compare(o.t))
	case boolean:
		return strings.EqualFold(value, strconv.FormatBool(bool(o)))
	case binary:
		b, err := base64.StdEncoding.DecodeString(value)
		return err == nil && string(b) == string(o)
	case network:
		a, err := netip.ParseAddr(value)
		return err == nil && netip.Prefix(o).Contains(a.Unmap().WithZone(""))
	}
	return false
}

func parseExact(text string, s syntax) (operand, error) {
	p, err := parsePattern(text, s&^wildcards)
	if err != nil {
		return nil, err
	}
	return exact(p), nil
}

func parseFolded(text string, s syntax) (operand, error) {
	p, err := parsePattern(text, s&^wildcards)
	if err != nil {
		return nil, err
	}
	return folded(p), nil
}

func parseLike(text string, s syntax) (operand, error) {
	p, err := parsePattern(text, s)
	if err != nil {
		return nil, err
	}
	return like(p), nil
}

func parseARNValue(text string, s syntax) (operand, error) {
	parts, err := parseARNPattern(text, s)
	if err != nil {
		return nil, err
	}
	return arnLike{parts}, nil
}

// numeric returns the value parser for a Numeric operator that accepts the given comparison results.
func numeric(accept order) func(string, syntax) (operand, error) {
	return func(text string, _ syntax) (operand, error) {
		n, err := parseNumber(text)
		if err != nil {
			return nil, err
		}
		return number{n, accept}, nil
	}
}

// date returns the value parser for a Date operator that accepts the given comparison results.
func date(accept order) func(string, syntax) (operand, error) {
	return func(text string, _ syntax) (operand, error) {
		t, err := parseTime(text)
		if err != nil {
			return nil, err
		}
		return instant{t, accept}, nil
	}
}

func parseBool(text string, _ syntax) (operand, error) {
	switch strings.ToLower(text) {
	case "true":
		return boolean(true), nil
	case "false":
		return boolean(false), nil
	}
	return nil, fmt.Errorf("%q is neither true nor false", text)
}

func parseBinary(text string, _ syntax) (operand, error) {
	b, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil, fmt.Errorf("%q is not base64", text)
	}
	return binary(b), nil
}

// parseNetwork parses a CIDR range or a single IP address. IPv4-mapped IPv6 addresses count as IPv4, both
// in policies and in requests.
func parseNetwork(text string, _ syntax) (operand, error) {
	p, err := netip.ParsePrefix(text)
	if err != nil {
		a, err := netip.ParseAddr(text)
		if err != nil {
			return nil, fmt.Errorf("%q is not an IP address or a CIDR range", text)
		}
		p = netip.PrefixFrom(a, a.BitLen())
	}

	if a := p.Addr(); a.Is4In6() && p.Bits() >= 96 {
		p = netip.PrefixFrom(a.Unmap(), p.Bits()-96)
	}
	return network(p), nil
}

// parseNumber reads a decimal number.
func parseNumber(text string) (float64, error) {
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || strings.Trim(text, "0123456789+-.eE") != "" {
		return 0, fmt.Errorf("%q is not a number", text)
	}
	return n, nil
}

// layouts are the accepted date formats. Omitted fields take their lowest
// value.
var layouts = []string{"2006", "2006-01", "2006-01-02", "2006-01-02T15:04Z07:00", time.RFC3339}

// parseTime reads a date, or seconds since 1970.
func parseTime(text string) (time.Time, error) {
	for _, layout := range layouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t, nil
		}
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("%q is not a date", text)
	}
	return time.Unix(n, 0), nil
}
