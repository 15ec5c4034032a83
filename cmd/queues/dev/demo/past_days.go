package demo

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"sync"
	"time"
)

// The timeline of the shop, as durations before the present.
const (
	historyLength      = 72 * time.Hour
	invoiceOutageStart = 44 * time.Hour
	invoiceOutageEnd   = 35 * time.Hour
	yesterdayStart     = 26 * time.Hour
)

// queuesWithHistory have traffic before the last hour. Each of them adds to the start-up time.
var queuesWithHistory = []string{"payments", "orders.fifo", "image-resize", "search-index", "invoices"}

// alarmInterval is how often the server evaluates alarms.
const alarmInterval = 10 * time.Second

func (s *Shop) createAlarms(ctx context.Context) error {
	create := func(name, queue string, age time.Duration) error {
		rule := fmt.Sprintf(`{"queues":%q,"metric":"ApproximateAgeOfOldestMessage","above":%.0f}`, queue, age.Seconds())
		return Admin(ctx, http.MethodPut, s.Console+"/api/alarms/"+name, rule, nil)
	}
	resizeErr := create("old-messages", "image-resize", 5*time.Minute)
	invoicesErr := create("late-invoices", "invoices", 30*time.Minute)
	return errors.Join(resizeErr, invoicesErr)
}

// pastDays simulates the history before the last hour.
func (s *Shop) pastDays(ctx context.Context) error {
	earlierErr := s.hoursUntil(ctx, yesterdayStart)
	yesterdayErr := s.yesterday(ctx)
	laterErr := s.hoursUntil(ctx, 2*time.Hour)
	return errors.Join(earlierErr, yesterdayErr, laterErr)
}

// hoursUntil simulates the history up to end before the present. It sends only one batch per queue and
// hour, because the full traffic of several days would take minutes to send.
func (s *Shop) hoursUntil(ctx context.Context, end time.Duration) error {
	for s.present.Sub(s.clock.Now()) > end {
		errs := make([]error, len(s.flows))
		var group sync.WaitGroup
		for i, f := range s.flows {
			if slices.Contains(queuesWithHistory, f.queue) {
				group.Go(func() { errs[i] = f.hourlyBatch(ctx, s) })
			}
		}
		group.Wait()

		// Unlike s.advance, this waits for the alarms to be evaluated.
		_, err := s.clock.Advance(ctx, alarmInterval)
		if err := errors.Join(append(errs, err)...); err != nil {
			return err
		}
		s.advance(time.Hour - alarmInterval)
	}
	return nil
}

// hourlyBatch sends 1 to 9 messages, most in the afternoon, and consumes all that are available.
func (f *flow) hourlyBatch(ctx context.Context, s *Shop) error {
	now := s.clock.Now()
	n := 5 + 4*math.Cos(2*math.Pi*float64(now.Local().Hour()-15)/24)
	if err := f.send(ctx, s, s.minute(), int(math.Round(n))); err != nil {
		return err
	}

	ago := s.present.Sub(now)
	if f.queue == "invoices" && ago <= invoiceOutageStart && ago > invoiceOutageEnd {
		return nil
	}

	const batchSize = 10
	for {
		got, err := s.As(f.receiver).Receive(ctx, f.queue, batchSize, f.timeout())
		if err != nil {
			return err
		}
		if err := s.As(f.receiver).Delete(ctx, f.queue, got); err != nil {
			return err
		}
		if len(got) < batchSize {
			return nil
		}
	}
}
