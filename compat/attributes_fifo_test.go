package compat_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/protocol/sqs"
)

const textThroughput = "Invalid value for the parameter FifoThroughputLimit. Reason: To set FifoThroughputLimit to perMessageGroupId, the DeduplicationScope must be messageGroup."

// createFIFO makes a FIFO queue; the suffix of its name is added.
func (e *env) createFIFO(name string, attributes ...string) *string {
	e.t.Helper()
	return e.create(name+".fifo", append([]string{"FifoQueue", "true"}, attributes...)...)
}

// fifoAttributes returns the four attributes that only FIFO queues have.
func (e *env) fifoAttributes(url *string) map[string]string {
	e.t.Helper()
	return e.attributes(url, "FifoQueue", "ContentBasedDeduplication", "DeduplicationScope", "FifoThroughputLimit")
}

// fifoAttributeMap returns the expected FIFO attributes.
func fifoAttributeMap(contentBased, scope, limit string) map[string]string {
	return pairs("FifoQueue", "true", "ContentBasedDeduplication", contentBased, "DeduplicationScope", scope, "FifoThroughputLimit", limit)
}

func TestCreateFIFOQueue(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		attributes []string
		want       map[string]string
		code       string
		text       string
	}{
		"Plain":             {nil, fifoAttributeMap("false", "queue", "perQueue"), "", ""},
		"DefaultsGiven":     {flat(fifoAttributeMap("False", "queue", "perQueue")), fifoAttributeMap("false", "queue", "perQueue"), "", ""},
		"HighThroughput":    {[]string{"DeduplicationScope", "messageGroup", "FifoThroughputLimit", "perMessageGroupId"}, fifoAttributeMap("false", "messageGroup", "perMessageGroupId"), "", ""},
		"GroupScope":        {[]string{"DeduplicationScope", "messageGroup", "FifoThroughputLimit", "perQueue"}, fifoAttributeMap("false", "messageGroup", "perQueue"), "", ""},
		"GroupScopeAlone":   {[]string{"DeduplicationScope", "messageGroup"}, fifoAttributeMap("false", "messageGroup", "perQueue"), "", ""},
		"ContentBased":      {[]string{"ContentBasedDeduplication", "True"}, fifoAttributeMap("true", "queue", "perQueue"), "", ""},
		"BadContentBased":   {[]string{"ContentBasedDeduplication", "yes"}, nil, badAttrValue, "Invalid value for the parameter ContentBasedDeduplication."},
		"NoContentBased":    {[]string{"ContentBasedDeduplication", ""}, nil, badAttrValue, "Invalid value for the parameter ContentBasedDeduplication."},
		"BadScope":          {[]string{"DeduplicationScope", "group"}, nil, badAttrValue, "Invalid value for the parameter DeduplicationScope."},
		"BadThroughput":     {[]string{"FifoThroughputLimit", "perGroup"}, nil, badAttrValue, "Invalid value for the parameter FifoThroughputLimit."},
		"ThroughputAlone":   {[]string{"FifoThroughputLimit", "perMessageGroupId"}, nil, badAttrValue, textThroughput},
		"ThroughputByQueue": {[]string{"FifoThroughputLimit", "perMessageGroupId", "DeduplicationScope", "queue"}, nil, badAttrValue, textThroughput},
		"Unknown":           {[]string{"Bogus", "1"}, nil, badAttrName, "Unknown Attribute Bogus."},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, engine.Options{})
			if test.code == "" {
				url := e.createFIFO("x", test.attributes...)
				if diff := cmp.Diff(test.want, e.fifoAttributes(url)); diff != "" {
					t.Errorf("GetQueueAttributes (-want +got):\n%s", diff)
				}
				return
			}

			in := &sqs.CreateQueueInput{QueueName: new("x.fifo"), Attributes: pairs(append(test.attributes, "FifoQueue", "true")...)}
			e.wantError(sqs.CreateQueue, in, test.code, test.text)
			e.wantError(sqs.GetQueueURL, &sqs.GetQueueURLInput{QueueName: new("x.fifo")}, noQueue, "")
		})
	}
}

// A new FIFO queue has a standard queue's attributes and four more.
func TestGetFIFOQueueAttributes(t *testing.T) {
	t.Parallel()
	e := newEnv(t, engine.Options{})
	url := e.createFIFO("q")
	want := with(with(newQueueAttributes(), flat(fifoAttributeMap("false", "queue", "perQueue"))...), "QueueArn", ownARN+".fifo")
	if diff := cmp.Diff(want, e.attributes(url, "All")); diff != "" {
		t.Errorf("GetQueueAttributes (-want +got):\n%s", diff)
	}
}

func TestSetFIFOQueueAttributes(t *testing.T) {
	t.Parallel()
	high := []string{"DeduplicationScope", "messageGroup", "FifoThroughputLimit", "perMessageGroupId"}
	tests := map[string]struct {
		first []string
		set   []string
		want  map[string]string
		code  string
		text  string
	}{
		"SameKind":                     {nil, []string{"FifoQueue", "true", "VisibilityTimeout", "5"}, fifoAttributeMap("false", "queue", "perQueue"), "", ""},
		"OtherKind":                    {nil, []string{"FifoQueue", "false"}, nil, badAttrValue, "Invalid value for the parameter FifoQueue. Reason: Modifying queue type is not supported."},
		"NoKind":                       {nil, []string{"FifoQueue", "maybe"}, nil, badAttrValue, "Invalid value for the parameter FifoQueue."},
		"ContentBased":                 {nil, []string{"ContentBasedDeduplication", "true"}, fifoAttributeMap("true", "queue", "perQueue"), "", ""},
		"NotContentBased":              {[]string{"ContentBasedDeduplication", "true"}, []string{"ContentBasedDeduplication", "False"}, fifoAttributeMap("false", "queue", "perQueue"), "", ""},
		"HighThroughput":               {nil, high, fifoAttributeMap("false", "messageGroup", "perMessageGroupId"), "", ""},
		"ScopeThenLimit":               {high[:2], high[2:], fifoAttributeMap("false", "messageGroup", "perMessageGroupId"), "", ""},
		"ResetBoth":                    {high, []string{"DeduplicationScope", "queue", "FifoThroughputLimit", "perQueue"}, fifoAttributeMap("false", "queue", "perQueue"), "", ""},
		"ResetLimit":                   {high, []string{"FifoThroughputLimit", "perQueue"}, fifoAttributeMap("false", "messageGroup", "perQueue"), "", ""},
		"LimitAlone":                   {nil, high[2:], nil, badAttrValue, textThroughput},
		"ResetScopeWithHighThroughput": {high, []string{"DeduplicationScope", "queue"}, nil, badAttrValue, textThroughput},
		"ValidWithInvalid":             {nil, []string{"VisibilityTimeout", "5", "FifoThroughputLimit", "perMessageGroupId"}, nil, badAttrValue, textThroughput},
		"EmptyScope":                   {nil, []string{"DeduplicationScope", ""}, nil, badAttrValue, "Invalid value for the parameter DeduplicationScope."},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, engine.Options{})
			url := e.createFIFO("x", test.first...)
			before := e.attributes(url, "All")

			in := &sqs.SetQueueAttributesInput{QueueURL: url, Attributes: pairs(test.set...)}
			if test.code != "" {
				e.wantError(sqs.SetQueueAttributes, in, test.code, test.text)
				if diff := cmp.Diff(before, e.attributes(url, "All")); diff != "" {
					t.Errorf("the queue changed (-before +after):\n%s", diff)
				}
				return
			}

			e.run(sqs.SetQueueAttributes, in)
			if diff := cmp.Diff(test.want, e.fifoAttributes(url)); diff != "" {
				t.Errorf("GetQueueAttributes (-want +got):\n%s", diff)
			}
		})
	}
}

func TestCreateExistingFIFOQueue(t *testing.T) {
	t.Parallel()
	const exists = "QueueAlreadyExists"
	differs := func(name string) string {
		return "A queue already exists with the same name and a different value for attribute " + name
	}
	tests := map[string]struct {
		first []string
		again []string
		code  string
		text  string
	}{
		"Plain":          {[]string{"ContentBasedDeduplication", "true"}, nil, "", ""},
		"Same":           {[]string{"ContentBasedDeduplication", "true"}, []string{"ContentBasedDeduplication", "True"}, "", ""},
		"DefaultsGiven":  {nil, flat(fifoAttributeMap("false", "queue", "perQueue")), "", ""},
		"ContentDiffers": {[]string{"ContentBasedDeduplication", "true"}, []string{"ContentBasedDeduplication", "false"}, exists, differs("ContentBasedDeduplication")},
		"ScopeDiffers":   {nil, []string{"DeduplicationScope", "messageGroup"}, exists, differs("DeduplicationScope")},
		"DelayDiffers":   {nil, []string{"DelaySeconds", "1"}, exists, differs("DelaySeconds")},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, engine.Options{})
			url := e.createFIFO("x", test.first...)

			in := &sqs.CreateQueueInput{QueueName: new("x.fifo"), Attributes: pairs(append(test.again, "FifoQueue", "true")...)}
			if test.code != "" {
				e.wantError(sqs.CreateQueue, in, test.code, test.text)
			} else if got := do[*sqs.CreateQueueOutput](e, sqs.CreateQueue, in); *got.QueueURL != *url {
				t.Errorf("CreateQueue = %q, want %q", *got.QueueURL, *url)
			}
		})
	}

	e := newEnv(t, engine.Options{})
	e.createFIFO("x")
	e.wantError(sqs.CreateQueue, &sqs.CreateQueueInput{QueueName: new("x.fifo")}, badValue, textName)
}
