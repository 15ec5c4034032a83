package main

import (
	"context"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"
)

// cycleBatches sends, receives and deletes count messages in batches, with one call at a time like a command.
func cycleBatches(ctx context.Context, c client, count int) error {
	return cycle(ctx, c, count, batchSize)
}

// cycle is like cycleBatches, with perCall messages in each call.
func cycle(ctx context.Context, c client, count, perCall int) error {
	messages := newTracker(count)
	for id := 0; id < count; id += perCall {
		if err := c.send(ctx, id, perCall); err != nil {
			return err
		}

		ids, err := c.receive(ctx, perCall)
		if err != nil {
			return err
		}
		if err := messages.acknowledge(ctx, c, ids); err != nil {
			return err
		}
	}
	return messages.drain(ctx, []client{c}, batchSize)
}

func (r *jobRun) measureBatches(ctx context.Context, c client) error {
	return r.measure(ctx, func() error { return cycleBatches(ctx, c, r.size) })
}

func (r *jobRun) cycleSQS(ctx context.Context) error { return r.measureBatches(ctx, r.clients[0]) }

func (r *jobRun) cycleQueuesAPI(ctx context.Context) error {
	if err := r.measureBatches(ctx, &queuesAPIClient{run: r}); err != nil {
		return err
	}
	return r.wantMessages(0, ordersQueue)
}

func (r *jobRun) cycleQueryProtocol(ctx context.Context) error {
	if err := r.measureBatches(ctx, &queryClient{queuesClient: r.client(ordersQueue)}); err != nil {
		return err
	}
	return r.wantMessages(0, ordersQueue)
}

// queuesAPIClient uses the queue of orders through the Queues API.
type queuesAPIClient struct {
	run     *jobRun
	handles []string
}

// call posts request to a path under the queue's messages, and decodes the response into result.
func (c *queuesAPIClient) call(ctx context.Context, path string, request map[string]any, result any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}

	address := "http://" + c.run.server.address() + "/v1/projects/default/queues/" + ordersQueue + "/messages" + path
	response, err := c.run.request(ctx, http.MethodPost, address, body)
	if err != nil {
		return err
	}
	return json.Unmarshal(response, result)
}

func (c *queuesAPIClient) send(ctx context.Context, firstID, count int) error {
	messages := make([]map[string]string, count)
	for i := range messages {
		messages[i] = map[string]string{"body": string(c.run.orders.bodies.append(nil, firstID+i))}
	}
	return c.call(ctx, "", map[string]any{"messages": messages}, &struct{}{})
}

func (c *queuesAPIClient) receive(ctx context.Context, limit int) (ids []int, err error) {
	var response struct {
		Messages []struct {
			Body          string
			ReceiptHandle string
		}
	}
	if err := c.call(ctx, "/receive", map[string]any{"maxMessages": limit, "waitSeconds": pollWait.Seconds()}, &response); err != nil {
		return nil, err
	}

	c.handles = nil
	for _, m := range response.Messages {
		ids, c.handles = append(ids, c.run.orders.bodies.identify([]byte(m.Body))), append(c.handles, m.ReceiptHandle)
	}
	return ids, nil
}

func (c *queuesAPIClient) acknowledge(ctx context.Context) error {
	return c.call(ctx, "/acknowledge", map[string]any{"receiptHandles": c.handles}, &struct{}{})
}

func (c *queuesAPIClient) close() {}

// queryClient uses SQS's Query protocol, which has forms and XML.
type queryClient struct {
	*queuesClient
	received []string
}

func (c *queryClient) callQuery(action string, form url.Values) error {
	form.Set("QueueUrl", "http://"+c.address+"/000000000000/"+c.queue.name)
	return c.postForm(action, "2012-11-05", form)
}

// callQueryBatch sends a batch whose entries have one field each.
func (c *queryClient) callQueryBatch(action, field string, values []string) error {
	form := url.Values{}
	for i, value := range values {
		entry := fmt.Sprintf("%sRequestEntry.%d.", action, i+1)
		form.Set(entry+"Id", fmt.Sprint(i))
		form.Set(entry+field, value)
	}
	return c.callQuery(action, form)
}

func (c *queryClient) send(_ context.Context, firstID, count int) error {
	texts := make([]string, count)
	for i := range texts {
		texts[i] = string(c.queue.bodies.append(nil, firstID+i))
	}
	return c.callQueryBatch("SendMessageBatch", "MessageBody", texts)
}

func (c *queryClient) receive(_ context.Context, limit int) (ids []int, err error) {
	form := url.Values{"MaxNumberOfMessages": {fmt.Sprint(limit)}, "WaitTimeSeconds": {fmt.Sprint(pollWait.Seconds())}}
	if err := c.callQuery("ReceiveMessage", form); err != nil {
		return nil, err
	}

	var response struct {
		Bodies  []string `xml:"ReceiveMessageResult>Message>Body"`
		Handles []string `xml:"ReceiveMessageResult>Message>ReceiptHandle"`
	}
	if err := xml.Unmarshal(c.response.Bytes(), &response); err != nil {
		return nil, err
	}

	c.received = response.Handles
	for _, body := range response.Bodies {
		ids = append(ids, c.queue.bodies.identify([]byte(body)))
	}
	return ids, nil
}

func (c *queryClient) acknowledge(context.Context) error {
	return c.callQueryBatch("DeleteMessageBatch", "ReceiptHandle", c.received)
}
