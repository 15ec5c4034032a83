package sqlite

import (
	"bytes"
	"context"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// listSourcesSQL uses the index on the redrive target in the settings.
const listSourcesSQL = `SELECT ` + queueColumns + ` FROM queues INDEXED BY queues_redrive
	WHERE settings ->> '$.redrive.name' IS NOT NULL AND settings ->> '$.redrive.account' = ?1
		AND settings ->> '$.redrive.region' = ?2 AND settings ->> '$.redrive.name' = ?3
		AND account = ?1 AND region = ?2 AND name > ?4 ORDER BY name LIMIT ?5`

const (
	listQueuesSQL = `SELECT ` + queueColumns + ` FROM queues
		WHERE account = ? AND region = ? AND name >= ? AND name < ? ORDER BY name LIMIT ?`
)

// ListQueues returns one page of a namespace's queues.
func (s *Store) ListQueues(ctx context.Context, p engine.ListQueuesParams) (engine.ListQueuesResult, error) {
	if err := s.enter(ctx); err != nil {
		return engine.ListQueuesResult{}, err
	}
	defer s.calls.Done()
	limit := max(1, p.Limit)
	// Bound both ends of the index range, to read no extra rows. A string's
	// successor is the string plus a zero byte.
	start := max(p.Prefix, p.After+"\x00")
	if p.After == "" {
		start = p.Prefix
	}
	end := prefixEnd(p.Prefix)
	return listPage(s, limit, func(rd *reader) *sqlitedb.Stmt { return rd.list },
		p.Account, p.Region, start, end, int64(limit)+1)
}

// listPage returns a page of queues from a statement that reads one more.
func listPage(s *Store, limit int, list func(*reader) *sqlitedb.Stmt, args ...any) (engine.ListQueuesResult, error) {
	var r engine.ListQueuesResult
	err := s.readers.with(func(rd *reader) error {
		return list(rd).Run(func(row sqlitedb.Row) error {
			if len(r.Queues) == limit {
				r.More = true
				return nil
			}
			// Prefer the registry: decoding the settings takes most of a list's time.
			q := s.registry.find(rowName(row))
			if q == nil || !bytes.Equal(q.ID[:], row.Blob(1)) {
				var err error
				if q, err = readQueue(row); err != nil {
					return err
				}
			}
			r.Queues = append(r.Queues, q)
			return nil
		}, args...)
	})
	if err != nil {
		return engine.ListQueuesResult{}, unavailable(err)
	}
	return r, nil
}

// prefixEnd returns the smallest string greater than all that begin with
// prefix.
func prefixEnd(prefix string) string {
	b := []byte(prefix)
	for len(b) > 0 {
		last := len(b) - 1
		if b[last] < 0xff {
			b[last]++
			return string(b)
		}
		b = b[:last]
	}
	return "\xff\xff" // greater than any UTF-8 string
}

// FindQueue returns the queue that has the name.
func (s *Store) FindQueue(ctx context.Context, name engine.QueueName) (*engine.Queue, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	q := s.registry.find(name)
	if q == nil {
		return nil, &engine.Error{Code: engine.QueueNotFound, Text: "no queue of that account and region has that name"}
	}
	return q, nil
}

// LookupQueue returns the queue that has the key.
func (s *Store) LookupQueue(ctx context.Context, key engine.QueueKey) (*engine.Queue, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	q := s.registry.lookup(key)
	if q == nil {
		return nil, &engine.Error{Code: engine.QueueNotFound, Text: "there is no such queue"}
	}
	return q, nil
}

// Namespaces returns the namespaces that have a queue of the name.
func (s *Store) Namespaces(ctx context.Context, name string, limit int) ([]engine.Namespace, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	return s.registry.namespaces(name, limit), nil
}

// ListSources returns one page of the queues whose redrive names the target.
func (s *Store) ListSources(ctx context.Context, p engine.ListSourcesParams) (engine.ListQueuesResult, error) {
	if err := s.enter(ctx); err != nil {
		return engine.ListQueuesResult{}, err
	}
	defer s.calls.Done()
	limit := max(1, p.Limit)
	return listPage(s, limit, func(rd *reader) *sqlitedb.Stmt { return rd.sources },
		p.Target.Account, p.Target.Region, p.Target.Name, p.After, int64(limit)+1)
}
