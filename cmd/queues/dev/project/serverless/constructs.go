package serverless

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/configfile"
)

// The defaults of the plugin Lift for a construct of the type queue.
//
// https://github.com/getlift/lift/blob/master/docs/queue.md
const (
	liftRetries             = "3"
	liftBatchSize           = "1"
	liftDeadLetterRetention = "1209600" // seconds
	// The visibility timeout is this multiple of the worker's timeout.
	liftTimeoutsInvisible = 6
)

var liftKeys = []string{"type", "worker", "fifo", "delay", "maxRetries", "batchSize", "maxBatchingWindow", "maxConcurrency", "extensions"}

// addConstruct adds the resources of one of Lift's constructs. The names of functions begin with stack, and the
// names of queues with stackName, which provider.stackName can change.
func (s *service) addConstruct(stack, stackName string, key, construct *yaml.Node) {
	switch kind := configfile.Text(construct, "type"); {
	case kind == "queue":
		s.addQueueConstruct(stack, stackName, key, construct)
	case kind == liftStorage && s.ReadsTablesAndBuckets:
		set(s.resources, constructID(key.Value, "bucket"), typed(bucketType, mapping(key)))
	case kind == liftDatabase && s.ReadsTablesAndBuckets:
		s.addConstructTable(key, construct)
	default:
		s.Note(s.at(key), "skipped the construct %s: its type is %q, but only the type queue is supported", key.Value, kind)
		return
	}

	for part, extension := range configfile.Fields(configfile.Field(construct, "extensions")) {
		s.extend(constructID(key.Value, part.Value), extension)
	}
}

// addQueueConstruct adds what Lift deploys for a queue: the queue, its dead-letter queue and its worker.
func (s *service) addQueueConstruct(stack, stackName string, key, construct *yaml.Node) {
	for field := range configfile.Fields(construct) {
		if !slices.Contains(liftKeys, field.Value) {
			s.Note(s.at(field), "skipped %s of the construct %s", field.Value, key.Value)
		}
	}

	worker, ok := s.constructWorker(stack, key, construct)
	if !ok {
		s.addConstructQueues(stackName, key, construct, unknown(key, "it is computed from the timeout of the skipped worker"))
		return
	}

	s.addConstructQueues(stackName, key, construct, constructVisibility(key, construct, worker.definition))
	set(worker.events, "the construct "+key.Value, typed("SQS", s.constructEvent(key, construct)))
}

func (s *service) addConstructQueues(stackName string, key, construct, visibility *yaml.Node) {
	name := stackName + "-" + key.Value
	var suffix string
	var fifo *yaml.Node
	if configfile.Text(construct, "fifo") == "true" {
		suffix = ".fifo"
		fifo = scalar(key, "true")
	}

	deadLetters := singleField("QueueName", scalar(key, name+"-dlq"+suffix))
	set(deadLetters, "FifoQueue", fifo)
	set(deadLetters, "MessageRetentionPeriod", scalar(key, liftDeadLetterRetention))
	set(s.resources, constructID(key.Value, "dlq"), typed("AWS::SQS::Queue", deadLetters))

	redrive := singleField("deadLetterTargetArn", s.constructVariable(key, key.Value+".dlqArn"))
	set(redrive, "maxReceiveCount", cmp.Or(configfile.Field(construct, "maxRetries"), scalar(key, liftRetries)))

	queue := singleField("QueueName", scalar(key, name+suffix))
	set(queue, "FifoQueue", fifo)
	set(queue, "ContentBasedDeduplication", fifo)
	set(queue, "DelaySeconds", configfile.Field(construct, "delay"))
	set(queue, "VisibilityTimeout", visibility)
	set(queue, "RedrivePolicy", redrive)
	set(s.resources, constructID(key.Value, "queue"), typed("AWS::SQS::Queue", queue))
}

// constructVisibility returns the visibility timeout of a construct's queue. Lift ignores provider.timeout.
func constructVisibility(key, construct, worker *yaml.Node) *yaml.Node {
	const reason = "it is computed from the worker's timeout and maxBatchingWindow, which must be numbers"

	timeout, err := strconv.Atoi(cmp.Or(configfile.Text(worker, "timeout"), defaultTimeout))
	if err != nil {
		return unknown(key, reason)
	}

	window, err := strconv.Atoi(cmp.Or(configfile.Text(construct, "maxBatchingWindow"), "0"))
	if err != nil {
		return unknown(key, reason)
	}

	return scalar(key, strconv.Itoa(liftTimeoutsInvisible*timeout+window))
}

// constructWorker returns the function that a construct names, or adds the function that the construct defines. It
// reports a worker that cannot be found.
func (s *service) constructWorker(stack string, key, construct *yaml.Node) (_ addedFunction, ok bool) {
	name := configfile.Text(construct, "worker")
	if inline := configfile.Field(construct, "worker"); inline != nil && inline.Kind == yaml.MappingNode {
		name = key.Value + "Worker"
		s.addFunction(stack, scalar(key, name), inline)
	}

	worker, ok := s.functions[name]
	if !ok {
		s.Note(s.at(key), "skipped the worker of the construct %s: worker must define a function, or name one of the service's functions", key.Value)
	}
	return worker, ok
}

// constructEvent returns the properties of the SAM event that connects a construct's queue to its worker.
func (s *service) constructEvent(key, construct *yaml.Node) *yaml.Node {
	event := singleField("arn", s.constructVariable(key, key.Value+".queueArn"))
	set(event, "batchSize", cmp.Or(configfile.Field(construct, "batchSize"), scalar(key, liftBatchSize)))
	set(event, "maximumBatchingWindow", configfile.Field(construct, "maxBatchingWindow"))
	set(event, "maximumConcurrency", configfile.Field(construct, "maxConcurrency"))
	set(event, "functionResponseType", scalar(key, "ReportBatchItemFailures"))
	return s.sqsEvent(event)
}

// constructID returns the logical ID of a construct's "queue", "dlq", "table" or "bucket".
func constructID(construct, part string) string { return construct + " " + part }

// constructVariable returns the CloudFormation expression for ${construct:ADDRESS}, with an address such
// as jobs.queueUrl.
func (s *service) constructVariable(at *yaml.Node, address string) *yaml.Node {
	construct, variable, _ := strings.Cut(address, ".")
	switch variable {
	case "queueUrl", "dlqUrl":
		return constructRef(at, construct, strings.TrimSuffix(variable, "Url"))
	case "queueArn", "dlqArn":
		return constructARN(at, construct, strings.TrimSuffix(variable, "Arn"))
	}

	if !s.ReadsTablesAndBuckets {
		return unknown(at, "only queueUrl, queueArn, dlqUrl and dlqArn of a construct are supported")
	}

	switch variable {
	case "tableName", "bucketName":
		return constructRef(at, construct, strings.TrimSuffix(variable, "Name"))
	case "tableArn", "bucketArn":
		return constructARN(at, construct, strings.TrimSuffix(variable, "Arn"))
	}
	return unknown(at, "the value %s of a construct is not available locally", variable)
}

func constructRef(at *yaml.Node, construct, part string) *yaml.Node {
	return singleField("Ref", scalar(at, constructID(construct, part)))
}

func constructARN(at *yaml.Node, construct, part string) *yaml.Node {
	return singleField("Fn::GetAtt", list(at, scalar(at, constructID(construct, part)), scalar(at, "Arn")))
}
