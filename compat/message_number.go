package compat

import (
	"strconv"
	"strings"
)

// Decimal is the value of a Number attribute in scientific notation, d.ddd × 10^Power. The zero value is 0.
type Decimal struct {
	Negative bool
	// Digits are the significant digits, without leading or trailing zeros.
	Digits string
	Power  int
}

// ParseDecimal parses a decimal number with an optional sign, fraction and exponent. It checks neither precision
// nor range, because SQS and SNS have different rules.
func ParseDecimal(s string) (n Decimal, ok bool) {
	negative := strings.HasPrefix(s, "-")
	if negative || strings.HasPrefix(s, "+") {
		s = s[1:]
	}
	mantissa, exponent, ok := splitExponent(s)
	whole, fraction, _ := strings.Cut(mantissa, ".")
	if !ok || whole+fraction == "" || !allDigits(whole) || !allDigits(fraction) {
		return Decimal{}, false
	}

	digits := strings.TrimLeft(whole+fraction, "0")
	if digits == "" {
		return Decimal{}, true
	}

	power := len(digits) - len(fraction) - 1 + exponent
	return Decimal{Negative: negative, Digits: strings.TrimRight(digits, "0"), Power: power}, true
}

// TooPrecise reports whether d has more than the 38 significant digits that SQS and SNS allow.
func (d Decimal) TooPrecise() bool { return len(d.Digits) > maxNumberDigits }

// inQueueRange reports whether d lies between -10^128 and 10^126.
func (d Decimal) inQueueRange() bool {
	limit := maxNumberExponent
	if d.Negative {
		limit = maxNegativeExponent
	}
	return d.Power < limit || (d.Power == limit && d.Digits == "1")
}

// IsNumber reports whether SQS accepts s as the value of a Number attribute. It must have at most 38 significant
// digits and lie between -10^128 and 10^126.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/sqs-message-metadata.html
func IsNumber(s string) bool {
	n, ok := ParseDecimal(s)
	return ok && n.inQueueRange() && !n.TooPrecise()
}

// isTooPrecise reports whether [IsNumber] rejects s only because it has too many digits.
func isTooPrecise(s string) bool {
	n, ok := ParseDecimal(s)
	return ok && n.inQueueRange() && n.TooPrecise()
}

// splitExponent splits a number at its "e". It rejects an exponent with too many
// digits.
func splitExponent(s string) (mantissa string, exponent int, ok bool) {
	at := strings.IndexAny(s, "eE")
	if at < 0 {
		return s, 0, true
	}
	text := s[at+1:]
	exponent, err := strconv.Atoi(text)
	if err != nil || len(strings.TrimLeft(text, "+-")) > 8 {
		return "", 0, false
	}

	return s[:at], exponent, true
}

// allDigits reports whether s has only the digits 0 to 9; it may be empty.
func allDigits(s string) bool {
	return strings.Trim(s, "0123456789") == ""
}
