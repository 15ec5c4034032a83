package storetest

import (
	"fmt"
	"time"

	"queues/engine"
)

// walkNames are the names of queues by kind.
var walkNames = map[engine.Kind][]string{
	engine.Standard: {"a", "a_"},
	engine.FIFO:     {"f", "f_"},
}

func (w *walk) kind() engine.Kind { return pick(w, engine.Standard, engine.FIFO) }

func (w *walk) settings(kind engine.Kind) engine.Settings {
	return engine.Settings{
		Delay:             pick[time.Duration](w, 0, 0, 0, 0, 0, time.Second, time.Minute),
		MaxMessageBytes:   1024,
		Retention:         pick(w, time.Minute, time.Hour, 24*time.Hour, 4*24*time.Hour, 4*24*time.Hour, 14*24*time.Hour),
		VisibilityTimeout: pick[time.Duration](w, 0, time.Second, 30*time.Second, 30*time.Second, 10*time.Minute),
		OnHold:            w.chance(12),
		Redrive:           w.redrive(kind),
		Extra:             map[string]string{"n": fmt.Sprint(w.rng.IntN(100))},
	}
}

// tags makes the tags of a queue, now and then with a deduplication window. Most queues
// take large bodies from move tasks.
func (w *walk) tags(key string) map[string]string {
	tags := map[string]string{key: fmt.Sprint(w.step)}
	if w.chance(2) {
		tags[engine.TagDedupWindow] = pick(w, "1s", "1m", "1h")
	}
	if w.step%4 != 3 {
		tags[engine.TagMaxSize] = "2GiB"
	}
	return tags
}

// queueName makes a name for a queue of a kind.
func (w *walk) queueName(kind engine.Kind) engine.QueueName {
	return engine.QueueName{
		Namespace: engine.Namespace{Account: home.Account, Region: pick(w, "us-east-1", "us-east-1", "us-east-1", "eu-west-1")},
		Name:      pick(w, walkNames[kind]...),
	}
}

// mostly returns the kind, or now and then any kind.
func (w *walk) mostly(kind engine.Kind) engine.Kind {
	if w.chance(8) {
		return w.kind()
	}
	return kind
}

// redrive makes a rule about dead letters, or none.
func (w *walk) redrive(kind engine.Kind) *engine.Redrive {
	if w.chance(2) {
		return nil
	}
	return &engine.Redrive{Target: w.queueName(w.mostly(kind)), MaxReceives: pick(w, 1, 1, 2, 2, 3, 5)}
}

// newMessage makes a message for a queue.
func (w *walk) newMessage(q *walkQueue) engine.NewMessage {
	w.bodies++
	n := engine.NewMessage{Message: engine.Message{
		ID: w.id(), Body: fmt.Sprintf("m%d", w.bodies), Group: pick(w, "", "g", "g", "g", "h"), Sender: "walker",
		Key:        pick[engine.KeyID](w, 0, 0, 0, 1, 2),
		Attributes: []engine.Attribute{{Name: "n", Type: "Number", Value: fmt.Append(nil, w.bodies)}},
	}}
	if q.kind == engine.FIFO {
		n.Group = pick(w, "g", "h", "i", "j")
		n.Dedup = fmt.Sprint("d", w.bodies)
		n.OtherDedup = pick(w, "", "", "", "x", "never")
		if w.chance(3) {
			n.Dedup = pick(w, "x", "y", "z")
			n.OtherDedup = ""
		}
	}
	if w.chance(3) {
		delay := pick(w, 0, 0, time.Second, 10*time.Second, time.Minute, 15*time.Minute)
		if w.chance(20) {
			delay = 2 * day
		}
		n.Delay = &delay
	}
	return n
}

// pick chooses one of the values.
func pick[T any](w *walk, values ...T) T { return values[w.rng.IntN(len(values))] }

// chance is true once in n times.
func (w *walk) chance(n int) bool { return w.rng.IntN(n) == 0 }

// id makes a message id from the walk's own randomness.
func (w *walk) id() (id engine.MessageID) {
	for i := range id {
		id[i] = byte(w.rng.Uint32())
	}
	return id
}

// rule chooses a stale rule and whether expired deliveries are rejected.
func (w *walk) rule() (engine.StaleRule, bool) {
	rule := pick(w, engine.StaleFails, engine.StaleFailsInFlight, engine.StaleActs)
	return rule, rule != engine.StaleFailsInFlight && w.chance(3)
}
