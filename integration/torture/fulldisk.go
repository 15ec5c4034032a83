//go:build linux

package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/wire"
)

// fillDisk fills the disk. Sends and publishes must fail, while receives, deletes and
// purges still work. The server must recover once there is room.
func (t *diskFaultTrial) fillDisk(ctx context.Context) error {
	const name = "full disk"
	// There must be something to remove.
	t.load.Resume()
	if err := t.load.AwaitHuge(ctx); err != nil {
		return err
	}
	enough := t.changes.Load() + 400
	t.await(10*time.Second, func() bool { return t.changes.Load() >= enough })

	const ballast = "ballast-of-full-disk"
	tags := map[string]string{"queues:max-size": "8MiB"}
	if a := t.load.Client.Call(ctx, "CreateQueue", wire.Args{"QueueName": ballast, "tags": tags}); a.Outcome != history.Done {
		return fmt.Errorf("%s: CreateQueue: status %d %s", name, a.Status, a.Message)
	}

	// Another program has taken all free space.
	t.faults.Limit(1)
	t.refusedPublishes.Store(0)
	size := 500_000
	if t.keys != "" {
		size = 5 << 20 // the room ends between two chunks
	}
	in := wire.Args{"QueueUrl": wire.QueueURL(ballast), "MessageBody": strings.Repeat(load.Incompressible(), 5)[:size]}
	t.sendUntilRefused(ctx, in)

	before := t.deletes.Load()
	removed := 0
	receives := 0
	refused := ""
	end := time.Now().Add(3 * time.Second)
	for time.Now().Before(end) {
		a := t.load.Client.Call(ctx, "PurgeQueue", wire.Args{"QueueUrl": wire.QueueURL("settings")})
		if a.Outcome != history.Done {
			refused = fmt.Sprintf("PurgeQueue: status %d %s %s", a.Status, a.Code, a.Message)
			break
		}
		removed++
		if t.keys != "" {
			t.load.Client.Call(ctx, "SendMessage", in) // takes the room that large bodies leave
		}
	}

	t.await(10*time.Second, func() bool { return t.deletes.Load() >= before+50 })
	receives = int(t.deletes.Load() - before)
	if refused != "" || receives < 50 {
		t.violated("faults: %s: %d purges, then %q; %d deletes by the clients, want 50\n%s", name, removed, refused, receives, t.server.Log())
	}

	// The deletes free pages within the data file. The server looks for them once a
	// second, so it may find room between a rejected send and a creation, but not each time.
	var still wire.Response
	for n := 1; n <= 3 && still.Status != 503; n++ {
		t.sendUntilRefused(ctx, in)
		still = t.load.Client.Call(ctx, "CreateQueue", wire.Args{"QueueName": fmt.Sprintf("no-room-%d", n)})
	}
	// The chunks of one rejected or deleted body make room for many queues.
	if still.Status != 503 && t.keys == "" {
		t.violated("faults: %s: CreateQueue returned %d on a full disk", name, still.Status)
	}

	publishes := t.refusedPublishes.Load()
	if publishes == 0 && t.keys == "" {
		t.violated("faults: %s: no publish was rejected", name)
	}

	if a := t.load.Client.Call(ctx, "DeleteQueue", wire.Args{"QueueUrl": wire.QueueURL(ballast)}); a.Outcome != history.Done {
		t.violated("faults: %s: DeleteQueue: status %d %s %s", name, a.Status, a.Code, a.Message)
	}

	t.reportf("faults: %s: %d calls failed for lack of space; meanwhile %d purges and %d deletes succeeded, %d publishes were rejected, and CreateQueue returned %d %s",
		name, t.faults.Refused(), removed, receives, publishes, still.Status, still.Code)

	t.faults.Limit(0)
	t.checkRecovery(scenario{name: name})
	if err := t.load.AwaitHuge(ctx); err != nil {
		t.violated("faults: %s: afterwards: %v", name, err)
	}
	return t.check(ctx, name)
}

// sendUntilRefused repeats a send until the server has no room for it.
func (t *diskFaultTrial) sendUntilRefused(ctx context.Context, send wire.Args) {
	isFull := false
	t.await(30*time.Second, func() bool {
		a := t.load.Client.Call(ctx, "SendMessage", send)
		isFull = a.Outcome == history.Refused && a.Status == 503
		return isFull
	})
	if !isFull {
		t.violated("faults: full disk: the disk did not fill up (%d calls failed for lack of space)\n%s", t.faults.Refused(), t.server.Log())
	}
}
