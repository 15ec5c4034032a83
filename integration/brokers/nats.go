package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

func configureNATS(_ context.Context, s *server, o settings) error {
	s.nodes = [][]string{{filepath.Join(o.tools[installBrokers], "bin", "nats-server"), "--config", s.path("nats.conf")}}
	s.dial = dialNATS
	config := fmt.Appendf(nil, "listen: %q\njetstream {\n  store_dir: %q\n  sync_interval: always\n}\n", s.address(), s.dir)
	return os.WriteFile(s.path("nats.conf"), config, 0o600)
}

type natsClient struct {
	conn      *nats.Conn
	jetStream jetstream.JetStream
	consumer  jetstream.Consumer
	queue     queue
	received  []jetstream.Msg
}

func dialNATS(ctx context.Context, address string, q queue) (client, error) {
	conn, err := nats.Connect(address, nats.NoReconnect())
	if err != nil {
		return nil, err
	}
	c := &natsClient{conn: conn, queue: q}
	if err := c.openStream(ctx); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (c *natsClient) openStream(ctx context.Context) (err error) {
	if c.jetStream, err = jetstream.New(c.conn); err != nil {
		return err
	}

	stream, err := c.jetStream.CreateStream(ctx, jetstream.StreamConfig{
		Name:      c.queue.name,
		Storage:   jetstream.FileStorage,
		Retention: jetstream.WorkQueuePolicy,
	})
	if err != nil {
		return err
	}

	c.consumer, err = stream.CreateOrUpdateConsumer(ctx, jetstream.ConsumerConfig{Durable: consumerGroup, MaxAckPending: -1})
	return err
}

func (c *natsClient) send(ctx context.Context, firstID, count int) (err error) {
	confirmations := make([]jetstream.PubAckFuture, count)
	for i := range confirmations {
		if confirmations[i], err = c.jetStream.PublishAsync(c.queue.name, c.queue.bodies.append(nil, firstID+i)); err != nil {
			return err
		}
	}

	for _, confirmation := range confirmations {
		select {
		case <-confirmation.Ok():
		case err := <-confirmation.Err():
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

func (c *natsClient) receive(_ context.Context, limit int) ([]int, error) {
	// Fetch waits for a full batch, which would delay the last messages of a backlog.
	if limit > 1 {
		ids, err := c.collect(c.consumer.FetchNoWait(limit))
		if err != nil {
			return ids, err
		}
		if len(ids) > 0 {
			return ids, nil
		}
	}
	return c.collect(c.consumer.Fetch(1, jetstream.FetchMaxWait(pollWait)))
}

func (c *natsClient) collect(batch jetstream.MessageBatch, err error) ([]int, error) {
	if err != nil {
		return nil, err
	}
	c.received = nil
	var ids []int
	for m := range batch.Messages() {
		ids = append(ids, c.queue.bodies.identify(m.Data()))
		c.received = append(c.received, m)
	}
	return ids, batch.Error()
}

// acknowledge waits only for the last acknowledgment, so that a batch takes one round trip.
func (c *natsClient) acknowledge(ctx context.Context) error {
	last := len(c.received) - 1
	for _, m := range c.received[:last] {
		if err := m.Ack(); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, stallTimeout)
	defer cancel()
	return c.received[last].DoubleAck(ctx)
}

func (c *natsClient) close() { c.conn.Close() }
