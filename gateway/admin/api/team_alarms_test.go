package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/policy"
	"queues/engine/base/polltest"
	"queues/engine/monitor/alarm"
	"queues/gateway"
)

const (
	secretWebhook = `{"url":"https://example.com/T0K3N/answered"}`
	teamChannel   = "team-channel:"
	notAccepted   = "not_accepted"
	accessDenied  = "access_denied"
)

// sharedServer has the teams pay and shop, each with a queue and a topic, and an operator.
type sharedServer struct {
	*env
	pay      *env
	shop     *env
	operator *env
}

// newSharedServer starts a server on the real store. The statements are added to the policy of the team pay.
func newSharedServer(t *testing.T, statements ...string) sharedServer {
	const payToken = "may+sqs:ListQueues+sns:ListTopics+*@pay*"
	tokens := func(token string) (*gateway.Identity, error) {
		id, err := ownerOf(token)
		if err != nil || token != payToken || statements == nil {
			return id, err
		}

		p, err := policy.CompileIdentity(`{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`)
		identity := id.Principal.(*auth.Identity)
		identity.Policies = append(identity.Policies, p)
		return id, err
	}

	e := setup{keys: true, tokens: tokens, api: withFiles}.stored(t).start(t)
	s := sharedServer{
		env:      e,
		pay:      e.as("sqs:ListQueues", "sns:ListTopics", "*@pay*"),
		shop:     e.as("sqs:ListQueues", "sns:ListTopics", "*@shop*"),
		operator: e.asOperator(),
	}
	for _, team := range []string{"pay", "shop"} {
		e.create(team + "-jobs")
		s.operator.do("POST", "/api/topics", map[string]string{"name": team + "-events"}).wantStatus(201)
	}
	return s
}

func backlogOf(queues string, notify ...string) alarm.Rule {
	return alarm.Rule{Queues: queues, Metric: alarm.Visible, Above: new(int64(1)), Notify: notify}
}

// addAlarm creates a channel and an alarm that notifies it, which have the same name.
func (e *env) addAlarm(name, queues string) {
	e.t.Helper()
	e.do("PUT", "/api/channels/"+name, secretWebhook).wantStatus(200)
	e.do("PUT", "/api/alarms/"+name, backlogOf(queues, name)).wantStatus(200)
}

func TestEveryAlarmCallAsEachTeamAndTheOperator(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		caller      string
		owner       string
		mayChange   bool
		maySilence  bool
		wantChannel string
	}{
		{caller: "pay", owner: "pay", mayChange: true, maySilence: true, wantChannel: "[pay-late]"},
		{caller: "pay", owner: "operator", maySilence: true, wantChannel: "[]"},
		{caller: "shop", owner: "pay", wantChannel: "[]"},
		{caller: "shop", owner: "operator", wantChannel: "[]"},
		{caller: "operator", owner: "pay", mayChange: true, maySilence: true, wantChannel: "[pay-late]"},
		{caller: "operator", owner: "operator", mayChange: true, maySilence: true, wantChannel: "[pay-late]"},
	} {
		t.Run(tc.caller+" on what "+tc.owner+" created", func(t *testing.T) {
			t.Parallel()
			s := newSharedServer(t)
			users := map[string]*env{"pay": s.pay, "shop": s.shop, "operator": s.operator}
			users[tc.owner].addAlarm("pay-late", "pay*")
			caller := users[tc.caller]

			list := caller.get("/api/alarms").wantFields("channels.*.name", tc.wantChannel, "canCreate", true)
			if tc.maySilence {
				list.wantFields("alarms.*.name", "[pay-late]", "alarms.0.canEdit", tc.mayChange)
			} else {
				list.wantFields("alarms", "[]")
			}

			exported := caller.get("/api/file").at("text")
			if got := strings.Contains(exported, "pay-late"); got != tc.mayChange || strings.Contains(exported, "T0K3N") {
				t.Errorf("the export has the alarm: %t, want %t, and no URL:\n%s", got, tc.mayChange, exported)
			}

			file := func(text string) map[string]any {
				return map[string]any{"name": "queues.yaml", "text": text, "dryRun": true}
			}
			for _, call := range []struct {
				route     string
				body      any
				isAllowed bool
				status    int
			}{
				{"PUT /api/alarms/pay-late", backlogOf("pay*"), tc.mayChange, 409},
				{"PUT /api/channels/pay-late", secretWebhook, tc.mayChange, 409},
				{"PATCH /api/alarms/pay-late", `{"forSeconds":60,"dryRun":true}`, tc.mayChange, 202},
				{"PATCH /api/alarms/pay-late", `{"forSeconds":60}`, tc.mayChange, 200},
				{"PATCH /api/channels/pay-late", `{"url":"https://example.org/answered"}`, tc.mayChange, 200},
				{"PATCH /api/channels/pay-late", `{"rotateSecret":true,"accept":["secret"]}`, tc.mayChange, 200},
				{"POST /api/channels/pay-late/test", nil, tc.mayChange, 200},
				{"POST /api/file", file("channels: {pay-late: {url: (hidden)}}"), tc.mayChange, 200},
				{"POST /api/file", file("alarms: {pay-late: {queues: pay-jobs, notices: all}}"), tc.mayChange, 200},
				{"PUT /api/alarms/pay-late/silence", `{"forSeconds":60}`, tc.maySilence, 200},
				{"DELETE /api/alarms/pay-late/silence", nil, tc.maySilence, 200},
				{"DELETE /api/channels/pay-late", nil, tc.mayChange, 400},
				{"DELETE /api/alarms/pay-late", nil, tc.mayChange, 204},
				{"DELETE /api/channels/pay-late", nil, tc.mayChange, 204},
			} {
				method, path, _ := strings.Cut(call.route, " ")
				got := caller.do(method, path, call.body)
				if call.isAllowed {
					got.wantStatus(call.status)
				} else {
					got.wantError(403, accessDenied)
				}
			}

			after := s.operator.get("/api/alarms")
			if tc.mayChange {
				after.wantFields("alarms", "[]", "channels", "[]")
			} else {
				after.wantFields("alarms.0.forSeconds", nil, "channels.0.address", "https://example.com")
			}
		})
	}
}

func TestTeamCannotUseOrDetectWhatOthersOwn(t *testing.T) {
	t.Parallel()
	s := newSharedServer(t)
	denials := func() (messages []string) {
		deny := func(r response) { messages = append(messages, r.wantError(403, accessDenied).at("error.message")) }
		deny(s.pay.do("PUT", "/api/alarms/shop-late", backlogOf("pay*")))
		deny(s.pay.do("DELETE", "/api/alarms/shop-late", nil))
		deny(s.pay.do("POST", "/api/channels/shop-late/test", nil))
		deny(s.pay.do("DELETE", "/api/channels/ops", nil))
		deny(s.pay.do("PUT", "/api/alarms/pay-new", `{"queues":"pay*","notices":"all","channel":{"name":"ops","url":"https://example.com"}}`))
		for _, channel := range []string{"shop-late", "ops"} {
			deny(s.pay.do("PUT", "/api/alarms/pay-new", backlogOf("pay*", channel)))
			deny(s.pay.apply("alarms: {pay-new: {queues: 'pay*', notices: all, notify: [" + channel + "]}}"))
		}
		return messages
	}

	before := fmt.Sprint(denials())
	s.shop.addAlarm("shop-late", "shop*")
	s.operator.addAlarm("ops", "*")
	if after := fmt.Sprint(denials()); after != before {
		t.Errorf("the denials are\n%s\nwant the same as before the names were used:\n%s", after, before)
	}

	for _, topic := range []string{"shop-events", "shop-missing"} {
		s.pay.do("PUT", "/api/channels/pay-chat", map[string]string{"topic": topic}).wantError(403, accessDenied)
	}
	s.pay.apply("channels: {pay-chat: {topic: shop-events}}").wantError(403, accessDenied)
	s.pay.apply("account: '111122223333'\nchannels: {pay-chat: {url: 'https://example.com'}}").wantError(403, accessDenied)
	s.pay.apply("channels: {pay-chat: {url: {env: HOME}}}").wantError(400, "invalid_request").wantText("does not read")
	s.pay.apply("channels: {pay-chat: {url: 'https://example.com', signingSecret: {file: secret}}}").wantError(400, "invalid_request").wantText("does not read")
	s.pay.get("/api/alarms").wantFields("alarms.*.name", "[ops]", "channels", "[]")
}

func TestTeamAlarmWatchesOnlyWhatTheTeamMayConfigure(t *testing.T) {
	t.Parallel()
	const secret = `"Effect":"Deny","Action":"sqs:GetQueueAttributes","Resource":"arn:aws:sqs:*:*:pay-secret*"`
	notices := func(queues string) alarm.Rule { return alarm.Rule{Queues: queues, Notices: alarm.AllNotices} }
	for name, tc := range map[string]struct {
		statement string
		rule      alarm.Rule
		refusal   string
	}{
		"own queues":             {rule: notices("pay*")},
		"all queues":             {rule: backlogOf("*"), refusal: "every queue"},
		"another team's queue":   {rule: backlogOf("shop-jobs"), refusal: "every queue"},
		"the server":             {rule: notices(""), refusal: "whole server"},
		"a future denied queue":  {statement: `{` + secret + `}`, rule: backlogOf("pay*"), refusal: "Deny"},
		"a denied name's suffix": {statement: `{` + secret + `}`, rule: backlogOf("pay*-dlq"), refusal: "Deny"},
		"beside a Deny":          {statement: `{` + secret + `}`, rule: backlogOf("pay-jobs*")},
		"a Deny whose condition does not hold": {
			statement: `{` + secret + `,"Condition":{"StringEquals":{"aws:PrincipalAccount":"111122223333"}}}`,
			rule:      backlogOf("pay*"),
		},
		"a future denied topic": {
			statement: `{"Effect":"Deny","Action":"sns:*","Resource":"arn:aws:sns:*:*:pay-secret"}`,
			rule:      notices("pay*"),
			refusal:   "topic that a Deny",
		},
		"outside a Deny's NotResource": {
			statement: `{"Effect":"Deny","Action":"sqs:GetQueueAttributes","NotResource":"arn:aws:sqs:*:*:pay-j*"}`,
			rule:      backlogOf("pay-*"),
			refusal:   "Deny",
		},
		"inside an Allow's NotResource": {
			statement: `{"Effect":"Allow","Action":"sqs:*","NotResource":"arn:aws:sqs:*:*:mail-secret"}`,
			rule:      backlogOf("mail*"),
			refusal:   "every queue",
		},
		"more than one character": {
			statement: `{"Effect":"Allow","Action":"sqs:*","Resource":"arn:aws:sqs:*:*:shard-?"}`,
			rule:      backlogOf("shard-*"),
			refusal:   "every queue",
		},
		"notices without the topics": {
			statement: `{"Effect":"Allow","Action":"sqs:*","Resource":"arn:aws:sqs:*:*:mail*"}`,
			rule:      notices("mail*"),
			refusal:   `--role admin --queue 'mail*' --topic 'mail*'`,
		},
		"a metric without the topics": {
			statement: `{"Effect":"Allow","Action":"sqs:*","Resource":"arn:aws:sqs:*:*:mail*"}`,
			rule:      backlogOf("mail*"),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var statements []string
			if tc.statement != "" {
				statements = append(statements, tc.statement)
			}

			got := newSharedServer(t, statements...).pay.do("PUT", "/api/alarms/pay-late", tc.rule)
			if tc.refusal == "" {
				got.wantStatus(200)
			} else {
				got.wantError(403, accessDenied).wantText(tc.refusal)
			}
		})
	}
}

func TestTeamCanOnlyDeleteAnAlarmWhoseQueueItHasLost(t *testing.T) {
	t.Parallel()
	s := newSharedServer(t)
	const file = "alarms: {pay-late: {queues: 'pay*', notices: all}}"
	s.pay.apply(file).wantFields("changes.#", 1)

	const deny = `{"Statement":[{"Effect":"Deny","Principal":"*","Action":"sqs:GetQueueAttributes"}]}`
	s.operator.do("PATCH", "/api/queues/pay-jobs", map[string]any{"attributes": map[string]string{"Policy": deny}}).wantStatus(200)

	s.pay.do("PUT", "/api/alarms/pay-new", backlogOf("pay*")).wantError(403, accessDenied)
	s.pay.do("PATCH", "/api/alarms/pay-late", `{"queues":"pay-other"}`).wantError(403, accessDenied).wantText("Delete it")
	s.pay.apply(file).wantFields("changes", "[]")
	s.pay.do("DELETE", "/api/alarms/pay-late", nil).wantStatus(204)
}

func TestTeamNeedsToPublishToTheTopicOfItsChannel(t *testing.T) {
	t.Parallel()
	s := newSharedServer(t)
	s.pay.do("PUT", "/api/channels/pay-chat", `{"topic":"pay-events"}`).wantStatus(200)
	s.pay.do("POST", "/api/channels/pay-chat/test", nil).wantFields("delivered", true)

	s.operator.do("PATCH", "/api/channels/pay-chat", `{"topic":"shop-events"}`).wantStatus(200)
	s.pay.do("POST", "/api/channels/pay-chat/test", nil).wantError(403, accessDenied)
	s.pay.do("PUT", "/api/alarms/pay-late", backlogOf("pay*", "pay-chat")).wantError(403, accessDenied)
}

func TestOperatorEditsAndNamesWhatATeamOwns(t *testing.T) {
	t.Parallel()
	s := newSharedServer(t)
	s.pay.addAlarm("pay-late", "pay*")
	s.operator.do("PATCH", "/api/alarms/pay-late", `{"forSeconds":60}`).wantStatus(200).wantFields("team", true)
	s.operator.do("PATCH", "/api/channels/pay-late", `{"url":"https://example.org/answered"}`).wantStatus(200).wantFields("team", true)
	s.pay.do("PATCH", "/api/alarms/pay-late", `{"forSeconds":120}`).wantStatus(200)

	// The team would learn of other teams' queues.
	s.operator.do("PUT", "/api/alarms/ops", backlogOf("*", "pay-late")).wantError(409, notAccepted).wantText("belongs to a team")
	s.operator.do("PATCH", "/api/alarms/pay-late", `{"queues":"*"}`).wantError(409, notAccepted)
	const file = "alarms: {ops: {notices: all, notify: [pay-late]}}"
	s.operator.apply(file).wantError(409, notAccepted)
	s.operator.applyAccepting(teamChannel+"pay-late:alarm ops", file).wantStatus(200)
	s.operator.do("PATCH", "/api/alarms/pay-late", `{"queues":"*","accept":["`+teamChannel+`pay-late"]}`).wantStatus(200)

	s.pay.do("PATCH", "/api/alarms/pay-late", `{"queues":"pay*"}`).wantError(403, accessDenied)
	s.pay.do("DELETE", "/api/alarms/pay-late", nil).wantStatus(204)
	s.pay.do("DELETE", "/api/channels/pay-late", nil).wantError(400, "invalid_request").wantText("An alarm of an operator")
}

func TestTeamRemovesAnOperatorsChannelFromItsAlarm(t *testing.T) {
	t.Parallel()
	s := newSharedServer(t)
	s.pay.addAlarm("pay-late", "pay*")
	s.operator.do("PUT", "/api/channels/ops", secretWebhook).wantStatus(200)
	s.operator.do("PATCH", "/api/alarms/pay-late", `{"notify":["pay-late","ops"]}`).wantStatus(200)

	s.pay.do("PATCH", "/api/alarms/pay-late", `{"forSeconds":60}`).wantError(403, accessDenied).wantText("only your own channels")

	s.pay.do("PATCH", "/api/alarms/pay-late", `{"notify":["pay-late"]}`).wantStatus(200).wantFields("notify", "[pay-late]")
}

func TestSilenceEndsWhenItsAlarmWatchesSomethingElse(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		rule        alarm.Rule
		wantSilence bool
	}{
		"OtherThreshold": {rule: alarm.Rule{Queues: "pay*", Metric: alarm.Visible, Above: new(int64(5))}, wantSilence: true},
		"WiderPattern":   {rule: backlogOf("*")},
		"AlsoTopics":     {rule: alarm.Rule{Queues: "pay*", Notices: "all"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSharedServer(t)
			s.operator.addAlarm("ops", "pay*")
			ops := alarm.Name(s.open("pay-jobs", engine.ActionInspect).Name)
			ops.Name = "ops"
			_, err := s.alarms.Silence(t.Context(), ops, "pay", time.Hour)
			s.must(err)

			tc.rule.Notify = []string{"ops"}
			edited, err := s.alarms.As(engine.Principal{}, true).Put(t.Context(), ops, tc.rule, alarm.Owner{})
			s.must(err)

			if got := edited.Silence != nil; got != tc.wantSilence {
				t.Errorf("the alarm is silenced: %t, want %t", got, tc.wantSilence)
			}
		})
	}
}

func TestOperatorsFileTakesOverANameThatATeamUsedFirst(t *testing.T) {
	t.Parallel()
	s := newSharedServer(t)
	s.pay.apply("owner: platform\nchannels: {pay-pager: {url: 'https://example.org/a'}}\nalarms: {pay-pager: {queues: 'pay*', notices: all}}").wantStatus(200)
	name := alarm.Name{Namespace: home, Name: "pay-pager"}
	before, err := s.alarms.Channel(t.Context(), name)
	s.must(err)

	s.operator.apply(s.operator.get("/api/file").at("text")).wantFields("changes", "[]")
	s.pay.get("/api/alarms").wantFields("alarms.0.canEdit", true, "alarms.0.owner", "platform", "channels.#", 1)

	_, err = s.alarms.Silence(t.Context(), name, "pay", time.Hour)
	s.must(err)

	const file = "owner: platform\nchannels: {pay-pager: {url: 'https://example.com/b'}}\nalarms: {pay-pager: {notices: all, notify: [pay-pager]}}"
	s.operator.apply(file, "dryRun").wantFields("effects.*.loss", "[<nil> true true]")
	accept := []string{"takeover:channel pay-pager", "takeover:alarm pay-pager"}
	s.operator.do("POST", "/api/file", map[string]any{"name": "queues.yaml", "text": file, "accept": accept}).wantStatus(200)

	s.pay.do("PATCH", "/api/channels/pay-pager", secretWebhook).wantError(403, accessDenied)
	s.pay.do("DELETE", "/api/alarms/pay-pager", nil).wantError(403, accessDenied)
	after, err := s.alarms.Channel(t.Context(), name)
	s.must(err)
	if after.SigningSecret == before.SigningSecret {
		t.Error("the operator's webhook has the team's signing secret, want a new secret")
	}

	taken, err := s.alarms.Get(t.Context(), name)
	s.must(err)
	if taken.Silence != nil {
		t.Errorf("the operator's alarm has the team's silence %+v, want none", taken.Silence)
	}
}

func TestTeamFilePrunesOnlyItsOwnAlarms(t *testing.T) {
	t.Parallel()
	s := newSharedServer(t)
	file := func(name, queues string) string {
		return fmt.Sprintf("owner: same\nchannels: {%s: {url: 'https://example.com'}}\nalarms: {%[1]s: {queues: '%s', notices: all, notify: [%[1]s]}}", name, queues)
	}
	s.operator.apply(file("pay-ops", "pay*")).wantFields("changes.#", 2)
	s.shop.apply(file("shop-late", "shop*"), "prune").wantFields("changes.*.action", "[create create]")
	s.pay.apply(file("pay-late", "pay*"), "dryRun").wantFields("changes.#", 2)
	s.pay.apply(file("pay-late", "pay*"), "prune").wantFields("changes.*.action", "[create create]", "notes", nil)

	exported := s.pay.get("/api/file").wantFields("notes.#", 1).at("text")
	if strings.Contains(exported, "shop") || strings.Contains(exported, "pay-ops") || !strings.Contains(exported, "pay-events") {
		t.Errorf("the export of pay is\n%s\nwant only that team's resources", exported)
	}
	s.pay.apply(exported, "dryRun").wantFields("changes", "[]")

	s.operator.do("PUT", "/api/alarms/hidden", `{"queues":"shop*","notices":"all","notify":["pay-late"],"accept":["`+teamChannel+`pay-late"]}`).wantStatus(200)
	s.pay.apply("owner: same", "prune").wantError(400, "invalid_request").wantText("an alarm of an operator or another team notifies it")
	s.operator.do("DELETE", "/api/alarms/hidden", nil).wantStatus(204)

	s.pay.apply("owner: same", "prune").wantFields("changes.*.action", "[delete delete]")
	s.operator.get("/api/alarms").wantFields("alarms.*.name", "[pay-ops shop-late]", "channels.*.name", "[pay-ops shop-late]")
}

func TestTeamsCannotUseUpTheOperatorsChannels(t *testing.T) {
	t.Parallel()
	s := newSharedServer(t)
	s.operator.do("PUT", "/api/channels/first", secretWebhook).wantStatus(200)
	for i := range 100 {
		s.pay.do("PUT", fmt.Sprint("/api/channels/pay-", i), secretWebhook).wantStatus(200)
	}

	s.shop.do("PUT", "/api/channels/shop-chat", secretWebhook).wantError(400, "invalid_request").wantText("at most 100")
	s.operator.do("PUT", "/api/channels/second", secretWebhook).wantStatus(200)
}

func TestTeamSeesThatItsOwnChannelFails(t *testing.T) {
	t.Parallel()
	s := newSharedServer(t)
	s.pay.do("PUT", "/api/channels/pay-chat", `{"url":"https://example.com/failed"}`).wantStatus(200)
	s.pay.do("POST", "/api/channels/pay-chat/test", nil).wantFields("delivered", false)
	s.alarms.Start()
	polltest.Until(t, "the channel is loaded", func() bool {
		_, channels := s.alarms.Known()
		return len(channels) == 1
	})

	s.pay.get("/api/queues").wantFields("serverNotice.code", "channel_failing")
	s.shop.get("/api/queues").wantFields("serverNotice", nil)
}

func TestAlarmsOfFormat4BelongToTheOperators(t *testing.T) {
	t.Parallel()
	s := newSharedServer(t)
	// The release v1.0.0-rc.10 wrote these records.
	for kind, value := range map[string]string{
		engine.AlarmChannelRecord: `{"id":"BR7JN6DGO7O6","url":"http://127.0.0.1:31610/answered","signingSecret":"whsec_9JNNKtYz9FQcvkAlpM6fyce+xR7uafuNMVhh0H3qeXE=","revision":1}`,
		engine.AlarmRecord: `{"id":"3MLZFPJXFBLD","rule":{"queues":"billing*","notices":"all","notify":["billing-old"]},` +
			`"modified":"2027-01-10T07:48:37.499Z","since":"2027-01-10T07:48:37.499Z"}`,
	} {
		_, err := s.engine.PutRecord(t.Context(), engine.Record{Kind: kind, Key: "000000000000/us-east-1/billing-old", Value: []byte(value)})
		s.must(err)
	}

	billing := s.as("sqs:ListQueues", "*@billing*")
	billing.get("/api/alarms").wantFields("alarms.0.canEdit", false, "channels", "[]")
	billing.do("DELETE", "/api/alarms/billing-old", nil).wantError(403, accessDenied)
	billing.do("POST", "/api/channels/billing-old/test", nil).wantError(403, accessDenied)
	s.operator.do("PATCH", "/api/alarms/billing-old", `{"forSeconds":60}`).wantStatus(200).wantFields("team", nil)
	s.operator.do("POST", "/api/channels/billing-old/test", nil).wantFields("delivered", true)
}
