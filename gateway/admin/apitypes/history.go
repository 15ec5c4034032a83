package apitypes

// QueueHistory has series of the same length. Value i is that of the period that begins i steps
// after From. It is nil if no server ran then, or the queue did not exist.
type QueueHistory struct {
	From        Time  `json:"from"`
	StepSeconds int64 `json:"stepSeconds"`
	// Sums count what happened in each period. Last has the sizes at its end, and Peak the highest.
	Sums  map[string][]*int64 `json:"sums"`
	Last  map[string][]*int64 `json:"last"`
	Peak  map[string][]*int64 `json:"peak"`
	Marks []Mark              `json:"marks"`
}

// Mark is something that happened to a queue in the period that has At.
type Mark struct {
	At   Time   `json:"at"`
	Kind string `json:"kind"`
	// Alarm names the alarm that fired or ended.
	Alarm string `json:"alarm,omitempty"`
}
