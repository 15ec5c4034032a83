package policy

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	iam "github.com/micahhausler/aws-iam-policy/policy"
)

// Statement is one statement of a policy.
type Statement struct {
	// Number is its place in the document, from 1.
	Number int
	// Sid is its label, if it has one.
	Sid string
	// Deny is true if the effect is Deny.
	Deny bool

	// unclear is true if the statement has an invalid or unknown part.
	unclear bool
	actions Actions
	// who is nil where it does not matter; exceptWho negates it.
	who       []whom
	exceptWho bool
	// resources is nil where they do not matter; exceptResources negates it.
	resources       []resourcePattern
	exceptResources bool
	conditions      []condition
}

// String names the statement, as in: statement 2 "OnlyTLS".
func (s *Statement) String() string {
	if s.Sid == "" {
		return "statement " + strconv.Itoa(s.Number)
	}
	return fmt.Sprintf("statement %d %q", s.Number, s.Sid)
}

// unreadable stands for a statement that could be anything, also a denial.
func unreadable(number int) Statement {
	return Statement{Number: number, Deny: true, unclear: true, actions: everyAction}
}

// compileStatement reads a statement. It omits invalid parts, so an error
// widens a denial and never narrows it.
func compileStatement(raw json.RawMessage, number int, s syntax) (Statement, error) {
	c := compiler{Statement: unreadable(number), syntax: s}
	if in, ok := c.parse(raw); ok {
		c.Sid = in.Sid
		c.compileActions(in)
		// A statement only about other services never applies here. It may use
		// condition keys that we do not know.
		if c.actions != 0 {
			c.compileWho(in)
			c.compileResources(in)
			c.compileConditions(in)
		}
	}
	c.unclear = c.faults != nil
	return c.Statement, errors.Join(c.faults...)
}

// compiler makes one statement.
type compiler struct {
	Statement
	syntax syntax
	faults []error
}

// ok notes an error and reports whether there was none.
func (c *compiler) ok(err error) bool {
	if err != nil {
		c.faults = append(c.faults, fmt.Errorf("statement %d: %w", c.Number, err))
	}
	return err == nil
}

// parse validates the structure, which the parser does not do, and then parses
// it.
func (c *compiler) parse(raw json.RawMessage) (*iam.Statement, bool) {
	m, err := readObject(raw, "Sid", "Effect", "Principal", "NotPrincipal", "Action", "NotAction", "Resource", "NotResource", "Condition")
	c.Deny = string(m["Effect"]) != `"Allow"`
	if err == nil && c.Deny && string(m["Effect"]) != `"Deny"` {
		err = errors.New("the Effect is neither Allow nor Deny")
	}
	for _, name := range []string{"Principal", "NotPrincipal"} {
		if who := m[name]; err == nil && who != nil && string(who) != `"*"` {
			_, err = readObject(who, "AWS", "Service", "Federated", "CanonicalUser")
		}
	}
	if conditions := m["Condition"]; err == nil && conditions != nil {
		var operators map[string]json.RawMessage
		operators, err = readObject(conditions)
		for _, keys := range operators {
			if err == nil {
				_, err = readObject(keys)
			}
		}
	}
	in := &iam.Statement{}
	if err == nil {
		err = json.Unmarshal(raw, in)
	}
	return in, c.ok(err)
}

// either returns the texts of an element or of its opposite. A statement has one
// of them, with at least one text.
func (c *compiler) either(name string, is, isNot *iam.StringOrSlice) (texts []string, except, ok bool) {
	if is == nil {
		is, except = isNot, true
	} else if isNot != nil {
		return nil, false, c.ok(fmt.Errorf("there are both %s and Not%s", name, name))
	}
	texts = textsOf(is)
	if len(texts) == 0 {
		return nil, false, c.ok(fmt.Errorf("there is no %s", name))
	}
	return texts, except, true
}

func (c *compiler) compileActions(in *iam.Statement) {
	texts, except, ok := c.either("Action", in.Action, in.NotAction)
	if !ok {
		return
	}
	var found Actions
	operate := c.Deny
	for _, text := range texts {
		a, err := actionsLike(text)
		if !c.ok(err) {
			return
		}
		found |= a
		operate = operate || !except && strings.EqualFold(text, "queue:Operate")
	}
	if except {
		found = everyAction &^ found
	} else if c.Deny && found&ofSQS == ofSQS {
		// Denying sqs:* is meant to close the queue, to the console too.
		found |= Peek | Edit
	}
	if !operate {
		found &^= Operate
	}
	c.actions = found
}

func (c *compiler) compileWho(in *iam.Statement) {
	of := in.Principal
	if of == nil {
		of, c.exceptWho = in.NotPrincipal, in.NotPrincipal != nil
	}
	switch given := of != nil; {
	case in.Principal != nil && in.NotPrincipal != nil:
		c.ok(errors.New("there are both Principal and NotPrincipal"))
	case given && c.syntax&ofQueue == 0:
		c.ok(errors.New("only a queue's policy says for whom it is"))
	case !given && c.syntax&ofQueue != 0:
		c.who = []whom{} // as on AWS, it applies to nobody
	case given && len(of.Kinds()) == 1 && of.Kinds()[0] == iam.PrincipalKindAll:
		c.who = []whom{{kind: anybody}}
	case given:
		for _, text := range textsOf(of.AWS()) {
			c.who = append(c.who, parseWhom(text))
		}
		for _, text := range textsOf(of.Service()) {
			c.who = append(c.who, whom{kind: aService, name: text})
		}
		// Federated and canonical users do not exist here.
		for range slices.Concat(textsOf(of.Federated()), textsOf(of.CanonicalUser())) {
			c.who = append(c.who, whom{kind: nobody})
		}
		if c.who == nil {
			c.ok(errors.New("the Principal is empty"))
		}
	}
}

// textsOf returns the texts of an element that may be missing.
func textsOf(s *iam.StringOrSlice) []string {
	if s == nil {
		return nil
	}
	return s.Values()
}

func (c *compiler) compileResources(in *iam.Statement) {
	if c.syntax&ofQueue != 0 && in.Resource == nil && in.NotResource == nil {
		return // the queue itself
	}
	texts, except, ok := c.either("Resource", in.Resource, in.NotResource)
	if !ok {
		return
	}
	found := []resourcePattern{}
	for _, text := range texts {
		p, possible, err := parseResource(text, c.syntax)
		if !c.ok(err) {
			return
		}
		if possible {
			found = append(found, p)
		}
	}
	c.resources, c.exceptResources = found, except
}

func (c *compiler) compileConditions(in *iam.Statement) {
	for _, operator := range slices.Sorted(maps.Keys(in.Condition)) {
		of := in.Condition[operator]
		for _, name := range slices.Sorted(maps.Keys(of)) {
			values, truths, numbers := of[name].Values()
			for _, b := range truths {
				values = append(values, strconv.FormatBool(b))
			}
			for _, n := range numbers {
				// Past this the parser has rounded the number.
				if math.Abs(n) >= 1<<53 {
					c.ok(fmt.Errorf("the number for %s is too large without quotes", name))
				}
				values = append(values, strconv.FormatFloat(n, 'f', -1, 64))
			}
			if len(values) == 0 {
				c.ok(fmt.Errorf("there is no value for %s", name))
				continue
			}
			if cond, err := parseCondition(operator, name, values, c.syntax); c.ok(err) {
				c.conditions = append(c.conditions, cond)
			}
		}
	}
}
