// Command generate writes the reference pages for commands, configuration and metrics, and the list of stable names.
// Run it with "make generate".
//
// Each page has a template in this directory for its prose. The tables come from the command tree,
// the grammar of the configuration file and the definitions of the metrics.
package main

import (
	"embed"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"text/template"

	"queues/cmd/queues/cli"
)

//go:embed *.tmpl
var templates embed.FS

func main() {
	if err := write("reference"); err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		os.Exit(1)
	}
}

func write(dir string) error {
	pages, err := generate()
	if err != nil {
		return err
	}
	for name, text := range pages {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			return err
		}
	}

	names, err := stableNames()
	if err != nil {
		return err
	}
	return updateNames(filepath.Join(dir, namesFile), names)
}

// generate returns the text of each page by file name.
func generate() (map[string]string, error) {
	program, err := cli.Model()
	if err != nil {
		return nil, err
	}

	all, err := template.New("").Funcs(template.FuncMap{
		"commands":         commands,
		"commonFlags":      commonFlags,
		"serverFlags":      serverFlags,
		"commandVariables": commandVariables,
		"fileKeys":         fileKeys,
		"metrics":          serverMetrics,
	}).ParseFS(templates, "*.tmpl")
	if err != nil {
		return nil, err
	}

	blankLines := regexp.MustCompile(`\n{3,}`)
	pages := map[string]string{}
	for _, page := range all.Templates() {
		var text strings.Builder
		if err := page.Execute(&text, program); err != nil {
			return nil, err
		}

		title, body, _ := strings.Cut(strings.TrimSpace(text.String()), "\n")
		note := fmt.Sprintf(`<!-- Generated from the code and ../internal/generate/%s by "make generate". DO NOT EDIT. -->`, page.Name())
		pages[strings.TrimSuffix(page.Name(), ".tmpl")] = blankLines.ReplaceAllString(title+"\n\n"+note+"\n"+body+"\n", "\n\n")
	}

	return pages, nil
}

// table formats rows of Markdown. It returns "" if there are no rows.
func table(rows [][]string, titles ...string) string {
	if len(rows) == 0 {
		return ""
	}

	var out strings.Builder
	out.WriteString("| " + strings.Join(titles, " | ") + " |\n|" + strings.Repeat("---|", len(titles)) + "\n")
	for _, row := range rows {
		for _, cell := range row {
			out.WriteString("| " + strings.ReplaceAll(cell, "|", `\|`) + " ")
		}
		out.WriteString("|\n")
	}
	return out.String() + "\n"
}

// code formats names as a comma-separated list of code spans.
func code(names ...string) string { return "`" + strings.Join(names, "`, `") + "`" }

// markup matches a quoted command, a flag, an environment variable, or a character that is special in Markdown.
var markup = regexp.MustCompile(`"queues [^"]*"|--[a-z][a-z0-9-]*|\b[A-Z]+_[A-Z_]+\b|[*<\[\\~]`)

// prose converts a help text to Markdown.
func prose(help string) string {
	return markup.ReplaceAllStringFunc(help, func(match string) string {
		if len(match) == 1 {
			return `\` + match
		}
		return code(strings.Trim(match, `"`))
	})
}
