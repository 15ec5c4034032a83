package encryption

import (
	"context"
	"slices"

	"queues/engine"
)

// Rewrapped is the result of [Store.Rewrap].
type Rewrapped struct {
	Keys []RewrappedKey `json:"keys"`
	// Problems say why data keys stay under older versions.
	Problems []string `json:"problems"`
}

// RewrappedKey is the result for one key of the file.
type RewrappedKey struct {
	Name   string `json:"name"`
	Newest int    `json:"newest"`
	// Rewrapped counts the data keys that this call has changed.
	Rewrapped int `json:"rewrapped"`
	// Unneeded lists the older versions that no longer wrap any stored data key.
	Unneeded []int `json:"unneeded"`
}

// CheckRewrap returns KeyNotFound if there is no key file for [Store.Rewrap].
func (s *Store) CheckRewrap() error {
	if s.options.Keys == nil {
		return keyError(engine.KeyNotFound, "The server has no key file. Start it with --encryption-keys.")
	}
	return nil
}

// Rewrap reads the key file again, and wraps every data key under the newest version of its
// key. It touches no message. Each data key changes in a commit of its own, so it is safe to
// interrupt and to repeat. After an error, the result holds what was found so far, for the audit log.
func (s *Store) Rewrap(ctx context.Context) (res Rewrapped, _ error) {
	if err := s.CheckRewrap(); err != nil {
		return res, err
	}
	if err := s.options.Keys.Reload(); err != nil {
		return res, keyError(engine.KeyInvalid, "The key file cannot be read: %v", err)
	}

	file := s.ring.Load().file
	done := map[string]int{}
	res.Problems = []string{}
	rewrapAll := func(ctx context.Context) error {
		stored, err := s.readDataKeys(ctx)
		if err != nil {
			return err
		}

		// After a failed write, the loop only collects the remaining problems.
		for _, w := range stored {
			d := w.unwrap(file)
			if d.err != nil {
				if !slices.Contains(res.Problems, d.err.Error()) {
					res.Problems = append(res.Problems, d.err.Error())
				}
				continue
			}

			k := file.byID[w.Key]
			if err == nil && w.Version < k.Newest().Number {
				next := wrap(w.id, d.secret, k, w.FirstVersion)
				next.recordVersion = w.recordVersion
				err = s.putDataKey(ctx, next)
				done[w.Key]++
			}
		}
		return err
	}

	report := func(ctx context.Context) error {
		stored, err := s.readDataKeys(ctx) // read again to include concurrent changes by other nodes
		// The keys are listed even after an error, because the audit log counts them.
		for _, k := range file.Keys {
			res.Keys = append(res.Keys, RewrappedKey{
				Name:      k.Name,
				Newest:    k.Newest().Number,
				Rewrapped: done[k.Name],
				Unneeded:  k.unneededVersions(stored),
			})
		}
		return err
	}

	err := s.withKeyLock(ctx, s.loadDataKeys, s.replaceLostCommonKey, s.ensureDataKeys, rewrapAll, report)
	return res, err
}

// replaceLostCommonKey generates a new common data key if the current key cannot be unwrapped and the server
// key has since been rotated or replaced. Without a rotation, the key file may merely be out of date. It
// fails if subscriptions are encrypted with the old key, because they would be lost even if the material
// were found again.
func (s *Store) replaceLostCommonKey(ctx context.Context) error {
	r := s.ring.Load()
	d := r.keys[commonID]
	server := r.file.server()
	if d == nil || d.err == nil {
		return nil
	}

	rotatedSince := d.Key != server.Name || d.Version < server.Newest().Number
	if !rotatedSince {
		return nil
	}

	subscriptions, err := s.recordsOf(ctx, subscriptionKinds...)
	if err != nil {
		return err
	}
	for _, sub := range subscriptions {
		if sub.Sealed() {
			example := "the subscription of the queue with the ID"
			switch sub.Kind {
			case engine.TopicEndpointRecord:
				example = "the topic subscription whose ARN ends in"
			case engine.AlarmChannelRecord:
				example = "the alarm channel"
			}
			const text = "%v Subscriptions need it, such as %s %s. Put it back, or delete them and rewrap again. " +
				`If a deleted topic subscription still has messages, "queues topic unsubscribe TOPIC --id ID" ends them.`
			return keyError(engine.KeyInvalid, text, d.err, example, sub.Key)
		}
	}

	return s.createCommonKey(ctx, r)
}

// unneededVersions returns the older versions of k that wrap none of the stored data keys.
func (k *Key) unneededVersions(stored []wrappedKey) []int {
	numbers := []int{}
	for _, v := range k.Versions[:len(k.Versions)-1] {
		if !slices.ContainsFunc(stored, func(w wrappedKey) bool { return w.Key == k.Name && w.Version == v.Number }) {
			numbers = append(numbers, v.Number)
		}
	}
	return numbers
}
