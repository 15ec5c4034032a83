package apitypes

// OwnQueues stands for a queue's name in a load, and returns each message to the queue that its line names.
const OwnQueues = "*"

// Loaded is what the server has done with one part of a file of saved messages.
type Loaded struct {
	// Done counts the messages that were sent, skipped or unreadable. LastLine is the line of the last of them.
	Done     int `json:"done"`
	LastLine int `json:"lastLine"`
	// NextLine is the number of the next part's first line. It is zero after a failure.
	NextLine int `json:"nextLine"`
	// Queues has the number of messages that each queue got, or would get after a dry run.
	Queues   map[string]int `json:"queues"`
	Messages []SentMessage  `json:"messages"`
	// Unreadable has the lines whose messages could not be read when they were saved.
	Unreadable []int `json:"unreadable"`
}
