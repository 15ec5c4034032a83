package policy

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Statement is one statement of a policy.
type Statement struct {
	// Number is the statement's position in the document, starting at 1.
	Number int
	// Sid is its label, if it has one.
	Sid string
	// Deny is true if the effect is Deny.
	Deny bool

	// invalid is true if the statement has an invalid or unknown part.
	invalid bool
	// unsupportedKeys are the condition keys among those parts.
	unsupportedKeys []MissingKey
	// actions are the actions that the statement covers. exceptActions is true if NotAction has listed the others.
	actions       Actions
	exceptActions bool
	// principals is nil if the statement applies to any principal. exceptPrincipals is true for
	// NotPrincipal.
	principals       []principalPattern
	exceptPrincipals bool
	// resources is nil if the statement applies to any resource. exceptResources is true for NotResource.
	resources       []resourcePattern
	exceptResources bool
	// resourceTexts are the entries of Resource or NotResource as written.
	resourceTexts []string
	conditions    []condition
}

// Resources describes the resources that the statement covers, as its document names them.
func (s *Statement) Resources() string {
	const maxNamed = 10
	text := strings.Join(s.resourceTexts[:min(len(s.resourceTexts), maxNamed)], ", ")
	if more := len(s.resourceTexts) - maxNamed; more > 0 {
		text += " and " + strconv.Itoa(more) + " more"
	}
	if s.exceptResources {
		return "all except " + text
	}
	return text
}

// String names the statement, as in: statement 2 "OnlyTLS".
func (s *Statement) String() string {
	if s.Sid == "" {
		return "statement " + strconv.Itoa(s.Number)
	}
	return fmt.Sprintf("statement %d %q", s.Number, s.Sid)
}

// denyAllStatement returns a statement that denies everything. It replaces a statement that cannot be parsed,
// which might have been a Deny.
func denyAllStatement(number int) Statement {
	return Statement{Number: number, Deny: true, invalid: true, actions: everyAction}
}

// compileStatement compiles one policy statement from JSON. It returns a usable statement even with an
// error: invalid parts are omitted, so that a Deny can only become broader.
func compileStatement(raw json.RawMessage, number int, s syntax) (Statement, error) {
	c := compiler{Statement: denyAllStatement(number), syntax: s}
	in, err := parseStatement(raw)
	c.Deny = !in.Allow
	if c.ok(err) {
		c.Sid = in.Sid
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

// compiler compiles one statement and collects its errors.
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
	if name, ok := errors.AsType[unsupportedKeyError](err); ok {
		c.unsupportedKeys = append(c.unsupportedKeys, MissingKey{Name: string(name), IsUnsupported: true})
	}
	return err == nil
}

// elementOrNegation returns the values of an element such as Action, or of its negation NotAction, in which case
// except is true. It records an error unless exactly one of the two is present and not empty.
func (c *compiler) elementOrNegation(name string, is, isNot []string) (texts []string, except, ok bool) {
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

func (c *compiler) compileActions(in *Elements) {
	texts, except, ok := c.elementOrNegation("Action", in.Action, in.NotAction)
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
	}
	if !c.Deny {
		found &^= ServerActions &^ byFullName
	}

	c.actions = found
	c.exceptActions = except
}

func (c *compiler) compilePrincipals(in *Elements) {
	c.exceptPrincipals = in.Principal == nil && in.NotPrincipal != nil
	principals := in.Principal
	if c.exceptPrincipals {
		principals = in.NotPrincipal
	}

	given := principals != nil
	switch {
	case in.Principal != nil && in.NotPrincipal != nil:
		c.ok(errors.New("there are both Principal and NotPrincipal"))
	case given && c.syntax&resourcePolicy == 0:
		c.ok(errors.New("an identity policy cannot have a Principal"))
	case !given && c.syntax&resourcePolicy != 0:
		c.principals = []principalPattern{} // as on AWS, it applies to nobody
	case given:
		for _, text := range principals["AWS"] {
			c.principals = append(c.principals, parsePrincipalPattern(text))
		}
		for _, text := range principals["Service"] {
			c.principals = append(c.principals, principalPattern{kind: aService, name: text})
		}
		// Federated and canonical users do not exist here.
		for range len(principals["Federated"]) + len(principals["CanonicalUser"]) {
			c.principals = append(c.principals, principalPattern{kind: nobody})
		}
		if c.principals == nil {
			c.ok(errors.New("the Principal is empty"))
		}
	}
}

func (c *compiler) compileResources(in *Elements) {
	if c.syntax&resourcePolicy != 0 && in.Resource == nil && in.NotResource == nil {
		return // the queue itself
	}

	texts, except, ok := c.elementOrNegation("Resource", in.Resource, in.NotResource)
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
	c.resourceTexts = texts
	c.exceptResources = except
}

func (c *compiler) compileConditions(in *Elements) {
	for _, e := range in.Conditions {
		if len(e.Values) == 0 {
			c.ok(fmt.Errorf("there is no value for %s", e.Key))
			continue
		}
		cond, err := parseCondition(e.Operator, e.Key, c.textsOf(e), c.syntax)
		if c.ok(err) {
			c.conditions = append(c.conditions, cond)
		}
	}
}

// textsOf converts a condition's values, which may be numbers or booleans, to strings.
func (c *compiler) textsOf(e ConditionElement) []string {
	var texts []string
	for _, value := range e.Values {
		n, isNumber := value.(float64)
		if !isNumber {
			texts = append(texts, fmt.Sprint(value))
			continue
		}

		// A float64 cannot represent larger integers exactly.
		if math.Abs(n) >= 1<<53 {
			c.ok(fmt.Errorf("the number for %s is too large without quotes", e.Key))
		}
		texts = append(texts, strconv.FormatFloat(n, 'f', -1, 64))
	}
	return texts
}
