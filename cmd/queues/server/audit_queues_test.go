package server

import "testing"

func TestReadsAcrossQueuesAreAuditedWithTheirQueues(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Recent = new(true)
	r, log := runAudited(t, c)
	for _, name := range []string{"jobs", "mail", "other"} {
		r.WantAdmin(t, "POST /api/queues", `{"name":"`+name+`"}`, 201, "")
		r.WantAdmin(t, "POST /api/queues/"+name+"/messages", `{"messages":[{"body":"`+canary+`"}]}`, 200, "")
	}

	for _, call := range []string{"GET /api/messages", "GET /api/messages.jsonl", "GET /api/recent"} {
		r.WantAdmin(t, call+"?queues=j*,mail&find="+canary, "", 200, canary)
		if log.find(`"event":"read"`, fieldsOf(call), `"queues":["jobs","mail"]`) == "" {
			t.Errorf("%s has no audit record that names the queues jobs and mail", call)
		}
	}
	if line := log.find(canary); line != "" {
		t.Errorf("the audit log has the line %s, want no search text", line)
	}
}
