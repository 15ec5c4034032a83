package reconcile

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
)

// kind is the type of a resource. Ownership records store these values.
type kind string

const (
	ofQueue      kind = ""
	ofTopic      kind = "topic"
	ofSubscriber kind = "subscriber"
	ofAlarm      kind = "alarm"
	ofChannel    kind = "channel"
)

func (k kind) String() string { return cmp.Or(string(k), "queue") }

// hasRecord reports whether ownership is kept in a [record]. Alarms and channels store their owner themselves.
func (k kind) hasRecord() bool { return k != ofAlarm && k != ofChannel }

// phrase returns determiner followed by the kind's name, such as "this queue", for use in a message. For
// an alarm or a channel it returns "it".
func (k kind) phrase(determiner string) string {
	if k == ofAlarm || k == ofChannel {
		return "it"
	}
	return determiner + " " + k.String()
}

// resourceKey identifies a resource within a plan.
type resourceKey struct {
	kind kind
	// name is the resource's name. For a subscriber it is the name of the topic.
	name engine.QueueName
	// subscriptionID is set only for a subscriber that exists.
	subscriptionID string
}

func queueKey(name engine.QueueName) resourceKey { return resourceKey{kind: ofQueue, name: name} }

func topicKey(name topic.Name) resourceKey {
	return resourceKey{kind: ofTopic, name: engine.QueueName(name)}
}

func subscriberKey(of topic.Name, id string) resourceKey {
	return resourceKey{kind: ofSubscriber, name: engine.QueueName(of), subscriptionID: id}
}

// resource is anything that a file can own: a queue, topic, subscriber, alarm or channel.
type resource struct {
	resourceKey
	// subject names the resource in a plan. It has no action and no differences.
	subject Change
	// exists is true if the server had the resource when the plan was made.
	exists bool

	// The remaining fields apply only to kinds that have an ownership record.

	// id is the key of the record. It is empty until the resource has been created.
	id string
	// receiver is the [receiverOf] a subscriber that is being created.
	receiver string
	// mayConfigure reports whether the caller may change the resource. It is nil unless exists is true.
	mayConfigure func() bool
	// newRecord is the record to write, or nil if the stored record is up to date.
	newRecord *record
	// declares and withdraws are the declarations to add to the record and to remove from it, along with newRecord.
	declares  access
	withdraws access
	// heldBack has the settings that are not written, because the change would lose messages or is contested.
	heldBack []string
	// contested has the differences that a [Watcher] leaves, because another file has declared the server's value.
	contested []Difference
}

// label names the resource in notes and errors. They are logged, so it omits the path of a URL.
func (r *resource) label() string {
	subject := r.subject
	subject.Subscriber = withoutPath(subject.Subscriber)
	return subject.Subject()
}

// requiredAccess returns the permissions needed to create a queue or topic, or to apply u if it exists.
// Changing which configuration file owns an existing resource also requires ActionConfigure.
func (r *resource) requiredAccess(who engine.Principal, u compat.Update) []engine.Access {
	if !r.exists {
		return []engine.Access{{Who: who, Name: r.name, Action: engine.ActionCreate, Tags: u.Tags}}
	}
	all := r.updateAccess(who, u)
	if r.newRecord != nil && len(u.Attributes) == 0 {
		all = append(all, engine.Access{Who: who, Name: r.name, Action: engine.ActionConfigure})
	}
	return all
}

// updateAccess splits an update by the permissions that it needs. Tags are removed before others
// are added, so that the limit on tags is not exceeded in between.
func (r *resource) updateAccess(who engine.Principal, u compat.Update) (all []engine.Access) {
	if len(u.Attributes) > 0 {
		all = append(all, engine.Access{Who: who, Name: r.name, Action: engine.ActionConfigure})
	}
	if len(u.Untag) > 0 {
		all = append(all, engine.Access{
			Who:     who,
			Name:    r.name,
			Action:  engine.ActionUntag,
			TagKeys: u.Untag,
		})
	}
	if len(u.Tags) > 0 {
		all = append(all, engine.Access{Who: who, Name: r.name, Action: engine.ActionTag, Tags: u.Tags})
	}
	return all
}

// settingKeys returns the keys under which attributes and tags appear in [settings].
func settingKeys(attributes, tags map[string]string) []string {
	keys := slices.Collect(maps.Keys(attributes))
	for key := range tags {
		keys = append(keys, tagPrefix+key)
	}
	return keys
}

// differences returns the settings among keys whose values differ, sorted by key.
func differences(keys []string, have, want settings) (all []Difference) {
	for _, key := range slices.Sorted(slices.Values(keys)) {
		if have[key] != want[key] {
			all = append(all, Difference{Setting: key, Server: have[key], File: want[key]})
		}
	}
	return all
}

// updateFor returns the update that resolves differences in attributes and tags. A difference
// is formatted for display, so the values to write come from the two maps.
func updateFor(diffs []Difference, attributes, tags map[string]string) compat.Update {
	u := compat.Update{Attributes: map[string]string{}, Tags: map[string]string{}}
	for _, d := range diffs {
		tag, isTag := strings.CutPrefix(d.Setting, tagPrefix)
		switch {
		case !isTag:
			u.Attributes[d.Setting] = attributes[d.Setting]
		case d.File == "":
			u.Untag = append(u.Untag, tag)
		default:
			u.Tags[tag] = tags[tag]
		}
	}
	return u
}
