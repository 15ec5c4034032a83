package engine_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

func TestImportIgnoresArchiveTags(t *testing.T) {
	inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
		before := b.openFor(engine.ActionInspect).Queue
		remote := *before
		remote.Tags = map[string]string{"team": "shop", engine.TagArchive: "other", engine.TagArchiveSize: "1MiB"}

		got, err := b.ImportQueue(t.Context(), before, &remote)
		if err != nil {
			t.Fatalf("ImportQueue: %v", err)
		}
		if diff := cmp.Diff(map[string]string{"team": "shop"}, got.Tags); diff != "" {
			t.Errorf("the imported tags differ (-want +got):\n%s", diff)
		}
	})
}

func TestArchiveCannotHaveAnUpstream(t *testing.T) {
	makeArchive := func(b *bubble) error {
		return b.openFor(engine.ActionTag).Update(b.t.Context(), engine.KeepModified, func(q *engine.Queue) error {
			q.Tags = map[string]string{engine.TagArchiveSize: "1MiB"}
			return nil
		})
	}
	addUpstream := func(b *bubble) error {
		return b.Local(b.openFor(engine.ActionInspect).Queue).SetHasUpstream(b.t.Context(), true)
	}

	for name, steps := range map[string][2]func(*bubble) error{
		"ArchiveFirst":  {makeArchive, addUpstream},
		"UpstreamFirst": {addUpstream, makeArchive},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
				if err := steps[0](b); err != nil {
					t.Fatalf("the first step: %v", err)
				}
				if err := steps[1](b); !engine.HasCode(err, engine.InvalidLimit) {
					t.Errorf("the second step returned %v, want InvalidLimit", err)
				}
			})
		})
	}
}

func TestTopicTagsMakeNoArchive(t *testing.T) {
	hidden := &engine.Queue{
		Name: engine.QueueName{Namespace: engine.Namespace{Region: "/topics"}, Name: "news"},
		Tags: map[string]string{engine.TagArchive: "other", engine.TagArchiveSize: "1MiB"},
	}
	if hidden.IsArchive() || hidden.HasArchive() {
		t.Errorf("IsArchive() = %t and HasArchive() = %t for a hidden queue, want false", hidden.IsArchive(), hidden.HasArchive())
	}
}
