package docs

import (
	"path"
	"slices"
	"strings"

	"queues/cmd/queues/docs/markdown"
)

// Page is an entry of the index, README.md.
type Page struct {
	// Name is the file's name without its directory and extension. Names are unique across sections.
	Name string
	// Section is the heading above the page's link in the index, and Label is the text of that link.
	Section string
	Label   string
	// Keywords are additional search terms, taken from the link's title.
	Keywords []string

	source string
}

// Pages returns the pages in the order of the index. Links in the index's introduction do not count.
func Pages() (pages []Page) {
	section := ""
	for _, node := range markdown.Flatten(markdown.Parse(readme)) {
		if node.Tag == "h2" {
			section = node.PlainText()
		}
		if node.Tag != "a" || section == "" {
			continue
		}

		source, err := files.ReadFile(node.Href)
		if err != nil {
			continue // a link to something else
		}

		name := strings.TrimSuffix(path.Base(node.Href), ".md")
		if slices.ContainsFunc(pages, func(p Page) bool { return p.Name == name }) {
			continue // a second link to a page
		}
		pages = append(pages, Page{
			Name:     name,
			Section:  section,
			Label:    node.PlainText(),
			Keywords: strings.Fields(node.Title),
			source:   string(source),
		})
	}
	return pages
}

// Find returns the pages that best match a word or phrase. It tries names, then keywords, then
// parts of names, labels and finally headings. It ignores case, punctuation and a plural "s".
func Find(query string) []Page {
	query = normalize(query)
	equals := func(text string) bool { return normalize(text) == query }
	contains := func(text string) bool { return strings.Contains(normalize(text), query) }
	matchesByPriority := []func(Page) bool{
		func(p Page) bool { return equals(p.Name) },
		func(p Page) bool { return slices.ContainsFunc(p.Keywords, equals) },
		func(p Page) bool { return contains(p.Name) },
		func(p Page) bool { return contains(p.Label) },
		func(p Page) bool {
			return slices.ContainsFunc(markdown.Parse(p.source), func(n markdown.Node) bool { return n.ID != "" && contains(n.PlainText()) })
		},
	}

	for _, matches := range matchesByPriority {
		if found := slices.DeleteFunc(Pages(), func(p Page) bool { return !matches(p) }); len(found) > 0 {
			return found
		}
	}
	return nil
}

// normalize prepares text for searching. It lowercases the words, removes separators and a plural "s", and
// surrounds each word with spaces so that only whole words match as substrings.
func normalize(text string) string {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return strings.ContainsRune(" -,:()", r) })
	for i, word := range words {
		words[i] = strings.TrimSuffix(word, "s")
	}
	return " " + strings.Join(words, " ") + " "
}
