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

// addConstruct adds the resources of one of Lift's constructs.
func (s *service) addConstruct(stack string, key, construct *yaml.Node) {
	switch kind := configfile.Text(construct, "type"); {
	case kind == "queue":
		s.addQueueConstruct(stack, key, construct)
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
func (s *service) addQueueConstruct(stack string, key, construct *yaml.Node) {
	for field := range configfile.Fields(construct) {
		if !slices.Contains(liftKeys, field.Value) {
			s.Note(s.at(field), "skipped %s of the construct %s", field.Value, key.Value)
		}
	}

	s.addConstructQueues(stack, key, construct)
	s.addConstructWorker(stack, key, construct)
}

func (s *service) addConstructQueues(stack string, key, construct *yaml.Node) {
	name := stack + "-" + key.Value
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
	set(queue, "VisibilityTimeout", constructVisibility(key, construct))
	set(queue, "RedrivePolicy", redrive)
	set(s.resources, constructID(key.Value, "queue"), typed("AWS::SQS::Queue", queue))
}

func constructVisibility(key, construct *yaml.Node) *yaml.Node {
	const reason = "it is computed from the worker's timeout and maxBatchingWindow, which must be numbers"

	timeout, err := strconv.Atoi(cmp.Or(configfile.Text(construct, "worker", "timeout"), defaultTimeout))
	if err != nil {
		return unknown(key, reason)
	}

	window, err := strconv.Atoi(cmp.Or(configfile.Text(construct, "maxBatchingWindow"), "0"))
	if err != nil {
		return unknown(key, reason)
	}

	return scalar(key, strconv.Itoa(liftTimeoutsInvisible*timeout+window))
}

func (s *service) addConstructWorker(stack string, key, construct *yaml.Node) {
	worker := configfile.Field(construct, "worker")
	if worker == nil || worker.Kind != yaml.MappingNode {
		s.Note(s.at(key), "skipped the worker of the construct %s: only a worker that is defined inline is supported", key.Value)
		return
	}

	event := singleField("arn", s.constructVariable(key, key.Value+".queueArn"))
	set(event, "batchSize", cmp.Or(configfile.Field(construct, "batchSize"), scalar(key, liftBatchSize)))
	set(event, "maximumBatchingWindow", configfile.Field(construct, "maxBatchingWindow"))
	set(event, "maximumConcurrency", configfile.Field(construct, "maxConcurrency"))
	set(event, "functionResponseType", scalar(key, "ReportBatchItemFailures"))

	function := singleField("events", list(key, singleField("sqs", event)))
	function.Content = append(function.Content, worker.Content...)
	s.addFunction(stack, scalar(key, key.Value+"Worker"), function)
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
