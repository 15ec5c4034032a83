package configfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Problem is a mistake in a file, or a note on it. Line and Column count from 1, and are
// zero if unknown.
type Problem struct {
	File   string
	Line   int
	Column int
	Text   string
	// IsDetail marks a note that needs no action from the user. A server logs it at the debug level.
	IsDetail bool
}

// String returns FILE:LINE:COLUMN: TEXT, which editors can follow.
func (p Problem) String() string {
	place := p.File
	for _, n := range []int{p.Line, p.Column} {
		if n > 0 {
			place += fmt.Sprint(":", n)
		}
	}
	return strings.TrimPrefix(place+": "+p.Text, ": ")
}

// Problems is the error of a file, with one line for each mistake.
type Problems []Problem //nolint:errname // a list, like scanner.ErrorList

func (ps Problems) Error() string {
	lines := make([]string, len(ps))
	for i, p := range ps {
		lines[i] = p.String()
	}
	return strings.Join(lines, "\n")
}

// Sorted returns the problems ordered by file and position, without duplicates.
func (ps Problems) Sorted() Problems {
	sorted := slices.SortedFunc(slices.Values(ps), func(a, b Problem) int {
		return cmp.Or(cmp.Compare(a.File, b.File), a.Line-b.Line, a.Column-b.Column, cmp.Compare(a.Text, b.Text))
	})
	return slices.Compact(sorted)
}
