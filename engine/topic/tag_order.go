package topic

import (
	"encoding/json"
	"maps"
	"slices"
)

// extraTagOrder is the key of [Definition.TagOrder] in the Extra of a topic's queue.
const extraTagOrder = "tagOrder"

// TagKeys returns the keys of the topic's tags: first the keys in [Definition.TagOrder], and then
// the other keys in sorted order.
func (t *Topic) TagKeys() []string {
	sorted := slices.Sorted(maps.Keys(t.Tags))
	return distinctKeys(t.Tags, slices.Concat(t.tagOrder(), sorted))
}

func (t *Topic) tagOrder() (keys []string) {
	_ = json.Unmarshal([]byte(t.queue.Extra[extraTagOrder]), &keys) // most topics have no order
	return keys
}

// distinctKeys returns the first occurrence of each key that is in tags.
func distinctKeys(tags map[string]string, keys []string) (distinct []string) {
	for _, key := range keys {
		if _, exists := tags[key]; exists && !slices.Contains(distinct, key) {
			distinct = append(distinct, key)
		}
	}
	return distinct
}
