package localstack

import (
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// maxReplacement bounds how much ${name//a/b} can grow a value in one step.
const maxReplacement = 8

// maxBraces bounds the work of expanding {a,b} in one word.
const maxBraces = 16

func text(value string) expand.Variable {
	return expand.Variable{Set: true, Kind: expand.String, Str: value}
}

func array(items []string) expand.Variable {
	return expand.Variable{Set: true, Kind: expand.Indexed, List: append([]string{}, items...)}
}

// Get implements expand.Environ.
func (s *shell) Get(name string) expand.Variable {
	v := s.lookup(name)
	content := v.Str + strings.Join(v.List, " ")
	if !s.Spend(s.at, len(content)+16*len(v.List)) || !known(content) {
		s.tainted = true
		return text("")
	}
	return v
}

// Set implements expand.WriteEnviron, for ${name:=default}.
func (s *shell) Set(name string, v expand.Variable) error {
	if s.tainted {
		v = text(unknown)
	}
	s.variables[name] = v
	return nil
}

// Each implements expand.Environ. Scripts may not list the environment.
func (s *shell) Each(func(string, expand.Variable) bool) { s.tainted = true }

func (s *shell) lookup(name string) expand.Variable {
	if v, ok := s.variables[name]; ok {
		return v
	}
	i, _ := strconv.Atoi(name)
	switch {
	case i > 0 && i <= len(s.args):
		return text(s.args[i-1])
	case name == "0" || name == "BASH_SOURCE":
		return text(s.at.File)
	case name == "@" || name == "*":
		return array(s.args)
	case name == "#":
		return text(strconv.Itoa(len(s.args)))
	case name == "?" && s.last != undecided:
		return text(strconv.Itoa(int(s.last)))
	case name == "?" || name == "$" || name == "RANDOM" || strings.HasPrefix(name, "HOME "): // the last is ~user
		return text(unknown)
	}
	if value, ok := s.LookupEnv(name); ok {
		return text(value)
	}
	return expand.Variable{}
}

// prepare begins the expansion of a word. It returns nil if the word cannot be expanded.
func (s *shell) prepare(word *syntax.Word) *expand.Config {
	ok := s.Spend(s.at, int(word.End().Offset()-word.Pos().Offset()))
	syntax.Walk(word, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.CmdSubst:
			return false
		case *syntax.ProcSubst:
			ok = false
		case *syntax.ParamExp:
			if n.Repl != nil && n.Repl.All && n.Repl.With != nil {
				with := n.Repl.With.Lit()
				ok = ok && with != "" && len(with) <= maxReplacement
			}
			if n.Exp == nil && n.Param != nil && syntax.ValidName(n.Param.Value) && !s.lookup(n.Param.Value).IsSet() {
				s.Note(s.at, "$%s is not set: it is taken as empty", n.Param.Value)
			}
		}
		return ok
	})
	s.tainted = false
	if !ok {
		return nil
	}
	return &expand.Config{Env: s, CmdSubst: func(w io.Writer, c *syntax.CmdSubst) error {
		output := s.subshell(s.stdin, c.Stmts...)
		s.tainted = s.tainted || !known(output)
		_, err := io.WriteString(w, output)
		return err
	}}
}

func (s *shell) expand(word *syntax.Word, how func(*expand.Config, *syntax.Word) (string, error)) string {
	if word == nil {
		return ""
	}
	if config := s.prepare(word); config != nil {
		if value, err := how(config, word); err == nil && !s.tainted {
			return value
		}
	}
	return unknown
}

var escaped = regexp.MustCompile(`\\(.)`)

// literal expands a word without splitting it, as an assignment does.
func (s *shell) literal(word *syntax.Word) string {
	return s.expand(word, func(config *expand.Config, word *syntax.Word) (string, error) {
		// expand.Literal keeps the backslashes outside quotes, which the shell removes.
		parts := slices.Clone(word.Parts)
		for i, part := range parts {
			if bare, ok := part.(*syntax.Lit); ok {
				parts[i] = &syntax.SglQuoted{Value: escaped.ReplaceAllString(bare.Value, "$1")}
			}
		}
		return expand.Literal(config, &syntax.Word{Parts: parts})
	})
}

// fields expands and splits words. A word that cannot be expanded becomes one unknown field.
func (s *shell) fields(words ...*syntax.Word) (all []string) {
	for _, word := range words {
		config := s.prepare(word)
		start := len(all)
		s.tainted = config == nil || braces(word) > maxBraces
		if !s.tainted {
			for field, err := range expand.FieldsSeq(config, word) {
				if err != nil || !s.Spend(s.at, len(field)) {
					s.tainted = true
					break
				}
				all = append(all, field)
			}
		}
		if s.tainted {
			all = append(all[:start], unknown)
		}
	}
	return all
}

func braces(word *syntax.Word) (n int) {
	for _, part := range word.Parts {
		if bare, ok := part.(*syntax.Lit); ok {
			n += strings.Count(bare.Value, "{")
		}
	}
	return n
}

func (s *shell) assign(a *syntax.Assign) {
	var old expand.Variable
	if a.Append {
		old = s.lookup(a.Name.Value)
		s.Spend(s.at, len(old.Str)+16*len(old.List))
	}
	value := text(unknown)
	switch {
	case a.Index != nil || !known(old.Str):
	case a.Array == nil:
		value = text(old.Str + s.literal(a.Value))
	case !slices.ContainsFunc(a.Array.Elems, func(e *syntax.ArrayElem) bool { return e.Index != nil }):
		value = array(old.List)
		for _, e := range a.Array.Elems {
			value.List = append(value.List, s.fields(e.Value)...)
		}
	}
	s.variables[a.Name.Value] = value
}

func (s *shell) declare(c *syntax.DeclClause) {
	local := s.shadowed != nil && c.Variant.Value != "export" && c.Variant.Value != "readonly"
	opaque := false
	for _, a := range c.Args {
		if a.Name == nil {
			if flag := a.Value.Lit(); flag == "" || strings.Trim(flag, "-arx") != "" {
				opaque = true
				s.Note(s.at, "skipped %s: only plain variables and indexed arrays are read", c.Variant.Value)
			}
			continue
		}
		if local {
			s.save(s.shadowed, a.Name.Value)
		}
		if opaque {
			s.variables[a.Name.Value] = text(unknown)
		} else if !a.Naked || local {
			s.assign(a)
		}
	}
}

// save remembers the value that a variable has before its first change in a scope.
func (s *shell) save(scope map[string]expand.Variable, name string) {
	if _, saved := scope[name]; !saved {
		scope[name] = s.variables[name]
	}
}

func (s *shell) restore(scope map[string]expand.Variable) {
	for name, v := range scope {
		s.variables[name] = v
		if !v.IsSet() {
			delete(s.variables, name)
		}
	}
}
