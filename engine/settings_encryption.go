package engine

import (
	"context"
	"fmt"
	"maps"
	"strings"

	"queues/engine/base/shell"
)

// RejectsEncryption returns [Options].RejectsEncryption.
func (e *Engine) RejectsEncryption() bool { return e.options.RejectsEncryption }

// CheckEncryption returns StrictViolation if [Options].RejectsEncryption is set and a change of a queue's or topic's
// attributes newly asks for encryption. It accepts a value that is already stored, so that an application can repeat
// its setup, and any value in an attached AWS account, because AWS owns those settings.
func (e *Engine) CheckEncryption(space Namespace, before, after map[string]string) error {
	if !e.options.RejectsEncryption || e.IsAttached(space) {
		return nil
	}

	var attribute string
	switch {
	case after[ExtraKey] != "" && after[ExtraKey] != before[ExtraKey]:
		attribute = ExtraKey
	case after[ExtraManagedKey] == "true" && before[ExtraManagedKey] != "true":
		attribute = ExtraManagedKey
	default:
		return nil
	}

	const text = `%s asks for encryption, but the server has no key file and would store the messages in plain text. ` +
		`Run "%s" in the server's directory, and restart the server with "--encryption-keys encryption.yaml". ` +
		`Otherwise turn encryption off in the request, or develop with "queues dev", which accepts the attribute.`
	wanted := Settings{Extra: after}
	return &Error{Code: StrictViolation, Text: fmt.Sprintf(text, attribute, CreateKeyCommand(wanted.EncryptionKey()))}
}

// CreateKeyCommand returns the command that adds an encryption key with this name or alias to the key file, and
// creates the file if necessary.
func CreateKeyCommand(id string) string {
	const command = "queues admin encryption create"
	alias, isAlias := strings.CutPrefix(id, "alias/")
	switch {
	case id == ServerKey:
		return command
	case !isAlias:
		return command + " " + shell.Quote(id)
	}

	// A key needs a name, which is shorter than an alias and has no slashes.
	name := strings.TrimLeft(strings.ReplaceAll(alias, "/", "-"), "-_")
	return fmt.Sprintf("%s %s --alias %s", command, shell.Quote(fmt.Sprintf("%.64s", name)), shell.Quote(id))
}

// AsReported returns the queue as clients must see it. If [Options].RejectsEncryption is set, that is a copy without
// managed encryption, unless the messages are stored by an attached AWS account. The result must never be stored,
// because a key file that is added later must still encrypt the queue.
func (e *Engine) AsReported(ctx context.Context, q *Queue) *Queue {
	if !e.options.RejectsEncryption {
		return q
	}
	if e.IsAttached(q.Name.Namespace) && q.HasUpstream {
		if isProxy, err := e.upstreams.IsProxy(ctx, q); err == nil && isProxy {
			return q
		}
	}

	reported := *q
	reported.Extra = map[string]string{}
	maps.Copy(reported.Extra, q.Extra)
	reported.Extra[ExtraManagedKey] = "false"
	return &reported
}
