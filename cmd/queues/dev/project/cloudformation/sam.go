package cloudformation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/configfile"
)

// SAM is a macro that generates ordinary CloudFormation resources. This file and sam_events.go
// generate the resources that concern SQS and SNS, under SAM's logical IDs, so that the rest of the
// package has the same rules for SAM, the CDK and Serverless.
//
// https://docs.aws.amazon.com/serverless-application-model/latest/developerguide/sam-specification-generated-resources.html

const samTransform = "AWS::Serverless-2016-10-31"

// generator adds the resources that SAM derives from one resource, the owner.
type generator struct {
	*template
	ownerID string
	owner   *yaml.Node
	// key is the part of the owner that causes the resources. Messages show its name and line.
	key *yaml.Node
}

func (t *template) expandSAM() {
	for _, resource := range t.enabledResources(samFunctionType) {
		t.applyGlobals(resource, "Function")
		t.checkFunction(resource)
	}
	for _, resource := range t.enabledResources(stateMachineType) {
		t.applyGlobals(resource, "StateMachine")
	}

	for id, resource := range t.enabledResources(samFunctionType, stateMachineType) {
		g := generator{template: t, ownerID: id.Value, owner: resource, key: id}
		g.addAlias()
		t.skipOn(g.addInvokeConfig(), id)
		g.addEvents()
	}

	// A connector can refer to the resources that were generated above.
	for id, resource := range t.enabledResources() {
		g := generator{template: t, ownerID: id.Value, owner: resource, key: id}
		if t.typeOf(id.Value) == connectorType {
			t.skipOn(g.addConnector(id.Value, propertyOf(resource, "Source"), resource), id)
		}
		for name, connector := range configfile.Fields(configfile.Field(resource, "Connectors")) {
			g.key = name
			if t.enabled(name, connector) {
				t.skipOn(g.addConnector(id.Value+name.Value, build(name, object{"Id": id.Value}), connector), name)
			}
		}
	}
}

// applyGlobals merges a section of Globals into the properties of a resource.
func (t *template) applyGlobals(resource *yaml.Node, section string) {
	globals := configfile.Field(t.root, "Globals", section)
	if globals == nil || configfile.Text(resource, "IgnoreGlobals") == "*" {
		return
	}
	inherited := fieldsOf(globals)
	for _, name := range configfile.Items(configfile.Field(resource, "IgnoreGlobals")) {
		delete(inherited, name.Value)
	}
	*resource = *t.merge(build(resource, object{"Properties": inherited}), resource)
}

// merge follows the rules of Globals: mappings are merged, lists are concatenated, and any other
// value of the resource replaces the global value.
func (t *template) merge(global, own *yaml.Node) *yaml.Node {
	const bytesPerNode = 32
	if global == nil || !t.Spend(t.at(own), bytesPerNode*len(global.Content)) {
		return own
	}

	merged := *own
	switch {
	case isLiteral(global, yaml.SequenceNode) && isLiteral(own, yaml.SequenceNode):
		merged.Content = slices.Concat(global.Content, own.Content)
	case isLiteral(global, yaml.MappingNode) && isLiteral(own, yaml.MappingNode):
		merged.Content = nil
		inherited := fieldsOf(global)
		for key, value := range configfile.Fields(own) {
			base, _ := inherited[key.Value].(*yaml.Node)
			merged.Content = append(merged.Content, key, t.merge(base, value))
			delete(inherited, key.Value)
		}
		merged.Content = append(merged.Content, build(global, inherited).Content...)
	}
	return &merged
}

// generate adds a resource to the stack.
func (g generator) generate(id, kind string, properties object) {
	if g.resources[id] != nil {
		g.Fail(g.at(g.key), "%s generates the resource %s, but another resource has that logical ID", g.key.Value, id)
		return
	}

	label := g.key
	switch kind {
	case queuePolicyType, topicPolicyType:
		label = build(g.key, "the policy of "+g.key.Value)
	case queueType, topicType:
		label = build(g.key, id)
		properties["Tags"] = g.propagatedTags()
	}

	g.resources[id] = build(g.key, object{"Type": kind, "Properties": properties})
	g.entries = append(g.entries, entry{id: label, resource: g.resources[id]})
}

// propagatedTags returns the owner's tags as a list, or nil unless PropagateTags is set.
func (g generator) propagatedTags() *yaml.Node {
	if !strings.EqualFold(configfile.Text(g.owner, "Properties", "PropagateTags"), "true") {
		return nil
	}
	var tags []any
	for key, value := range configfile.Fields(propertyOf(g.owner, "Tags")) {
		if g.Spend(g.at(key), 0) {
			tags = append(tags, object{"Key": key, "Value": value})
		}
	}
	return build(g.key, tags)
}

// addAlias makes FUNCTION.Alias, FUNCTION.Version and the alias's logical ID available to Ref.
func (g generator) addAlias() {
	alias := propertyOf(g.owner, "AutoPublishAlias")
	if alias == nil || g.typeOf(g.ownerID) != samFunctionType {
		return
	}

	var name string
	if g.decode(alias, &name) != nil || name == "" {
		name = "live" // the name does not affect which code runs
	}

	id := g.ownerID + "Alias" + strings.NewReplacer("-", "D", "_", "U").Replace(name)
	g.generate(id, aliasType, object{"FunctionName": ref(g.ownerID), "Name": name})
	g.synonyms[g.ownerID+".Alias"] = id
	g.generate(id+"Version", versionType, object{"FunctionName": ref(g.ownerID)})
	g.synonyms[g.ownerID+".Version"] = id + "Version"
}

// functionARN returns the ARN that the owner's events invoke.
func (g generator) functionARN() object {
	if alias := g.synonyms[g.ownerID+".Alias"]; alias != "" {
		return ref(alias)
	}
	return arnOf(g.ownerID)
}

// addInvokeConfig expands EventInvokeConfig. A destination of type SQS or SNS without an ARN gets a new queue or topic.
func (g generator) addInvokeConfig() error {
	config := propertyOf(g.owner, "EventInvokeConfig")
	if config == nil {
		return nil
	}

	g.key = build(config, "EventInvokeConfig")
	id := g.ownerID + "EventInvokeConfig"
	destinations := object{}
	for _, outcome := range []string{"OnSuccess", "OnFailure"} {
		destination := configfile.Field(config, "DestinationConfig", outcome)
		if destination == nil {
			continue
		}

		kind := configfile.Text(destination, "Type")
		target, err := g.eval(configfile.Field(destination, "Destination"))
		switch {
		case target != nil || err != nil: // an error is reported where the destination is needed
			destinations[outcome] = destination
		case kind == "SQS":
			g.generate(id+outcome+"Queue", queueType, object{})
			g.synonyms[g.ownerID+".DestinationQueue"] = id + outcome + "Queue"
			destinations[outcome] = object{"Destination": arnOf(id + outcome + "Queue")}
		case kind == "SNS":
			g.generate(id+outcome+"Topic", topicType, object{})
			g.synonyms[g.ownerID+".DestinationTopic"] = id + outcome + "Topic"
			destinations[outcome] = object{"Destination": ref(id + outcome + "Topic")}
		default:
			return invalid("%s needs a Destination, unless its Type is SQS or SNS", outcome)
		}
	}

	properties := fieldsOf(config)
	properties["FunctionName"] = ref(g.ownerID)
	properties["DestinationConfig"] = destinations
	g.generate(id, invokeConfigType, properties)
	return nil
}

// addConnector adds the queue and topic policies of a connector. Only a topic or an EventBridge
// rule needs such a policy, because other sources get their permissions from an IAM role.
func (g generator) addConnector(id string, source, connector *yaml.Node) error {
	if err := requireFields(propertyOf(connector), "Destination", "Permissions"); err != nil {
		return err
	}

	from, err := g.connectorEnd(source)
	if err != nil {
		return err
	}

	service := map[string]string{topicType: "sns.amazonaws.com", ruleType: "events.amazonaws.com"}[from.kind]
	if service == "" {
		return nil
	}

	destinations := configfile.Items(propertyOf(connector, "Destination"))
	if destinations == nil {
		destinations = []*yaml.Node{propertyOf(connector, "Destination")}
	}

	principal := object{"Service": service}
	for i, destination := range destinations {
		to, err := g.connectorEnd(destination)
		if err != nil {
			return err
		}

		policyID := fmt.Sprint(id, ".Policy", i)
		switch to.kind {
		case queueType:
			g.generate(policyID, queuePolicyType, object{"Queues": []any{to.url}, "PolicyDocument": allowSource(principal, "sqs:SendMessage", to.arn, from.arn)})
		case topicType:
			g.generate(policyID, topicPolicyType, object{"Topics": []any{to.arn}, "PolicyDocument": allowSource(principal, "sns:Publish", to.arn, from.arn)})
		}
	}
	return nil
}

// connectorEnd is the source or a destination of a connector. arn and url are values for [build].
type connectorEnd struct {
	kind string
	arn  any
	url  any
}

func (g generator) connectorEnd(n *yaml.Node) (connectorEnd, error) {
	if id := configfile.Text(n, "Id"); id != "" {
		if err := g.undefined(id); isInvalid(err) && g.resources[id] == nil {
			return connectorEnd{}, err
		}
		return connectorEnd{kind: g.typeOf(id), arn: arnOf(id), url: ref(id)}, nil
	}

	end := connectorEnd{
		kind: configfile.Text(n, "Type"),
		arn:  configfile.Field(n, "Arn"),
		url:  cmp.Or(configfile.Field(n, "QueueUrl"), configfile.Field(n, "Arn")),
	}
	if end.kind == queueType || end.kind == topicType || end.kind == ruleType {
		return end, requireFields(n, "Arn")
	}
	return end, requireFields(n, "Type")
}

// allowSource returns a policy that allows an action on behalf of one topic or rule.
func allowSource(principal any, action string, resourceARN, sourceARN any) object {
	return object{
		"Version": "2012-10-17",
		"Statement": []any{object{
			"Effect":    "Allow",
			"Principal": principal,
			"Action":    action,
			"Resource":  resourceARN,
			"Condition": object{"ArnEquals": object{"aws:SourceArn": sourceARN}},
		}},
	}
}
