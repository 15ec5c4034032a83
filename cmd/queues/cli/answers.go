package cli

import (
	"encoding/json"
	"slices"
	"time"
)

// kept is an API object with its raw JSON. Tables use the fields of T; JSON output
// passes on everything that the server sent.
type kept[T any] struct {
	v   T
	raw []byte
}

func (k *kept[T]) UnmarshalJSON(data []byte) error {
	*k = kept[T]{raw: slices.Clone(data)}
	return json.Unmarshal(data, &k.v)
}

func (k kept[T]) MarshalJSON() ([]byte, error) { return k.raw, nil }

// The types below follow gateway/admin/api/openapi.yaml.

type serverInfo struct {
	Endpoint, Region, Account string
	Now                       time.Time
	Trouble                   sentence
	Keys                      bool
	Namespaces                []struct {
		Region, Account string
		Queues          int64
	}
}

// sentence is a notice, a pace or a reason. Its text is empty for none.
type sentence struct{ Text string }

type queue struct {
	Declared                                        declared
	Name                                            string
	OnHold                                          bool `json:"on_hold"`
	IsDead                                          bool `json:"is_dead_letter_queue"`
	Sent, Delayed, Waiting, Deleted, Returned, Died int64
	InFlight                                        int64 `json:"in_flight"`
	DiedHour                                        int64 `json:"died_hour"`
	Oldest                                          time.Time
	Pace, Notice                                    sentence
	DeadLetters                                     struct {
		Queue       string
		MaxReceives int64 `json:"max_receives"`
		Count       int64
		Missing     bool
	} `json:"dead_letters"`

	// Lists do not have the rest.
	Consumers    []consumerView
	URL, ARN     string
	EncryptedBy  string `json:"encrypted_by"`
	Sources      []string
	FirstExpires time.Time `json:"first_expires"`
	Settings     struct {
		Visibility       int64 `json:"visibility_timeout"`
		Retention, Delay int64
	}
	Callers []struct {
		Name, Address            string
		Sends, Receives, Deletes int64
		Last                     time.Time
	}
	Can struct {
		Bodies, Purge bool
	}
}

func (q *queue) messages() int64 { return q.Delayed + q.Waiting + q.InFlight }

type attribute struct {
	Name  string `json:"name"`
	Type  string `json:"type"`
	Value string `json:"value"`
}

type message struct {
	ID                                  string
	MessageID                           string `json:"message_id"`
	State, Group, Dedup, Source, Sender string
	Sent                                time.Time
	Receives, Size                      int64
	Cut                                 bool
	Large                               *largeBody `json:"large_body"`
	Start, Body, Unreadable             string
	Fields                              []string
	Attributes                          []attribute
	Why                                 sentence
	Events                              []event
}

type largeBody struct{ SHA256 string }

type event struct {
	At               time.Time
	What, Who, Ended string
	Held             float64
	Count            int64
}

type shared struct {
	Sampled int64
	Fields  []struct {
		Kind, Path string
		Values     []struct {
			Value string
			Count int64
		}
	}
}

type leftOut struct {
	Text  string
	Count int64
}

type plan struct {
	Matched, Count, Changed, Scanned, Of int64
	Skipped                              int64
	Until, Next                          string
	Targets                              []struct {
		Queue  string
		Count  int64
		Notice sentence
	}
	Example *struct{ Before, After string }
	LeftOut []leftOut `json:"left_out"`
	Task    *kept[task]
}

type task struct {
	ID, To, State, Text, Outcome string
	Moved, Of, Rate, Left        int64
	LeftOut                      []leftOut `json:"left_out"`
}
