package queuefile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"queues/engine"
)

// Merge returns a file with the declarations of f and extra, and changes neither. The result
// has the owner of f. Where extra names no account or region, it uses those at the top of f,
// or else those of home.
//
// extra may add functions to a queue of f. Anything else that both declare is an error, so
// that neither silently overrides the other.
func (f *File) Merge(extra *File, home engine.Namespace) (*File, error) {
	if extra.Owner != "" {
		return nil, errors.New("owner can only be set in the file")
	}

	merged := *f
	merged.Queues = maps.Clone(f.Queues)
	merged.Namespaces = slices.Clone(f.Namespaces)
	for i, n := range f.Namespaces {
		merged.Namespaces[i].Queues = maps.Clone(n.Queues)
	}

	for _, added := range extra.sections(f.Within(home)) {
		added.Account = added.name.Account
		added.Region = added.name.Region
		added.Queues = maps.Clone(added.Queues)

		for _, existing := range merged.sections(home) {
			if existing.name != added.name {
				continue
			}

			err := errors.Join(
				mergeSharedQueues(existing.Queues, added.Queues),
				checkDisjoint("topic", existing.Topics, added.Topics),
				checkDisjoint("function", existing.Functions, added.Functions),
				checkDisjoint("channel", existing.Channels, added.Channels),
				checkDisjoint("alarm", existing.Alarms, added.Alarms),
			)
			if err != nil {
				return nil, err
			}
		}

		merged.Namespaces = append(merged.Namespaces, added.Namespace)
	}
	return &merged, nil
}

// mergeSharedQueues finds the queues that are in both maps. It gives their entries in existing
// the functions of both, and deletes their entries from added.
func mergeSharedQueues(existing, added map[string]*Queue) error {
	for _, name := range slices.Sorted(maps.Keys(added)) {
		if _, shared := existing[name]; !shared {
			continue
		}

		queue := *cmp.Or(existing[name], &Queue{})
		addition := *cmp.Or(added[name], &Queue{})
		if !reflect.DeepEqual(addition, Queue{Functions: addition.Functions}) {
			return fmt.Errorf("the queue %s is already declared, so only functions can be added to it", name)
		}
		if err := checkDisjoint("function", queue.Functions, addition.Functions); err != nil {
			return err
		}

		functions := map[string]Function{}
		maps.Copy(functions, queue.Functions)
		maps.Copy(functions, addition.Functions)
		queue.Functions = functions
		existing[name] = &queue
		delete(added, name)
	}
	return nil
}

func checkDisjoint[T any](kind string, existing, added map[string]T) error {
	for _, name := range slices.Sorted(maps.Keys(added)) {
		if _, shared := existing[name]; shared {
			return fmt.Errorf("the %s %s is already declared", kind, name)
		}
	}
	return nil
}
