package load

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"strings"
	"sync"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/wire"
)

// Contested are the queues of [Competitors]: a standard queue, then a FIFO queue.
var Contested = []string{"contested", "ordered.fifo"}

// BatchTimeout is how long the endpoint and the functions may take over a batch.
const BatchTimeout = 5 * time.Second

// The delivery methods that compete for messages.
const (
	bySQS      = "SQS"
	byNative   = "the Queues API"
	byPush     = "push"
	byFunction = "a function"
)

// Competitors is a load in which both APIs, a subscription and a function compete for the
// same messages. It is also the handler of the subscriptions' endpoint.
type Competitors struct {
	*Load
	// ports has the addresses of each queue's function, one for each node.
	ports sync.Map

	counting sync.Mutex
	served   map[string]int
}

// NewCompetitors makes the load. Nothing runs before [Competitors.Start].
func NewCompetitors(client *wire.Client, seed uint64) *Competitors {
	r := &Competitors{served: make(map[string]int)}
	queues := make(map[string]history.Queue)
	for _, queue := range Contested {
		queues[queue] = history.Queue{FIFO: strings.HasSuffix(queue, ".fifo"), Lasting: true}
		for _, way := range []string{bySQS, byNative, byPush, byFunction} {
			r.count(queue, way, 0)
		}
	}

	r.Load = newLoad(queues, client, seed)
	// A kill blocks the groups that are in flight, so new ones must keep coming.
	r.perform = r.overEitherAPI
	r.groupLife = 60
	return r
}

// Subscribe subscribes the endpoint at this URL to the contested queues, which must exist.
func (c *Competitors) Subscribe(ctx context.Context, endpoint string) error {
	for _, queue := range Contested {
		a := c.Client.Native(ctx, wire.Queues+"/"+queue+"/subscription", wire.Args{
			"endpoint":              endpoint + "/" + queue,
			"batchTimeoutSeconds":   0,
			"maxConcurrency":        3,
			"requestTimeoutSeconds": int(BatchTimeout / time.Second),
			"retryDelaySeconds":     1, // by default, a message that fails three times would wait for minutes
		}, &struct{}{})
		if a.Outcome != history.Done {
			return fmt.Errorf("cannot subscribe to %s: status %d %s %s", queue, a.Status, a.Code, a.Message)
		}
	}
	return nil
}

// UseFunction sets the Runtime API addresses of a queue's function. Workers are assigned to them round
// robin.
func (c *Competitors) UseFunction(queue string, addresses ...string) { c.ports.Store(queue, addresses) }

// Start starts the clients and the functions' workers, as [Load.Start] does.
func (c *Competitors) Start(ctx context.Context) {
	const most = 20_000
	// These consumers never extend a timeout, so their messages become visible soon after they stop.
	hasty := consumerProfile{hidden: orderly.hidden, release: 10, keep: 2, forget: 1}

	var all []func(*worker)
	for i := range 2 {
		all = append(all, sender(Contested[0], 0, most), fifoSender(Contested[1], most))
		for _, queue := range Contested {
			all = append(all, consumer(queue, hasty), c.function(queue, i))
		}
	}
	if c.Cluster {
		all = append(all, func(w *worker) { raisePartitions(w, Contested[:1]) })
	}

	c.start(ctx, all)
}

// Served returns the number of deliveries for each queue and delivery method.
func (c *Competitors) Served() map[string]int {
	c.counting.Lock()
	defer c.counting.Unlock()
	return maps.Clone(c.served)
}

func (c *Competitors) count(queue, way string, n int) {
	c.counting.Lock()
	defer c.counting.Unlock()
	c.served[queue+" by "+way] += n
}

// overEitherAPI sends a call through SQS or the Queues API at random, so that receipt handles are used
// across APIs.
func (c *Competitors) overEitherAPI(ctx context.Context, action string, in wire.Args) (a wire.Response) {
	url := fmt.Sprint(in["QueueUrl"])
	way := bySQS
	if action == "TagQueue" || rand.IntN(2) == 0 {
		a = c.Client.Call(ctx, action, in)
	} else {
		a = c.Client.CallNative(ctx, path.Base(url), action, in)
		way = byNative
	}

	if action == "ReceiveMessage" {
		c.count(strings.TrimPrefix(url, wire.QueueURL("")), way, len(a.Messages))
	}
	return a
}
