package sqlite

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

// Schema 6 moves two queue rules out of the SQS-specific settings.
func TestRulesMove(t *testing.T) {
	t.Parallel()
	source := func(name string) engine.QueueName {
		return engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "cn-north-1"}, Name: name}
	}
	policy := func(text string) string { return `"RedriveAllowPolicy": "` + text + `"` }
	tests := map[string]struct {
		extra        string
		contentDedup bool
		allow        *engine.RedriveAllow
	}{
		"Nothing":  {extra: ``},
		"DedupOn":  {extra: `"ContentBasedDeduplication": "true"`, contentDedup: true},
		"DedupOff": {extra: `"ContentBasedDeduplication": "false"`},
		"All":      {extra: policy(`{\"redrivePermission\":\"allowAll\"}`), allow: &engine.RedriveAllow{Who: engine.AllowAll}},
		"None":     {extra: policy(`{\"redrivePermission\":\"denyAll\"}`), allow: &engine.RedriveAllow{Who: engine.AllowNone}},
		"Listed": {
			extra: policy(`{\"redrivePermission\":\"byQueue\",\"sourceQueueArns\":[\"arn:aws-cn:sqs:cn-north-1:000000000000:a-1\",\"arn:aws-cn:sqs:cn-north-1:000000000000:b.fifo\"]}`),
			allow: &engine.RedriveAllow{Who: engine.AllowListed, Sources: []engine.QueueName{source("a-1"), source("b.fifo")}},
		},
	}
	for title, test := range tests {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			extra := `"Policy": "\u0000é"`
			if test.extra != "" {
				extra += "," + test.extra
			}
			f := makeOld(t, 5)
			execOn(t, f.o.Dir, "UPDATE queues SET settings = json_set(settings, '$.extra', json('{"+extra+"}')) WHERE name = 'standard'")
			f.start()
			q := f.find("standard")
			want := q.Settings
			want.ContentDedup = test.contentDedup
			want.RedriveAllow = test.allow
			want.Extra = map[string]string{"Policy": "\x00é"}
			if diff := cmp.Diff(want, q.Settings); diff != "" {
				t.Errorf("the settings (-want +got):\n%s", diff)
			}
		})
	}
}
