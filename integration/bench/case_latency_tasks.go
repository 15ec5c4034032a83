//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"

	"queues/cmd/queues/loadgen"
)

// letterRate is the lowest rate of a move task, in messages per second, so that
// the task lasts.
const letterRate = 1

// tasks starts and cancels move tasks, each of a dead-letter queue of its own:
// a queue has one at a time, and cancelling is asynchronous. One more is listed
// while it runs.
func (t *queueTurn) tasks(ctx context.Context) error {
	letters := t.letters[:t.number(t.conns)]
	if err := t.addLetters(ctx, append([]string{t.dead}, letters...)); err != nil {
		return err
	}
	handles := make([]string, len(letters))
	if err := t.once(ctx, t.starts(letters), t.keepHandles(handles)); err != nil {
		return err
	}
	if err := t.once(ctx, t.cancels(handles), nil); err != nil {
		return err
	}
	if err := t.cancelled(ctx, letters); err != nil {
		return err
	}
	one := []string{t.dead}
	handle := make([]string, 1)
	if _, err := t.server.under(ctx, loadgen.Options{Conns: 1, Jobs: 1}, loadgen.InTurn(t.starts(one), t.keepHandles(handle))); err != nil {
		return err
	}
	if err := t.timed(ctx, []loadgen.Call{t.task(t.dead, "RUNNING")}); err != nil {
		return err
	}
	if err := t.server.done(ctx, t.cancels(handle)...); err != nil {
		return err
	}
	return t.cancelled(ctx, one)
}

// addLetters adds small messages to queues, more than a task moves in a turn.
func (t *queueTurn) addLetters(ctx context.Context, urls []string) error {
	small, err := loadgen.NewWire(loadgen.WireOptions{URL: "http://" + t.server.Wire.Addr, Body: smallBody})
	if err != nil {
		return err
	}
	var asks []loadgen.Call
	for _, url := range urls {
		asks = append(asks, small.SendBatch(url, batchSize).Expect(loadgen.Members("MessageId", batchSize)))
	}
	return t.server.done(ctx, asks...)
}

func (t *queueTurn) starts(urls []string) (asks []loadgen.Call) {
	for _, url := range urls {
		asks = append(asks, t.server.Wire.StartMessageMoveTask(arnOf(url), arnOf(t.moved), letterRate).Expect(loadgen.Members("TaskHandle", 1)))
	}
	return asks
}

func (t *queueTurn) keepHandles(handles []string) func(i int, body []byte) {
	return func(i int, body []byte) { handles[i] = t.server.Wire.TaskHandleIn(body) }
}

func (t *queueTurn) cancels(handles []string) (asks []loadgen.Call) {
	for _, handle := range handles {
		asks = append(asks, t.server.Wire.CancelMessageMoveTask(handle).Expect(loadgen.Members("ApproximateNumberOfMessagesMoved", 1)))
	}
	return asks
}

// task is a look at a queue's newest task, which must be in a state.
func (t *queueTurn) task(url, status string) loadgen.Call {
	return t.server.Wire.ListMessageMoveTasks(arnOf(url)).Expect(loadgen.Members("Status", 1), loadgen.Texts("SourceArn", arnOf(url), "Status", status))
}

// cancelled waits until the newest tasks of queues have ended as they should:
// they do so in the background.
func (t *queueTurn) cancelled(ctx context.Context, urls []string) error {
	return until(ctx, func() (bool, error) {
		var asks []loadgen.Call
		for _, url := range urls {
			asks = append(asks, t.task(url, "CANCELLED"))
		}
		err := t.server.done(ctx, asks...)
		if errors.Is(err, loadgen.ErrWrong) {
			return false, nil
		}
		if err != nil {
			return false, fmt.Errorf("a cancelled move task: %w", err)
		}
		return true, nil
	})
}
