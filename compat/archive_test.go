package compat_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"queues/engine"
	"queues/protocol/sqs"
)

// denies lets every caller do everything but one action.
type denies engine.Action

func (d denies) Authorize(_ context.Context, a engine.Access) error {
	if a.Action == engine.Action(d) {
		return &engine.Error{Code: engine.AccessDenied, Text: "the caller may not do this"}
	}
	return nil
}

func (e *env) tag(url *string, key, value string) {
	e.run(sqs.TagQueue, &sqs.TagQueueInput{QueueURL: url, Tags: pairs(key, value)})
}

func TestDeleteMessageArchives(t *testing.T) {
	e := newStoredEnv(t, engine.Options{})
	url := e.create("q")
	archive := e.create("archive")
	e.tag(archive, engine.TagArchiveSize, "1MiB")
	e.tag(url, engine.TagArchive, "archive")

	sent := e.send(url, "hello")
	e.run(sqs.DeleteMessage, &sqs.DeleteMessageInput{QueueURL: url, ReceiptHandle: e.receiveOne(url).ReceiptHandle})

	if got := e.receiveOne(archive); *got.MessageID != *sent.MessageID || *got.Body != "hello" {
		t.Errorf("the archive has %s with the body %q, want %s with %q", *got.MessageID, *got.Body, *sent.MessageID, "hello")
	}
}

func TestArchiveTagsNeedMoreThanTheRightToTag(t *testing.T) {
	const denied = "The specified queue does not exist or you do not have access to it."
	for _, c := range []struct {
		name   string
		action engine.Action
		tags   map[string]string
	}{
		{name: "ArchiveWithoutConfigure", action: engine.ActionConfigure, tags: pairs(engine.TagArchive, "archive")},
		{name: "SizeWithoutConfigure", action: engine.ActionConfigure, tags: pairs(engine.TagArchiveSize, "1MiB")},
		{name: "ArchiveWithoutTarget", action: engine.ActionTarget, tags: pairs(engine.TagArchive, "archive")},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := newEnv(t, engine.Options{Authorizer: denies(c.action)})
			url := e.create("q")
			e.tag(url, "team", "shop")
			e.wantError(sqs.TagQueue, &sqs.TagQueueInput{QueueURL: url, Tags: c.tags}, sqs.QueueDoesNotExist.QueryCode, denied)
		})
	}

	t.Run("UntagWithoutConfigure", func(t *testing.T) {
		e := newEnv(t, engine.Options{Authorizer: denies(engine.ActionConfigure)})
		url := do[*sqs.CreateQueueOutput](e, sqs.CreateQueue, &sqs.CreateQueueInput{QueueName: new("q"), Tags: pairs(engine.TagArchive, "archive")}).QueueURL
		e.wantError(sqs.UntagQueue, &sqs.UntagQueueInput{QueueURL: url, TagKeys: []string{engine.TagArchive}}, sqs.QueueDoesNotExist.QueryCode, denied)
	})
	t.Run("CreateWithoutTarget", func(t *testing.T) {
		e := newEnv(t, engine.Options{Authorizer: denies(engine.ActionTarget)})
		e.wantError(sqs.CreateQueue, &sqs.CreateQueueInput{QueueName: new("q"), Tags: pairs(engine.TagArchive, "archive")}, sqs.QueueDoesNotExist.QueryCode, denied)
	})
}

const noDeadLetterQueue = "The queue %s cannot both be an archive and have a dead-letter queue, " +
	"because an archive keeps its messages for a replay. Remove its redrive policy."

func TestArchiveGetsNoDeadLetterQueue(t *testing.T) {
	e := newEnv(t, engine.Options{})
	e.create("dead")
	archive := e.create("archive")
	e.tag(archive, engine.TagArchiveSize, "1MiB")
	redrive := pairs("RedrivePolicy", `{"deadLetterTargetArn":"arn:aws:sqs:us-east-1:000000000000:dead","maxReceiveCount":1}`)

	e.wantError(sqs.SetQueueAttributes, &sqs.SetQueueAttributesInput{QueueURL: archive, Attributes: redrive},
		"InvalidParameterValue", fmt.Sprintf(noDeadLetterQueue, "archive"))
	e.wantError(sqs.CreateQueue, &sqs.CreateQueueInput{QueueName: new("new"), Attributes: redrive, Tags: pairs(engine.TagArchiveSize, "1MiB")},
		"InvalidParameterValue", fmt.Sprintf(noDeadLetterQueue, "new"))
}

func TestSizeTagNeitherDropsNorExposesStoredMessages(t *testing.T) {
	e := newStoredEnv(t, engine.Options{Authorizer: denies(engine.ActionStartMove)})
	archive := e.create("archive")
	e.tag(archive, engine.TagArchiveSize, "10MiB")
	for range 3 {
		e.send(archive, strings.Repeat("x", 500_000))
	}
	shrink := &sqs.TagQueueInput{QueueURL: archive, Tags: pairs(engine.TagArchiveSize, "1MiB")}
	untag := &sqs.UntagQueueInput{QueueURL: archive, TagKeys: []string{engine.TagArchiveSize}}

	e.tag(archive, engine.TagArchiveSize, "2MiB")
	e.wantError(sqs.TagQueue, shrink, "InvalidParameterValue",
		`The archive archive holds more than 1MiB, so its oldest messages would be dropped at once. `+
			`Keep the tag queues:archive-size at 2MiB, or run "queues update archive --tag queues:archive-size=1MiB --force".`)

	e.run(sqs.PurgeQueue, &sqs.PurgeQueueInput{QueueURL: archive})
	e.run(sqs.TagQueue, shrink)

	// A message can reach an empty archive at any moment.
	e.wantError(sqs.UntagQueue, untag, "InvalidParameterValue",
		`Once archive is no archive, a Deny on the queues that its messages came from no longer protects them. `+
			`Keep the tag queues:archive-size at 1MiB, or run "queues update archive --untag queues:archive-size --force".`)
}

func TestArchiveTagsThatCannotWorkAreRejected(t *testing.T) {
	const policy = `{"deadLetterTargetArn":"arn:aws:sqs:us-east-1:000000000000:dead","maxReceiveCount":1}`
	e := newEnv(t, engine.Options{MaxBytes: engine.ByteLimits{Queue: 2 << 20}})
	urls := map[string]*string{
		"dead":    e.create("dead"),
		"q":       e.create("q", "RedrivePolicy", policy),
		"q.fifo":  e.create("q.fifo", "FifoQueue", "true"),
		"archive": e.create("archive"),
		"busy":    e.create("busy"),
	}
	e.tag(urls["archive"], engine.TagArchiveSize, "2MiB")
	e.send(urls["busy"], "hello")

	for _, c := range []struct {
		queue string
		tags  map[string]string
		want  string
	}{
		{queue: "q", tags: pairs(engine.TagArchive, "q"), want: "The queue q cannot be its own archive."},
		{queue: "q", tags: pairs("queues:Archive", "archive"), want: "The tag queues:Archive would have no effect. Name it queues:archive."},
		{
			queue: "q",
			tags:  pairs(engine.TagArchive, "arn:aws:sqs:us-east-1:000000000000:archive"),
			want:  "The tag queues:archive must be the name of a queue in the same account and region, such as orders-archive.",
		},
		{queue: "q", tags: pairs(engine.TagArchive, "busy"), want: "The queue busy is not an archive. Give it the tag queues:archive-size first, or name another queue."},
		{queue: "q.fifo", tags: pairs(engine.TagArchive, "archive"), want: "The archive archive must have the same type (standard or FIFO) as q.fifo."},
		{queue: "q", tags: pairs(engine.TagArchive, "missing.fifo"), want: "The archive missing.fifo must have the same type (standard or FIFO) as q."},
		{queue: "q", tags: pairs(engine.TagArchiveSize, "1GB"), want: "The tag queues:archive-size must be a size of at least 1MiB, such as 10GiB."},
		{
			queue: "archive", tags: pairs(engine.TagArchive, "other"),
			want: "The queue archive cannot both be an archive and have an archive. Remove the tag queues:archive or queues:archive-size.",
		},
		{
			queue: "archive", tags: pairs(engine.TagArchiveSize, "3MiB"),
			want: "The archive archive cannot be larger than a queue, which is limited to 2097152 bytes. Choose a smaller size, or raise --max-queue-bytes.",
		},
		{
			queue: "dead", tags: pairs(engine.TagArchiveSize, "1MiB"),
			want: "The queue dead cannot be both an archive and a dead-letter queue, because an archive drops its oldest messages. Use two queues.",
		},
		{
			queue: "busy", tags: pairs(engine.TagArchiveSize, "1MiB"),
			want: `The queue busy holds messages, which an archive would drop when it fills up. Empty it first, or run "queues update busy --tag queues:archive-size=1MiB --force".`,
		},
		{queue: "q", tags: pairs(engine.TagArchiveSize, "1MiB"), want: fmt.Sprintf(noDeadLetterQueue, "q")},
	} {
		e.wantError(sqs.TagQueue, &sqs.TagQueueInput{QueueURL: urls[c.queue], Tags: c.tags}, "InvalidParameterValue", c.want)
	}

	const archiveARN = "arn:aws:sqs:us-east-1:000000000000:archive"
	move := &sqs.StartMessageMoveTaskInput{SourceARN: new("arn:aws:sqs:us-east-1:000000000000:dead"), DestinationARN: new(archiveARN)}
	e.wantError(sqs.StartMessageMoveTask, move, "InvalidParameterValue",
		"Messages cannot be moved to archive, because it is an archive, which drops its oldest messages. Choose another destination.")

	toArchive := pairs("RedrivePolicy", `{"deadLetterTargetArn":"arn:aws:sqs:us-east-1:000000000000:archive","maxReceiveCount":1}`)
	e.wantError(sqs.SetQueueAttributes, &sqs.SetQueueAttributesInput{QueueURL: urls["q"], Attributes: toArchive}, "InvalidParameterValue",
		"The queue archive cannot be both an archive and a dead-letter queue, because an archive drops its oldest messages. Use two queues.")
}
