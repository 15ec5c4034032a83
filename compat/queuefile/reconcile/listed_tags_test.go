package reconcile

import (
	"testing"

	"queues/compat"
	"queues/engine"
)

func TestApplyHidesADeclaredTagThatAlreadyHasItsValue(t *testing.T) {
	t.Parallel()
	s := newServer(t, nil)
	name := engine.QueueName{Namespace: s.caller.Home, Name: "q"}
	_, err := s.Engine.CreateQueue(t.Context(), s.caller.Who, engine.CreateQueueParams{
		Name:     name,
		Settings: compat.DefaultSettings(),
		Tags:     map[string]string{engine.TagMaxSize: "4MiB", engine.TagMaxDelay: "1h", "team": "shop"},
	})
	s.must(err)

	in := pruning(`{owner: shop, queues: {q: {tags: {"queues:max-size": 4MiB, team: shop}}}}`)
	in.Name = "queues.yaml"
	for _, want := range []int{1, 0} {
		plan, err := s.Apply(t.Context(), s.caller, in)
		s.must(err)
		if len(plan.Changes) != want {
			t.Errorf("the plan has the changes %q, want %d", plan.Summary(), want)
		}
	}

	q, err := s.Engine.LookupName(t.Context(), name)
	s.must(err)
	for tag, want := range map[string]bool{engine.TagMaxSize: false, engine.TagMaxDelay: true} {
		if got := compat.IsListedSetting(q, tag); got != want {
			t.Errorf("IsListedSetting(%s) = %t, want %t", tag, got, want)
		}
	}
}
