package localstack

import (
	"regexp"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/pattern"
	"mvdan.cc/sh/v3/syntax"
)

// test compares texts and numbers. Tests of files stay undecided: they mean the container's.
func test(args ...string) status {
	switch {
	case !known(strings.Join(args, "")):
	case len(args) < 2:
		return statusOf(strings.Join(args, "") != "")
	case args[0] == "!":
		if args[1] != "!" {
			return test(args[1:]...).not()
		}
	case len(args) == 2 && (args[0] == "-z" || args[0] == "-n"):
		return statusOf((args[1] == "") == (args[0] == "-z"))
	case len(args) == 3 && (args[1] == "=" || args[1] == "==" || args[1] == "!="):
		return statusOf((args[0] == args[2]) != (args[1] == "!="))
	case len(args) == 3:
		a, errA := strconv.Atoi(args[0])
		b, errB := strconv.Atoi(args[2])
		holds, ok := map[string]bool{"-eq": a == b, "-ne": a != b, "-lt": a < b, "-le": a <= b, "-gt": a > b, "-ge": a >= b}[args[1]]
		if ok && errA == nil && errB == nil {
			return statusOf(holds)
		}
	}
	return undecided
}

// testClause evaluates [[ ... ]].
func (s *shell) testClause(expression syntax.TestExpr) status {
	switch e := expression.(type) {
	case *syntax.Word:
		return test(s.literal(e))
	case *syntax.ParenTest:
		return s.testClause(e.X)
	case *syntax.UnaryTest:
		if e.Op == syntax.TsNot {
			return s.testClause(e.X).not()
		}
		if word, ok := e.X.(*syntax.Word); ok {
			return test(e.Op.String(), s.literal(word))
		}
	case *syntax.BinaryTest:
		if e.Op != syntax.AndTest && e.Op != syntax.OrTest {
			return s.compare(e)
		}
		if left := s.testClause(e.X); left != statusOf(e.Op == syntax.AndTest) {
			return left
		}
		return s.testClause(e.Y)
	}
	return undecided
}

func (s *shell) compare(e *syntax.BinaryTest) status {
	x, _ := e.X.(*syntax.Word)
	y, _ := e.Y.(*syntax.Word)
	if !strings.HasSuffix(e.Op.String(), "=") {
		return test(s.literal(x), e.Op.String(), s.literal(y))
	}
	result := s.match(s.literal(x), y)
	if e.Op == syntax.TsNoMatch {
		return result.not()
	}
	return result
}

func (s *shell) match(value string, word *syntax.Word) status {
	glob := s.expand(word, expand.Pattern)
	source, err := pattern.Regexp(glob, pattern.EntireString)
	if err != nil || !known(value+glob) || !s.Spend(s.at, len(value)*len(glob)) {
		return undecided
	}
	matches, err := regexp.MatchString(source, value)
	if err != nil {
		return undecided
	}
	return statusOf(matches)
}

func (s *shell) choose(c *syntax.CaseClause) status {
	value := s.literal(c.Word)
	for _, item := range c.Items {
		for _, word := range item.Patterns {
			result := s.match(value, word)
			switch {
			case result == undecided || item.Op != syntax.Break:
				return s.skipAll(c, "the case is unknown")
			case result == succeeded:
				return s.list(item.Stmts)
			}
		}
	}
	return succeeded
}
