package draft

import (
	"os"
)

// CutAtBrace splits the text that follows a "${" around the matching closing brace. Braces may nest.
func CutAtBrace(text string) (inside, after string) {
	depth := 0
	for i, c := range text {
		switch {
		case c == '{':
			depth++
		case c == '}' && depth == 0:
			return text[:i], text[i+1:]
		case c == '}':
			depth--
		}
	}
	return text, ""
}

// IsDir reports whether path is a directory, following symbolic links.
func IsDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
