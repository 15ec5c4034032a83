package cloudformation

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/draft"
	"queues/engine/base/configfile"
)

// settable is a queue or a topic.
type settable interface {
	Set(at draft.Place, name, value string)
}

// failName reports a queue or a topic whose name cannot be evaluated.
func (t *template) failName(id *yaml.Node, err error) {
	if _, isUnknown := errors.AsType[unknownError](err); isUnknown {
		t.skipOn(err, id)
		return
	}
	t.Fail(t.at(id), "the name of %s: %v", id.Value, err)
}

// duplicate returns the error for a name that the template at otherPath already uses.
func (t *template) duplicate(noun, name, otherPath string) error {
	if otherPath == t.path {
		return fmt.Errorf("another %s is named %q", noun, name)
	}
	return fmt.Errorf("%s also has a %s named %q: if the stacks are alternatives, pass only one template or stage directory", otherPath, noun, name)
}

// queueNamed returns a declared queue in the stack's account and region, or nil.
func (t *template) queueNamed(name string) *draft.Queue {
	return t.queues[t.localARN("sqs", name).String()]
}

// queue adds an AWS::SQS::Queue to the draft.
func (t *template) queue(id, properties *yaml.Node) {
	name, err := t.physicalName(id.Value)
	if err != nil {
		t.failName(id, err)
		return
	}
	if other := t.queueNamed(name); other != nil {
		t.failName(id, t.duplicate("queue", name, other.Place().File))
		return
	}

	t.checkProperties(id, properties, "QueueName", name)
	q := t.declareQueue(id, name)
	for key, value := range configfile.Fields(properties) {
		switch key.Value {
		case "QueueName":
			continue
		case "Tags":
			t.skipOn(t.addTags(q.Tags, value), key)
		default:
			t.skipOn(t.property(q, key, value), key)
		}
	}
}

// checkProperties checks that the Properties of a queue or topic are a mapping, and reports the generated
// name if nameProperty is missing.
func (t *template) checkProperties(id, properties *yaml.Node, nameProperty, name string) {
	if properties != nil && properties.Kind != yaml.MappingNode && properties.Tag != "!!null" {
		t.Fail(t.at(properties), "Properties must be a mapping")
	}
	if configfile.Field(properties, nameProperty) == nil && !t.isAssembly { // generated names are the norm in the CDK
		t.Detail(t.at(id), "%s has no %s: it is named %q", id.Value, nameProperty, name)
	}
}

func (t *template) declareQueue(id *yaml.Node, name string) *draft.Queue {
	q := t.DeclareIn(t.at(id), t.home, name)
	t.queues[q.ARN] = q
	t.queues[q.URL] = q
	return q
}

func (t *template) addTags(to map[string]string, n *yaml.Node) error {
	var tags []struct {
		Key   string
		Value string
	}
	if err := t.decode(n, &tags); err != nil {
		return err
	}
	for _, tag := range tags {
		to[tag.Key] = tag.Value
	}
	return nil
}

// property evaluates n and sets the attribute named by key, unless n has no value.
func (t *template) property(of settable, key, n *yaml.Node) error {
	value, err := t.eval(n)
	if err != nil {
		return err
	}
	if value == nil {
		return nil
	}
	return t.set(of, key, key.Value, value)
}

// set sets an attribute of a queue or topic. A value other than a string is encoded as JSON.
func (t *template) set(of settable, key *yaml.Node, name string, value any) error {
	text, err := t.text(key, value)
	if err != nil {
		return err
	}

	of.Set(t.at(key), name, text)
	return nil
}

// text returns a string unchanged, and encodes any other value as JSON.
func (t *template) text(at *yaml.Node, value any) (string, error) {
	text, ok := value.(string)
	if !ok {
		data, err := json.Marshal(value)
		if err != nil {
			return "", err
		}
		text = string(data)
	}

	if !t.Spend(t.at(at), len(text)) {
		return "", errLimit
	}
	return text, nil
}

// policy applies an AWS::SQS::QueuePolicy or QueueInlinePolicy to the queues that it names. It skips
// undeclared queues with a warning.
func (t *template) policy(id, properties *yaml.Node) error {
	var p struct {
		Queue          string
		Queues         []string
		PolicyDocument any
	}
	if err := t.decode(properties, &p); err != nil {
		return err
	}

	if p.Queue != "" {
		p.Queues = append(p.Queues, p.Queue)
	}
	if p.PolicyDocument == nil || len(p.Queues) == 0 {
		return invalid("it needs a queue and a PolicyDocument")
	}

	for _, url := range p.Queues {
		q := cmp.Or(t.queues[url], t.queueNamed(url))
		if q == nil {
			t.Note(t.at(id), "skipped the policy of %q: it is not a queue of this template", url)
			continue
		}
		if err := t.setPolicy(q, id, "queue", q.Name, p.PolicyDocument); err != nil {
			return err
		}
	}
	return nil
}

func (t *template) setPolicy(of settable, id *yaml.Node, noun, name string, document any) error {
	if earlier := t.policies[of]; earlier != "" {
		t.Note(t.at(id), "%s replaces %s on %q: a %s has one policy", id.Value, earlier, name, noun)
	}
	t.policies[of] = id.Value
	return t.set(of, id, "Policy", document)
}
