package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"

	"queues/cmd/queues/cli/internal/terminal"
)

// printError prints an error in the same shape as the server's messages: as sentences, with each cause on
// its own line. The words after the command in args keep their case, because they may name a queue or a file.
//
// An indented line is printed unchanged and without the program's name, so that the user can copy a command or a
// statement from it.
func printError(w io.Writer, err error, args []string) {
	arguments := strings.Join(args[min(1, len(args)):], " ")
	names := strings.FieldsFunc(arguments, func(r rune) bool { return strings.ContainsRune(" :/=,", r) })
	for line := range strings.Lines(strings.Join(splitCauses(err), "\n")) {
		line = strings.ReplaceAll(strings.TrimSuffix(line, "\n"), "\t", "  ")
		if strings.HasPrefix(line, " ") {
			_, _ = fmt.Fprintln(w, terminal.Escape(line)) // nowhere to report an error
		} else {
			printLines(w, sentence(line, names))
		}
	}
}

// errorOfLines returns an error that is printed on several lines. A session escapes a line break inside an error's
// text, because the text may come from the server.
func errorOfLines(lines ...string) error {
	parts := make([]error, len(lines))
	for i, line := range lines {
		parts[i] = errors.New(line)
	}
	return errors.Join(parts...)
}

// splitCauses splits the text "what failed: why" of a wrapped error into its parts. A short label, such as
// "line 3" or a flag, stays with its cause. Joined errors are separate parts.
func splitCauses(err error) []string {
	const minClauseWords = 3
	text := err.Error()
	cause := errors.Unwrap(err)

	switch e := err.(type) { //nolint:errorlint // each error of the chain is visited in turn
	case *fs.PathError, *os.LinkError, *net.OpError: // "Open FILE" would read as an instruction
		return []string{"cannot " + text}
	case *url.Error: // our own errors name the server
		return splitCauses(e.Err)
	case interface{ Unwrap() []error }:
		all := e.Unwrap()
		if text == errors.Join(all...).Error() {
			var parts []string
			for _, one := range all {
				parts = append(parts, splitCauses(one)...)
			}
			return parts
		}
		cause = all[len(all)-1]
	}

	if cause == nil || !strings.HasSuffix(text, cause.Error()) {
		return []string{text}
	}

	context := strings.TrimSuffix(text, cause.Error())
	parts := splitCauses(cause)
	lastLine := context[strings.LastIndex(context, "\n")+1:]
	if strings.HasSuffix(context, ": ") && len(strings.Fields(lastLine)) >= minClauseWords {
		return slices.Insert(parts, 0, strings.TrimSuffix(context, ": "))
	}
	parts[0] = context + parts[0]
	return parts
}

var (
	// ordinaryWord matches the first word of a line, unless it is a path, a flag, an identifier or a label.
	ordinaryWord = regexp.MustCompile(`^([a-z]+)(?:[ ;]|,?$|, )`)
	// nameAsSubject matches a line such as "jobs is paused", whose first word may be a name from the server.
	nameAsSubject = regexp.MustCompile(`^\w+ (is|has|was|does|cannot|already|still|needs) `)
	// finishedLine matches a line that needs no period, because it ends in punctuation or the server's error code.
	finishedLine = regexp.MustCompile(`^$|[.?!:]$|[.?] \([\w ]+\)$`)
	// endsInCommand matches a line that ends in a command, or in a flag or variable with its value. A period would become part of the
	// copied text.
	endsInCommand = regexp.MustCompile(`\b(usage|run):? (queues|npm) [^"]*$| --[\w-]+ ('[^']*'|[^\s"]*[0-9A-Z/.=:][^\s")]*)$| [A-Z_]+=[^\s"]+$`)
)

// sentence ends a line with a period unless it ends in text to copy, and capitalizes it unless it begins with a name.
func sentence(line string, names []string) string {
	if word := ordinaryWord.FindStringSubmatch(line); word != nil {
		isPronoun := slices.Contains([]string{"it", "this", "that", "there", "nothing", "none"}, word[1])
		isName := word[1] == "queues" || slices.Contains(names, word[1]) || nameAsSubject.MatchString(line)
		if isPronoun || !isName {
			line = strings.ToUpper(line[:1]) + line[1:]
		}
	}

	if finishedLine.MatchString(line) || endsInCommand.MatchString(line) {
		return line
	}
	return line + "."
}
