package sqlite

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"testing"
	"time"

	"queues/engine"
)

// moveCrashDir passes the data directory to the child process.
const moveCrashDir = "QUEUES_MOVE_CRASH_DIR"

// moveCrashMessages is how many messages go round.
const moveCrashMessages = 250

// TestMovesAreAtomicAcrossKills kills a process while its messages cycle between two queues, by move task
// and by dead-lettering. No message may be lost or duplicated.
func TestMovesAreAtomicAcrossKills(t *testing.T) {
	t.Parallel()
	if dir := os.Getenv(moveCrashDir); dir != "" {
		fmt.Println(moveCrashChild(dir))
		return
	}
	dir := t.TempDir()
	for round := range 3 {
		cmd, out := startChild(t, moveCrashDir+"="+dir, nil)
		steps := 0
		for lines := bufio.NewScanner(out); steps < 20+7*round && lines.Scan(); steps++ {
			if lines.Text() != "step" {
				t.Fatalf("the child printed %q, want step", lines.Text())
			}
		}
		if err := cmd.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(io.Discard, out)
		_ = cmd.Wait()

		f := open(t, func(o *Options) { o.Dir = dir })
		f.clock.set(time.Now().Add(time.Duration(round+1) * time.Hour))
		f.wantConsistent()
		found := make(map[string]int)
		for _, n := range []string{"from", "to"} {
			q, err := f.FindQueue(t.Context(), name(n))
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range f.peekAll(q) {
				found[m.Body]++
			}
		}
		for i := range moveCrashMessages {
			if n := found[fmt.Sprint("m", i)]; n != 1 {
				t.Errorf("round %d: m%d is there %d times; want once", round, i, n)
			}
		}
		f.finish()
	}
}

// moveCrashChild works until it is killed and reports every step.
func moveCrashChild(dir string) error {
	ctx := context.Background()
	s, err := Open(ctx, Options{Dir: dir, Clock: engine.NewSystemClock()})
	if err != nil {
		return err
	}

	create := func(n string, redrive *engine.Redrive) (engine.CreateQueueResult, error) {
		return s.CreateQueue(ctx, engine.CreateQueueParams{
			Name: name(n),
			Settings: engine.Settings{
				Retention:         1000 * time.Hour,
				VisibilityTimeout: time.Minute,
				Redrive:           redrive,
			},
		})
	}
	from, err := create("from", nil)
	if err != nil {
		return err
	}
	to, err := create("to", &engine.Redrive{Target: name("from"), MaxReceives: 1})
	if err != nil {
		return err
	}

	if from.Created {
		p := engine.SendParams{Queue: from.Queue.ID, Messages: messages(moveCrashMessages, "")}
		if _, err := s.Send(ctx, p); err != nil {
			return err
		}
	}

	for {
		_, err := s.StartMove(ctx, engine.StartMoveParams{Source: from.Queue.ID, Target: new(name("to"))})
		if err != nil && engine.ErrorCode(err) != engine.MoveInProgress {
			return err
		}
		for more := true; more; {
			r, err := s.Move(ctx)
			if err != nil {
				return err
			}
			more = r.More
			fmt.Println("step")
		}

		for c := (engine.Counts{Visible: 1}); c.Visible > 0; {
			if _, err := s.Receive(ctx, engine.ReceiveParams{Queue: to.Queue.ID, Max: 10, Visibility: new(time.Duration)}); err != nil {
				return err
			}
			fmt.Println("step")
			if c, err = s.Counts(ctx, to.Queue.ID); err != nil {
				return err
			}
		}
	}
}
