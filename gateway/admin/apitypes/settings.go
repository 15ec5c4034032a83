package apitypes

// Settings holds a queue's settings, with durations in seconds. In a request, nil means
// unchanged.
type Settings struct {
	VisibilityTimeout *int    `json:"visibility_timeout,omitempty"`
	Retention         *int    `json:"retention,omitempty"`
	Delay             *int    `json:"delay,omitempty"`
	ReceiveWait       *int    `json:"receive_wait,omitempty"`
	MaxMessageBytes   *int    `json:"max_message_bytes,omitempty"`
	ContentDedup      *bool   `json:"content_dedup,omitempty"`
	DeadLetterQueue   *string `json:"dead_letter_queue,omitempty"`
	MaxReceives       *int    `json:"max_receives,omitempty"`
}

// Lifted holds the limits that a queue's tags have changed, in seconds and bytes.
type Lifted struct {
	MaxDelay    int   `json:"max_delay,omitempty"`
	MaxSize     int64 `json:"max_size,omitempty"`
	DedupWindow int   `json:"dedup_window,omitempty"`
}
