package policy

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Statement is one statement of a policy.
type Statement struct {
	// Number is its place in the document, from 1.
	Number int
	// Sid is its label, if it has one.
	Sid string
	// Deny is true if the effect is Deny.
	Deny bool

	// invalid is true if the statement has an invalid or unknown part.
	invalid bool
	actions Actions
	// principals is nil where they do not matter; exceptPrincipals negates it.
	principals       []principalPattern
	exceptPrincipals bool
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
	return Statement{Number: number, Deny: true, invalid: true, actions: everyAction}
}

// compileStatement reads a statement. It omits invalid parts, so an error
// widens a denial and never narrows it.
func compileStatement(raw json.RawMessage, number int, s syntax) (Statement, error) {
	c := compiler{Statement: unreadable(number), syntax: s}
	if in, ok := c.parse(raw); ok {
		c.Sid = in.sid
		c.compileActions(in)
		// A statement only about other services never applies here. It may use
		// condition keys that we do not know.
		if c.actions != 0 {
			c.compilePrincipals(in)
			c.compileResources(in)
			c.compileConditions(in)
		}
	}
	c.invalid = c.errs != nil
	return c.Statement, errors.Join(c.errs...)
}

// compiler makes one statement.
type compiler struct {
	Statement
	syntax syntax
	errs   []error
}

// ok records an error and reports whether there was none.
func (c *compiler) ok(err error) bool {
	if err != nil {
		c.errs = append(c.errs, fmt.Errorf("statement %d: %w", c.Number, err))
	}
	return err == nil
}

// parse reads the effect, and decodes the other elements. Any effect but a clear Allow
// denies.
func (c *compiler) parse(raw json.RawMessage) (*elements, bool) {
	members, err := readObject(raw, "Sid", "Effect", "Principal", "NotPrincipal", "Action", "NotAction", "Resource", "NotResource", "Condition")
	effect := string(members["Effect"])
	c.Deny = effect != `"Allow"`
	if !c.ok(err) {
		return nil, false
	}
	if c.Deny && effect != `"Deny"` {
		return nil, c.ok(errors.New("the Effect is neither Allow nor Deny"))
	}
	in, err := decodeElements(members)
	return in, c.ok(err)
}

// either returns the texts of an element or of its opposite. A statement has one
// of them, with at least one text.
func (c *compiler) either(name string, is, isNot []string) (texts []string, except, ok bool) {
	switch {
	case is != nil && isNot != nil:
		return nil, false, c.ok(fmt.Errorf("there are both %s and Not%s", name, name))
	case len(is) > 0:
		return is, false, true
	case len(isNot) > 0:
		return isNot, true, true
	}
	return nil, false, c.ok(fmt.Errorf("there is no %s", name))
}

func (c *compiler) compileActions(in *elements) {
	texts, except, ok := c.either("Action", in.action, in.notAction)
	if !ok {
		return
	}
	var found, byFullName Actions
	for _, text := range texts {
		a, err := actionsLike(text)
		if !c.ok(err) {
			return
		}
		found |= a
		if !except && !strings.ContainsAny(text, "*?") {
			byFullName |= a
		}
	}
	if except {
		found = everyAction &^ found
	} else if c.Deny && found&ofSQS == ofSQS {
		// Denying sqs:* is meant to close the queue, to the console too.
		found |= Peek | Edit
	}
	if !c.Deny {
		found &^= OfServer &^ byFullName
	}
	c.actions = found
}

func (c *compiler) compilePrincipals(in *elements) {
	of := cmp.Or(in.principal, in.notPrincipal)
	c.exceptPrincipals = in.principal == nil && in.notPrincipal != nil
	given := of != nil
	switch {
	case in.principal != nil && in.notPrincipal != nil:
		c.ok(errors.New("there are both Principal and NotPrincipal"))
	case given && c.syntax&ofQueue == 0:
		c.ok(errors.New("only a queue's policy says for whom it is"))
	case !given && c.syntax&ofQueue != 0:
		c.principals = []principalPattern{} // as on AWS, it applies to nobody
	case given && of.everybody:
		c.principals = []principalPattern{{kind: anybody}}
	case given:
		for _, text := range of.aws {
			c.principals = append(c.principals, parsePrincipalPattern(text))
		}
		for _, text := range of.services {
			c.principals = append(c.principals, principalPattern{kind: aService, name: text})
		}
		// Federated and canonical users do not exist here.
		for range len(of.federated) + len(of.canonicalUsers) {
			c.principals = append(c.principals, principalPattern{kind: nobody})
		}
		if c.principals == nil {
			c.ok(errors.New("the Principal is empty"))
		}
	}
}

func (c *compiler) compileResources(in *elements) {
	if c.syntax&ofQueue != 0 && in.resource == nil && in.notResource == nil {
		return // the queue itself
	}
	texts, except, ok := c.either("Resource", in.resource, in.notResource)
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
	c.resources = found
	c.exceptResources = except
}

func (c *compiler) compileConditions(in *elements) {
	for _, e := range in.conditions {
		if len(e.values) == 0 {
			c.ok(fmt.Errorf("there is no value for %s", e.key))
			continue
		}
		cond, err := parseCondition(e.operator, e.key, c.textsOf(e), c.syntax)
		if c.ok(err) {
			c.conditions = append(c.conditions, cond)
		}
	}
}

// textsOf returns a condition's values as if they had been written in quotes.
func (c *compiler) textsOf(e conditionElement) []string {
	var texts []string
	for _, value := range e.values {
		n, isNumber := value.(float64)
		if !isNumber {
			texts = append(texts, fmt.Sprint(value))
			continue
		}
		// Past this, decoding has rounded the number.
		if math.Abs(n) >= 1<<53 {
			c.ok(fmt.Errorf("the number for %s is too large without quotes", e.key))
		}
		texts = append(texts, strconv.FormatFloat(n, 'f', -1, 64))
	}
	return texts
}
