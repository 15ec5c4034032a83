package apitypes

import "queues/gateway/requestlog"

// Call is a recent request to the API port.
type Call struct {
	ID       string  `json:"id"`
	At       Time    `json:"at"`
	Action   string  `json:"action"`
	Queue    string  `json:"queue,omitempty"`
	Topic    string  `json:"topic,omitempty"`
	Region   string  `json:"region"`
	Account  string  `json:"account"`
	Status   int     `json:"status"`
	Code     string  `json:"code,omitempty"`
	Text     string  `json:"text,omitempty"`
	Hint     string  `json:"hint,omitempty"`
	MS       float64 `json:"ms"`
	Waited   float64 `json:"waited,omitempty"`
	Messages int     `json:"messages"`
	Caller   string  `json:"caller"`
	Address  string  `json:"address"`
	Client   string  `json:"client,omitempty"`
	Folded   int     `json:"folded,omitempty"`
	Since    Time    `json:"since,omitzero"`

	Injected string `json:"injected,omitempty"`
}

// CallList holds recent calls and the last minute's statistics. P50 and P99 are in milliseconds.
type CallList struct {
	Calls   []Call  `json:"calls"`
	Rate    int64   `json:"rate"`
	Errors  int64   `json:"errors"`
	Slow    int64   `json:"slow"`
	P50     float64 `json:"p50"`
	P99     float64 `json:"p99"`
	History struct {
		Calls  [requestlog.HistorySeconds]int64 `json:"calls"`
		Errors [requestlog.HistorySeconds]int64 `json:"errors"`
	} `json:"history"`
	Next string      `json:"next"`
	Can  Permissions `json:"can"`

	// SinceStart is true if the statistics cover less than a minute, because the node started later.
	SinceStart bool `json:"sinceStart,omitempty"`
}
