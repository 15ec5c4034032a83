package api_test

import (
	"strings"
	"testing"

	"queues/engine"
	"queues/engine/topic"
)

const (
	backlogRule = `"queues":"q","metric":"ApproximateNumberOfMessagesVisible","above":0`
	goodWebhook = "https://example.com/answered"
)

func TestCreatingAnAlarmOrChannelNeverReplacesAndUpdatingNeverCreates(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.do("PATCH", "/api/alarms/a", `{"trigger":{"notices":"all"}}`).wantError(404, "alarm_not_found")
	e.do("PATCH", "/api/channels/c", `{"url":"`+goodWebhook+`"}`).wantError(404, "channel_not_found")

	e.do("PUT", "/api/alarms/a", `{`+backlogRule+`}`).wantStatus(200)
	e.do("PUT", "/api/channels/c", `{"url":"`+goodWebhook+`"}`).wantStatus(200)
	e.do("PUT", "/api/alarms/a", `{"notices":"all"}`).wantError(409, "alarm_exists")
	e.do("PUT", "/api/channels/c", `{"url":"https://example.org/"}`).wantError(409, "channel_exists")
	e.get("/api/alarms").wantFields("alarms.*.queues", "[q]", "channels.*.address", "[https://example.com]")
}

func TestDryRunsOfAlarmsAndChannelsChangeNothing(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.do("PUT", "/api/channels/c", `{"url":"`+goodWebhook+`"}`).wantStatus(200)
	e.do("PUT", "/api/alarms/a", `{`+backlogRule+`}`).wantStatus(200)
	e.do("PUT", "/api/alarms/a/silence", `{"forSeconds":60}`).wantStatus(200)
	before := e.get("/api/alarms").Body.String()

	e.do("PUT", "/api/alarms/b", `{"dryRun":true,`+backlogRule+`,"notify":["new"],"channel":{"name":"new","url":"`+goodWebhook+`"}}`).
		wantStatus(202).wantFields("effects.*.code", "[coverage new-channel]")
	e.do("PATCH", "/api/alarms/a", `{"dryRun":true,"queues":"other"}`).wantStatus(202).wantFields("was.queues", "q")
	e.do("PUT", "/api/alarms/a/silence", `{"dryRun":true,"forSeconds":5}`).wantStatus(202).wantFields("effects.*.code", "[silence silenced]")
	e.do("DELETE", "/api/alarms/a/silence?dryRun=true", nil).wantStatus(202)
	e.do("DELETE", "/api/alarms/a?dryRun=true", nil).wantStatus(202)
	e.do("PUT", "/api/channels/d", `{"dryRun":true,"url":"`+goodWebhook+`"}`).wantStatus(202)
	e.do("DELETE", "/api/channels/c?dryRun=true", nil).wantStatus(202)
	preview := e.do("PATCH", "/api/channels/c", `{"dryRun":true,"url":"https://example.org/T0K3N","rotateSecret":true}`).wantStatus(202).Body.String()

	if strings.Contains(preview, "T0K3N") || strings.Contains(preview, "answered") || strings.Contains(preview, "whsec_") {
		t.Errorf("the preview is %s, want no URL and no secret", preview)
	}
	if after := e.get("/api/alarms").Body.String(); after != before {
		t.Errorf("after the dry runs, the alarms are\n%s\nwant\n%s", after, before)
	}
}

func TestEditsOfAnAlarmMergeUnlessTheyChangeTheSameField(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.do("PUT", "/api/alarms/a", `{`+backlogRule+`}`).wantStatus(200)
	const was = `"was":{"queues":"q","trigger":{"metric":"ApproximateNumberOfMessagesVisible","above":0}}`

	e.do("PATCH", "/api/alarms/a", `{"trigger":{"metric":"ApproximateAgeOfOldestMessage","above":0},`+was+`}`).wantStatus(200)
	e.do("PATCH", "/api/alarms/a", `{"queues":"q*",`+was+`}`).wantStatus(200)
	e.do("PATCH", "/api/alarms/a", `{"trigger":{"metric":"ApproximateNumberOfMessagesVisible","above":9},`+was+`}`).wantError(409, "changed_meanwhile")
	e.get("/api/alarms").wantFields("alarms.0.queues", "q*", "alarms.0.metric", "ApproximateAgeOfOldestMessage", "alarms.0.above", 0)
}

func TestAlarmIsCreatedWithItsFirstChannelOrNotAtAll(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	const channel = `"notify":["hook"],"channel":{"name":"hook","url":"` + goodWebhook + `"}`
	e.do("PUT", "/api/alarms/not.valid", `{"notices":"all",`+channel+`}`).wantError(400, "invalid_request")
	e.do("PUT", "/api/alarms/a", `{"notices":"all","notify":["hook"],"channel":{"name":"hook","url":"ftp://example.com"}}`).wantError(400, "invalid_endpoint")
	e.get("/api/alarms").wantFields("alarms", "[]", "channels", "[]")

	created := e.do("PUT", "/api/alarms/a", `{"notices":"all",`+channel+`}`).wantStatus(200).wantFields("test.delivered", true)
	first := created.at("channel.signingSecret")
	e.do("PUT", "/api/alarms/b", `{"notices":"all",`+channel+`}`).wantError(409, "channel_exists")

	e.do("PATCH", "/api/channels/hook", `{"rotateSecret":true}`).wantError(409, "not_accepted")
	second := e.do("PATCH", "/api/channels/hook", `{"rotateSecret":true,"accept":["secret"]}`).wantStatus(200).at("signingSecret")
	if !strings.HasPrefix(first, "whsec_") || !strings.HasPrefix(second, "whsec_") || first == second {
		t.Errorf("the secrets are %q and %q, want two different secrets", first, second)
	}
	e.do("POST", "/api/channels/hook/test", nil).wantFields("delivered", true)
}

func TestChannelWhoseTopicWasDeletedIsFailing(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.do("POST", "/api/topics", `{"name":"ops"}`).wantStatus(201)
	e.do("PUT", "/api/channels/ops", `{"topic":"ops"}`).wantStatus(200).wantFields("state", "ok")
	ops, err := e.topics.Open(t.Context(), engine.Principal{Account: home.Account}, engine.ActionDelete, topic.Name{Namespace: home, Name: "ops"})
	e.must(err)
	e.must(ops.Delete(t.Context()))

	e.get("/api/alarms").wantFields("channels.0.state", "failing", "channels.0.notice.text",
		"Notifications do not reach the channel ops: its topic ops does not exist. Create the topic, or give the channel another destination.")
	e.do("POST", "/api/channels/ops/test", nil).wantStatus(200).wantFields("delivered", false)
}
