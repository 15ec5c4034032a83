// Package localstack reads the queues that LocalStack's init scripts would create.
//
// A library parses the shell and expands its words. This package follows the statements
// itself and does not link the library's interpreter, so it cannot start a program or
// write a file. The result of a skipped command is unknown, and so is everything
// computed from it.
package localstack

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"runtime"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"queues/compat/queuefile/importer/draft"
)

const maxScriptBytes = 256 << 10

// shallowReader stops the parser before it overflows the stack, which would end the
// process. The parser has no limit of its own, but it reads as it descends.
type shallowReader struct{ io.Reader }

func (r shallowReader) Read(p []byte) (int, error) {
	const (
		maxFrames = 10000
		chunk     = 1024
	)
	if _, _, _, tooDeep := runtime.Caller(maxFrames); tooDeep {
		return 0, errors.New("it nests too deeply")
	}
	return r.Reader.Read(p[:min(len(p), chunk)])
}

// unknown stands for text that only running the script would reveal. No shell word holds a NUL.
const unknown = "\x00"

func known(text string) bool { return !strings.Contains(text, unknown) }

type status int

const (
	succeeded status = iota
	failed
	undecided
)

func statusOf(ok bool) status {
	if ok {
		return succeeded
	}
	return failed
}

func (s status) not() status {
	if s == undecided {
		return s
	}
	return statusOf(s == failed)
}

// shell is the state of a script.
type shell struct {
	*draft.Draft
	at        draft.Place
	variables map[string]expand.Variable
	shadowed  map[string]expand.Variable // restored when the current function returns
	functions map[string]function
	written   map[string]*strings.Builder // files, by name
	args      []string
	stdin     string
	stdout    *strings.Builder // nil if nothing reads it
	last      status
	jump      string // a pending break, continue, return or exit
	tainted   bool   // the current word used an unknown value

	configuredRegion string // by aws configure set
}

type function struct {
	file string
	body *syntax.Stmt
}

func newShell(d *draft.Draft, path string) *shell {
	return &shell{
		Draft: d, at: draft.Place{File: path}, stdin: unknown,
		variables: map[string]expand.Variable{}, functions: map[string]function{}, written: map[string]*strings.Builder{},
	}
}

// Read adds the queues of a script to d.
func Read(d *draft.Draft, path string, data []byte) {
	s := newShell(d, path)
	defer s.recoverExpansion()
	s.script(path, data)
}

// recoverExpansion turns a panic into an error. The library panics on expansions that it
// does not implement.
func (s *shell) recoverExpansion() {
	if reason := recover(); reason != nil {
		s.Fail(s.at, "cannot read this line: %v", reason)
	}
}

func (s *shell) script(path string, data []byte) status {
	s.at = draft.Place{File: path}
	if len(data) > maxScriptBytes || !s.Spend(s.at, len(data)) {
		s.Fail(s.at, "the script is larger than %d KiB", maxScriptBytes>>10)
		return failed
	}
	file, err := syntax.NewParser().Parse(shallowReader{bytes.NewReader(data)}, "")
	if e, ok := errors.AsType[syntax.ParseError](err); ok {
		s.at.Line = int(e.Pos.Line())
		err = errors.New(e.Text)
	}
	if err != nil {
		s.Fail(s.at, "not a valid shell script: %v", err)
		return failed
	}
	return s.list(file.Stmts)
}

func (s *shell) list(statements []*syntax.Stmt) (result status) {
	for _, statement := range statements {
		if s.jump != "" {
			break
		}
		result = s.statement(statement)
	}
	return result
}

func (s *shell) statement(statement *syntax.Stmt) status {
	at := s.at
	stdin := s.stdin
	stdout := s.stdout
	s.at.Line = int(statement.Pos().Line())
	defer s.Leave()
	if !s.Enter(s.at) {
		s.jump = "exit"
		return undecided
	}
	for _, r := range statement.Redirs {
		s.redirect(r)
	}
	s.last = s.command(statement.Cmd)
	if statement.Negated {
		s.last = s.last.not()
	}
	s.at = at
	s.stdin = stdin
	s.stdout = stdout
	return s.last
}

func (s *shell) redirect(r *syntax.Redirect) {
	switch {
	case r.N != nil && r.N.Value == "2":
	case r.Hdoc != nil && (r.Word.Lit() == "" || r.Word.Lit()[0] == '\\'): // a quoted delimiter turns expansion off
		s.stdin = r.Hdoc.Lit()
	case r.Hdoc != nil:
		s.stdin = s.expand(r.Hdoc, expand.Document)
	case r.Op == syntax.WordHdoc:
		s.stdin = s.literal(r.Word) + "\n"
	case r.Op == syntax.RdrIn:
		s.stdin = s.file(s.literal(r.Word))
	case r.Op == syntax.DplOut || r.Word.Lit() == "/dev/null":
		s.stdout = nil
	case r.Op == syntax.RdrOut || r.Op == syntax.AppOut:
		// Scripts write attributes to a file and pass that on, so keep it in memory.
		name := s.literal(r.Word)
		if r.Op == syntax.RdrOut || s.written[name] == nil {
			s.written[name] = &strings.Builder{}
		}
		s.stdout = s.written[name]
		s.Note(s.at, "no file is written: only this script sees the output")
	default:
		s.stdin = unknown
		s.stdout = nil
		s.Note(s.at, "skipped the redirection %s", r.Op)
	}
}

func (s *shell) command(command syntax.Command) (result status) {
	switch c := command.(type) {
	case nil: // $(< file)
		s.print(s.stdin)
	case *syntax.CallExpr:
		return s.call(c)
	case *syntax.DeclClause:
		s.declare(c)
	case *syntax.FuncDecl:
		s.functions[c.Name.Value] = function{s.at.File, c.Body}
	case *syntax.Block:
		return s.list(c.Stmts)
	case *syntax.Subshell:
		s.print(s.subshell(s.stdin, c.Stmts...))
		return s.last
	case *syntax.BinaryCmd:
		return s.binary(c)
	case *syntax.IfClause:
		return s.branch(c)
	case *syntax.ForClause:
		return s.loop(c)
	case *syntax.CaseClause:
		return s.choose(c)
	case *syntax.TestClause:
		return s.testClause(c.X)
	case *syntax.WhileClause:
		return s.skipAll(c, "while and until loops are not read")
	default:
		return s.skipAll(c, "this kind of statement is not read")
	}
	return succeeded
}

// subshell returns the output of statements, and undoes their assignments.
func (s *shell) subshell(stdin string, statements ...*syntax.Stmt) string {
	const variableBytes = 16
	if !s.Spend(s.at, variableBytes*len(s.variables)) {
		return unknown
	}
	sub := *s
	sub.variables = maps.Clone(s.variables)
	sub.shadowed = nil
	sub.stdin = stdin
	sub.stdout = &strings.Builder{}
	s.last = sub.list(statements)
	return sub.stdout.String()
}

func (s *shell) binary(c *syntax.BinaryCmd) status {
	if c.Op == syntax.Pipe || c.Op == syntax.PipeAll {
		s.print(s.subshell(s.subshell(s.stdin, c.X), c.Y))
		return s.last
	}
	left := s.statement(c.X)
	switch {
	case left == undecided:
		return s.skipAll(c.Y, "the part after "+c.Op.String()+" depends on an unknown result")
	case s.jump == "" && (left == succeeded) == (c.Op == syntax.AndStmt):
		return s.statement(c.Y)
	default:
		return left
	}
}

func (s *shell) branch(c *syntax.IfClause) status {
	for ; c != nil; c = c.Else {
		switch s.list(c.Cond) {
		case succeeded:
			return s.list(c.Then)
		case undecided:
			return s.skipAll(c, "the condition is unknown")
		}
	}
	return succeeded
}

func (s *shell) loop(c *syntax.ForClause) (result status) {
	over, ok := c.Loop.(*syntax.WordIter)
	if !ok || c.Select {
		return s.skipAll(c, "only loops over words are read")
	}
	items := s.args
	if over.InPos.IsValid() {
		items = s.fields(over.Items...)
	}
	if !known(strings.Join(items, "")) {
		return s.skipAll(c, "the loop's items are unknown")
	}
	for _, item := range items {
		s.variables[over.Name.Value] = text(item)
		result = s.list(c.Do)
		s.land("continue")
		if s.jump != "" {
			break
		}
	}
	s.land("break")
	return result
}

// land ends a pending jump of one kind.
func (s *shell) land(kind string) {
	if s.jump == kind {
		s.jump = ""
	}
}

func (s *shell) print(output string) {
	if s.stdout != nil && s.Spend(s.at, len(output)) {
		s.stdout.WriteString(output)
	}
}

// skip notes the current command. Callers leave out its arguments, which may be secret.
func (s *shell) skip(format string, args ...any) status {
	s.Note(s.at, "skipped "+format, args...)
	s.print(unknown)
	return undecided
}

// skipAll skips a compound statement, and forgets the variables that it might set.
func (s *shell) skipAll(n syntax.Node, reason string) status {
	syntax.Walk(n, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Assign:
			if n.Name != nil {
				s.variables[n.Name.Value] = text(unknown)
			}
		case *syntax.UnaryArithm:
			s.forget(n.X)
		case *syntax.BinaryArithm:
			s.forget(n.X)
		}
		return s.Spend(s.at, 0)
	})
	return s.skip("through line %d: %s", n.End().Line(), reason)
}

func (s *shell) forget(operand syntax.ArithmExpr) {
	if word, ok := operand.(*syntax.Word); ok && syntax.ValidName(word.Lit()) {
		s.variables[word.Lit()] = text(unknown)
	}
}
