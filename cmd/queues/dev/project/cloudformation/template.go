package cloudformation

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/draft"
	"queues/engine"
	"queues/engine/base/configfile"
)

const (
	queueType        = "AWS::SQS::Queue"
	queuePolicyType  = "AWS::SQS::QueuePolicy"
	topicType        = "AWS::SNS::Topic"
	topicPolicyType  = "AWS::SNS::TopicPolicy"
	subscriptionType = "AWS::SNS::Subscription"
	functionType     = "AWS::Lambda::Function"
	mappingType      = "AWS::Lambda::EventSourceMapping"
	aliasType        = "AWS::Lambda::Alias"
	versionType      = "AWS::Lambda::Version"
	layerType        = "AWS::Lambda::LayerVersion"
	invokeConfigType = "AWS::Lambda::EventInvokeConfig"
	ruleType         = "AWS::Events::Rule"
	stackType        = "AWS::CloudFormation::Stack"
	samFunctionType  = "AWS::Serverless::Function"
	samLayerType     = "AWS::Serverless::LayerVersion"
	stateMachineType = "AWS::Serverless::StateMachine"
	connectorType    = "AWS::Serverless::Connector"
	applicationType  = "AWS::Serverless::Application"
)

// resourceAttributes are the keys that CloudFormation and SAM allow in a resource.
var resourceAttributes = []string{
	"Type", "Properties", "Condition", "Connectors", "CreationPolicy", "DeletionPolicy", "DependsOn", "Description", "Metadata",
	"UpdatePolicy", "UpdateReplacePolicy", "Version",
}

// template is one stack of a deployment.
type template struct {
	*deployment
	path string
	root *yaml.Node
	home engine.Namespace
	// name is empty if the stack is named after its file. For a nested stack, it is relative to the parent.
	name string
	// prefix begins the generated names of the stack's resources.
	prefix string
	// configured holds parameter values from samconfig.toml or the assembly's manifest.
	configured map[string]string
	// assets holds the paths of the CDK's assets by hash.
	assets map[string]string
	// parent and passed are set for a nested stack. passed is its Parameters in the parent's template.
	parent *template
	passed *yaml.Node

	// entries holds the resources in the template's order, followed by the generated resources.
	entries   []entry
	resources map[string]*yaml.Node // by logical ID
	nested    map[string]*template  // by logical ID
	// synonyms maps SAM's references, such as Worker.Alias, to logical IDs.
	synonyms map[string]string
	// shortIDs counts the resources by type and logical ID without the CDK's hash.
	shortIDs map[shortIDKey]int
	// inventedNames holds the results of inventName, by logical ID.
	inventedNames map[string]string
	// hasMacros reports whether a macro or a plugin could change the template, so that an apparent mistake may be valid.
	hasMacros bool
}

// entry is a resource. id is its logical ID, except that a generated subscription, policy or
// mapping has the name of the event or connector that the user wrote.
type entry struct {
	id       *yaml.Node
	resource *yaml.Node
}

func (t *template) at(n *yaml.Node) draft.Place { return draft.Place{File: t.path, Line: n.Line} }

// typeOf returns the type of the resource with a logical ID, or "".
func (t *template) typeOf(id string) string { return configfile.Text(t.resources[id], "Type") }

func isMessagingType(kind string) bool {
	return strings.HasPrefix(kind, "AWS::SQS::") || strings.HasPrefix(kind, "AWS::SNS::")
}

func (t *template) indexResources() {
	t.resources = map[string]*yaml.Node{}
	t.synonyms = map[string]string{}
	t.shortIDs = map[shortIDKey]int{}
	t.inventedNames = map[string]string{}
	t.hasMacros = t.isService || usesMacros(t.root)

	for id, resource := range configfile.Fields(configfile.Field(t.root, "Resources")) {
		if err := t.checkResource(resource); err != nil {
			t.skipOn(err, id)
			continue
		}
		t.entries = append(t.entries, entry{id: id, resource: resource})
		t.resources[id.Value] = resource
		short := cdkSuffix.ReplaceAllString(id.Value, "")
		t.shortIDs[shortIDKey{resourceType: t.typeOf(id.Value), id: short}]++
	}
}

func usesMacros(root *yaml.Node) bool {
	if transform := configfile.Field(root, "Transform"); transform != nil {
		for n := range configfile.Nodes(transform) {
			if n.Value != "" && n.Value != samTransform {
				return true
			}
		}
	}
	return configfile.Field(root, "Fn::Transform") != nil || configfile.Field(root, "Resources", "Fn::Transform") != nil
}

func (t *template) checkResource(resource *yaml.Node) error {
	kind := configfile.Text(resource, "Type")
	if kind == "" && t.hasMacros {
		return fmt.Errorf("it has no Type, and %w", errMacro)
	}
	if !isMessagingType(kind) {
		return requireFields(resource, "Type")
	}

	for key := range configfile.Fields(resource) {
		if slices.Contains(resourceAttributes, key.Value) {
			continue
		}
		if !t.hasMacros && key.Value != "Fn::Transform" {
			return invalid("a resource has no attribute %s: properties belong under Properties", key.Value)
		}
		t.skipOn(errors.New("it is not under Properties"), key)
	}
	return nil
}

// enabledResources yields the resources whose condition holds. If types are given, it yields only
// those types. It does not yield resources that are generated during the loop.
func (t *template) enabledResources(types ...string) iter.Seq2[*yaml.Node, *yaml.Node] {
	return func(yield func(id, resource *yaml.Node) bool) {
		for _, e := range t.entries {
			isWanted := len(types) == 0 || slices.Contains(types, configfile.Text(e.resource, "Type"))
			if isWanted && t.enabled(e.id, e.resource) && !yield(e.id, e.resource) {
				return
			}
		}
	}
}

// enabled evaluates the Condition of a resource or an output. It notes a skipped resource only if
// that resource could affect messages, or is a table or bucket whose condition is unknown.
func (t *template) enabled(id, resource *yaml.Node) bool {
	name := configfile.Text(resource, "Condition")
	if name == "" {
		return true
	}

	kind := configfile.Text(resource, "Type")
	holds, err := t.condition(name)
	mayBeNeeded := err != nil && t.isCreated(kind)
	if err == nil && !holds {
		err = fmt.Errorf("the condition %s is false", name)
	}

	connectsMessaging := slices.Contains([]string{mappingType, samFunctionType, connectorType, stackType, applicationType}, kind)
	if isMessagingType(kind) || connectsMessaging || mayBeNeeded || isInvalid(err) {
		t.skipOn(err, id)
	}
	return err == nil
}

func (t *template) declareResources() {
	for id, resource := range t.enabledResources() {
		switch configfile.Text(resource, "Type") {
		case queueType:
			t.queue(id, propertyOf(resource))
		case topicType:
			t.topic(id, propertyOf(resource))
		case functionType, samFunctionType:
			t.declareFunction(id.Value, resource)
		}
	}
}

// attach applies a policy resource to its queues or topics, which must already have been imported. It
// counts a resource of another AWS service as skipped. It returns an error for an unknown SQS or SNS type,
// and for a message source that is not emulated, such as an EventBridge rule.
func (t *template) attach(id, resource *yaml.Node) error {
	kind := configfile.Text(resource, "Type")
	properties := propertyOf(resource)
	switch kind {
	case queuePolicyType, "AWS::SQS::QueueInlinePolicy":
		return t.policy(id, properties)
	case topicPolicyType, "AWS::SNS::TopicInlinePolicy":
		return t.topicPolicy(id, properties)
	case queueType, topicType, subscriptionType, mappingType, functionType, samFunctionType, aliasType, versionType,
		layerType, samLayerType, invokeConfigType, connectorType, stackType, applicationType:
		return nil // read in an earlier phase, or through references
	case "AWS::Lambda::Permission", "AWS::CDK::Metadata":
		return nil // no local equivalent is needed
	case bucketType, "Custom::S3BucketNotifications":
		if t.refersToQueueOrTopic(properties) {
			t.Note(t.at(id), "skipped the notifications of %s: a bucket's events are not emulated, so they reach no queue or topic", id.Value)
		}
	case ruleType, "AWS::Scheduler::Schedule", "AWS::Pipes::Pipe":
		if t.refersToQueueOrTopic(properties) {
			return fmt.Errorf("%s is not emulated, so it sends no messages to its queue or topic", kind)
		}
	}

	if isMessagingType(strings.ToUpper(kind)) {
		return invalid("CloudFormation has no resource type %s", kind)
	}
	if !t.isCreated(kind) {
		t.foreign[kind]++
	}
	return nil
}

// refersToQueueOrTopic reports whether a queue or a topic of the template is named below n.
func (t *template) refersToQueueOrTopic(n *yaml.Node) bool {
	if n == nil {
		return false
	}
	for below := range configfile.Nodes(n) {
		id, _, _ := strings.Cut(below.Value, ".")
		if kind := t.typeOf(id); kind == queueType || kind == topicType {
			return true
		}
	}
	return false
}
