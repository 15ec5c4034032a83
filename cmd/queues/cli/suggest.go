package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/alecthomas/kong"
)

// parserOfAllCommands is slow to build. Its model is only read.
var parserOfAllCommands = sync.OnceValues(func() (*kong.Kong, error) { return newParser(&commands{}) })

// explainMistake turns the parser's error for an unknown or missing command, flag or argument into
// a message with a suggestion. It returns other errors, such as an invalid value, unchanged.
func explainMistake(err error, args []string) error {
	wrong, ok := errors.AsType[*kong.ParseError](err)
	if !ok || wrong.Context == nil {
		return err
	}

	// The parser that failed may know only one command.
	all, buildErr := parserOfAllCommands()
	if buildErr != nil {
		return buildErr
	}

	program := all.Model.Node
	command, rest := findCommand(program, args)
	help := fmt.Sprintf("run %q for help", strings.TrimSpace("queues help "+command.Path()))
	if len(command.Children) > 0 {
		switch {
		case len(rest) > 0 && !strings.HasPrefix(rest[0], "-"):
			unknown := strings.TrimSpace(command.Path() + " " + rest[0])
			return fmt.Errorf("unknown command %q%s\n%s", unknown, didYouMean(suggestCommands(command, rest)...), help)
		case command == program:
			return fmt.Errorf("the command must come before its flags\n%s", help)
		case command.DefaultCmd == nil:
			return fmt.Errorf("%q needs a subcommand: %s\n%s", command.Path(), strings.Join(subcommandNames(command), ", "), help)
		}
		command = command.DefaultCmd
	}

	text := err.Error()
	switch {
	case strings.HasPrefix(text, "unknown flag "):
		flag, _, _ := strings.Cut(strings.TrimPrefix(text, "unknown flag "), ",")
		text = "unknown flag " + flag + didYouMean(suggestFlags(command, strings.TrimLeft(flag, "-"))...)
		if command.Name == "send" && flag == "--file" {
			text = "unknown flag --file; to send a file as the message body, run: queues send QUEUE < FILE\n" +
				"to send the messages in an export, use --from FILE"
		}
	case strings.HasPrefix(text, `expected "`):
		text = "missing argument " + strings.Trim(strings.TrimPrefix(text, "expected "), `"`)
	case strings.Contains(text, ": expected value value "):
		// The parser calls every type with an UnmarshalText method "value".
		flag, _, _ := strings.Cut(text, ":")
		text = flag + " needs a value"
	case strings.HasPrefix(text, "unexpected argument") && len(args) > 1:
		// The noun and the verb may be swapped, as in "queues create topic events".
		if swapped, unused := findCommand(program, []string{args[1], args[0]}); len(unused) == 0 {
			text += didYouMean(swapped.Path())
		}
	case wrong.Context.Error == nil && !strings.HasPrefix(text, "missing"):
		return err
	}

	return fmt.Errorf("%s\nusage: queues %s\n%s", text, command.Summary(), help)
}

// findCommand follows command names and aliases down from parent, and returns the last command
// that it finds with the remaining words.
func findCommand(parent *kong.Node, words []string) (command *kong.Node, rest []string) {
	if len(words) == 0 || words[0] == "" {
		return parent, words
	}
	for _, child := range parent.Children {
		if child.Name == words[0] || slices.Contains(aliases[child.Name], words[0]) {
			return findCommand(child, words[1:])
		}
	}
	return parent, words
}

// verbSynonyms maps other tools' verbs to ours.
var verbSynonyms = map[string]string{
	"new":      "create",
	"remove":   "delete",
	"set":      "update",
	"get":      "show",
	"describe": "show",
	"info":     "show",
}

// suggestCommands returns the commands that the user may have meant by words, of which the first
// is not a subcommand of parent.
func suggestCommands(parent *kong.Node, words []string) []string {
	word := words[0]
	if parent.Parent == nil && strings.TrimSuffix(word, "s") == "queue" { // queue commands need no noun
		command, _ := findCommand(parent, words[1:])
		return []string{cmp.Or(command.Path(), "list")}
	}

	matchesByPriority := []func(*kong.Node) bool{
		func(c *kong.Node) bool { return c.Parent == parent && hasSynonym(c, word) },
		func(c *kong.Node) bool {
			return c.Name == word || slices.Contains(aliases[c.Name], word) || hasSynonym(c, word)
		},
		func(c *kong.Node) bool { return c.Parent == parent && isSimilar(word, c.Name) },
	}

	for _, matches := range matchesByPriority {
		var paths []string
		for _, command := range allCommands(parent) {
			if word != "" && matches(command) {
				paths = append(paths, command.Path())
			}
		}
		if len(paths) > 0 {
			return paths
		}
	}

	// The verb may be missing, as in "queues topic events" or "queues backup today.db".
	switch {
	case parent.Name == "backup" && strings.ContainsAny(word, "./"):
		return []string{"backup create " + word}
	case parent.Parent != nil && len(words) == 1 && slices.Contains(subcommandNames(parent), "show"):
		return []string{parent.Path() + " show " + word}
	}
	return nil
}

func hasSynonym(command *kong.Node, word string) bool {
	return verbSynonyms[word] == command.Name || slices.Contains(strings.Fields(command.Tag.Get("suggest")), word)
}

// flagSynonyms maps likely guesses to the flags that have those meanings.
var flagSynonyms = map[string][]string{
	"admin":        {"server"},
	"confirm":      {"yes"},
	"depth":        {"metric"},
	"endpoint":     {"url", "server"},
	"endpoint-url": {"server"},
	"file":         {"config", "from"},
	"force":        {"yes"},
	"from":         {"source", "data"},
	"max-memory":   {"max-request-memory"},
	"output":       {"json"},
	"queues":       {"config", "queue"},
	"read-only":    {"role"},
	"server":       {"admin"},
	"threshold":    {"above", "below"},
	"to":           {"url", "store"},
}

// suggestFlags returns the flags of a command that the user may have meant by an unknown name.
func suggestFlags(command *kong.Node, name string) []string {
	var synonyms, similar []string
	for _, flag := range slices.Concat(command.AllFlags(true)...) {
		if slices.Contains(flagSynonyms[name], flag.Name) {
			synonyms = append(synonyms, "--"+flag.Name)
		} else if isSimilar(name, flag.Name) {
			similar = append(similar, "--"+flag.Name)
		}
	}

	if len(synonyms) > 0 {
		return synonyms
	}
	return similar
}

// isSimilar reports whether typed is a part, an extension or a misspelling of name.
func isSimilar(typed, name string) bool {
	const minLength = 3 // shorter words resemble too many names
	if len(typed) < minLength {
		return false
	}
	overlaps := strings.Contains("-"+name, "-"+typed) || strings.HasSuffix(typed, "-"+name)
	return overlaps || editDistance(typed, name) <= min(2, len(typed)/2)
}

// editDistance returns the Levenshtein distance between a and b, in bytes.
func editDistance(a, b string) int {
	previous := make([]int, len(b)+1)
	for j := range previous {
		previous[j] = j
	}

	for i := range len(a) {
		row := []int{i + 1}
		for j := range len(b) {
			substitution := previous[j]
			if a[i] != b[j] {
				substitution++
			}
			row = append(row, min(substitution, previous[j+1]+1, row[j]+1))
		}
		previous = row
	}
	return previous[len(b)]
}

// didYouMean formats suggestions for the end of an error message. It returns "" if there are none.
func didYouMean(suggestions ...string) string {
	if len(suggestions) == 0 {
		return ""
	}
	var quoted []string
	for _, suggestion := range suggestions {
		quoted = append(quoted, strconv.Quote(suggestion))
	}
	return "; did you mean " + strings.Join(quoted, " or ") + "?"
}
