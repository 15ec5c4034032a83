//go:build linux

package main

import (
	"context"
	"fmt"

	"queues/integration/torture/contents"
	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/wire"
)

// ballast is a queue of large messages that makes backups slow enough to interrupt. The load does not use
// it.
const ballast = load.Ballast

// fillBallast creates the ballast queue with count messages.
func fillBallast(ctx context.Context, client *wire.Client, count int) error {
	call := func(action string, in wire.Args) error {
		if a := client.Call(ctx, action, in); a.Outcome != history.Done {
			return fmt.Errorf("%s: status %d %s %s", action, a.Status, a.Code, a.Message)
		}
		return nil
	}

	if err := call("CreateQueue", wire.Args{"QueueName": ballast}); err != nil {
		return err
	}

	for n := range count {
		err := call("SendMessage", wire.Args{"QueueUrl": wire.QueueURL(ballast), "MessageBody": load.Body(fmt.Sprint(ballast, "-", n))})
		if err != nil {
			return err
		}
	}
	return nil
}

// takeBallast removes the ballast queue from found. It returns "" if the queue had exactly count intact
// messages, and otherwise describes the difference.
func takeBallast(found contents.Found, count int) string {
	whole := make(map[string]bool)
	for _, m := range found.Messages[ballast] {
		whole[m.Key] = !m.Altered
	}
	has := len(found.Messages[ballast])
	delete(found.Messages, ballast)

	for n := range count {
		if key := fmt.Sprint(ballast, "-", n); !whole[key] {
			return fmt.Sprintf("has %d of %d messages of %s, without or with an altered %s", has, count, ballast, key)
		}
	}
	if has != count {
		return fmt.Sprintf("has %d messages of %s, want %d", has, ballast, count)
	}
	return ""
}
