package engine

import "unicode/utf8"

// textCheck finds out, piece by piece, whether SQS can carry a body: it must be UTF-8
// with only the characters of XML 1.0.
type textCheck struct {
	// open is the start of a character that the next piece completes.
	open    []byte
	invalid bool
}

func (c *textCheck) valid() bool { return !c.invalid && len(c.open) == 0 }

func (c *textCheck) add(piece []byte) {
	for len(c.open) > 0 && len(piece) > 0 {
		split := append(c.open, piece[0])
		c.open, piece = nil, piece[1:]
		c.add(split)
	}
	for i := 0; i < len(piece) && !c.invalid; {
		switch b := piece[i]; {
		case b < utf8.RuneSelf:
			c.invalid = b < ' ' && b != '\t' && b != '\n' && b != '\r'
			i++
		case !utf8.FullRune(piece[i:]):
			c.open = append([]byte(nil), piece[i:]...)
			return
		default:
			r, size := utf8.DecodeRune(piece[i:])
			c.invalid = size == 1 || r == 0xFFFE || r == 0xFFFF
			i += size
		}
	}
}
