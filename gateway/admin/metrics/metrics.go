package metrics

import (
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"queues/engine/monitor"
	"queues/engine/monitor/alarm"
	"queues/engine/store/encryption"
	"queues/engine/upstream"
	"queues/gateway"
	"queues/gateway/requestlog"
)

// maxScrapes limits concurrent scrapes, and thus their memory. Others get 503.
const maxScrapes = 4

// Options say where the statistics come from.
type Options struct {
	// Monitor is shared with the admin API, so that both agree.
	Monitor *monitor.Monitor
	// MaxQueues is how many queues, and how many topics, have series of their own.
	MaxQueues int
	// Gateway is the API port, and Calls its log.
	Gateway *gateway.Server
	Calls   *requestlog.Log
	// Status must not wait for the store's writer.
	Status     func() monitor.ServerStatus
	Commits    *Commits
	Version    string
	Log        *slog.Logger
	Encryption func() encryption.Status
	// FilteredByListeners is the registry's method of that name.
	FilteredByListeners func() int64
	// Upstreams and Alarms may be nil.
	Upstreams *upstream.Service
	Alarms    *alarm.Service
}

// New returns the handler of /metrics. It has a registry of its own and does nothing
// between scrapes. The admin port controls access.
func New(o Options) http.Handler {
	r := prometheus.NewRegistry()
	r.MustRegister(
		collector(o.server), collector(o.requests), collector(o.queues), collector(o.upstreams), collector(o.alarms),
		o.Commits.done, o.Commits.failed, o.Commits.sync, o.Commits.size,
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
	return promhttp.HandlerFor(r, promhttp.HandlerOpts{
		MaxRequestsInFlight: maxScrapes,
		ErrorHandling:       promhttp.ContinueOnError,
		ErrorLog:            slog.NewLogLogger(o.Log.Handler(), slog.LevelWarn),
	})
}

// collector adapts a function to [prometheus.Collector].
type collector func(sink)

// Describe sends no descriptors, so that registering the collector does not read any queues.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect calls c to send the current metrics to ch. It implements [prometheus.Collector].
func (c collector) Collect(ch chan<- prometheus.Metric) { c(ch) }

// sink takes the metrics of one scrape.
type sink chan<- prometheus.Metric

// series adds one series to a metric.
type series func(value float64, labels ...string)

// description is a [Definition] with its descriptor for the Prometheus library.
type description struct {
	Definition
	desc *prometheus.Desc
}

var descriptions = sync.OnceValue(func() map[string]description {
	all := map[string]description{}
	for _, group := range Groups {
		for _, m := range group.Metrics {
			all[m.Name] = description{m, prometheus.NewDesc(m.Name, m.Help, slices.Concat(group.Labels, m.Labels), nil)}
		}
	}
	return all
})

// describe returns the Prometheus description of the named metric in [Groups]. An unknown name gets an
// invalid descriptor, which the scrape logs as an error.
func describe(name string) description {
	found, ok := descriptions()[name]
	if !ok {
		found.desc = prometheus.NewInvalidDesc(fmt.Errorf("metric %s is not defined", name))
	}
	return found
}

// metric returns the function that adds series to a counter or gauge.
func (s sink) metric(name string) series {
	d := describe(name)
	kind := prometheus.GaugeValue
	if d.Type == "counter" {
		kind = prometheus.CounterValue
	}

	return func(value float64, labels ...string) {
		m, err := prometheus.NewConstMetric(d.desc, kind, value, labels...)
		if err != nil {
			m = prometheus.NewInvalidMetric(d.desc, err)
		}
		s <- m
	}
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
