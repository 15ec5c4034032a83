package main

import (
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"strings"
)

// retired maps private metaphors to the standard terms that replace them. A word that also
// has an honest use, such as "cut" or "window", does not belong here.
var retired = map[string]string{
	"bulletin":    "notification",
	"burial":      "dead-lettering",
	"buried":      "dead-lettered",
	"buries":      "dead-letters",
	"bury":        "dead-letter or tombstone",
	"burying":     "dead-lettering",
	"census":      "scan or tally",
	"copier":      "checkpointer, or what it copies",
	"door":        "API",
	"give way":    "allow eviction, or be evicted",
	"gives way":   "is evicted",
	"holdup":      "vacuum blocker",
	"pulse":       "heartbeat",
	"see through": "detach",
	"shelf":       "parked, or what it holds",
	"shelve":      "park",
	"shelved":     "parked",
}

// checkWords reports retired words in file names, identifiers and comments. It skips string
// literals, because stored formats and metrics keep their spelling.
func checkWords(files []source, report reporter) {
	check := func(at token.Pos, text string) {
		for _, word := range retiredIn(text) {
			report(at, "the word %q is retired: write %s", word, retired[word])
		}
	}
	for _, file := range files {
		check(file.Package, path.Base(file.path))
		for node := range ast.Preorder(file.File) {
			if name, ok := node.(*ast.Ident); ok {
				check(name.Pos(), name.Name)
			}
		}
		for _, group := range file.Comments {
			for _, comment := range group.List {
				check(comment.Pos(), comment.Text)
			}
		}
	}
}

// wordPattern finds "sqs", "Name" and "Of" in "sqsNameOf", and "Name" in "SQSName".
var wordPattern = regexp.MustCompile(`[A-Z]?[a-z]+`)

// retiredIn returns the retired words and pairs of words in text, in any case or number.
func retiredIn(text string) []string {
	var found []string
	previous := ""
	for _, word := range wordPattern.FindAllString(text, -1) {
		word = strings.ToLower(word)
		for _, form := range []string{word, strings.TrimSuffix(word, "s"), previous + " " + word} {
			if retired[form] != "" {
				found = append(found, form)
				break
			}
		}
		previous = word
	}
	return found
}
