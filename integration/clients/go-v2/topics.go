package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"
)

const (
	topicPrefix = "arn:aws:sns:us-east-1:000000000000:"
	queuePrefix = "arn:aws:sqs:us-east-1:000000000000:"
	admitTopics = `{"Version": "2012-10-17", "Statement": [{
		"Effect": "Allow", "Principal": {"Service": "sns.amazonaws.com"}, "Action": "sqs:SendMessage", "Resource": "*",
		"Condition": {"ArnLike": {"aws:SourceArn": "` + topicPrefix + `*"}}}]}`
	pageSize = 100
)

var snsClient = sns.New(sns.Options{
	BaseEndpoint: aws.String(endpoint),
	Region:       "us-east-1",
	Credentials:  credentials.NewStaticCredentialsProvider("test", "test", ""),
	HTTPClient:   plainBodies{},
})

// bookValues are the attributes of a message that passes the filter.
var bookValues = map[string]types.MessageAttributeValue{
	"kind":  {DataType: aws.String("String"), StringValue: aws.String("book <&> é")},
	"price": {DataType: aws.String("Number"), StringValue: aws.String("7")},
	"bytes": {DataType: aws.String("Binary"), BinaryValue: bytes256()},
}

// envelope is the part of SNS's envelope that the steps compare.
type envelope struct {
	Type           string
	MessageID      string
	SequenceNumber string
	Subject        string
	Message        string
}

func createTopic(name string, attributes map[string]string) string {
	return *must(snsClient.CreateTopic(ctx, &sns.CreateTopicInput{Name: &name, Attributes: attributes})).TopicArn
}

// subscribe creates a queue that admits the topic, subscribes it and returns its URL.
func subscribe(topic, queue string, attributes map[string]string) string {
	settings := map[string]string{"Policy": admitTopics}
	if strings.HasSuffix(queue, ".fifo") {
		settings["FifoQueue"] = "true"
	}
	url := create(queue, settings)
	out := must(snsClient.Subscribe(ctx, &sns.SubscribeInput{
		TopicArn:   &topic,
		Protocol:   aws.String("sqs"),
		Endpoint:   aws.String(queuePrefix + queue),
		Attributes: attributes,
	}))
	same("the subscription is the topic's", strings.HasPrefix(*out.SubscriptionArn, topic+":"), true)
	return url
}

// envelopes receives without waiting: the copies are there when the publish returns.
func envelopes(url string) (list []envelope) {
	for _, text := range bodies(receive(url, 0, ten)) {
		var e envelope
		check(json.Unmarshal([]byte(text), &e))
		list = append(list, e)
	}
	return list
}

// onlyBook checks that a queue has one raw message, with this text and bookValues.
func onlyBook(url, text string) {
	m := one(receive(url, 0, ten))
	same("raw body", *m.Body, text)
	for name, v := range bookValues {
		got := m.MessageAttributes[name]
		same(name, types.MessageAttributeValue{DataType: got.DataType, StringValue: got.StringValue, BinaryValue: got.BinaryValue}, v)
	}
}

// fanOut runs the steps of a standard topic.
func fanOut() {
	var events, everything, books string
	step("create-topic", func() {
		events = createTopic("events", map[string]string{"DisplayName": "Events"})
		same("arn", events, topicPrefix+"events")
		same("again", createTopic("events", nil), events)
	})

	step("subscribe", func() {
		everything = subscribe(events, "everything", nil)
		books = subscribe(events, "books", map[string]string{"RawMessageDelivery": "true", "FilterPolicy": `{"kind": [{"prefix": "book"}]}`})
	})

	step("publish", func() {
		out := must(snsClient.Publish(ctx, &sns.PublishInput{
			TopicArn:          &events,
			Subject:           aws.String("New"),
			Message:           &body,
			MessageAttributes: bookValues,
		}))
		same("envelopes", envelopes(everything), []envelope{{Type: "Notification", MessageID: *out.MessageId, Subject: "New", Message: body}})
		onlyBook(books, body)
	})

	step("publish-batch", func() {
		out := must(snsClient.PublishBatch(ctx, &sns.PublishBatchInput{
			TopicArn: &events,
			PublishBatchRequestEntries: []types.PublishBatchRequestEntry{
				{Id: aws.String("a"), Message: aws.String("book"), MessageAttributes: bookValues},
				{Id: aws.String("bad"), Message: aws.String("x"), Subject: aws.String("two\nlines")},
				{Id: aws.String("b"), Message: aws.String("other")},
			},
		}))
		same("published and failed", []int{len(out.Successful), len(out.Failed)}, []int{2, 1})
		failure := out.Failed[0]
		same("failure", []any{*failure.Id, *failure.Code, failure.SenderFault}, []any{"bad", "InvalidParameter", true})
		same("copies", len(envelopes(everything)), 2)
		onlyBook(books, "book")
	})
}

// otherTopics runs the steps that follow fanOut.
func otherTopics() {
	events := topicPrefix + "events"
	var payments string
	step("fifo-topic", func() {
		payments = createTopic("payments.fifo", map[string]string{"FifoTopic": "true", "ContentBasedDeduplication": "true"})
		ledger := subscribe(payments, "ledger.fifo", nil)
		var published []envelope
		for _, text := range []string{"a", "b", "a"} {
			out := must(snsClient.Publish(ctx, &sns.PublishInput{TopicArn: &payments, Message: &text, MessageGroupId: aws.String("g")}))
			published = append(published, envelope{Type: "Notification", MessageID: *out.MessageId, SequenceNumber: *out.SequenceNumber, Message: text})
		}
		same("order", envelopes(ledger), published[:2])
	})

	step("list-topics", func() {
		want := []string{events, payments}
		for i := range pageSize {
			want = append(want, createTopic(fmt.Sprint("page-", i), nil))
		}

		var got []string
		for pages := sns.NewListTopicsPaginator(snsClient, &sns.ListTopicsInput{}); pages.HasMorePages(); {
			for _, topic := range must(pages.NextPage(ctx)).Topics {
				got = append(got, *topic.TopicArn)
			}
		}

		slices.Sort(got)
		slices.Sort(want)
		same("topics", got, want)
	})

	step("missing-topic", func() {
		must(snsClient.DeleteTopic(ctx, &sns.DeleteTopicInput{TopicArn: &events}))
		_, err := snsClient.Publish(ctx, &sns.PublishInput{TopicArn: &events, Message: aws.String("x")})
		var notFound *types.NotFoundException
		same(fmt.Sprintf("%v is a NotFoundException", err), errors.As(err, &notFound), true)
	})
}
