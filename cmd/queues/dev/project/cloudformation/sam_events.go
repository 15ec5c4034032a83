package cloudformation

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/configfile"
)

func (g generator) addEvents() {
	if misplaced := configfile.Field(g.owner, "Events"); misplaced != nil {
		g.Note(g.at(misplaced), "skipped the Events of %s: indent them under Properties", g.ownerID)
	}

	events := propertyOf(g.owner, "Events")
	if events != nil && events.Kind != yaml.MappingNode && events.Tag != "!!null" {
		g.Fail(g.at(events), "the Events of %s must be a mapping", g.ownerID)
	}

	for name, event := range configfile.Fields(events) {
		g.key = name
		g.skipOn(g.addEvent(g.ownerID+name.Value, event), name)
	}
}

func (g generator) addEvent(id string, event *yaml.Node) error {
	if err := g.checkEvent(event); err != nil {
		return err
	}

	kind := configfile.Text(event, "Type")
	switch kind {
	case "SQS":
		return g.addSQSEvent(id, propertyOf(event))
	case "SNS":
		return g.addSNSEvent(id, propertyOf(event))
	case "Schedule", "CloudWatchEvent", "EventBridgeRule":
		// The rule is only a target for references. The summary counts it as an event.
		name := cmp.Or(propertyOf(event, "Name"), propertyOf(event, "RuleName"))
		g.resources[id] = cmp.Or(g.resources[id], build(g.key, object{"Type": ruleType, "Properties": object{"Name": name}}))
	}

	g.foreign[kind+" event"]++
	return g.addDeadLetterQueue(id, propertyOf(event, "DeadLetterConfig"))
}

func (g generator) addSQSEvent(id string, properties *yaml.Node) error {
	if err := requireFields(properties, "Queue"); err != nil {
		return err
	}
	mapping := fieldsOf(properties, "Queue")
	mapping["EventSourceArn"] = configfile.Field(properties, "Queue")
	mapping["FunctionName"] = g.functionARN()
	g.generate(id, mappingType, mapping)
	return nil
}

func (g generator) addSNSEvent(id string, properties *yaml.Node) error {
	if err := requireFields(properties, "Topic"); err != nil {
		return err
	}

	topicARN := configfile.Field(properties, "Topic")
	subscription := fieldsOf(properties, "Topic", "SqsSubscription")
	subscription["TopicArn"] = topicARN
	queue, err := g.subscriptionQueue(id, topicARN, configfile.Field(properties, "SqsSubscription"))
	if err != nil {
		return err
	}

	if queue == nil {
		subscription["Protocol"] = "lambda"
		subscription["Endpoint"] = g.functionARN()
		g.generate(id, subscriptionType, subscription)
		return nil
	}

	for key, value := range configfile.Fields(queue) {
		// SAM documents Enabled, but always enables the event source.
		isDefault := key.Value == "Enabled" && strings.EqualFold(value.Value, "true")
		if !isDefault && !slices.Contains([]string{"QueueArn", "QueueUrl", "QueuePolicyLogicalId", "BatchSize"}, key.Value) {
			g.skipOn(errors.New("SAM ignores this property of SqsSubscription"), key)
		}
	}

	queueARN := configfile.Field(queue, "QueueArn")
	batchSize := cmp.Or(configfile.Field(queue, "BatchSize"), build(g.key, "10"))
	g.generate(id+"EventSourceMapping", mappingType, object{"EventSourceArn": queueARN, "FunctionName": g.functionARN(), "BatchSize": batchSize})

	subscription["Protocol"] = "sqs"
	subscription["Endpoint"] = queueARN
	g.generate(id, subscriptionType, subscription)
	g.generate(id+".Policy", queuePolicyType, object{
		"Queues":         []any{configfile.Field(queue, "QueueUrl")},
		"PolicyDocument": allowSource("*", "sqs:SendMessage", queueARN, topicARN),
	})
	return nil
}

// subscriptionQueue returns SqsSubscription as a mapping with QueueArn and QueueUrl, or nil if the
// topic invokes the function directly. For the value true, it generates the queue.
func (g generator) subscriptionQueue(id string, topicARN, setting *yaml.Node) (*yaml.Node, error) {
	if isLiteral(setting, yaml.MappingNode) {
		return setting, requireFields(setting, "QueueArn", "QueueUrl")
	}

	var enabled string
	if err := g.decode(setting, &enabled); err != nil {
		return nil, err
	}
	if !isTrue(enabled) {
		return nil, nil
	}

	queue := object{}
	if _, argument := intrinsic(topicARN); argument != nil {
		if items := configfile.Items(argument); len(items) > 0 {
			argument = items[0]
		}
		topicID, _, _ := strings.Cut(argument.Value, ".")
		queue["FifoQueue"] = propertyOf(g.resources[topicID], "FifoTopic")
	}
	g.generate(id+"Queue", queueType, queue)
	return build(g.key, object{"QueueArn": arnOf(id + "Queue"), "QueueUrl": ref(id + "Queue")}), nil
}

// addDeadLetterQueue generates the queue that the DeadLetterConfig of a rule or a schedule asks for.
func (g generator) addDeadLetterQueue(eventID string, config *yaml.Node) error {
	if configfile.Field(config, "Type") == nil {
		return nil
	}
	if configfile.Text(config, "Type") != "SQS" || configfile.Field(config, "Arn") != nil {
		return invalid("DeadLetterConfig needs either an Arn or the Type SQS")
	}

	id := cmp.Or(configfile.Text(config, "QueueLogicalId"), eventID+"Queue")
	if g.typeOf(id) != queueType { // several events can name the same queue
		g.generate(id, queueType, object{})
	}

	if g.typeOf(eventID) == ruleType { // EventBridge Scheduler uses a role instead
		policy := allowSource(object{"Service": "events.amazonaws.com"}, "sqs:SendMessage", arnOf(id), arnOf(eventID))
		g.generate(eventID+"QueuePolicy", queuePolicyType, object{"Queues": []any{ref(id)}, "PolicyDocument": policy})
	}
	return nil
}
