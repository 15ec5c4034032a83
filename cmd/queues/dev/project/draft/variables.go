package draft

import (
	"errors"
	"io/fs"
	"os"
	"regexp"
	"strings"
)

// assignment matches a line of a .env file. Its value is in double quotes, in single quotes, or bare.
var assignment = regexp.MustCompile(`(?m)^[ \t]*(?:export[ \t]+)?([A-Za-z_][\w.]*)[ \t]*=[ \t]*(?:"([^"]*)"|'([^']*)'|(.*?)(?:[ \t]+#.*)?[ \t\r]*$)`)

// ReadVariables returns the variables in a .env file, or an empty map if the file does not exist. A value
// may refer to earlier variables in the file.
func (d *Draft) ReadVariables(path string) map[string]string {
	variables := map[string]string{}
	data, err := d.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, ErrWithheld) {
		d.Note(Place{File: path}, "skipped its variables: %v", err)
	}
	earlier := func(name string) string {
		name, fallback, _ := strings.Cut(name, ":-")
		value, isSet := variables[name]
		if !isSet || !d.Spend(Place{File: path}, len(value)) {
			return fallback
		}
		return value
	}
	for _, line := range assignment.FindAllStringSubmatch(string(data), -1) {
		variables[line[1]] = os.Expand(line[2]+line[4], earlier) + line[3]
	}
	return variables
}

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
