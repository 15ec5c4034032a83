package cli

import (
	"context"
	"net/url"
	"strconv"

	"queues/gateway/admin/apitypes"
)

// Tail is "queues tail".
type Tail struct {
	Flags
	Name  string `arg:"" help:"The queue."`
	Count uint   `short:"c" placeholder:"N" help:"Exit after this many messages."`
	Full  bool   `help:"Print bodies as sent, not cut at the edge of the terminal."`
}

// Help appears below the usage.
func (*Tail) Help() string {
	return "It shows each send from now on, even if a consumer deletes the message at once, with up to 64 KiB of its body. " +
		"Dead letters and moved messages are not sends. When the server restarts it goes on, and says that it may have missed some. " +
		"Of several nodes it shows only the one that --admin names."
}

// tailPage keeps the JSON of each message.
type tailPage struct {
	apitypes.TailPage
	Messages []kept[apitypes.TailMessage] `json:"messages"`
}

func (c *Tail) Run(ctx context.Context, s *session) error {
	path, full := queuePath(c.Name)+"/tail", c.Full || s.json || s.out.width == 0
	var page tailPage
	if err := s.get(ctx, path, nil, &page); err != nil {
		return err
	}
	s.talk.say(soft, "Watching what is sent to %s. Ctrl-C stops.", c.Name)
	for seen, warned := uint(0), false; s.out.err == nil; {
		if page.OtherNodes > 0 && !warned {
			warned = true
			s.talk.say(warn, "This is one of %d nodes. What is sent through another is not shown: watch each with its own --admin.", page.OtherNodes+1)
		}
		query := url.Values{"after": {page.Next}, "wait": {"25"}, "full": {strconv.FormatBool(full)}}
		if page.OtherNodes > 0 {
			// A balancer may pass the calls round, and each node ends its watch after a minute without one.
			query.Set("wait", "3")
		}
		page = tailPage{}
		if err := s.getAgain(ctx, path, query, &page); ctx.Err() != nil && c.Count == 0 {
			break // Ctrl-C is the usual end
		} else if err != nil {
			return err
		}
		switch {
		case page.Gap && page.OtherNodes > 0:
			s.talk.say(warn, "The watch has reached another node, or one that restarted. What was sent through it until now is not shown.")
		case page.Gap:
			s.talk.say(warn, "The watch was interrupted. What was sent meanwhile is not shown.")
		}
		if page.Missed > 0 {
			s.talk.say(warn, "%s came too fast to be shown.", messages(page.Missed))
		}
		for _, m := range page.Messages {
			s.printSent(m, full)
			if seen++; seen == c.Count {
				return nil
			}
		}
	}
	return nil
}

func (s *session) printSent(m kept[apitypes.TailMessage], full bool) {
	if s.json {
		s.out.object(m)
		return
	}
	head, body := escape(s.clock(m.v.Sent.Time)+"  "+m.v.ID+"  "), escape(bodyText(&m.v.Message))
	if m.v.Group != "" {
		head += escape(m.v.Group) + "  "
	}
	if m.v.Cut {
		body += "…"
	}
	if !full {
		body = clip(escape(bodyLine(&m.v.Message, nil)), max(s.out.width-columns(head), leastText))
	}
	s.out.write(s.out.paint(soft, head) + body + "\n")
}
