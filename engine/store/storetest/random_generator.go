package storetest

import (
	"fmt"
	"math/rand/v2"
	"time"

	"queues/engine"
)

// queueNames are the names of queues by kind.
var queueNames = map[engine.Kind][]string{
	engine.Standard: {"a", "a_"},
	engine.FIFO:     {"f", "f_"},
}

// generator makes random inputs. Every choice comes from rng, so a seed reproduces a run.
type generator struct {
	rng *rand.Rand
	// bodies counts the messages made.
	bodies int
}

func (g *generator) kind() engine.Kind { return pick(g, engine.Standard, engine.FIFO) }

func (g *generator) settings(kind engine.Kind) engine.Settings {
	settings := engine.Settings{
		Delay:             pick[time.Duration](g, 0, 0, 0, 0, 0, time.Second, time.Minute),
		MaxMessageBytes:   1024,
		Retention:         pick(g, time.Minute, time.Hour, 24*time.Hour, 4*24*time.Hour, 4*24*time.Hour, 14*24*time.Hour),
		VisibilityTimeout: pick[time.Duration](g, 0, time.Second, 30*time.Second, 30*time.Second, 10*time.Minute),
		Paused:            g.chance(12),
		Redrive:           g.redrive(kind),
	}
	n := g.rng.IntN(100)
	settings.Extra = map[string]string{"n": fmt.Sprint(n)}
	if kind == engine.FIFO && n < 40 {
		settings.Extra[engine.ExtraDedupScope] = []string{"queue", engine.DedupScopeGroup}[n%2]
	}
	return settings
}

// tags makes the tags of a queue, now and then with a deduplication window. Most queues
// take large bodies from move tasks.
func (g *generator) tags(key string, step int) map[string]string {
	tags := map[string]string{key: fmt.Sprint(step)}
	if g.chance(2) {
		tags[engine.TagDedupWindow] = pick(g, "1s", "1m", "1h")
	}
	if step%4 != 3 {
		tags[engine.TagMaxSize] = "2GiB"
	}
	return tags
}

// queueName makes a name for a queue of a kind.
func (g *generator) queueName(kind engine.Kind) engine.QueueName {
	return engine.QueueName{
		Namespace: engine.Namespace{Account: home.Account, Region: pick(g, "us-east-1", "us-east-1", "us-east-1", "eu-west-1")},
		Name:      pick(g, queueNames[kind]...),
	}
}

// mostly returns the kind, or now and then any kind.
func (g *generator) mostly(kind engine.Kind) engine.Kind {
	if g.chance(8) {
		return g.kind()
	}
	return kind
}

// redrive returns a random redrive policy, or nil.
func (g *generator) redrive(kind engine.Kind) *engine.Redrive {
	if g.chance(2) {
		return nil
	}
	return &engine.Redrive{Target: g.queueName(g.mostly(kind)), MaxReceives: pick(g, 1, 1, 2, 2, 3, 5)}
}

// newMessage makes a message for a queue.
func (g *generator) newMessage(q *queuePair) engine.NewMessage {
	g.bodies++
	n := engine.NewMessage{Message: engine.Message{
		ID:         g.id(),
		Body:       fmt.Sprintf("m%d", g.bodies),
		Group:      pick(g, "", "g", "g", "g", "h"),
		Sender:     "walker",
		Key:        pick[engine.KeyID](g, 0, 0, 0, 1, 2),
		Attributes: []engine.Attribute{{Name: "n", Type: "Number", Value: fmt.Append(nil, g.bodies)}},
	}}

	if q.kind == engine.FIFO {
		n.Group = pick(g, "g", "h", "i", "j")
		n.Dedup = fmt.Sprint("d", g.bodies)
		n.OtherDedup = pick(g, "", "", "", "x", "never")
		if g.chance(3) {
			n.Dedup = pick(g, "x", "y", "z")
			n.OtherDedup = ""
		}
	}

	if g.chance(3) {
		delay := pick(g, 0, 0, time.Second, 10*time.Second, time.Minute, 15*time.Minute)
		if g.chance(20) {
			delay = 2 * day
		}
		n.Delay = &delay
	}
	return n
}

// pick chooses one of the values.
func pick[T any](g *generator, values ...T) T { return values[g.rng.IntN(len(values))] }

// chance is true once in n times.
func (g *generator) chance(n int) bool { return g.rng.IntN(n) == 0 }

// id returns a random message ID that is determined by the seed.
func (g *generator) id() (id engine.MessageID) {
	for i := range id {
		id[i] = byte(g.rng.Uint32())
	}
	return id
}

// rule chooses a stale rule and whether expired deliveries are rejected.
func (g *generator) rule() (engine.StaleRule, bool) {
	rule := pick(g, engine.RejectStale, engine.AcceptStale)
	return rule, g.chance(3)
}
