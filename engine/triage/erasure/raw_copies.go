package erasure

// A condition can fail to match a copy of an event although it matches the event's other copies. An erasure keeps
// such a copy, but must not report success.

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/topic"
	"queues/engine/triage/payload"
	"queues/engine/triage/search"
)

// envelopeAttributePath matches the path of an attribute's value in an SNS envelope.
var envelopeAttributePath = regexp.MustCompile(`^MessageAttributes\.(.+)\.Value$`)

// rawPath returns the path at which a raw copy has a field of an SNS envelope, or path itself if it does not lead
// through an envelope.
func rawPath(path string) string {
	if inPayload, ok := strings.CutPrefix(path, "Message."); ok {
		return inPayload
	}
	return envelopeAttributePath.ReplaceAllString(path, search.AttributePrefix+"$1")
}

// otherCopies recognizes the raw copies that an erasure's filter does not match.
type otherCopies struct {
	// raw has the conditions as they apply to a raw copy. rawPaths has the paths that differ from the erasure's.
	raw      search.Filter
	rawPaths []string
	// body has the conditions of raw that do not test an attribute.
	body search.Filter
}

func otherCopiesOf(filter search.Filter) otherCopies {
	o := otherCopies{raw: filter, body: filter}
	o.raw.Where, o.body.Where = map[string][]string{}, map[string][]string{}
	for _, path := range slices.Sorted(maps.Keys(filter.Where)) {
		raw := rawPath(path)
		if raw != path {
			o.rawPaths = append(o.rawPaths, raw)
		}

		o.raw.Where[raw] = append(o.raw.Where[raw], filter.Where[path]...)
		if !strings.HasPrefix(raw, search.AttributePrefix) {
			o.body.Where[raw] = o.raw.Where[raw]
		}
	}
	return o
}

// problemOf returns a sentence if a message that the erasure's filter has rejected may be a raw copy of a match.
func (o *otherCopies) problemOf(m *engine.Peeked, isInBacklog bool) string {
	if len(o.rawPaths) > 0 && o.raw.Matcher()(m) && !payload.IsEnvelope(m.Body) {
		return fmt.Sprintf("It has raw copies, and the condition matches only SNS envelopes. Erase again with the path %s, which matches both.",
			strings.Join(o.rawPaths, " and "))
	}

	// A raw copy for an HTTP endpoint is stored without its attributes, so only the other conditions can rule it out.
	testsAttributes := len(o.body.Where) < len(o.raw.Where)
	mayLackAttributes := testsAttributes && (isInBacklog || topic.MayComeFromBacklog(m))
	switch {
	case !mayLackAttributes || payload.IsEnvelope(m.Body) || !o.body.Matcher()(m):
		return ""
	case isInBacklog:
		return "Its backlog has raw messages, whose attributes cannot be searched. Repeat this after their delivery."
	default:
		return "It has dead letters of a raw HTTP subscription, which are stored without their attributes. Erase by a field of the body, or delete them by ID."
	}
}
