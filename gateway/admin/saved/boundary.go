package saved

// Boundary finds the line breaks at which a file can be cut without splitting a JSON value. The zero value is at the
// start of a file.
type Boundary struct {
	depth    int
	inString bool
	escaped  bool
}

// After scans the next line, or the next piece of a long line, and reports whether the file can be cut after it.
func (b *Boundary) After(piece []byte) bool {
	for _, c := range piece {
		switch {
		case b.escaped:
			b.escaped = false
		case c == '"':
			b.inString = !b.inString
		case b.inString:
			b.escaped = c == '\\'
		case c == '{':
			b.depth++
		case c == '}':
			b.depth--
		}
	}

	// A string cannot span lines, so nothing that follows could repair it.
	endsLine := len(piece) > 0 && piece[len(piece)-1] == '\n'
	if endsLine && (b.depth <= 0 || b.inString) {
		*b = Boundary{}
		return true
	}
	return false
}
