package postgres

import (
	"context"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"queues/engine"
)

const (
	listQueuesSQL = `select ` + queueColumns + ` from queue
		where kind >= 0 and account = $1 and region = $2 and name >= $3 and name > $4 order by name limit $5`
	listSourcesSQL = `select ` + queueColumns + ` from queue
		where account = $1 and region = $2 and target = $3 and name > $4 order by name limit $5`
)

// FindQueue returns the queue that has the name.
func (s *Store) FindQueue(ctx context.Context, name engine.QueueName) (*engine.Queue, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	e, err := s.registry.find(ctx, func() *entry { return s.registry.knownName(name) })
	if err != nil {
		return nil, err
	}
	return e.Queue, nil
}

// LookupQueue returns the queue that has the key.
func (s *Store) LookupQueue(ctx context.Context, key engine.QueueKey) (*engine.Queue, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	e, err := s.registry.find(ctx, func() *entry { return s.registry.knownKey(key) })
	if err != nil {
		return nil, err
	}
	return e.Queue, nil
}

// Namespaces returns the namespaces that have a queue of the name.
func (s *Store) Namespaces(ctx context.Context, name string, limit int) ([]engine.Namespace, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	return s.registry.namespaces(name, limit), nil
}

// ListQueues returns one page of a namespace's queues.
func (s *Store) ListQueues(ctx context.Context, p engine.ListQueuesParams) (engine.ListQueuesResult, error) {
	return s.listPage(ctx, listQueuesSQL, p.Prefix, p)
}

// ListSources returns one page of the queues whose redrive names the target.
func (s *Store) ListSources(ctx context.Context, p engine.ListSourcesParams) (engine.ListQueuesResult, error) {
	return s.listPage(ctx, listSourcesSQL, p.Target.Name, engine.ListQueuesParams{Namespace: p.Target.Namespace, After: p.After, Limit: p.Limit})
}

func (s *Store) listPage(ctx context.Context, sql, name string, p engine.ListQueuesParams) (engine.ListQueuesResult, error) {
	return ask(ctx, s, func(ctx context.Context, c *conn) (r engine.ListQueuesResult, err error) {
		if !isText(p.Account) || !isText(p.Region) || !isText(name) {
			return r, nil
		}
		limit := min(max(1, p.Limit), 1<<30)
		after, _, _ := strings.Cut(strings.ToValidUTF8(p.After, string(utf8.MaxRune)), "\x00")
		rows, _ := c.Query(ctx, sql, p.Account, p.Region, name, after, limit+1) // the rows have the error too
		found, err := pgx.CollectRows(rows, s.registry.scan)
		for _, e := range found {
			if !strings.HasPrefix(e.Name.Name, p.Prefix) {
				break
			}
			if r.More = len(r.Queues) == limit; !r.More {
				r.Queues = append(r.Queues, e.Queue)
			}
		}
		return r, err
	})
}

// isText reports whether the database accepts s as text. Every queue name is
// valid text.
func isText(s string) bool { return utf8.ValidString(s) && !strings.Contains(s, "\x00") }
