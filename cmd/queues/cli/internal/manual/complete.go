package manual

import (
	"embed"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

//go:embed scripts
var scripts embed.FS

// Script returns the completion script for bash, zsh or fish.
func Script(shell string) ([]byte, error) { return scripts.ReadFile("scripts/" + shell) }

// Complete returns the candidates for the last of the words after the program's name.
// A tab and a description may follow each. Without candidates the shell offers files.
func Complete(command *kong.Node, words []string) []string {
	if len(words) == 0 {
		words = []string{""}
	}
	before := words[:len(words)-1]
	current := words[len(words)-1]

	var pending *kong.Flag // waits for its value
	for _, word := range before {
		switch {
		case word == "--":
			return nil
		case word == "=": // bash splits --flag=value into three words
			continue
		case pending != nil:
			pending = nil
		default:
			pending = valueFlag(command, word)
			if i := slices.IndexFunc(command.Children, func(c *kong.Node) bool { return c.Name == word || slices.Contains(c.Aliases, word) }); i >= 0 {
				command = command.Children[i]
			}
		}
	}

	var found []string
	name, _, joined := strings.Cut(current, "=")
	switch {
	case pending != nil:
		found = choices("", pending.Value)
		current = strings.TrimPrefix(current, "=")
	case joined:
		if flag := valueFlag(command, name); flag != nil {
			found = choices(name+"=", flag.Value)
		}
	case strings.HasPrefix(current, "-"):
		for _, flag := range slices.Concat(command.AllFlags(true)...) {
			found = append(found, described("--"+flag.Name, flag.Help))
			if flag.Tag.Negatable != "" {
				found = append(found, described("--no-"+flag.Name, "Turn off --"+flag.Name))
			}
		}
	default:
		found = operands(command)
	}

	return slices.DeleteFunc(found, func(line string) bool { return !strings.HasPrefix(line, current) })
}

// operands lists the subcommands of a command, and the fixed values of its arguments.
func operands(command *kong.Node) (found []string) {
	for _, child := range command.Children {
		if !child.Hidden {
			found = append(found, described(child.Name, child.Help))
		}
	}
	for _, argument := range command.Positional {
		found = append(found, choices("", argument)...)
	}
	return found
}

// valueFlag returns the flag that a word names, if it takes a value.
func valueFlag(command *kong.Node, word string) *kong.Flag {
	for _, flag := range slices.Concat(command.AllFlags(false)...) {
		if !flag.IsBool() && (word == "--"+flag.Name || word == "-"+string(flag.Short)) {
			return flag
		}
	}
	return nil
}

func choices(prefix string, value *kong.Value) (found []string) {
	for _, choice := range value.EnumSlice() {
		if choice != "" {
			found = append(found, prefix+choice)
		}
	}
	return found
}

// described returns a completion candidate: word, a tab, and the first sentence of help.
func described(word, help string) string {
	sentence, _, _ := strings.Cut(strings.ReplaceAll(help, "\n", " "), ". ")
	return word + "\t" + strings.TrimSuffix(sentence, ".")
}
