package draft

import (
	"cmp"
	"errors"
	"io/fs"
	"regexp"
	"strings"
)

// A .env file gets the values that dotenv gives it, because Serverless uses that library. Versions 16 to 18 agree.
// The Go libraries for .env files follow the shell instead, and differ on quotes, comments, escapes and references.

var (
	assignmentStart = regexp.MustCompile(`^[ \t]*(?:export[ \t]+)?([\w.-]+)(?:[ \t]*=|:[ \t])`)
	// quotedValue may span lines. Only a comment may follow it, or else the quotes belong to a bare value.
	quotedValue = regexp.MustCompile(`^\s*(` + inQuotes(`"`) + `|` + inQuotes(`'`) + `|` + inQuotes("`") + `)[ \t]*(?:#.*)?(?:\n|$)`)
	reference   = regexp.MustCompile(`^\$\{?(\w+)(?::-([^}\\]*))?\}?`)

	lineEndings = strings.NewReplacer("\r\n", "\n", "\r", "\n")
	lineEscapes = strings.NewReplacer(`\n`, "\n", `\r`, "\r")
)

func inQuotes(quote string) string { return quote + `(?:\\` + quote + `|[^` + quote + `])*` + quote }

// assignment is a variable of a .env file, whose references are not expanded yet.
type assignment struct {
	at    Place
	name  string
	value string
}

// ReadVariables returns the variables of a .env file, or nil if the file does not exist. If expands is true, a value
// may refer to the environment and to the file's other variables, as with dotenv-expand 10.
func (d *Draft) ReadVariables(path string, expands bool) map[string]string {
	data, err := d.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, ErrWithheld) {
		return nil
	}
	if err != nil {
		d.Note(Place{File: path}, "skipped its variables: %v", err)
		return map[string]string{}
	}

	written := map[string]string{}
	assignments := d.parseAssignments(path, lineEndings.Replace(string(data)))
	for _, a := range assignments {
		written[a.name] = a.value
	}
	if !expands {
		return written
	}

	expanded := map[string]string{}
	for _, a := range assignments {
		if a.value == written[a.name] { // the last assignment wins
			expanded[a.name] = d.expandReferences(a, written)
		}
	}
	return expanded
}

func (d *Draft) parseAssignments(path, text string) (all []assignment) {
	for at := (Place{File: path, Line: 1}); text != ""; {
		line, rest, _ := strings.Cut(text, "\n")
		if start := assignmentStart.FindStringSubmatch(line); start != nil {
			var value string
			value, rest = cutValue(text[len(start[0]):])
			all = append(all, assignment{at: at, name: start[1], value: unquote(value)})
		} else if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			d.Note(at, "skipped this line, as Serverless does, because it is not NAME=VALUE")
		}

		at.Line += strings.Count(text[:len(text)-len(rest)], "\n")
		text = rest
	}
	return all
}

// cutValue splits the text after an equals sign into the value, with its quotes, and the following lines.
func cutValue(text string) (value, rest string) {
	if quoted := quotedValue.FindStringSubmatch(text); quoted != nil {
		return quoted[1], text[len(quoted[0]):]
	}

	line, rest, _ := strings.Cut(text, "\n")
	value, _, _ = strings.Cut(line, "#")
	return strings.TrimSpace(value), rest
}

// unquote removes the outer quotes of a value. The only escapes are \n and \r, after a double quote.
func unquote(value string) string {
	if strings.HasPrefix(value, `"`) {
		value = lineEscapes.Replace(value)
	}
	if len(value) >= 2 && strings.ContainsAny(value[:1], "\"'`") && value[len(value)-1] == value[0] {
		return value[1 : len(value)-1]
	}
	return value
}

// expandReferences replaces $NAME, ${NAME} and ${NAME:-default} in a value, whatever its quotes were. It works from
// the right, so that a default can contain a reference, and stops at a dollar sign that no name follows.
func (d *Draft) expandReferences(a assignment, known map[string]string) string {
	const maxReferences = 1000

	text := a.value
	for range maxReferences {
		match := reference.FindStringSubmatch(fromLastDollar(text))
		if match == nil {
			return strings.ReplaceAll(text, `\$`, "$")
		}

		written, name, fallback := match[0], match[1], match[2]
		value, isSet := d.LookupEnv(name)
		if !isSet {
			value, isSet = known[name]
		}
		if !d.Spend(a.at, len(text)+len(value)) {
			return ""
		}

		if !isSet && !strings.Contains(written, ":-") {
			what := "the variable after its $" // without braces, the name may be a part of a password
			if written == "${"+name+"}" {
				what = written
			}
			d.Note(a.at, `%s is incomplete, because %s has no value: set it in the file, or in your shell with --trust, `+
				`or write \$ for a literal $`, a.name, what)
		}
		text = strings.Replace(text, written, cmp.Or(value, fallback), 1)
	}

	d.Note(a.at, "%s is empty, because its references form a cycle", a.name)
	return ""
}

// fromLastDollar returns the end of text that begins with its last unescaped dollar sign, or "" if there is none.
func fromLastDollar(text string) string {
	for i := len(text) - 1; i >= 0; i-- {
		if text[i] == '$' && (i == 0 || text[i-1] != '\\') {
			return text[i:]
		}
	}
	return ""
}
