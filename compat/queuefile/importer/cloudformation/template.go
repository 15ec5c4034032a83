// Package cloudformation reads the queues and topics of a CloudFormation or SAM template, with
// their policies, subscriptions and functions. It evaluates only the values that they need.
package cloudformation

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/compat/queuefile/importer/draft"
	"queues/engine/base/configfile"
)

const queueType = "AWS::SQS::Queue"

type template struct {
	*draft.Draft
	path       string
	root       *yaml.Node
	parameters map[string]string
	queues     map[string]*draft.Queue // by ARN, URL and name
	policies   map[settable]string     // logical ids
	functions  map[string]bool
	subscribed []subscribedFunction
	// subscribedQueues has the place of a subscription for each.
	subscribedQueues map[*draft.Queue]*yaml.Node
	// foreign counts the resources and events of other services, by type.
	foreign     map[string]int
	addsSources bool
}

// settable is a queue or a topic.
type settable interface {
	Set(at draft.Place, name, value string)
}

// Read adds the queues and topics of a template to d. Parameters may include pseudo parameters.
func Read(d *draft.Draft, path string, data []byte, parameters map[string]string) {
	t := &template{Draft: d, path: path, root: d.ParseYAML(path, data), parameters: parameters}
	t.read()
}

// ReadService is Read for the template of a Serverless service. Its nodes may have [UnknownTag].
// A queue that only an event names is added, as the framework's plugins for local work do.
func ReadService(d *draft.Draft, path string, root *yaml.Node, parameters map[string]string) {
	t := &template{Draft: d, path: path, root: root, parameters: parameters, addsSources: true}
	t.read()
}

func (t *template) read() {
	t.queues = map[string]*draft.Queue{}
	t.policies = map[settable]string{}
	t.functions = map[string]bool{}
	t.subscribedQueues = map[*draft.Queue]*yaml.Node{}
	t.foreign = map[string]int{}
	for name := range t.parameters {
		if configfile.Field(t.root, "Parameters", name) == nil && !strings.HasPrefix(name, "AWS::") {
			t.Fail(draft.Place{File: t.path}, "the template has no parameter %q", name)
		}
	}
	resources := configfile.Field(t.root, "Resources")
	if t.root != nil && (resources == nil || resources.Kind != yaml.MappingNode) {
		t.Fail(t.at(t.root), "a template needs a mapping of Resources")
	}
	// Queues and topics come first, because the other resources attach to them.
	declarers := map[string]func(id, properties *yaml.Node){queueType: t.queue, topicType: t.topic}
	for id, resource := range configfile.Fields(resources) {
		if declare := declarers[configfile.Text(resource, "Type")]; declare != nil && t.enabled(id, resource) {
			declare(id, configfile.Field(resource, "Properties"))
		}
	}
	for id, resource := range configfile.Fields(resources) {
		kind := configfile.Text(resource, "Type")
		if declarers[kind] == nil && t.enabled(id, resource) {
			t.skipOn(t.attach(id, kind, configfile.Field(resource, "Properties")), id)
		}
	}
	// Only now is it known which functions have a queue.
	for _, function := range t.subscribed {
		t.addSubscribedFunction(function)
	}
	for q, at := range t.subscribedQueues {
		if t.policies[q] == "" { // a server without access keys would hide this fault
			t.Note(t.at(at), "%q gets no policy here: without one its topic cannot send to it on AWS, nor with access keys", q.Name)
		}
	}
	t.noteForeign()
}

// noteForeign names all that belongs to other services in one line.
func (t *template) noteForeign() {
	var kinds []string
	for _, kind := range slices.Sorted(maps.Keys(t.foreign)) {
		kinds = append(kinds, fmt.Sprint(t.foreign[kind], " ", strings.TrimPrefix(kind, "AWS::")))
	}
	if kinds != nil {
		t.Note(draft.Place{File: t.path}, "skipped what is not part of SQS or SNS: %s", strings.Join(kinds, ", "))
	}
}

func (t *template) at(n *yaml.Node) draft.Place { return draft.Place{File: t.path, Line: n.Line} }

// skipOn notes that the entry under key is left out, if err is set.
func (t *template) skipOn(err error, key *yaml.Node) {
	if err != nil {
		t.Note(t.at(key), "skipped %s: %v", key.Value, err)
	}
}

func (t *template) enabled(id, resource *yaml.Node) bool {
	name := configfile.Text(resource, "Condition")
	if name == "" {
		return true
	}
	holds, err := t.condition(name)
	if err == nil && !holds {
		err = fmt.Errorf("the condition %s is false", name)
	}
	t.skipOn(err, id)
	return err == nil
}

func (t *template) attach(id *yaml.Node, kind string, properties *yaml.Node) error {
	switch kind {
	case "AWS::SQS::QueuePolicy", "AWS::SQS::QueueInlinePolicy":
		return t.policy(id, properties)
	case "AWS::SNS::TopicPolicy", "AWS::SNS::TopicInlinePolicy":
		return t.topicPolicy(id, properties)
	case "AWS::SNS::Subscription":
		return t.subscriptionResource(id, properties)
	case "AWS::Lambda::EventSourceMapping":
		return t.mapping(id, properties)
	case "AWS::Serverless::Function":
		for name, event := range configfile.Fields(configfile.Field(properties, "Events")) {
			switch kind := configfile.Text(event, "Type"); kind {
			case "SQS":
				t.skipOn(t.eventSource(name, id.Value, configfile.Field(event, "Properties")), name)
			case "SNS":
				t.skipOn(t.snsEvent(name, id.Value, configfile.Field(event, "Properties")), name)
			default:
				t.foreign[kind+" event"]++
			}
		}
		return nil
	case "AWS::Lambda::Function": // read through its mappings and subscriptions
		return nil
	case "":
		return errors.New("it has no Type, and loops and macros are not expanded")
	case "AWS::CloudFormation::Stack", "AWS::Serverless::Application":
		return errors.New("a nested stack may have queues, and is not read")
	case "AWS::S3::Bucket", "AWS::Events::Rule", "AWS::Scheduler::Schedule", "AWS::Pipes::Pipe":
		if t.refersToOurs(properties) {
			return fmt.Errorf("%s is not part of SQS or SNS, so its queue or topic gets nothing from it", kind)
		}
	}
	t.foreign[kind]++
	return nil
}

// refersToOurs reports whether a queue or a topic of the template is named below n.
func (t *template) refersToOurs(n *yaml.Node) bool {
	if n == nil {
		return false
	}
	resources := configfile.Field(t.root, "Resources")
	for below := range configfile.Nodes(n) {
		id, _, _ := strings.Cut(below.Value, ".")
		kind := configfile.Text(resources, id, "Type")
		if !t.Spend(t.at(below), len(resources.Content)) || kind == queueType || kind == topicType {
			return true
		}
	}
	return false
}

// failName reports a queue or a topic whose name cannot be evaluated.
func (t *template) failName(id *yaml.Node, err error) {
	if _, isUnknown := errors.AsType[unknownError](err); isUnknown {
		t.skipOn(err, id)
		return
	}
	t.Fail(t.at(id), "the name of %s: %v", id.Value, err)
}

func (t *template) queue(id, properties *yaml.Node) {
	name, err := t.physicalName(id.Value)
	if err == nil && t.queues[name] != nil {
		err = fmt.Errorf("another queue is named %q", name)
	}
	if err != nil {
		t.failName(id, err)
		return
	}
	t.checkProperties(id, properties, "QueueName", name)
	q := t.declareQueue(id, name)
	for key, value := range configfile.Fields(properties) {
		switch key.Value {
		case "QueueName":
		case "Tags":
			t.skipOn(t.addTags(q.Tags, value), key)
		default:
			t.skipOn(t.property(q, key, value), key)
		}
	}
}

// checkProperties checks those of a queue or a topic, and notes a name that they do not give.
func (t *template) checkProperties(id, properties *yaml.Node, nameProperty, name string) {
	if properties != nil && properties.Kind != yaml.MappingNode && properties.Tag != "!!null" {
		t.Fail(t.at(properties), "Properties must be a mapping")
	}
	if configfile.Field(properties, nameProperty) == nil {
		t.Note(t.at(id), "%s has no %s: it is named %q", id.Value, nameProperty, name)
	}
}

func (t *template) declareQueue(id *yaml.Node, name string) *draft.Queue {
	q := t.Declare(t.at(id), name)
	t.queues[name] = q
	t.queues[q.ARN] = q
	t.queues[q.URL] = q
	return q
}

func (t *template) addTags(to map[string]string, n *yaml.Node) error {
	var tags []struct{ Key, Value string }
	if err := t.decode(n, &tags); err != nil {
		return err
	}
	for _, tag := range tags {
		to[tag.Key] = tag.Value
	}
	return nil
}

// property sets the attribute that has a property's name, unless that has no value.
func (t *template) property(of settable, key, n *yaml.Node) error {
	value, err := t.eval(n)
	if err != nil || value == nil {
		return err
	}
	return t.set(of, key, key.Value, value)
}

// set sets an attribute to a text, or to the JSON of another value.
func (t *template) set(of settable, key *yaml.Node, name string, value any) error {
	text, err := t.text(key, value)
	if err == nil {
		of.Set(t.at(key), name, text)
	}
	return err
}

// text returns a text as it is, and another value as JSON.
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
		return errors.New("it needs a queue and a PolicyDocument")
	}
	for _, url := range p.Queues {
		q := t.queues[url]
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
