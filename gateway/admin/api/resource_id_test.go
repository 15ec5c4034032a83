package api_test

import "testing"

func TestActionsAcceptTheResourceIDThatWasRead(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("dead")
	e.create("q", redrive("dead", 5))
	e.do("POST", pushOfQ, `{"endpoint":"https://example.com/answered"}`).wantStatus(201)
	e.do("PUT", "/api/alarms/a", `{`+backlogRule+`}`).wantStatus(200)
	e.do("PUT", "/api/channels/c", `{"url":"`+goodWebhook+`"}`).wantStatus(200)
	alarms := e.get("/api/alarms")
	consumerID := e.get(subscriptionOfQ).at("resourceId")

	for path, id := range map[string]string{
		"/api/queues/q?confirm=q&": e.get("/api/queues/q").at("resourceId"),
		pushOfQ + "?":              consumerID,
		"/api/alarms/a?":           alarms.at("alarms.0.resourceId"),
		"/api/channels/c?":         alarms.at("channels.0.resourceId"),
	} {
		e.do("DELETE", path+"dryRun=true&resourceId="+id, nil).wantStatus(202).wantFields("resourceId", id)
	}
	e.do("POST", subscriptionOfQ+"/pause", `{"dryRun":true}`).wantFields("resourceId", consumerID)
	e.do("PATCH", pushOfQ, `{"batchSize":2,"resourceId":"`+consumerID+`"}`).wantStatus(200)
	e.do("POST", pushOfQ+"/rotate-secret", `{"resourceId":"`+consumerID+`"}`).wantStatus(200)
}
