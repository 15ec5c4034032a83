package policy

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"
)

// Policy is a compiled policy document. It is immutable and safe for concurrent
// use.
type Policy struct{ statements []Statement }

// Size estimates the memory of the policy in bytes, without its strings and policy variables.
func (p *Policy) Size() int {
	// The approximate sizes of the structures on a 64-bit machine, with what they point to.
	const (
		statementBytes = 256
		principalBytes = 40
		resourceBytes  = 200
		conditionBytes = 128
		operandBytes   = 80
		patternBytes   = 48
	)

	size := 0
	for _, s := range p.statements {
		size += statementBytes + principalBytes*cap(s.principals) + resourceBytes*cap(s.resources) + conditionBytes*cap(s.conditions)
		for _, c := range s.conditions {
			size += operandBytes * cap(c.values)
			for _, value := range c.values {
				if name, ok := value.(arnLike); ok {
					size += patternBytes * cap(name.parts)
				}
			}
		}
	}
	return size
}

// CompileIdentity compiles an identity policy, which says what its principal may do.
//
// The error describes invalid or unknown parts; do not store such a document.
// The policy is never nil, so a stored document stays usable: an invalid part
// allows nothing, and denies as if it applied.
func CompileIdentity(document string) (*Policy, error) { return compile(document, wildcards) }

// CompileQueue compiles the resource policy of a queue or topic, which says who may access it. Like
// [CompileIdentity], it returns a usable policy even with an error.
func CompileQueue(document string) (*Policy, error) {
	return compile(document, wildcards|resourcePolicy)
}

// Parse decodes the statements of a queue's or topic's policy. Unlike [CompileQueue], it checks
// only structure and types, so it accepts actions, resources and condition keys that this
// package cannot evaluate.
//
// The error describes every malformed statement. The result then holds whatever could be decoded.
func Parse(document string) ([]*Elements, error) {
	raw, _, err := readDocument(document, resourcePolicy)
	if err != nil {
		return nil, err
	}

	statements := make([]*Elements, len(raw))
	var errs []error
	for i := range raw {
		if statements[i], err = parseStatement(raw[i]); err != nil {
			errs = append(errs, fmt.Errorf("statement %d: %w", i+1, err))
		}
	}
	return statements, errors.Join(errs...)
}

func compile(document string, s syntax) (*Policy, error) {
	raw, s, err := readDocument(document, s)
	if err != nil {
		return &Policy{[]Statement{denyAllStatement(1)}}, err
	}

	p := &Policy{make([]Statement, len(raw))}
	var errs []error
	for i := range raw {
		// An invalid statement is kept, so that it can still deny.
		p.statements[i], err = compileStatement(raw[i], i+1, s)
		errs = append(errs, err)
	}
	return p, errors.Join(errs...)
}

// readDocument validates a policy's top-level fields and returns its undecoded statements. It also returns
// s with policy variables enabled if the document's version supports them.
func readDocument(document string, s syntax) ([]json.RawMessage, syntax, error) {
	if !json.Valid([]byte(document)) || !utf8.ValidString(document) {
		return nil, 0, errors.New("the policy is not valid JSON")
	}

	names := []string{"Version", "Statement"}
	if s&resourcePolicy != 0 {
		names = append(names, "Id")
	}

	top, err := readObject([]byte(document), names...)
	if err != nil {
		return nil, 0, err
	}

	switch version := string(top["Version"]); version {
	case `"2012-10-17"`:
		s |= variables
	case `"2008-10-17"`, "":
		// The original version has no policy variables.
	default:
		return nil, 0, fmt.Errorf("the policy version %s is not supported", version)
	}
	if id := top["Id"]; id != nil && id[0] != '"' {
		return nil, 0, errors.New("the Id of the policy must be a string")
	}

	all := top["Statement"]
	if all == nil || all[0] != '[' {
		all = slices.Concat([]byte("["), all, []byte("]"))
	}
	var statements []json.RawMessage
	if err := json.Unmarshal(all, &statements); err != nil {
		return nil, 0, err
	}
	if len(statements) == 0 {
		return nil, 0, errors.New("the policy has no statement")
	}
	return statements, s, nil
}

// readObject reads a JSON object whose names are among the allowed ones, if any
// are given. encoding/json would ignore case and keep the last duplicate. After
// an error the result omits the invalid members.
func readObject(raw []byte, allowed ...string) (map[string]json.RawMessage, error) {
	d := json.NewDecoder(bytes.NewReader(raw))
	if t, err := d.Token(); err != nil || t != json.Delim('{') {
		return nil, fmt.Errorf("expected a JSON object, but got %.20s", raw)
	}

	var memberErr error
	m := make(map[string]json.RawMessage)
	for d.More() {
		t, err := d.Token()
		if err != nil {
			return nil, err
		}
		name, _ := t.(string)

		var v json.RawMessage
		if err := d.Decode(&v); err != nil {
			return nil, err
		}

		_, twice := m[name]
		switch {
		case twice:
			memberErr = fmt.Errorf("%q appears twice", name)
			v = nil
		case allowed != nil && !slices.Contains(allowed, name):
			memberErr = fmt.Errorf("%q is not a valid policy element in this position", name)
		case string(v) == "null":
			memberErr = fmt.Errorf("%q has no value", name)
		}
		m[name] = v
	}
	return m, memberErr
}
