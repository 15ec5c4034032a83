package engine

import (
	"context"
	"fmt"
	"strings"

	"queues/engine/auth/policy"
)

// ExtraPolicy is the key of [Settings].Extra for the policy of a queue or a topic.
const ExtraPolicy = "Policy"

// StrictViolations describes each setting that makes a queue or topic unencrypted or public, and how to fix it. It
// ignores settings that are unchanged from before, so that existing violations can be fixed one at a time.
// Pass zero Settings to get all violations.
func (q *Queue) StrictViolations(before *Settings) (violations []string) {
	// The server configures hidden queues itself. The alarm queue is unencrypted so that it can report a
	// disabled key.
	isUnencrypted := q.EncryptionKey() == "" && !q.Name.Hidden()
	if isUnencrypted && before.EncryptionKey() != "" {
		violations = append(violations, "its messages are not encrypted: set "+ExtraManagedKey+" to true, or name a key in "+ExtraKey)
	}

	document := q.Extra[ExtraPolicy]
	if document == "" || document == before.Extra[ExtraPolicy] {
		return violations
	}
	compiled, _ := policy.CompileQueue(document) // a stored policy applies even if it has errors
	for _, statement := range compiled.Public() {
		const text = "%s of its policy is public: name an account, user or role as its Principal, or narrow it by a condition such as aws:SourceArn or aws:PrincipalAccount"
		violations = append(violations, fmt.Sprintf(text, statement))
	}
	return violations
}

// CheckSecurity returns StrictViolation if [Options].Strict is set and a change would make a queue or topic
// unencrypted or public, or if the change fails [Engine.CheckEncryption]. For a new queue, pass zero Settings
// as before. The engine checks every change itself, so only dry runs need to call it.
func (e *Engine) CheckSecurity(before *Settings, after *Queue) error {
	// A topic's backlogs inherit its key, so the topic service checks the topic instead.
	if !after.Name.Hidden() {
		if err := e.CheckEncryption(after.Name.Namespace, before.Extra, after.Extra); err != nil {
			return err
		}
	}

	if !e.options.Strict {
		return nil
	}
	violations := after.StrictViolations(before)
	if violations == nil {
		return nil
	}
	return &Error{Code: StrictViolation, Text: "The server runs with --strict, and " + strings.Join(violations, "; and ") + "."}
}

// CheckNewQueue is [Engine.CheckSecurity] for a new queue or topic, for a dry run that has no store.
func (o Options) CheckNewQueue(q *Queue) error {
	return (&Engine{options: o}).CheckSecurity(&Settings{}, q)
}

// updateQueue atomically applies p.Change to a stored queue and returns the updated queue. In strict mode,
// it rejects a change that would make the queue unencrypted or public (see [Engine.CheckSecurity]).
func (e *Engine) updateQueue(ctx context.Context, p UpdateQueueParams) (*Queue, error) {
	p.MaxMemory = e.options.MaxQueueMemory
	p.MaxBytes = e.options.MaxBytes
	change := p.Change
	p.Change = func(q *Queue) error {
		before := q.Settings.Clone()
		if err := change(q); err != nil {
			return err
		}
		return e.CheckSecurity(&before, q)
	}
	return e.store.UpdateQueue(ctx, p)
}
