package localstack

import (
	"cmp"
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

func (s *shell) call(c *syntax.CallExpr) status {
	args := s.fields(c.Args...)
	scope := map[string]expand.Variable{}
	for _, a := range c.Assigns {
		s.save(scope, a.Name.Value)
		s.assign(a)
	}
	if len(args) == 0 {
		return s.assigned(c)
	}
	defer s.restore(scope)
	f, ok := s.functions[args[0]]
	if !ok {
		return s.builtin(path.Base(args[0]), args[1:])
	}
	outerArgs := s.args
	outerScope := s.shadowed
	s.args = args[1:]
	s.shadowed = scope
	s.at.File = f.file
	result := s.statement(f.body)
	s.args = outerArgs
	s.shadowed = outerScope
	s.land("return")
	return result
}

// assigned returns the status of bare assignments: that of their last command substitution.
func (s *shell) assigned(c *syntax.CallExpr) (result status) {
	syntax.Walk(c, func(n syntax.Node) bool {
		if _, ok := n.(*syntax.CmdSubst); ok {
			result = s.last
		}
		return true
	})
	return result
}

func (s *shell) builtin(name string, args []string) status {
	first := strings.Join(args[:min(1, len(args))], "")
	switch {
	case !known(name):
		return s.skip("a command whose name is unknown")
	case name == "aws" || name == "awslocal":
		return s.aws(args)
	case name == "set" && first == "--":
		s.args = args[1:]
	case slices.Contains([]string{":", "true", "set", "sleep", "wait"}, name):
	case (name == "echo" || name == "printf" && first != "-v") && s.stdout == nil:
	case name == "false":
		return failed
	case name == "exit", name == "return", (name == "break" || name == "continue") && first == "":
		s.jump = name
		if name == "exit" && first != "" && first != "0" {
			s.Note(s.at, "the script fails here: the rest is not read")
		}
		return statusOf(first == "" || first == "0")
	case name == "shift":
		return s.shift(cmp.Or(first, "1"))
	case name == "unset":
		for _, variable := range args {
			s.variables[variable] = expand.Variable{}
		}
	case name == "read":
		return s.read(args)
	case name == "[" && len(args) > 0:
		return test(args[:len(args)-1]...)
	case name == "test":
		return test(args...)
	case name == "source" || name == ".":
		if found, content := s.find(first); known(content) {
			defer s.land("return")
			return s.script(found, []byte(content))
		}
		return s.skip("source: the file cannot be read")
	default:
		return s.program(name, args)
	}
	return succeeded
}

// program imitates the simple uses of a text tool, and skips all else.
func (s *shell) program(name string, args []string) status {
	output := unknown
	switch name {
	case "grep":
		if result := s.grep(args); result != undecided {
			return result
		}
	case "tr":
		output = s.translate(args)
	default:
		output = s.output(name, args)
	}
	if !known(output) {
		return s.skip("%q: scripts are read, not run", name)
	}
	s.print(output)
	return succeeded
}

// namePattern matches the patterns that mean the same to grep and to Go.
var namePattern = regexp.MustCompile(`^[\w/"][\w/".-]{0,100}\$?$`)

// grep decides grep -q NAME.
func (s *shell) grep(args []string) status {
	if len(args) != 2 || args[0] != "-q" || !namePattern.MatchString(args[1]) || !known(s.stdin) || !s.Spend(s.at, len(s.stdin)) {
		return undecided
	}
	return statusOf(regexp.MustCompile("(?m)" + args[1]).MatchString(s.stdin))
}

// translate replaces or deletes one character, as in tr , '\n' and tr -d '"'.
func (s *shell) translate(args []string) string {
	if len(args) != 2 || !known(s.stdin+args[0]+args[1]) || !s.Spend(s.at, len(s.stdin)) {
		return unknown
	}
	escapes := strings.NewReplacer(`\n`, "\n", `\r`, "\r", `\t`, "\t")
	first := escapes.Replace(args[0])
	second := escapes.Replace(args[1])
	switch {
	case len(second) != 1:
	case first == "-d":
		return strings.ReplaceAll(s.stdin, second, "")
	case len(first) == 1:
		return strings.ReplaceAll(s.stdin, first, second)
	}
	return unknown
}

func (s *shell) shift(count string) status {
	n, err := strconv.Atoi(count)
	if err != nil || n < 0 || n > len(s.args) {
		return failed
	}
	s.args = s.args[n:]
	return succeeded
}

// read splits one line of input, as in IFS=, read -ra names <<< "$QUEUES".
func (s *shell) read(args []string) status {
	names := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return !syntax.ValidName(arg) })
	flags := strings.Join(args[:len(args)-len(names)], "")
	line := strings.TrimSuffix(s.stdin, "\n")
	for _, name := range names {
		s.variables[name] = text(unknown)
	}
	if len(names) == 0 || strings.Trim(flags, "-ra") != "" || strings.ContainsAny(line, "\n"+unknown) || !s.Spend(s.at, len(line)) {
		return s.skip("read: its input is not one known line")
	}
	config := &expand.Config{Env: s}
	raw := strings.Contains(flags, "r")
	if strings.Contains(flags, "a") {
		s.variables[names[0]] = array(expand.ReadFields(config, line, -1, raw))
		return succeeded
	}
	values := append(expand.ReadFields(config, line, len(names), raw), make([]string, len(names))...)
	for i, name := range names {
		s.variables[name] = text(values[i])
	}
	return succeeded
}

var widePadding = regexp.MustCompile(`%[-+ #]*\d{3}`)

// output returns what a simple text command would print.
func (s *shell) output(name string, args []string) string {
	line := strings.Join(args, " ")
	switch {
	case !known(line):
	case name == "echo" && !strings.HasPrefix(line, "-"):
		return line + "\n"
	case name == "echo" && args[0] == "-n":
		return strings.Join(args[1:], " ")
	case name == "printf" && len(args) > 0 && !widePadding.MatchString(args[0]):
		if output, used, err := expand.Format(&expand.Config{}, args[0], args[1:]); err == nil && used == len(args)-1 {
			return output
		}
	case name == "cat" && len(args) == 0:
		return s.stdin
	case name == "cat" && len(args) == 1:
		return s.file(line)
	case name == "dirname" && len(args) == 1:
		return path.Dir(line) + "\n"
	case name == "seq" && len(args) == 1:
		return s.sequence("1", args[0])
	case name == "seq" && len(args) == 2:
		return s.sequence(args[0], args[1])
	case name == "jq" && strings.HasPrefix(line, "-r .") && s.Spend(s.at, len(s.stdin)):
		var value any
		if json.Unmarshal([]byte(s.stdin), &value) == nil {
			return pick(value, strings.TrimPrefix(line, "-r .")) + "\n"
		}
	}
	return unknown
}

func (s *shell) sequence(first, last string) string {
	from, fromErr := strconv.Atoi(first)
	to, toErr := strconv.Atoi(last)
	if fromErr != nil || toErr != nil {
		return unknown
	}
	var lines strings.Builder
	for i := from; i <= to && s.Spend(s.at, 0); i++ {
		lines.WriteString(strconv.Itoa(i) + "\n")
	}
	return lines.String()
}

// pick returns the string at a dotted path of a JSON value.
func pick(value any, keys string) string {
	for key := range strings.SplitSeq(keys, ".") {
		object, _ := value.(map[string]any)
		value = object[key]
	}
	if found, ok := value.(string); ok {
		return found
	}
	return unknown
}

// find reads a file that the script names. Paths are often the container's, so it also
// looks beside the script.
func (s *shell) find(name string) (found, content string) {
	if w := s.written[name]; w != nil && known(name) && s.Spend(s.at, w.Len()) {
		return name, w.String()
	}
	for _, found = range []string{s.at.Beside(name), s.at.Beside(path.Base(name))} {
		if data, err := s.ReadFile(found); err == nil && s.Spend(s.at, len(data)) {
			return found, string(data)
		}
	}
	return "", unknown
}

func (s *shell) file(name string) string {
	_, content := s.find(name)
	return content
}
