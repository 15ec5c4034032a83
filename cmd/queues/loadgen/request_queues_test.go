package loadgen

import "testing"

// Both protocols encode the same members for every queue request.
func TestQueueRequests(t *testing.T) {
	t.Parallel()
	const queue = "http://h:1/000000000000/q"
	checkRequests(t, map[string]requestTest{
		"CreateQueue": {
			func(w *Wire) []byte { return w.CreateQueue("q.fifo", true).Bytes() },
			map[string]string{"QueueName": "q.fifo", "Attributes.VisibilityTimeout": "43200", "Attributes.FifoQueue": "true"},
			map[string]string{
				"QueueName": "q.fifo", "Attribute.1.Name": "VisibilityTimeout", "Attribute.1.Value": "43200",
				"Attribute.2.Name": "FifoQueue", "Attribute.2.Value": "true",
			},
		},
		"DeleteQueue": {func(w *Wire) []byte { return w.DeleteQueue(queue).Bytes() }, map[string]string{"QueueUrl": queue}, nil},
		"ListQueues":  {func(w *Wire) []byte { return w.ListQueues().Bytes() }, map[string]string{}, nil},
		"GetQueueAttributes": {
			func(w *Wire) []byte { return w.GetQueueAttributes(queue).Bytes() },
			map[string]string{"AttributeNames.1": "All", "QueueUrl": queue},
			map[string]string{"AttributeName.1": "All", "QueueUrl": queue},
		},
	})
}
