package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"regexp"
	"strings"
)

// An excerpt finds names that no exported table or schema lists.
type excerpt struct {
	// kind starts each line. It may refer to a group of block, as in "$1".
	kind string
	// files is a glob from the root of the repository.
	files string
	// block, if set, is a regular expression for the parts of a file to search.
	block string
	// name is a regular expression whose first group is a name.
	name string
}

// leadingSpans matches the code spans in the first column of a Markdown table. It consumes the rest of the row
// after the last span.
const leadingSpans = "`(\\w+)`(?:, | \\|.*)"

var excerpts = []excerpt{
	{
		kind:  "alert",
		files: "cmd/queues/deploy/alerts.yml",
		name:  `- alert: (\w+)`,
	},
	{
		kind:  "notice",
		files: "engine/monitor/diagnose/*.go",
		name:  `\bCode = "(\w+)"`,
	},
	{
		kind:  "tag",
		files: "engine/*.go",
		name:  `= "(queues:[\w-]+)"`,
	},
	{
		kind:  "attribute",
		files: "engine/*.go",
		name:  `= "(queues\.\w+)"`,
	},
	{
		kind:  "json",
		files: "engine/*.go",
		name:  `\{"(queues[A-Z]\w+)":`,
	},
	{
		kind:  "permission",
		files: "engine/auth/policy/*.go",
		name:  `"(queue:\w+)"`,
	},
	{
		kind:  "role",
		files: "engine/auth/keyring/role.go",
		name:  `(?m)^\t"(\w+)": +\{`,
	},
	{
		kind:  "keys-file ($1)",
		files: "engine/auth/keyring/*.go",
		block: `\.Mapping\(\w+, "\w+ ([^"]+)",[^)]+`,
		name:  `"(\w+)"`,
	},
	{
		kind:  "encryption-keys-file ($1)",
		files: "engine/store/encryption/*.go",
		block: `\.Mapping\(\w+, "\w+ ([^"]+)",[^)]+`,
		name:  `"(\w+)"`,
	},
	{
		kind:  "variable",
		files: "cmd/queues/cli/*.go",
		name:  `Variable += "(QUEUES_\w+)"`,
	},
	{
		kind:  "variable",
		files: "cmd/queues/queuestest/node/queues.cjs",
		name:  `env\.(QUEUES_\w+)`,
	},
	{
		kind:  "path",
		files: "gateway/admin/*.go",
		name:  `"(/health/\w+|/metrics)"`,
	},
	{
		kind:  "path",
		files: "gateway/auth_endpoint_token.go",
		name:  `"(/t/)`,
	},
	{
		kind:  "log serving",
		files: "cmd/queues/server/*.go",
		block: `(?s)Info\("serving",.*?\n}`,
		name:  `\("(endpoint|admin|account|region)",`,
	},
	{
		kind:  "push header",
		files: "gateway/push/testdata/*.http",
		name:  `(?m)^((?:Queues|Webhook)-[\w-]+):`,
	},
	{
		kind:  "push type",
		files: "gateway/push/testdata/*.http",
		name:  `"type":"(queues\.\w+)"`,
	},
	{
		kind:  "alarm-type",
		files: "engine/monitor/alarm/*.go",
		name:  `\("(queues\.\w+)"`,
	},
	{
		kind:  "audit field",
		files: "cmd/queues/docs/*/*.md",
		block: "(?m)^\\| `principal` \\|.*(\\n\\|.*)+",
		name:  leadingSpans,
	},
	{
		kind:  "audit event",
		files: "cmd/queues/docs/*/*.md",
		block: "(?m)^\\| `request` \\| A sign-in.*(\\n\\|.*)+",
		name:  leadingSpans,
	},
	{
		kind:  "queue-handler",
		files: "cmd/queues/docs/*/*.md",
		name:  "`((?:message|batch|ctx|env\\.JOBS)\\.\\w+)\\(",
	},
	{
		kind:  "node",
		files: "cmd/queues/queuestest/node/queues.d.cts",
		name:  `(?m)^export \w+ (\w+)`,
	},
	{
		kind:  "node $1",
		files: "cmd/queues/queuestest/node/queues.d.cts",
		block: `(?s)export interface (\w+).*?\n}`,
		name:  `(?m)^  (?:readonly )?(\w+)`,
	},
	{
		kind:  "python $1",
		files: "cmd/queues/queuestest/python/*.py",
		block: `(?ms)^class ([A-Z]\w+).*?\n\n\n`,
		name:  `(?m)^ +(?:def |self\.)([a-z]\w*)`,
	},
	{
		kind:  "python fixture",
		files: "cmd/queues/queuestest/python/*.py",
		name:  `@pytest.fixture.*\s+def (\w+)`,
	},
}

func (s nameSet) addExcerpts() error {
	for _, e := range excerpts {
		sources, err := readSources(e.files)
		if err != nil {
			return err
		}

		block := regexp.MustCompile(cmp.Or(e.block, `(?s).+`))
		name := regexp.MustCompile(e.name)
		found := 0
		for _, text := range block.FindAllString(strings.Join(sources, "\n"), -1) {
			names := captures(name, text)
			s.add(block.ReplaceAllString(text, e.kind), names...)
			found += len(names)
		}

		if found == 0 {
			return fmt.Errorf("%s has no names of the kind %q; if they have moved, update names_sources.go", e.files, e.kind)
		}
	}
	return nil
}

// readSources returns the text of each file that matches glob, except for Go tests.
func readSources(glob string) ([]string, error) {
	files, err := fs.Glob(repository, glob)
	if err != nil {
		return nil, err
	}

	var sources []string
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		text, err := fs.ReadFile(repository, file)
		if err != nil {
			return nil, err
		}
		sources = append(sources, string(text))
	}
	return sources, nil
}

func (s nameSet) addGoPackages() error {
	for _, dir := range []string{"cmd/queues/queuestest", "gateway/push/verify"} {
		sources, err := readSources(dir + "/*.go")
		if err != nil {
			return err
		}

		for _, source := range sources {
			file, err := parser.ParseFile(token.NewFileSet(), dir, source, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			ast.FileExports(file)
			s.addDeclarations("go "+file.Name.Name, file)
		}
	}
	return nil
}

// addDeclarations adds the types, fields, functions, methods, constants and variables below root.
func (s nameSet) addDeclarations(prefix string, root ast.Node) {
	ast.Inspect(root, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncDecl:
			if node.Recv == nil {
				s.add(prefix, node.Name.Name)
			} else if receiver := typeName(node.Recv.List[0].Type); ast.IsExported(receiver) {
				s.add(prefix+" "+receiver, node.Name.Name)
			}
		case *ast.TypeSpec:
			s.add(prefix, node.Name.Name)
			s.addDeclarations(prefix+" "+node.Name.Name, node.Type)
		case *ast.ValueSpec:
			for _, name := range node.Names {
				s.add(prefix, name.Name)
			}
		case *ast.Field:
			if node.Names == nil {
				s.add(prefix, typeName(node.Type))
			}
			for _, name := range node.Names {
				s.add(prefix, name.Name)
			}
		default:
			return true
		}
		return false
	})
}

func typeName(expr ast.Expr) string { return strings.TrimPrefix(types.ExprString(expr), "*") }
