package serverless

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/cloudformation"
	"queues/engine/base/configfile"
)

const (
	defaultTimeout = "6" // seconds
	defaultRuntime = "nodejs"
)

// addedFunction is a function that is in the template.
type addedFunction struct {
	// definition is the function as the file declares it.
	definition *yaml.Node
	// events is the property Events of its resource.
	events *yaml.Node
}

// addFunction adds a function to the template as an AWS::Serverless::Function, under the logical ID that
// the framework would use.
func (s *service) addFunction(stack string, key, function *yaml.Node) {
	inherited := func(name, fallback string) *yaml.Node {
		return cmp.Or(configfile.Field(function, name), s.section("provider", name), scalar(key, fallback))
	}

	properties := mapping(key)
	set(properties, "FunctionName", cmp.Or(configfile.Field(function, "name"), scalar(key, stack+"-"+key.Value)))
	set(properties, "Handler", configfile.Field(function, "handler"))
	runtime := inherited("runtime", defaultRuntime)
	set(properties, "Runtime", runtime)
	set(properties, "Timeout", inherited("timeout", defaultTimeout))
	set(properties, "ReservedConcurrentExecutions", configfile.Field(function, "reservedConcurrency"))
	layers := cmp.Or(configfile.Field(function, "layers"), s.section("provider", "layers"))
	set(properties, "Layers", optional(layers))

	method, directory := s.build(runtime.Value, configfile.Text(function, "handler"))
	// module belongs to the plugin serverless-python-requirements.
	set(properties, "CodeUri", cmp.Or(configfile.Field(function, "module"), scalar(key, directory)))

	providerVariables := optional(s.section("provider", "environment"))
	functionVariables := optional(configfile.Field(function, "environment"))
	variables := s.merged(list(key, providerVariables, functionVariables))
	set(properties, "Environment", singleField("Variables", variables))
	events := s.events(key, configfile.Field(function, "events"))
	set(properties, "Events", events)
	set(properties, "EventInvokeConfig", invokeConfig(function))
	set(properties, "DeadLetterQueue", singleField("TargetArn", configfile.Field(function, "onError")))

	resource := typed("AWS::Serverless::Function", properties)
	set(resource, "Condition", configfile.Field(function, "condition"))
	set(resource, "Metadata", singleField("BuildMethod", scalar(key, method)))
	set(s.resources, logicalID(key.Value, "LambdaFunction"), resource)
	s.functions[key.Value] = addedFunction{definition: function, events: events}
}

func (s *service) addLayer(key, layer *yaml.Node) {
	if properties := singleField("ContentUri", configfile.Field(layer, "path")); properties != nil {
		set(s.resources, logicalID(key.Value, "LambdaLayer"), typed("AWS::Serverless::LayerVersion", properties))
	}
}

// optional marks the unresolved variables below n so that they cause warnings instead of errors, and
// returns n. A function's environment often comes from a file of secrets that is not in the repository,
// and the queues do not depend on that file.
func optional(n *yaml.Node) *yaml.Node {
	if n == nil {
		return nil
	}
	for below := range configfile.Nodes(n) {
		if isUnknown(below) {
			below.Tag = cloudformation.UnknownTag
		}
	}
	return n
}

// invokeConfig returns a function's settings for asynchronous invocation as SAM's EventInvokeConfig, or nil.
func invokeConfig(function *yaml.Node) *yaml.Node {
	config := mapping(function)
	set(config, "MaximumRetryAttempts", configfile.Field(function, "maximumRetryAttempts"))
	set(config, "MaximumEventAgeInSeconds", configfile.Field(function, "maximumEventAge"))

	destinations := mapping(function)
	for outcome, target := range configfile.Fields(configfile.Field(function, "destinations")) {
		if target.Tag != "!!null" {
			destination := cmp.Or(configfile.Field(target, "arn"), target)
			set(destinations, capitalized(outcome.Value), singleField("Destination", destination))
		}
	}

	if len(config.Content) == 0 && len(destinations.Content) == 0 {
		return nil
	}
	set(config, "DestinationConfig", destinations)
	return config
}

// logicalID returns the ID that the framework gives a function or a layer.
func logicalID(name, suffix string) string {
	return capitalized(strings.NewReplacer("-", "Dash", "_", "Underscore").Replace(name)) + suffix
}

func capitalized(name string) string {
	first := min(1, len(name))
	return strings.ToUpper(name[:first]) + name[first:]
}

var moduleSyntax = regexp.MustCompile(`(?m)^(import|export)\s`)

// build returns SAM's BuildMethod and CodeUri for a handler, which are "" if the handler runs as it is.
func (s *service) build(runtime, handler string) (method, directory string) {
	read := func(name string) []byte {
		data, _ := s.ReadFile(s.at(s.root).Beside(name)) // a missing handler is reported when it starts
		return data
	}

	if runtime == "go1.x" || strings.HasPrefix(runtime, "provided") {
		if path.Ext(handler) == ".go" {
			return "go1.x", path.Dir(handler)
		}

		// The handler is a package, or an executable such as bin/worker that is named after its package.
		name := path.Base(handler)
		for _, candidate := range []string{handler, name, "cmd/" + name} {
			if handler != "" && read(candidate+"/main.go") != nil {
				return "go1.x", path.Clean(candidate)
			}
		}
		return "", ""
	}

	source := strings.TrimSuffix(handler, path.Ext(handler))
	// Node cannot load most ES modules that were written for a bundler, because their imports lack extensions.
	needsBundler := s.hasBundler && moduleSyntax.Match(read(source+".js"))
	if needsBundler || read(source+".ts") != nil {
		return "esbuild", ""
	}
	return "", ""
}

// events converts a function's list of events to SAM's Events property.
func (s *service) events(function, events *yaml.Node) *yaml.Node {
	converted := mapping(function)
	if events != nil && events.Kind == yaml.MappingNode {
		s.Fail(s.at(events), "the events of %s must be a list", function.Value)
	}

	for i, item := range s.fragments(events) {
		for kind, event := range configfile.Fields(item) {
			name := fmt.Sprintf("event %d of %s", i+1, function.Value)
			switch kind.Value {
			case "sqs":
				set(converted, name, typed("SQS", s.sqsEvent(event)))
			case "sns":
				set(converted, name, typed("SNS", s.snsEvent(event)))
			case "s3":
				s.addBucket(event)
				set(converted, name, typed(kind.Value, mapping(kind)))
			case "batchSize", "arn", "maximumBatchingWindow", "functionResponseType":
				s.Note(s.at(kind), "skipped %s, which is outside its event: indent it further", kind.Value)
			case "snsSqs":
				s.Note(s.at(kind), "skipped snsSqs, because plugins are not run: declare its queue and subscription under resources")
			default:
				set(converted, name, typed(kind.Value, mapping(kind)))
			}
		}
	}
	return converted
}

// isShorthand reports whether an event is just a name, an ARN or an intrinsic function, instead of a mapping
// of settings.
func isShorthand(event *yaml.Node) bool {
	if event.Kind != yaml.MappingNode || len(event.Content) == 0 {
		return true
	}
	first := event.Content[0].Value
	return first == "Ref" || strings.HasPrefix(first, "Fn::")
}

// sqsEvent converts an sqs event to the properties of a SAM event.
//
// https://www.serverless.com/framework/docs/providers/aws/events/sqs
func (s *service) sqsEvent(event *yaml.Node) *yaml.Node {
	if isShorthand(event) {
		return singleField("Queue", event)
	}

	properties := mapping(event)
	for key, value := range configfile.Fields(event) {
		switch key.Value {
		case "arn":
			set(properties, "Queue", value)
		case "queueName": // of the plugin serverless-offline-sqs
			if configfile.Field(event, "arn") == nil {
				set(properties, "Queue", scalar(value, s.ARN("sqs", value.Value)))
			}
		case "maximumBatchingWindow":
			set(properties, "MaximumBatchingWindowInSeconds", value)
		case "functionResponseType":
			set(properties, "FunctionResponseTypes", list(value, value))
		case "maximumConcurrency":
			set(properties, "ScalingConfig", singleField("MaximumConcurrency", value))
		case "filterPatterns":
			set(properties, "FilterCriteria", filterCriteria(value))
		default:
			set(properties, capitalized(key.Value), value)
		}
	}
	return properties
}

// filterCriteria converts filterPatterns to SAM's FilterCriteria. If a part is unresolved, it returns that
// part, so that the event is skipped.
func filterCriteria(patterns *yaml.Node) *yaml.Node {
	for n := range configfile.Nodes(patterns) {
		if isUnknown(n) {
			return n
		}
	}

	filters := list(patterns)
	for _, pattern := range configfile.Items(patterns) {
		var value any
		var text []byte
		if pattern.Decode(&value) == nil {
			text, _ = json.Marshal(value) // an empty pattern is reported
		}
		filters.Content = append(filters.Content, singleField("Pattern", scalar(pattern, string(text))))
	}
	return singleField("Filters", filters)
}

// snsEvent converts an sns event to the properties of a SAM event.
//
// https://www.serverless.com/framework/docs/providers/aws/events/sns
func (s *service) snsEvent(event *yaml.Node) *yaml.Node {
	if isShorthand(event) {
		return singleField("Topic", s.topic(event, nil))
	}

	properties := mapping(event)
	byARN := configfile.Field(event, "arn")
	byName := s.topic(configfile.Field(event, "topicName"), event)
	set(properties, "Topic", cmp.Or(byARN, byName))
	for key, value := range configfile.Fields(event) {
		switch key.Value {
		case "arn", "topicName", "displayName":
			continue
		case "redrivePolicy":
			target := configfile.Field(value, "deadLetterTargetArn")
			if id := configfile.Field(value, "deadLetterTargetRef"); id != nil {
				target = singleField("Fn::GetAtt", list(id, id, scalar(id, "Arn")))
			}
			if name := configfile.Field(value, "deadLetterTargetImport", "arn"); name != nil {
				target = singleField("Fn::ImportValue", name)
			}
			set(properties, "RedrivePolicy", cmp.Or(singleField("deadLetterTargetArn", target), unknown(value, "its dead-letter queue cannot be resolved")))
		default:
			set(properties, capitalized(key.Value), value)
		}
	}
	return properties
}

var notAlphanumeric = regexp.MustCompile(`[^A-Za-z0-9]`)

// topic returns an expression for the ARN of an sns event's topic. Like the framework, it declares the
// topic if the event has a name but no ARN.
func (s *service) topic(name, event *yaml.Node) *yaml.Node {
	isPlain := name != nil && name.Tag == "!!str" && !strings.HasPrefix(name.Value, "arn:")
	if !isPlain || configfile.Field(event, "arn") != nil {
		return name
	}

	id := "SNSTopic" + capitalized(notAlphanumeric.ReplaceAllString(name.Value, ""))
	if configfile.Field(s.resources, id) == nil {
		properties := singleField("TopicName", name)
		set(properties, "DisplayName", configfile.Field(event, "displayName"))
		set(s.resources, id, typed("AWS::SNS::Topic", properties))
	}
	return singleField("Ref", scalar(name, id))
}
