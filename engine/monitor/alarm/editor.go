package alarm

import (
	"context"
	"fmt"
	"slices"

	"queues/engine"
	"queues/engine/base/shell"
	"queues/engine/monitor"
	"queues/engine/topic"
)

// Editor changes alarms and channels for one caller, and checks the caller's permissions.
//
// An alarm or a channel belongs to whoever may configure a queue of the same name, unless an operator created it.
// A caller who is not an operator is called a team.
type Editor struct {
	service    *Service
	who        engine.Principal
	isOperator bool
}

// As returns the editor of a caller.
func (s *Service) As(who engine.Principal, isOperator bool) Editor {
	return Editor{service: s, who: who, isOperator: isOperator}
}

// leavesToTeam reports whether an alarm or a channel belongs to a team after this caller has written it. An operator's
// configuration file takes it over, because a team must not get control of what the file declares by using the name first.
func (e Editor) leavesToTeam(isTeams bool, file Owner) bool {
	return !e.isOperator || (isTeams && file == Owner{})
}

func denied(format string, args ...any) error {
	return &engine.Error{Code: engine.AccessDenied, Text: fmt.Sprintf(format, args...)}
}

// AuthorizeAlarm returns AccessDenied unless an alarm, which need not exist, belongs to the caller. That is enough to
// delete it.
func (e Editor) AuthorizeAlarm(ctx context.Context, a Alarm) error {
	return e.authorizeName(ctx, "alarm", a.Name, a.Exists() && !a.Team)
}

// AuthorizeChannel returns AccessDenied unless a channel, which need not exist, belongs to the caller.
func (e Editor) AuthorizeChannel(ctx context.Context, c Channel) error {
	return e.authorizeName(ctx, "channel", c.Name, c.Exists() && !c.Team)
}

// authorizeName checks the name first, so that a denial does not reveal which names other teams use.
func (e Editor) authorizeName(ctx context.Context, noun string, name Name, isOperators bool) error {
	switch {
	case e.isOperator:
		return nil
	case !e.service.engine.May(ctx, e.who, engine.ActionConfigure, &engine.Queue{Name: engine.QueueName(name)}):
		return denied("the %s %.64q needs the operator role, or the admin role for a queue of that name. Name it like your queues", noun, name.Name)
	case isOperators:
		return denied("the %s %.64q belongs to the operators. Choose another name, or ask an operator to delete it", noun, name.Name)
	}
	return nil
}

// AuthorizeRule returns AccessDenied unless the caller may give a rule to an alarm, which need not exist. To change the
// rule, the caller must also be allowed what the old rule watches, because the edit can send its causes to a channel.
func (e Editor) AuthorizeRule(ctx context.Context, a Alarm, rule Rule) error {
	if err := e.AuthorizeAlarm(ctx, a); err != nil {
		return err
	}
	if e.isOperator || a.Rule.Equal(rule) {
		return nil
	}

	if err := e.authorizeWatch(ctx, a.Name, rule); err != nil {
		return err
	}
	if err := e.authorizeNotify(ctx, a.Name, rule); err != nil || !a.Exists() {
		return err
	}

	err := e.authorizeWatch(ctx, a.Name, a.Rule)
	if engine.HasCode(err, engine.AccessDenied) {
		return denied("the alarm %s now watches something that you may not use. Delete it, and create it again", a.Name.Name)
	}
	return err
}

// authorizeWatch returns AccessDenied unless a team may watch the queues and topics that a rule names.
func (e Editor) authorizeWatch(ctx context.Context, name Name, rule Rule) error {
	if rule.coversServer() {
		return denied("the alarm %s has no queues, so it watches the whole server and needs the operator role. Give it the pattern of your queues", name.Name)
	}
	if err := e.authorizePattern(ctx, name, rule); err != nil {
		return err
	}
	return e.authorizeMatches(ctx, name, rule)
}

// authorizeNotify returns AccessDenied unless a team may use the channels that a rule names.
func (e Editor) authorizeNotify(ctx context.Context, name Name, rule Rule) error {
	for _, channel := range rule.Notify {
		c, err := e.service.Channel(ctx, name.sibling(channel))
		if err != nil {
			return err
		}
		if e.AuthorizeChannel(ctx, c) != nil {
			return denied("the alarm %s may notify only your own channels, so remove %.64q from it", name.Name, channel)
		}
		if err := e.AuthorizeTopic(ctx, c.Name, c.Topic); err != nil {
			return err
		}
	}
	return nil
}

// watchActions are what a team needs on each queue and topic that its alarm watches.
var watchActions = []engine.Action{engine.ActionConfigure, engine.ActionInspect}

// authorizePattern checks the caller's own policies for every name that a rule can match, including future names.
func (e Editor) authorizePattern(ctx context.Context, name Name, rule Rule) error {
	isDenied := func(a engine.Access) bool {
		a.Who = e.who
		a.Name = engine.QueueName(name.sibling(rule.Queues))
		a.IsPattern = true
		a.Quiet = true
		return slices.ContainsFunc(watchActions, func(action engine.Action) bool {
			a.Action = action
			return e.service.engine.Authorize(ctx, a) != nil
		})
	}

	for _, noun := range rule.watchedKinds() {
		switch isTopic := noun == KindTopic; {
		case isDenied(engine.Access{Topic: isTopic, UnlessDenied: true}):
			return denied("the alarm %s would watch a %s that a Deny in your policies covers, now or once it is created. Narrow its pattern", name.Name, noun)
		case isDenied(engine.Access{Topic: isTopic}):
			return denied(`the alarm %s needs the admin role for every %s that %s can match. Narrow its pattern, or ask an operator to add it to your "%[2]ss" in the keys file, `+
				`or for a new principal from "queues key create NEW_NAME --token --role admin --queue %[4]s --topic %[4]s --account %[5]s"`,
				name.Name, noun, rule.Queues, shell.Quote(rule.Queues), name.Account)
		}
	}
	return nil
}

// watchedKinds returns the kinds of resources whose names the rule's pattern matches.
func (r Rule) watchedKinds() []Kind {
	if r.Notices != "" {
		return []Kind{KindQueue, KindTopic}
	}
	return []Kind{KindQueue}
}

// authorizeMatches checks the existing queues and topics that a rule watches, whose policies and tags can deny the caller.
func (e Editor) authorizeMatches(ctx context.Context, name Name, rule Rule) error {
	s := e.service
	view, err := s.options.View(ctx)
	if err != nil {
		return err
	}

	for _, action := range watchActions {
		deniesQueue := func(q *monitor.Queue) bool {
			return rule.Covers(q.Queue.Name.Name) && !s.engine.May(ctx, e.who, action, q.Queue)
		}
		deniesTopic := func(t *monitor.Topic) bool {
			isWatched := rule.Notices != "" && t.Name.Namespace == name.Namespace && rule.Covers(t.Name.Name)
			return isWatched && !s.options.Topics.May(ctx, e.who, action, t.Topic)
		}
		if slices.ContainsFunc(view.In(name.Namespace), deniesQueue) || slices.ContainsFunc(view.Topics, deniesTopic) {
			return denied("the alarm %s would watch a queue or topic that a policy denies you. Narrow its pattern", name.Name)
		}
	}
	return nil
}

// AuthorizeTopic returns AccessDenied unless the caller may publish to a channel's topic, because the server
// publishes on the caller's behalf. The topic need not exist, and its name is empty for a webhook.
func (e Editor) AuthorizeTopic(ctx context.Context, channel Name, name string) error {
	if name == "" {
		return nil
	}

	_, err := e.service.options.Topics.Open(ctx, e.who, engine.ActionSend, topic.Name(channel.sibling(name)))
	if engine.HasCode(err, engine.TopicNotFound) {
		return nil
	}
	return err
}
