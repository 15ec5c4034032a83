package api

import (
	"encoding/base64"
	"strconv"
	"strings"

	"queues/engine"
)

// startBytes is how much of a body a list shows.
const startBytes = 1 << 10

var stateNames = []string{engine.StateVisible: "waiting", engine.StateInFlight: "in_flight", engine.StateDelayed: "delayed"}

// messageRow is a message in a list.
type messageRow struct {
	ID         string      `json:"id"`
	MessageID  string      `json:"message_id"`
	State      string      `json:"state"`
	Sent       string      `json:"sent"`
	Arrived    string      `json:"arrived,omitempty"`
	Until      string      `json:"until,omitempty"`
	Receives   int         `json:"receives"`
	Size       int         `json:"size"`
	Group      string      `json:"group,omitempty"`
	Source     string      `json:"source,omitempty"`
	Start      string      `json:"start,omitempty"`
	Fields     []string    `json:"fields,omitempty"`
	Body       string      `json:"body,omitempty"`
	Large      *largeBody  `json:"large_body,omitempty"`
	Attributes []attribute `json:"attributes,omitempty"`
	// Unreadable says why the message cannot be decrypted.
	Unreadable string `json:"unreadable,omitempty"`
}

// rowOf returns a row without Body and Attributes.
func rowOf(m *engine.Peeked) messageRow {
	row := messageRow{
		ID: formatSequence(m.Sequence), MessageID: m.ID.String(), State: stateNames[m.State], Sent: stamp(m.Sent), Until: stamp(m.Until),
		Receives: m.Receives, Size: m.Bytes, Group: m.Group, Source: m.Source.Name, Fields: m.Fields, Large: largeBodyOf(m.Large),
		// A copy, or each row would keep its whole body in memory.
		Start: strings.Clone(strings.ToValidUTF8(m.Body[:min(len(m.Body), startBytes)], "")),
	}
	if m.KeyError != nil {
		row.Unreadable, row.Large = m.KeyError.Error(), nil
	}
	if row.Source != "" {
		row.Arrived = stamp(m.Arrived)
	}
	return row
}

type attribute struct {
	Name  string `json:"name"`
	Type  string `json:"type"`
	Value string `json:"value,omitempty"`
}

func attributesOf(all []engine.Attribute) []attribute {
	list := make([]attribute, len(all))
	for i, a := range all {
		if list[i] = (attribute{a.Name, a.Type, string(a.Value)}); strings.HasPrefix(a.Type, "Binary") {
			list[i].Value = base64.StdEncoding.EncodeToString(a.Value)
		}
	}
	return list
}

func formatSequence(n uint64) string { return strconv.FormatUint(n, 10) }

func parseSequence(text string) (uint64, error) {
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, invalid("%.40q is not a message's sequence number. A MessageId is found by the search.", text)
	}
	return n, nil
}
