package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
)

// targetQueue is where redrives move the messages.
const targetQueue = "target"

const customerEdit = "customer=edited"

func (r *jobRun) redrive(ctx context.Context) error {
	if err := r.fillOrders(ctx); err != nil {
		return err
	}
	return r.measureRedrive(ctx)
}

func (r *jobRun) redriveEdited(ctx context.Context) error {
	if err := r.fillOrders(ctx); err != nil {
		return err
	}
	return r.measureEdits(ctx, customerEdit)
}

// redriveEditedGzip edits orders that are compressed with gzip, and then encoded in base64.
func (r *jobRun) redriveEditedGzip(ctx context.Context) error {
	texts := make([]string, r.size)
	compressor := gzip.NewWriter(nil)
	for id := range texts {
		var compressed bytes.Buffer
		compressor.Reset(&compressed)
		_, err := compressor.Write(r.orders.bodies.append(nil, id))
		if err := errors.Join(err, compressor.Close()); err != nil {
			return err
		}
		texts[id] = base64.StdEncoding.EncodeToString(compressed.Bytes())
	}

	if err := r.fillWith(ctx, texts); err != nil {
		return err
	}
	return r.measureEdits(ctx, customerEdit)
}

// envelopeFormat is an SNS envelope that takes a message's number, its payload and its signature. With the order
// in envelopedOrderFormat, it has about 1 KiB.
const envelopeFormat = `{"Type":"Notification","MessageId":"00000000-0000-4000-8000-%012d",` +
	`"TopicArn":"arn:aws:sns:us-east-1:000000000000:orders","Message":%q,"Timestamp":"2026-01-01T00:00:00.000Z",` +
	`"SignatureVersion":"1","Signature":%q,"SigningCertURL":"https://sns.example.com/certificate.pem",` +
	`"UnsubscribeURL":"https://sns.example.com/?Action=Unsubscribe&SubscriptionArn=arn:aws:sns:us-east-1:000000000000:orders:1"}`

const envelopedOrderFormat = `{"order":"%012d","status":"failed","customer":"c%d","shipping":{"country":"DE","carrier":"post"},` +
	`"items":[{"sku":"48213","quantity":1,"price":19.99},{"sku":"77105","quantity":2,"price":4.5}]}`

// redriveEditedEnvelopes edits three fields in the payloads of SNS envelopes. The paths start at the envelope,
// because earlier releases accept no other form.
func (r *jobRun) redriveEditedEnvelopes(ctx context.Context) error {
	const signatureBytes = 256
	signature := base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{0x9d}, signatureBytes))
	texts := make([]string, r.size)
	for id := range texts {
		texts[id] = fmt.Sprintf(envelopeFormat, id, fmt.Sprintf(envelopedOrderFormat, id, id%customers), signature)
	}

	if err := r.fillWith(ctx, texts); err != nil {
		return err
	}
	return r.measureEdits(ctx, "Message."+customerEdit, "Message.status=pending", "Message.shipping.country=FR")
}

// fillWith sends bodies of printable ASCII to the queue of orders.
func (r *jobRun) fillWith(ctx context.Context, texts []string) error {
	return r.prepare(ctx, len(texts)/batchSize, func(c *queuesClient, batch int) error {
		return c.callBatch("SendMessageBatch", batchSize, func(i int) { c.appendf(`"MessageBody":%q}`, texts[batch*batchSize+i]) })
	})
}

func (r *jobRun) measureRedrive(ctx context.Context, flags ...string) error {
	if err := r.client(targetQueue).createQueue(); err != nil {
		return err
	}

	args := append([]string{"redrive", ordersQueue, "--to", targetQueue, "--yes"}, flags...)
	if err := r.measure(ctx, func() error { return r.command(ctx, args...) }); err != nil {
		return err
	}
	return errors.Join(r.wantMessages(0, ordersQueue), r.wantMessages(r.size, targetQueue))
}

// measureEdits measures a redrive with edits of the form PATH=TEXT, and checks that every message has all of them.
func (r *jobRun) measureEdits(ctx context.Context, edits ...string) error {
	var flags []string
	purgeEdited := []string{"purge", targetQueue, "--yes"}
	for _, edit := range edits {
		flags = append(flags, "--set", edit)
		purgeEdited = append(purgeEdited, "--where", edit)
	}

	if err := r.measureRedrive(ctx, flags...); err != nil {
		return err
	}

	// Every release can purge by fields, so this check also works for a baseline.
	if err := r.command(ctx, purgeEdited...); err != nil {
		return err
	}
	return r.wantMessages(0, targetQueue)
}

func (r *jobRun) purge(ctx context.Context) error { return r.measurePurge(ctx, 0) }

func (r *jobRun) purgeSelected(ctx context.Context) error {
	return r.measurePurge(ctx, r.size-r.size/customers, "--where", lastCustomer)
}

func (r *jobRun) measurePurge(ctx context.Context, remaining int, flags ...string) error {
	if err := r.fillOrders(ctx); err != nil {
		return err
	}

	args := append([]string{"purge", ordersQueue, "--yes"}, flags...)
	if err := r.measure(ctx, func() error { return r.command(ctx, args...) }); err != nil {
		return err
	}
	return r.wantMessages(remaining, ordersQueue)
}
