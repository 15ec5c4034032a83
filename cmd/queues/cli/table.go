package cli

import (
	"slices"
	"strings"
)

const (
	gutter = 2
	// leastText is the minimum width of a free-text column.
	leastText = 24
)

// column describes one column of a table.
type column struct {
	// over and head are the two lines of its title.
	over, head string
	right      bool
	// text lets the last column be cut at the edge of the terminal.
	text bool
	// spare columns are left out when the terminal is narrow, the highest first.
	spare int
}

// row has a cell for each column, and may have a warning to go below them.
type row struct {
	cells []string
	note  string
}

func cells(texts ...string) row { return row{cells: texts} }

// table writes rows in aligned columns.
func (s *screen) table(cols []column, rows []row) {
	var over, head row
	for _, c := range cols {
		over.cells, head.cells = append(over.cells, c.over), append(head.cells, c.head)
	}
	rows = append([]row{over, head}, rows...)
	widths := s.fit(cols, rows)
	for n, r := range rows {
		var line strings.Builder
		for i, cell := range r.cells {
			if widths[i] == 0 {
				continue
			}
			cell, st := clip(escape(cell), widths[i]), plain
			if n < 2 || cell == "0" || cell == none {
				st = soft
			}
			before, after := "", strings.Repeat(" ", widths[i]-columns(cell))
			if cols[i].right {
				before, after = after, before
			}
			line.WriteString(before + s.paint(st, cell) + after + strings.Repeat(" ", gutter))
		}
		if text := strings.TrimRight(line.String(), " "); text != "" {
			s.write(text + "\n")
		}
		if r.note != "" {
			s.say(warn, "  ! %s", r.note)
		}
	}
}

// fit returns the width of each column, zero for one that is left out.
func (s *screen) fit(cols []column, rows []row) []int {
	widths, spare := make([]int, len(cols)), make([]int, len(cols))
	excess := -gutter - s.width
	for i, c := range cols {
		for _, r := range rows {
			widths[i] = max(widths[i], columns(escape(r.cells[i])))
		}
		spare[i] = c.spare
		excess += widths[i] + gutter
	}
	if s.width == 0 {
		return widths
	}
	last, slack := len(cols)-1, 0
	if cols[last].text {
		slack = max(widths[last]-leastText, 0)
	}
	for excess > slack && slices.Max(spare) > 0 {
		i := slices.Index(spare, slices.Max(spare))
		excess -= widths[i] + gutter
		widths[i], spare[i] = 0, 0
	}
	widths[last] -= min(max(excess, 0), slack)
	return widths
}

// facts writes labels with their values, and leaves out those without one.
func (s *screen) facts(rows ...row) {
	s.table(make([]column, 2), slices.DeleteFunc(rows, func(r row) bool { return r.cells[1] == "" }))
}
