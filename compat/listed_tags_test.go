package compat_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/compat"
	"queues/engine"
	"queues/protocol/sqs"
)

func (e *env) wantListedTags(url *string, want map[string]string) {
	e.t.Helper()
	got := do[*sqs.ListQueueTagsOutput](e, sqs.ListQueueTags, &sqs.ListQueueTagsInput{QueueURL: url}).Tags
	if diff := cmp.Diff(want, got); diff != "" {
		e.t.Errorf("ListQueueTags differs (-want +got):\n%s", diff)
	}
}

func TestListQueueTagsShowsASettingOnlyIfSQSSetItLast(t *testing.T) {
	for key, value := range map[string]string{
		engine.TagArchive:     "kept",
		engine.TagArchiveSize: "1GiB",
		engine.TagDedupWindow: "10m",
		engine.TagMaxDelay:    "1h",
		engine.TagMaxSize:     "8MiB",
		engine.TagPartitions:  "2",
	} {
		t.Run(key, func(t *testing.T) {
			e := newEnv(t, engine.Options{})
			all, plain := pairs(key, value, "team", "shop"), pairs("team", "shop")
			url := do[*sqs.CreateQueueOutput](e, sqs.CreateQueue, &sqs.CreateQueueInput{QueueName: new("q"), Tags: all}).QueueURL
			e.wantListedTags(url, all)

			name := engine.QueueName{Namespace: engine.Namespace{Account: e.caller.Account, Region: e.caller.Region}, Name: "q"}
			if _, _, err := e.service.Update(t.Context(), e.caller, name, compat.Update{Tags: all}); err != nil {
				t.Fatalf("Update: %v", err)
			}
			e.wantListedTags(url, plain)

			e.run(sqs.TagQueue, &sqs.TagQueueInput{QueueURL: url, Tags: all})
			e.wantListedTags(url, all)
		})
	}
}

func TestListQueueTagsOmitsOnlyArchiveTagsOfEarlierFormats(t *testing.T) {
	e := newEnv(t, engine.Options{})
	_, err := e.store.CreateQueue(t.Context(), engine.CreateQueueParams{
		Name:     engine.QueueName{Namespace: engine.Namespace{Account: e.caller.Account, Region: e.caller.Region}, Name: "q"},
		Settings: compat.DefaultSettings(),
		Tags:     pairs(engine.TagArchive, "kept", engine.TagMaxSize, "8MiB"),
	})
	if err != nil {
		t.Fatalf("CreateQueue: %v", err)
	}

	e.wantListedTags(new("q"), pairs(engine.TagMaxSize, "8MiB"))
}
