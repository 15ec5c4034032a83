package search

import (
	"regexp"
	"strings"
)

// ErrorPath names the last error in a user's PATH=VALUE condition; see [Filter.AddCondition].
const ErrorPath = "error:last"

// numbered matches an HTTP status with its preceding keyword (group 1), or any other word that contains a
// digit. Times and decimals count as one word.
var numbered = regexp.MustCompile(`(?i)(\b(?:http|answered|status|code)\W{1,3}\d{3}\b)|[\w-]*\d[\w-]*(?:[.:+]\d[\w-]*)*`)

// errorPattern normalizes an error so that errors that differ only in IDs, times and amounts are equal. It
// replaces words that contain a digit with *, except HTTP statuses, and truncates the result to one short
// line.
func errorPattern(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	pattern := ""
	for len(pattern) < maxValueBytes && text != "" {
		at := numbered.FindStringSubmatchIndex(text)
		if at == nil {
			pattern += text
			break
		}

		isStatus := at[2] >= 0
		if isStatus {
			pattern += text[:at[1]]
		} else {
			pattern += text[:at[0]] + "*"
		}
		text = text[at[1]:]
	}
	clipped := pattern[:min(len(pattern), maxValueBytes)]
	return strings.TrimSpace(strings.ToValidUTF8(clipped, ""))
}
