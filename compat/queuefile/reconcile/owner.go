package reconcile

import (
	"context"
	"slices"
	"strings"

	"queues/engine"
)

// claim prepares the record that says which file owns the queue.
func (p *planner) claim(ctx context.Context, s *step, want settings, left []string) {
	old := p.records[s.before.ID.String()]
	r := record{Owner: p.owner, Unnamed: p.unnamed, Home: p.home, Queue: s.Name, Settings: settings{}, Left: left, Sharers: without(old.Sharers, p.owner)}
	for _, key := range s.keys() {
		r.Settings[key] = want[key]
	}
	if len(left) > 0 {
		p.noteLeft(s.Name, strings.Join(left, ", "))
	}
	switch {
	case old.Owner == "" || old.Owner == p.owner || old.Dropped:
	// A file that gets an owner must take its bare queues along.
	case len(r.Settings) > 0 || old.Unnamed && !p.unnamed && len(old.Settings) == 0:
		p.note(s.Name, "%s takes this queue over from %s.", p.owner, old.Owner)
		if !old.Unnamed {
			r.Sharers = append(r.Sharers, old.Owner)
		}
	case p.unnamed || slices.Contains(old.Sharers, p.owner) || !p.Engine.May(ctx, p.caller.Who, engine.ActionConfigure, s.before):
		return
	default: // so that files can share a dead-letter queue
		r = old
		r.Sharers = append(slices.Clone(old.Sharers), p.owner)
	}
	if jsonOf(r) != jsonOf(old) {
		s.record = &r
	}
}

func (p *planner) noteLeft(name engine.QueueName, what string) {
	until := `"queues apply --prune"`
	if p.unnamed {
		until = "you remove it by hand"
	}
	p.note(name, "the file no longer names %s. That stays until %s.", what, until)
}

// release ends the ownership of a queue that has left the file. The queue stays.
func (p *planner) release(ctx context.Context, q *engine.Queue) error {
	if !p.Engine.May(ctx, p.caller.Who, engine.ActionConfigure, q) {
		return nil
	}
	r := p.records[q.ID.String()]
	switch {
	case r.Owner != p.owner:
		r.Sharers = without(r.Sharers, p.owner)
	case len(r.Sharers) > 0:
		r = record{Owner: r.Sharers[0], Sharers: r.Sharers[1:], Home: r.Home, Queue: r.Queue}
	default:
		r.Dropped = true
	}
	return p.write(ctx, q.ID.String(), &r)
}

// owners returns those of the files that name the queue.
func (r record) owners() []string { return append([]string{r.Owner}, r.Sharers...) }

func without(owners []string, owner string) []string {
	return slices.DeleteFunc(slices.Clone(owners), func(o string) bool { return o == owner })
}
