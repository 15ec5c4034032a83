package loadgen

import "queues/gateway/latency"

// Histogram counts how long requests took.
type Histogram = latency.Histogram
