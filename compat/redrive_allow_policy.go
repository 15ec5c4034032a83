package compat

import (
	"encoding/json"
	"slices"
	"strings"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// Error texts for invalid redrive allow policies.
const (
	textAllowFormat   = "Invalid value for the parameter RedriveAllowPolicy. Reason: Amazon SQS can't create the redrive allow policy, as it’s in an unsupported format."
	textAllowNotByARN = "Amazon SQS can't create the redrive allow policy. To specify one or more source queue ARNs, you must set redrivePermission to byQueue."
	textAllowNoARN    = "Amazon SQS can't create the redrive allow policy. When you specify the byQueue permission type, you must also specify one or more sourceQueueArns values."
	textAllowManyARNs = "Amazon SQS can't create the redrive allow policy. The maximum number of source queue ARNs you can specify is 10."
	textAllowRegion   = "Amazon SQS can't create the redrive allow policy. All source queue ARNs must be in the same region as the current SQS queue."
)

// redrivePermissions holds the wire values of redrivePermission.
var redrivePermissions = map[engine.AllowedSources]string{
	engine.AllowAll:    "allowAll",
	engine.AllowNone:   "denyAll",
	engine.AllowListed: "byQueue",
}

// parseRedriveAllowPolicy parses the attribute that controls which queues may use this queue as their
// dead-letter queue. An empty value removes the policy, which allows all queues.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SetQueueAttributes.html
func parseRedriveAllowPolicy(r *attributeReader, value string) (setter, *protocol.Error) {
	if value == "" {
		return func(s *engine.Settings) { s.RedriveAllow = nil }, nil
	}

	p, ok := readRedriveAllow(value)
	switch {
	case !ok:
		return nil, sqs.InvalidAttributeValue.New(textAllowFormat)
	case p.Who != engine.AllowListed && len(p.Sources) > 0:
		return nil, invalid(value, attrRedriveAllowPolicy, textAllowNotByARN)
	case p.Who == engine.AllowListed && len(p.Sources) == 0:
		return nil, invalid(value, attrRedriveAllowPolicy, textAllowNoARN)
	case len(p.Sources) > maxSourceQueueARNs:
		return nil, invalid(value, attrRedriveAllowPolicy, textAllowManyARNs)
	case slices.ContainsFunc(p.Sources, r.isNewSourceInOtherRegion):
		return nil, invalid(value, attrRedriveAllowPolicy, textAllowRegion)
	}
	return func(s *engine.Settings) { s.RedriveAllow = &p }, nil
}

// isNewSourceInOtherRegion reports whether source is outside the queue's region, and not yet in its stored policy. The
// region may be unknown while a configuration file is checked.
func (r *attributeReader) isNewSourceInOtherRegion(source engine.QueueName) bool {
	isStored := r.existing != nil && r.existing.RedriveAllow != nil && slices.Contains(r.existing.RedriveAllow.Sources, source)
	return !isStored && r.queue.Region != "" && source.Region != r.queue.Region
}

// readRedriveAllow parses the JSON form and reports whether it is valid.
func readRedriveAllow(text string) (allow engine.RedriveAllow, ok bool) {
	document, ok := CompactJSON(text, maxRedrivePolicyBytes)
	if !ok {
		return allow, false
	}

	members, ok := parseObject(document, "redrivePermission", "sourceQueueArns")
	if !ok {
		return allow, false
	}

	word := jsonText(members["redrivePermission"])
	ok = false
	for who, permission := range redrivePermissions {
		if word == permission {
			allow.Who = who
			ok = true
		}
	}
	if !ok {
		return allow, false
	}

	raw, given := members["sourceQueueArns"]
	var sources []string
	if given && json.Unmarshal(raw, &sources) != nil {
		return allow, false
	}
	for _, source := range sources {
		name, ok := ParseQueueARN(source)
		if !ok {
			return allow, false
		}
		allow.Sources = append(allow.Sources, name)
	}
	return allow, true
}

// getRedriveAllowPolicy renders the policy, if the queue has one.
func getRedriveAllowPolicy(q *engine.Queue, _ engine.Counts) (string, bool) {
	if q.RedriveAllow == nil {
		return "", false
	}
	return renderRedriveAllow(*q.RedriveAllow), true
}

// renderRedriveAllow returns the compact JSON form. Its words and ARNs need no
// escaping.
func renderRedriveAllow(p engine.RedriveAllow) string {
	text := `{"redrivePermission":"` + redrivePermissions[p.Who] + `"`
	var sources []string
	for _, source := range p.Sources {
		sources = append(sources, QueueARN(source))
	}
	if sources != nil {
		text += `,"sourceQueueArns":["` + strings.Join(sources, `","`) + `"]`
	}
	return text + "}"
}
