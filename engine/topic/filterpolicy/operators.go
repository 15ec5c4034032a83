package filterpolicy

import (
	"encoding/json"
	"net/netip"
	"strconv"
	"strings"
)

const (
	ignoreCase     = "equals-ignore-case"
	badAnythingBut = "Value of anything-but must be an array or single string/number value."
)

// operator adds a condition such as {"prefix":"a"}. Like the other methods of this file, it
// begins at the operand's first token and ends at its last.
func (p *parser) operator(c *conditions, name string) error {
	switch name {
	case "exactly":
		return p.onString(c, name, equal)
	case ignoreCase:
		return p.onFolded(c, equal)
	case "prefix":
		return p.affix(c, name, strings.HasPrefix)
	case "suffix":
		return p.affix(c, name, strings.HasSuffix)
	case "wildcard":
		return p.wildcard(c)
	case "anything-but":
		return p.anythingBut(c)
	case "numeric":
		return p.numeric(c)
	case "cidr":
		return p.cidr(c)
	case "exists":
		return p.exists(c)
	}
	return p.refuse("Unrecognized match type " + name)
}

// operands returns the spellings of an operand that must be a string.
func (p *parser) operands(operator string) ([]string, error) {
	operand, ok := p.token.(string)
	if !ok {
		return nil, p.refuse(operator + " match pattern must be a string")
	}
	spellings := p.spellings(operand)
	p.compiledBytes += len(spellings) * len(operand)
	return spellings, nil
}

func (p *parser) onString(c *conditions, operator string, compare comparison) error {
	operands, err := p.operands(operator)
	for _, operand := range operands {
		c.addStringTest(func(text string) bool { return compare(text, operand) })
	}
	return err
}

func (p *parser) onFolded(c *conditions, compare comparison) error {
	operands, err := p.operands(ignoreCase)
	for _, operand := range operands {
		operand = fold(operand)
		c.foldedTests = append(c.foldedTests, func(folded string) bool { return compare(folded, operand) })
	}
	return err
}

// affix reads a string, or {"equals-ignore-case":string}.
func (p *parser) affix(c *conditions, operator string, compare comparison) error {
	if p.token != objectStart {
		return p.onString(c, operator, compare)
	}
	return p.expression(c, func(c *conditions, inner string) error {
		if inner != ignoreCase {
			return p.refuse("Unsupported " + operator + " pattern: " + inner)
		}
		return p.onFolded(c, compare)
	})
}

// wildcard knows no escape for a star, because SNS documents none.
func (p *parser) wildcard(c *conditions) error {
	patterns, err := p.operands("wildcard")
	if err != nil {
		return err
	}
	for _, pattern := range patterns {
		c.addStringTest(matchesWildcard(pattern))
	}
	stars := strings.Count(patterns[0], "*")
	p.mostStars = max(p.mostStars, stars)
	c.patterns++
	if stars > 1 {
		c.points += 3 * stars
	} else {
		c.points += stars
	}
	return nil
}

func (p *parser) anythingBut(c *conditions) error {
	excluded := &conditions{}
	c.tests = append(c.tests, func(leaf any) bool { return !excluded.allow(leaf) })
	c.patterns++
	c.points++
	p.compiledBytes += keyBytes
	if p.token == objectStart {
		return p.expression(excluded, p.excludedOperator)
	}
	err := p.oneOrMany(func() error {
		switch p.token.(type) {
		case string, json.Number:
			return p.literal(excluded)
		}
		return p.refuse(badAnythingBut)
	})
	p.compiledBytes += excluded.values.finish()
	return err
}

func (p *parser) excludedOperator(excluded *conditions, name string) error {
	switch name {
	case "prefix":
		return p.excludedPrefixes(excluded)
	case "suffix", "wildcard", ignoreCase:
		return p.operator(excluded, name)
	}
	return p.refuse("Unsupported anything-but pattern: " + name)
}

func (p *parser) excludedPrefixes(excluded *conditions) error {
	var prefixes []string
	err := p.oneOrMany(func() error {
		prefix, ok := p.token.(string)
		if !ok {
			return p.refuse(badAnythingBut)
		}
		prefixes = append(prefixes, p.spellings(prefix)...)
		return nil
	})
	set := newPrefixSet(prefixes)
	p.compiledBytes += set.size()
	excluded.addStringTest(set.matches)
	return err
}

// oneOrMany calls read at each element of an array, or once for any other operand.
func (p *parser) oneOrMany(read func() error) error {
	if p.token != arrayStart {
		return read()
	}
	if p.next() == arrayEnd {
		return p.refuse(emptyArray)
	}
	for ; p.token != arrayEnd; p.next() {
		if err := read(); err != nil {
			return err
		}
	}
	return nil
}

func (p *parser) exists(c *conditions) error {
	switch p.token {
	case true:
		c.tests = append(c.tests, func(leaf any) bool { return leaf != nil })
	case false:
		c.mayBeAbsent = true
	default:
		return p.refuse("exists match pattern must be either true or false.")
	}
	return nil
}

// cidr's errors are odd on AWS too: the first names another operator, and the rest no position.
func (p *parser) cidr(c *conditions) error {
	operands, err := p.operands("prefix")
	if err != nil {
		return err
	}
	if strings.Count(operands[0], "/") != 1 {
		return &Error{Reason: "Malformed CIDR, one '/' required"}
	}
	host, mask, _ := strings.Cut(operands[0], "/")
	length, err := strconv.Atoi(mask)
	if err != nil || length < 0 {
		return &Error{Reason: "Malformed CIDR, mask bits must be an integer"}
	}
	address, err := netip.ParseAddr(host)
	switch {
	case err != nil || address.Zone() != "":
		return &Error{Reason: "Nonstandard IP address: " + host}
	case address.Is4() && length >= 32:
		return &Error{Reason: "IPv4 mask bits must be < 32"}
	case length >= 128:
		return &Error{Reason: "IPv6 mask bits must be < 128"}
	}
	c.networks = append(c.networks, netip.PrefixFrom(address, length))
	return nil
}
