package compat

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/base/arn"
	"queues/protocol"
	"queues/protocol/sqs"
)

// PolicyDocument is a policy split into statements, so that adding or removing a statement leaves the
// other statements exactly as written.
type PolicyDocument struct {
	// version and id are JSON values; nil where the document has none.
	version    json.RawMessage
	id         json.RawMessage
	statements []json.RawMessage
}

// changePolicy atomically changes a queue's policy. A policy left without statements is
// removed.
func changePolicy(ctx context.Context, q engine.Grant, change func(*PolicyDocument) *protocol.Error) *protocol.Error {
	failure := q.Update(ctx, engine.SetModified, func(q *engine.Queue) error {
		p, err := openPolicy(q)
		if err != nil {
			return err
		}
		if err := change(&p); err != nil {
			return err
		}

		text := p.String()
		if len(text) > maxPolicy {
			return sqs.OverLimit.New(textPolicyTooLarge)
		}
		setExtra(attrPolicy, text)(&q.Settings)
		return nil
	})
	if failure != nil {
		return translate(failure, errorContext{Queue: q.Name.Name})
	}
	return nil
}

// openPolicy splits a queue's policy into statements. A queue without a policy gets
// AWS's default version and ID.
func openPolicy(q *engine.Queue) (PolicyDocument, error) {
	text := q.Extra[attrPolicy]
	if text == "" {
		return PolicyDocument{
			version: json.RawMessage(`"2008-10-17"`),
			id:      json.RawMessage(`"` + QueueARN(q.Name) + `/SQSDefaultPolicy"`),
		}, nil
	}

	p, ok := SplitPolicy(text)
	if !ok {
		return p, fmt.Errorf("the stored policy of %s has no statements", q.Name.Name)
	}
	return p, nil
}

// PolicyWithTopic returns a queue's policy with a statement that lets a topic send to the queue.
func PolicyWithTopic(q *engine.Queue, topicARN string) string {
	statement := topicStatement(q.Name, topicARN)
	p, ok := SplitPolicy(PolicyOf(q))
	// A stored policy is always valid, so a failure means that there are no statements to keep.
	if !ok {
		p = PolicyDocument{version: json.RawMessage(`"2012-10-17"`)}
	}
	if !slices.ContainsFunc(p.statements, func(s json.RawMessage) bool { return SameJSON(string(s), statement) }) {
		p.statements = append(p.statements, json.RawMessage(statement))
	}
	return p.String()
}

// RevokeTopic atomically removes the statement of [PolicyWithTopic] from a queue's policy, and keeps all others.
func (s *Service) RevokeTopic(ctx context.Context, c Caller, name engine.QueueName, topicARN string) error {
	q, err := s.engine.Open(ctx, c.Who(), engine.ActionConfigure, name)
	if err != nil {
		return err
	}

	statement := topicStatement(name, topicARN)
	failure := changePolicy(ctx, q, func(p *PolicyDocument) *protocol.Error {
		p.statements = slices.DeleteFunc(p.statements, func(s json.RawMessage) bool { return SameJSON(string(s), statement) })
		return nil
	})
	if failure != nil {
		return failure
	}
	return nil
}

// topicStatement returns the policy statement that lets a topic send to a queue.
func topicStatement(queue engine.QueueName, topicARN string) string {
	source, _ := json.Marshal(topicARN) // a string always encodes
	return `{"Effect":"Allow","Principal":{"Service":"sns.amazonaws.com"},"Action":"sqs:SendMessage","Resource":"` + QueueARN(queue) +
		`","Condition":{"ArnEquals":{"aws:SourceArn":` + string(source) + `}}}`
}

// SplitPolicy splits a compact JSON policy into its statements. It returns false unless the policy is an
// object with at least one statement, and every statement is an object.
func SplitPolicy(text string) (PolicyDocument, bool) {
	var m map[string]json.RawMessage
	_ = json.Unmarshal([]byte(text), &m) // invalid input has no statements, and is rejected below
	statements, ok := oneOrMore(m["Statement"])
	isOther := func(s json.RawMessage) bool { return len(s) == 0 || s[0] != '{' }
	return PolicyDocument{version: m["Version"], id: m["Id"], statements: statements}, ok && !slices.ContainsFunc(statements, isOther)
}

// sid returns the label of a statement, or empty if there is none.
func sid(statement json.RawMessage) string {
	var m map[string]json.RawMessage
	if json.Unmarshal(statement, &m) != nil || m["Sid"] == nil {
		return ""
	}
	return jsonText(m["Sid"])
}

// withoutSids returns a policy without its statements' labels, which AWS ignores when it compares policies.
func withoutSids(text string) string {
	p, ok := SplitPolicy(text)
	if !ok {
		return text
	}

	for i, statement := range p.statements {
		var elements map[string]json.RawMessage
		_ = json.Unmarshal(statement, &elements) // SplitPolicy checked that it is an object
		delete(elements, "Sid")
		p.statements[i], _ = json.Marshal(elements) // decoded JSON always encodes
	}
	return p.String()
}

// These patterns match in a valid, compact policy.
var (
	principalElement = regexp.MustCompile(`"(Not)?Principal":\{[^{}]*\}`)
	quotedAccountID  = regexp.MustCompile(`"(\d{12})"`)
)

// formatPolicy returns the Policy attribute. Like AWS, it shows a principal's account ID as the ARN of the
// account's root user. Everything else stays as written.
func formatPolicy(q *engine.Queue, _ engine.Counts) (string, bool) {
	text, ok := q.Extra[attrPolicy]
	if !ok {
		return "", false
	}

	root := `"arn:` + arn.Partition(q.Name.Region) + `:iam::${1}:root"`
	expand := func(element string) string { return quotedAccountID.ReplaceAllString(element, root) }
	return principalElement.ReplaceAllStringFunc(text, expand), true
}

// Len returns the number of statements.
func (p *PolicyDocument) Len() int { return len(p.statements) }

// Has reports whether the policy contains a statement whose Sid is label.
func (p *PolicyDocument) Has(label string) bool {
	return slices.ContainsFunc(p.statements, func(s json.RawMessage) bool { return sid(s) == label })
}

// Remove deletes the statements whose Sid is label.
func (p *PolicyDocument) Remove(label string) {
	p.statements = slices.DeleteFunc(p.statements, func(s json.RawMessage) bool { return sid(s) == label })
}

// Statements returns the statements as they were written.
func (p *PolicyDocument) Statements() (texts []string) {
	for _, s := range p.statements {
		texts = append(texts, string(s))
	}
	return texts
}

// RemoveStatements deletes statements that [PolicyDocument.Statements] has returned.
func (p *PolicyDocument) RemoveStatements(texts ...string) {
	p.statements = slices.DeleteFunc(p.statements, func(s json.RawMessage) bool { return slices.Contains(texts, string(s)) })
}

// Permission is what AddPermission grants. Callers must validate its strings, because they are written to
// JSON without escaping.
type Permission struct {
	Label    string
	Accounts []string
	// Service is the prefix of the actions, such as "SQS".
	Service string
	Actions []string
	// Resource is the ARN of the queue or topic.
	Resource string
}

// Add appends the statement for a permission.
func (p *PolicyDocument) Add(granted Permission) {
	p.statements = append(p.statements, json.RawMessage(granted.statement()))
}

// HasExactly reports whether the policy contains the statement that Add would append.
func (p *PolicyDocument) HasExactly(granted Permission) bool {
	statement := granted.statement()
	return slices.ContainsFunc(p.statements, func(s json.RawMessage) bool { return string(s) == statement })
}

// statement returns the permission as a policy statement in compact JSON.
func (p Permission) statement() string {
	resource, _ := arn.Parse(p.Resource)
	var principals, actions []string
	for _, account := range p.Accounts {
		root := arn.Root(account)
		root.Partition = resource.Partition
		principals = append(principals, root.String())
	}
	for _, action := range p.Actions {
		actions = append(actions, p.Service+":"+action)
	}

	return `{"Sid":"` + p.Label + `","Effect":"Allow","Principal":{"AWS":` + oneOrList(principals) +
		`},"Action":` + oneOrList(actions) + `,"Resource":"` + p.Resource + `"}`
}

// oneOrList encodes one text as a JSON string and several as an array. It escapes
// nothing.
func oneOrList(texts []string) string {
	if len(texts) == 1 {
		return `"` + texts[0] + `"`
	}
	return `["` + strings.Join(texts, `","`) + `"]`
}

// String returns the document, or "" if it has no statements. Statement is always an
// array. The values are already compact JSON and are copied verbatim.
func (p *PolicyDocument) String() string {
	if len(p.statements) == 0 {
		return ""
	}

	var b strings.Builder
	b.WriteByte('{')
	if p.version != nil {
		b.WriteString(`"Version":` + string(p.version) + `,`)
	}
	if p.id != nil {
		b.WriteString(`"Id":` + string(p.id) + `,`)
	}

	b.WriteString(`"Statement":[`)
	for i, s := range p.statements {
		if i > 0 {
			b.WriteByte(',')
		}
		b.Write(s)
	}
	b.WriteString(`]}`)
	return b.String()
}
