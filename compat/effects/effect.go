// Package effects decides what a change does to messages and to the resources that depend on its subject. The admin
// API and the configuration file both call it, so a change has the same effects on both paths. The Queues API cannot ask
// for consent, so it uses only [Scope.TopicsSendingTo], to refuse a deletion.
//
// A rule changes nothing. It returns each consequence as a [Note], a [Warning] or a [Loss], and names only what the
// caller may see. The clients know no rule, so a new Loss is refused without a change to any of them.
package effects

import (
	"fmt"
	"strings"

	"queues/engine/monitor/diagnose"
)

// Effect describes one consequence of a change.
type Effect struct {
	// Code names the consequence, such as "messages" or "topic:orders". It does not depend on counts, so it
	// stays the same while a busy queue changes.
	Code string `json:"code"`
	// Field is the field of an edit that has the effect, if there is one.
	Field string `json:"field,omitempty"`
	Text  string `json:"text"`
	// Warning is true if the admin API refuses the change unless the caller accepts the code.
	Warning bool `json:"warning,omitempty"`
	// Loss marks a warning that a client may accept only if its user has agreed to this effect.
	Loss bool `json:"loss,omitempty"`
}

// Note returns an effect that needs no acceptance.
func Note(code, format string, args ...any) Effect {
	return Effect{Code: code, Text: fmt.Sprintf(format, args...)}
}

// Warning returns a risk: messages can be lost, rejected, reordered or stored unencrypted, or something that depends
// on the resource stops working. It also states the loss that the user asked for, such as the messages of a purge.
func Warning(code, format string, args ...any) Effect {
	return Effect{Code: code, Text: fmt.Sprintf(format, args...), Warning: true}
}

// Loss returns a warning that the change loses, expires or reorders messages beyond what the user asked for. It is only
// for effects on stored messages, and for changes that would lose or refuse every new message.
func Loss(code, format string, args ...any) Effect {
	return Effect{Code: code, Text: fmt.Sprintf(format, args...), Warning: true, Loss: true}
}

// of returns the effect as the effect of a field of an edit.
func (e Effect) of(field string) Effect {
	e.Field = field
	return e
}

// maxOfKind limits the effects whose codes have the same prefix, such as "source:". A person must read
// them, and a DELETE must have room for their codes in its URL.
const maxOfKind = 10

// condense removes the effects with a repeated code, and replaces those beyond maxOfKind by their number.
func condense(effects []Effect) (kept []Effect) {
	seen := map[string]bool{}
	counts := map[string]int64{}
	summaryAt := map[string]int{}
	for _, effect := range effects {
		if seen[effect.Code] {
			continue
		}
		seen[effect.Code] = true

		kind, _, _ := strings.Cut(effect.Code, ":")
		counts[kind]++
		if counts[kind] <= maxOfKind {
			kept = append(kept, effect)
			continue
		}

		if counts[kind] == maxOfKind+1 {
			summaryAt[kind] = len(kept)
			kept = append(kept, Effect{Code: kind + ":*", Warning: true})
		}
		summary := &kept[summaryAt[kind]]
		summary.Text = "The same applies to " + diagnose.Number(counts[kind]-maxOfKind) + " more."
		summary.Loss = summary.Loss || effect.Loss
	}
	return kept
}
