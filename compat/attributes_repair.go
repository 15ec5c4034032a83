package compat

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"queues/engine"
)

// Repair is the result of [RepairAttribute].
type Repair struct {
	// Value is the corrected value. If Omitted is true, the attribute must be omitted instead.
	Value   string
	Omitted bool
	// Warning describes the correction. It is empty if the value needed none.
	Warning string
}

// RepairAttribute corrects an attribute value that LocalStack and ElasticMQ accept but SQS rejects. It
// clamps a number to its range, rewrites a dead-letter queue to the source queue's account and region, and
// omits any other invalid value. Input that those emulators also reject is returned unchanged: an unknown
// attribute, or a redrive policy without a target or a count.
func RepairAttribute(q *engine.Queue, name, value string) Repair {
	if name == attrRedrivePolicy {
		return repairRedrive(q, value)
	}

	reader := attributeReader{queue: q.Name, kind: q.Kind, extendsDelay: extendsDelay(q.Tags)}
	_, rejected := reader.read(map[string]string{name: value})
	i := slices.IndexFunc(Settings, func(s Setting) bool { return s.Name == name })
	if rejected == nil || i < 0 {
		return Repair{Value: value}
	}

	setting := Settings[i]
	if name == attrDelay && !reader.extendsDelay {
		setting.Range = rangeDelaySeconds
	}

	n, err := strconv.ParseInt(value, 10, 64)
	switch {
	case err == nil && setting.Range.Max > 0:
		n = setting.Range.nearest(n)
		warning := fmt.Sprintf("%s is changed to %d, because SQS allows %d to %d", name, n, setting.Range.Min, setting.Range.Max)
		return Repair{Value: strconv.FormatInt(n, 10), Warning: warning}
	case setting.FIFOOnly && q.Kind != engine.FIFO:
		return Repair{Omitted: true, Warning: name + " is ignored, because SQS supports it only for FIFO queues"}
	}
	return Repair{Omitted: true, Warning: name + " is ignored, because SQS does not accept its value"}
}

// nearest returns the number in the range that is closest to n.
func (r Range) nearest(n int64) int64 { return min(max(n, r.Min), r.Max) }

// repairRedrive rewrites a RedrivePolicy so that SQS would accept it, with a warning for each change. It
// uses q's account and region for the dead-letter queue, clamps maxReceiveCount and removes unknown keys.
// It omits a policy whose target has an invalid name or the wrong kind, and returns a malformed policy
// unchanged.
func repairRedrive(q *engine.Queue, value string) Repair {
	var policy map[string]json.RawMessage
	if err := json.Unmarshal([]byte(value), &policy); err != nil {
		return Repair{Value: value}
	}

	count, err := strconv.ParseInt(jsonText(policy[keyMaxReceiveCount]), 10, 64)
	if err != nil {
		return Repair{Value: value}
	}

	given := jsonText(policy[keyDeadLetterARN])
	target := engine.QueueName{Namespace: q.Name.Namespace, Name: given[strings.LastIndexAny(given, ":/")+1:]}
	switch {
	case target.Name == "":
		return Repair{Value: value}
	case !IsQueueName(target.Name):
		return Repair{Omitted: true, Warning: fmt.Sprintf("RedrivePolicy is ignored, because %q is not a valid queue name", clip(target.Name))}
	case DefaultQueue(target).Kind != q.Kind:
		const format = "RedrivePolicy is ignored: failed messages will stay in %q instead of moving to %q; make both queues FIFO or both standard, as SQS requires"
		return Repair{Omitted: true, Warning: fmt.Sprintf(format, q.Name.Name, target.Name)}
	}

	var warnings []string
	if given != QueueARN(target) {
		warnings = append(warnings, fmt.Sprintf("the dead-letter queue %q is replaced by %q", clip(given), QueueARN(target)))
	}
	if !RangeReceiveCount.Contains(count) {
		count = RangeReceiveCount.nearest(count)
		warnings = append(warnings, fmt.Sprintf("maxReceiveCount is changed to %d, because SQS allows 1 to 1000", count))
	}
	if len(policy) > 2 {
		warnings = append(warnings, "RedrivePolicy keeps only deadLetterTargetArn and maxReceiveCount")
	}
	return Repair{Value: renderRedrivePolicy(engine.Redrive{Target: target, MaxReceives: int(count)}), Warning: strings.Join(warnings, "; ")}
}

// repair applies [RepairAttribute] to each given attribute, records the warnings, and returns the
// corrected attributes.
func (r *attributeReader) repair(given, tags map[string]string) map[string]string {
	q := &engine.Queue{Name: r.queue, Kind: r.kind, Tags: tags}
	repaired := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		repair := RepairAttribute(q, name, given[name])
		r.warn(repair.Warning)
		if !repair.Omitted {
			repaired[name] = repair.Value
		}
	}
	return repaired
}

// warn adds to the reader's warning. An empty text adds nothing.
func (r *attributeReader) warn(text string) {
	if r.warning != "" && text != "" {
		r.warning += "; "
	}
	r.warning += text
}
