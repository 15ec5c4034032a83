package compat

import (
	"strconv"
	"strings"
)

// wholeNumber parses a string of decimal digits within the allowed range. Leading zeros
// are accepted.
func wholeNumber(s string, allowed Range) (int64, bool) {
	for i := range len(s) {
		if s[i] < '0' || s[i] > '9' {
			return 0, false
		}
	}
	digits := strings.TrimLeft(s, "0")
	if digits == "" && s != "" {
		digits = "0"
	}
	n, err := strconv.ParseInt(digits, 10, 64)
	return n, err == nil && allowed.Holds(n)
}

// boolean parses true, True, false or False.
func boolean(s string) (value, ok bool) {
	switch s {
	case "true", "True":
		return true, true
	case "false", "False":
		return false, true
	}
	return false, false
}
