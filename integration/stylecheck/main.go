// Command stylecheck checks the rules of CONTRIBUTING.md's "Style" that golangci-lint
// does not know. It reads every Go file below the current folder, whatever its build tags,
// and prints each violation with its remedy. It needs no types, so it compiles nothing.
package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
)

func main() {
	findings, err := check(os.DirFS("."))
	if err != nil {
		fmt.Fprintln(os.Stderr, "stylecheck:", err)
		os.Exit(2)
	}
	for _, f := range findings {
		fmt.Println(f)
	}
	if len(findings) > 0 {
		os.Exit(1)
	}
}

// reporter records a violation. Its text says what to do.
type reporter func(at token.Pos, format string, args ...any)

// source is a parsed file, with its path from the root of the repository.
type source struct {
	*ast.File
	path  string
	lines *token.File
}

// rule checks the files of one package.
type rule func(files []source, report reporter)

var rules = []rule{checkHeaders, checkSemicolons, checkTuples, checkLiterals, checkMethods, checkWords}

// finding is one violation of a rule.
type finding struct {
	at   token.Position
	text string
}

func (f finding) String() string { return fmt.Sprintf("%s:%d: %s", f.at.Filename, f.at.Line, f.text) }

// check applies all rules to a tree. It returns the findings by file and line.
func check(tree fs.FS) ([]finding, error) {
	positions := token.NewFileSet()
	packages, err := parseTree(tree, positions)
	if err != nil {
		return nil, err
	}
	var findings []finding
	report := func(at token.Pos, format string, args ...any) {
		findings = append(findings, finding{at: positions.Position(at), text: fmt.Sprintf(format, args...)})
	}
	for _, files := range packages {
		for _, checkRule := range rules {
			checkRule(files, report)
		}
	}
	slices.SortStableFunc(findings, func(a, b finding) int {
		return cmp.Or(cmp.Compare(a.at.Filename, b.at.Filename), cmp.Compare(a.at.Offset, b.at.Offset))
	})
	return findings, nil
}

// packageID tells a package from its external tests, which share its folder.
type packageID struct{ folder, name string }

// parseTree parses the Go files that people write.
func parseTree(tree fs.FS, positions *token.FileSet) (map[packageID][]source, error) {
	packages := map[packageID][]source{}
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && isIgnored(entry.Name()) {
			return fs.SkipDir
		}
		if entry.IsDir() || path.Ext(name) != ".go" {
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(positions, name, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		if !ast.IsGenerated(file) {
			id := packageID{folder: path.Dir(name), name: file.Name.Name}
			packages[id] = append(packages[id], source{File: file, path: name, lines: positions.File(file.Package)})
		}
		return nil
	})
	return packages, err
}

func isIgnored(folder string) bool {
	hidden := folder != "." && strings.HasPrefix(folder, ".")
	return hidden || folder == "testdata" || folder == "node_modules"
}
