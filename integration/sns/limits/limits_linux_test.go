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
		{"QueuePolicies", queuePolicies},
		{"MostQueues", func(s *server) { fillMemory(s, "sqs", "Action=CreateQueue&QueueName=q#") }},
		{"MostTags", mostTags},
		{"MostEndpoints", mostEndpoints},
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
	server    *server
	form      string
	timeout   time.Duration
	published atomic.Int64
	throttled atomic.Int64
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

// each calls f with the numbers from 0 to n-1 on several goroutines, until f returns an error. It
// returns the number of successful calls, and the error.
func each(n int64, f func(i int64) error) (int64, error) {
	var next, done atomic.Int64
	var failure atomic.Pointer[error]
	var clients sync.WaitGroup
	for range 16 {
		clients.Go(func() {
			for i := next.Add(1) - 1; i < n && failure.Load() == nil; i = next.Add(1) - 1 {
				if err := f(i); err != nil {
					failure.Store(&err)
					return
				}
				done.Add(1)
			}
		})
	}
	clients.Wait()
	if err := failure.Load(); err != nil {
		return done.Load(), *err
	}
	return done.Load(), nil
}

// queuePolicies creates and uses queues whose policies differ, and take 50 times their size when compiled.
func queuePolicies(s *server) {
	const queues = 3210
	s.check(s.Stop())
	s.startWithKey()
	_, err := each(queues, func(i int64) error {
		policy := fmt.Sprintf(`{"Statement":[{"Sid":"s%d","Effect":"Allow","Principal":"*","Action":"sqs:SendMessage","Resource":[%s]}]}`, i, list(1950, `"*"`))
		return s.signedCall(fmt.Sprintf("Action=CreateQueue&QueueName=q%d&Attribute.1.Name=Policy&Attribute.1.Value=%s", i, url.QueryEscape(policy)))
	})
	s.check(err)
	_, err = each(2*queues, func(i int64) error {
		return s.signedCall(fmt.Sprintf("Action=SendMessage&MessageBody=m&QueueUrl=%s/%s/q%d", s.URL(), busyAccount, i%queues))
	})
	s.check(err)
}

// fillMemory repeats a call, until the server refuses it for lack of memory. It replaces each "#" with the
// number of the call, and each "~" with that number modulo 20.
func fillMemory(s *server, service, form string) {
	created, err := each(100_000, func(i int64) error {
		if i%500 == 0 && s.peakMiB() > containerMiB {
			return errors.New("the server is too large")
		}
		text := strings.NewReplacer("#", fmt.Sprint(i), "~", fmt.Sprint(i%20)).Replace(form)
		return s.call(s.b.Context(), busyAccount, service, text)
	})
	s.b.ReportMetric(float64(created), "created")
	response, scrapeErr := client.Get(s.AdminURL() + "/metrics") // loads every queue into the monitor
	s.check(scrapeErr)
	s.check(response.Body.Close())
	if err == nil || !strings.Contains(err.Error(), "--max-request-memory") {
		s.b.Errorf("got %v after %d calls, want the limit on memory", err, created)
	}
}

func mostTags(s *server) {
	form := "Action=CreateQueue&QueueName=q#"
	for i := range 50 {
		form += fmt.Sprintf("&Tag.%d.Key=%[1]d%s&Tag.%[1]d.Value=%[3]s", i+1, strings.Repeat("键", 126), strings.Repeat("值", 256))
	}
	fillMemory(s, "sqs", form)
}

// mostEndpoints spreads its subscriptions over 20 topics, because a topic has at most 1,000.
func mostEndpoints(s *server) {
	for i := range 20 {
		s.createTopic(fmt.Sprint("t", i), 0, "")
	}
	fillMemory(s, "sns", "Action=Subscribe&Protocol=lambda&Endpoint=arn:aws:lambda:us-east-1:"+busyAccount+":function:f#&TopicArn="+topicARN("t~"))
}
