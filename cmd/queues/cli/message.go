package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"queues/gateway/admin/apitypes"
)

// maxIndented limits which JSON is indented, by its length times its bracket count. A
// hostile body can grow to that size.
const maxIndented = 32 << 20

func (c *Show) showMessage(ctx context.Context, s *session) error {
	id := c.ID
	if _, err := strconv.ParseUint(id, 10, 64); err != nil {
		// The search also finds messages that only quote the id.
		found, _, err := s.search(ctx, c.Name, url.Values{"find": {id}}, 1, func(m *apitypes.Message) bool { return strings.EqualFold(m.MessageID, id) })
		if err != nil {
			return err
		}
		if len(found) == 0 {
			return fmt.Errorf("no message in %s has the MessageId %s: it may be deleted, or a dead letter", c.Name, id)
		}
		id = found[0].v.ID
	}
	var m kept[apitypes.MessageDetail]
	if err := s.get(ctx, queuePath(c.Name)+"/messages/"+id, nil, &m); err != nil {
		return err
	}
	if s.json {
		s.out.object(m)
	} else {
		s.printMessage(&m.v)
	}
	return nil
}

func (s *session) printMessage(m *apitypes.MessageDetail) {
	s.out.say(strong, "%s", s.local(m.Why.Text))
	s.out.gap()
	body := bodyText(&m.Message)
	var indented bytes.Buffer
	if strings.Count(body, "[")+strings.Count(body, "{") <= maxIndented/len(body) && json.Indent(&indented, []byte(body), "", "  ") == nil {
		body = indented.String()
	}
	for line := range strings.Lines(body) {
		// The bar keeps a body from posing as our own lines.
		s.out.write(s.out.paint(soft, "│ ") + escape(strings.TrimSuffix(line, "\n")) + "\n")
	}
	if m.Large != nil {
		s.out.say(soft, "The body is binary or large, so this is at most its start. The console and the admin API download it.")
	}
	s.out.gap()
	facts := []row{
		cells("ID", m.ID), cells("MessageId", m.MessageID), cells("Size", count(m.Size, "byte", "bytes")), cells("Receives", number(m.Receives)),
		cells("Sender", m.Sender), cells("Group", m.Group), cells("Deduplication id", m.Dedup), cells("Came from", m.Source),
	}
	if m.Large != nil {
		facts = append(facts, cells("SHA-256", m.Large.SHA256))
	}
	for _, a := range m.Attributes {
		facts = append(facts, cells("Attribute "+a.Name, strings.TrimSpace(a.Value+" ("+a.Type+")")))
	}
	s.out.facts(facts...)
	s.out.gap()
	var rows []row
	for _, e := range m.Events {
		rows = append(rows, cells(s.clock(e.At.Time), eventText(e)))
	}
	s.out.table([]column{{right: true}, {}}, rows)
}

func eventText(e apitypes.Event) string {
	switch e.What {
	case "sent":
		return "It was sent."
	case "received":
		text := cmp.Or(e.Who, "Somebody") + " received it."
		if end := map[string]string{"timed_out": "timed out", "released": "was released"}[e.Ended]; end != "" {
			text += " It " + end + " after " + seconds(int64(e.Held)) + "."
		}
		return text
	case "not_kept":
		return count(e.Count, "more receive", "more receives") + ", details not kept."
	case "came_back":
		return "It came back."
	case "died":
		return "It became a dead letter."
	case "due":
		return "Its delay ends."
	case "comes_back":
		return "It comes back, unless it is deleted."
	case "expires":
		return "It expires."
	}
	return e.What
}
