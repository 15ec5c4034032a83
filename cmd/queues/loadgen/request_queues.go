package loadgen

// Hidden is the visibility timeout that CreateQueue sets, in seconds. It outlasts the
// run.
const Hidden = "43200"

// CreateQueue asks for a queue that hides what was received for the rest of the
// run. The name of a FIFO queue ends in ".fifo".
func (w *Wire) CreateQueue(name string, fifo bool) *Request {
	if fifo {
		return w.CreateQueueWith(name, "VisibilityTimeout", Hidden, "FifoQueue", "true")
	}
	return w.CreateQueueWith(name, "VisibilityTimeout", Hidden)
}

// CreateQueueWith asks for a queue with attributes, given as name-value pairs.
func (w *Wire) CreateQueueWith(name string, attributes ...string) *Request {
	f := w.begin(nil, CreateQueue)
	f.text("QueueName", name)
	f.attributes(attributes...)
	return w.request(CreateQueue, f.end(""))
}

// DeleteQueue deletes a queue.
func (w *Wire) DeleteQueue(queue string) *Request {
	f := w.begin(nil, DeleteQueue)
	return w.request(DeleteQueue, f.end(queue))
}

// ListQueues is the lightest request that goes all the way to the store.
func (w *Wire) ListQueues() *Request {
	f := w.begin(nil, ListQueues)
	return w.request(ListQueues, f.end(""))
}

// ListQueuesOf lists the queues whose names begin with a prefix.
func (w *Wire) ListQueuesOf(prefix string) *Request {
	f := w.begin(nil, ListQueues)
	f.text("QueueNamePrefix", prefix)
	return w.request(ListQueues, f.end(""))
}

// GetQueueAttributes asks for all attributes.
func (w *Wire) GetQueueAttributes(queue string) *Request {
	f := w.begin(nil, GetQueueAttributes)
	f.texts("AttributeNames", "AttributeName", "All")
	return w.request(GetQueueAttributes, f.end(queue))
}
