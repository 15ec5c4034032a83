// Package shell prepares the arguments of commands that a user is told to run.
package shell

import (
	"regexp"
	"strings"
)

var plainWord = regexp.MustCompile(`^[\w=:.,/@+-]+$`)

// Quote returns text as one word of a POSIX shell. It adds quotes only if text needs them.
func Quote(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
