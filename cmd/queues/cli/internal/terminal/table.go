package terminal

import (
	"slices"
	"strings"
)

const (
	gutter = 2
	// MinTextWidth is the minimum width of a free-text column.
	MinTextWidth = 24
)

// Column describes one column of a table.
type Column struct {
	// Above and Title are the two lines of its heading.
	Above string
	Title string
	// Right aligns the cells to the right.
	Right bool
	// FreeText lets the last column be cut at the edge of the terminal.
	FreeText bool
	// Optional columns are left out when the terminal is narrow, the highest number first.
	Optional int
}

// Row has a cell for each column, and may have a warning to go below them.
type Row struct {
	Cells   []string
	Warning string
}

// Cells returns a table row with the given cell texts and no warning.
func Cells(texts ...string) Row { return Row{Cells: texts} }

// Table writes rows in aligned columns.
func (s *Screen) Table(cols []Column, rows []Row) {
	var over, head Row
	for _, c := range cols {
		over.Cells = append(over.Cells, c.Above)
		head.Cells = append(head.Cells, c.Title)
	}
	rows = append([]Row{over, head}, rows...)

	widths := s.fit(cols, rows)
	for n, r := range rows {
		var line strings.Builder
		for i, cell := range r.Cells {
			if widths[i] == 0 {
				continue
			}

			cell := Clip(Escape(cell), widths[i])
			st := Plain
			if n < 2 || cell == "0" || cell == None {
				st = Dim
			}

			before := ""
			after := strings.Repeat(" ", widths[i]-Width(cell))
			if cols[i].Right {
				before, after = after, before
			}
			line.WriteString(before + s.Paint(st, cell) + after + strings.Repeat(" ", gutter))
		}

		if text := strings.TrimRight(line.String(), " "); text != "" {
			s.Write(text + "\n")
		}
		if r.Warning != "" {
			s.Say(Warn, "  ! %s", r.Warning)
		}
	}
}

// fit returns the width of each column, zero for one that is left out.
func (s *Screen) fit(cols []Column, rows []Row) []int {
	widths := make([]int, len(cols))
	spare := make([]int, len(cols))
	excess := -gutter - s.width
	for i, c := range cols {
		for _, r := range rows {
			widths[i] = max(widths[i], Width(Escape(r.Cells[i])))
		}
		spare[i] = c.Optional
		excess += widths[i] + gutter
	}
	if s.width == 0 {
		return widths
	}

	last := len(cols) - 1
	slack := 0
	if cols[last].FreeText {
		slack = max(widths[last]-MinTextWidth, 0)
	}

	for excess > slack && slices.Max(spare) > 0 {
		i := slices.Index(spare, slices.Max(spare))
		excess -= widths[i] + gutter
		widths[i] = 0
		spare[i] = 0
	}
	widths[last] -= min(max(excess, 0), slack)
	return widths
}

// Fields writes labels with their values, and leaves out those without one.
func (s *Screen) Fields(rows ...Row) {
	s.Table(make([]Column, 2), slices.DeleteFunc(rows, func(r Row) bool { return r.Cells[1] == "" }))
}

// None marks a value that does not apply, as opposed to zero.
const None = "–"
