// Package guide holds the guides that "queues guide" prints. Their pictures stay
// out of the binary.
package guide

import (
	"embed"
	"fmt"
	"regexp"
	"strings"
)

//go:embed *.md
var files embed.FS

var (
	picture = regexp.MustCompile(`(?m)^!\[.*\n\n?`)
	// crossLink matches a link to another guide.
	crossLink = regexp.MustCompile(`\[([^\[\]]+)\]\(([a-z-]+)\.md(?:#[^)]*)?\)`)
)

// Index returns the name and title of each guide, one per line.
func Index() (string, error) {
	entries, err := files.ReadDir(".")
	if err != nil {
		return "", err
	}
	var index strings.Builder
	for _, entry := range entries {
		text, err := files.ReadFile(entry.Name())
		if err != nil {
			return "", err
		}
		title, _, _ := strings.Cut(string(text), "\n")
		fmt.Fprintf(&index, "  %-16s %s\n", strings.TrimSuffix(entry.Name(), ".md"), strings.TrimPrefix(title, "# "))
	}
	return index.String(), nil
}

// Text returns a guide for a terminal, or false if none has that name. It drops
// pictures and turns links to other guides into commands.
func Text(name string) (string, bool) {
	text, err := files.ReadFile(name + ".md")
	if err != nil {
		return "", false
	}
	return crossLink.ReplaceAllString(picture.ReplaceAllString(string(text), ""), "$1 (queues guide $2)"), true
}
