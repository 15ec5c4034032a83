package limits

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func BenchmarkLimits(b *testing.B) {
	built := executable(b)
	for _, c := range []struct {
		name string
		run  func(*server)
	}{
		{"OversizedPolicies", oversizedPolicies},
		{"ConcurrentFilteredBodies", concurrentFilteredBodies},
		{"LargeFilters", largeFilters},
		{"NumericFilters", func(s *server) { slowFilters(s, `{"numeric":["=",1#]}`, `0`) }},
		{"SuffixFilters", func(s *server) { slowFilters(s, `{"suffix":"#"}`, `"x"`) }},
		{"FanOut", func(s *server) { fanOut(s, time.Second) }},
		{"FanOutFlood", func(s *server) { fanOut(s, 100*time.Millisecond) }},
		{"LargestFanOut", largestFanOut},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				s := &server{b: b, binary: built, data: b.TempDir()}
				s.start()
				c.run(s)
				s.reportPeakMemory("peak-MiB")
				s.Kill()
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

// list joins n copies of an item with commas, and replaces each "#" with the copy's index.
func list(n int, item string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = strings.ReplaceAll(item, "#", fmt.Sprint(i))
	}
	return strings.Join(items, ",")
}

// publishArray returns the form that publishes an array of 254 KiB to the topic t.
func publishArray(element string) string {
	return "Action=Publish&TopicArn=" + topicARN("t") + "&Message=" + url.QueryEscape(`{"k":[`+list(254<<10/(len(element)+1), element)+`]}`)
}

func oversizedPolicies(s *server) {
	form := `Action=CreateTopic&Name=t&Attributes.entry.1.key=Policy&Attributes.entry.1.value={"Statement":[` + strings.Repeat("0,", 15<<19) + `0]}`
	var calls sync.WaitGroup
	for range 2 {
		calls.Go(func() {
			if err := s.sns(form); err == nil || !strings.Contains(err.Error(), "Policy Error") {
				s.b.Errorf("got %v, want a policy error", err)
			}
		})
	}
	calls.Wait()
}

// publisher repeats one publish and counts the results. A call may be throttled or time out.
type publisher struct {
	server               *server
	form                 string
	timeout              time.Duration
	published, throttled atomic.Int64
}

func (p *publisher) publish() {
	ctx, cancel := context.WithTimeout(p.server.b.Context(), p.timeout)
	defer cancel()
	err := p.server.call(ctx, busyAccount, "sns", p.form)
	switch {
	case err == nil:
		p.published.Add(1)
	case errors.Is(err, errThrottled):
		p.throttled.Add(1)
	case ctx.Err() == nil:
		p.server.b.Error(err)
	}
}

func (p *publisher) report() {
	p.server.b.ReportMetric(float64(p.published.Load()), "published")
	p.server.b.ReportMetric(float64(p.throttled.Load()), "throttled")
}

// compareLatency measures the other account on the idle server, and then beside the publishes.
func (p *publisher) compareLatency(interval time.Duration) {
	const duration = 8 * time.Second
	s := p.server
	s.check(s.call(s.b.Context(), otherAccount, "sqs", "Action=CreateQueue&QueueName=other"))
	s.reportLatency("idle", 3*time.Second)
	var load sync.WaitGroup
	load.Go(func() { every(interval, duration, p.publish) })
	s.reportLatency("loaded", duration)
	load.Wait()
	p.report()
}

func concurrentFilteredBodies(s *server) {
	s.createTopic("t", 1, `{"k":{"":[0]}}`)
	p := &publisher{server: s, form: publishArray(`{"":0}`), timeout: time.Minute}
	var clients sync.WaitGroup
	for range 100 {
		clients.Go(func() {
			for range 3 {
				p.publish()
			}
		})
	}
	clients.Wait()
	p.report()
}

func largeFilters(s *server) {
	const topics = 60
	filter := `{"k":[{"anything-but":[` + list(44_000, "#") + `]}]}` // 247 KiB
	for i := range topics {
		s.createTopic(fmt.Sprint("t", i), 1, filter)
	}
	s.reportPeakMemory("peak-before-restart-MiB")
	s.check(s.Stop())
	s.start()
	for i := range topics {
		s.check(s.sns("Action=Publish&Message={}&TopicArn=" + topicARN(fmt.Sprint("t", i))))
	}
}

// slowFilters tests each element of an array against 200 filters of 150 conditions.
func slowFilters(s *server, condition, element string) {
	s.createTopic("t", 200, `{"k":[`+list(150, condition)+`]}`)
	before := s.cpuSeconds()
	s.b.ReportMetric(before, "subscribe-cpu-s")

	abandoned := &publisher{server: s, form: publishArray(element), timeout: 100 * time.Millisecond}
	abandoned.publish()
	for last := -1.0; s.cpuSeconds()-last > 0.05; time.Sleep(500 * time.Millisecond) { // until the server is idle
		last = s.cpuSeconds()
	}
	s.b.ReportMetric(s.cpuSeconds()-before, "abandoned-cpu-s")

	p := &publisher{server: s, form: abandoned.form, timeout: 2 * time.Second}
	p.compareLatency(time.Second)
}

// fanOut publishes batches of 40 KB to 500 queues.
func fanOut(s *server, interval time.Duration) {
	s.createTopic("t", 500, "")
	p := &publisher{server: s, form: "Action=PublishBatch&TopicArn=" + topicARN("t"), timeout: time.Minute}
	for i := range 10 {
		p.form += fmt.Sprintf("&PublishBatchRequestEntries.member.%d.Id=%[1]d&PublishBatchRequestEntries.member.%[1]d.Message=%s", i+1, strings.Repeat("x", 4000))
	}
	p.compareLatency(interval)
}

// largestFanOut stays just below the limit of 55 MiB for the copies of one publish.
func largestFanOut(s *server) {
	s.createTopic("t", 218, "")
	for range 5 {
		s.check(s.sns(publishArray("0")))
	}
}
