package api

import (
	"cmp"
	"slices"
	"strings"

	"queues/engine/monitor"
	"queues/engine/monitor/alarm"
	"queues/gateway/admin/apitypes"
)

const maxShownCauses = 20

// alarmNameInPath returns the name of the alarm or channel in the request path, and adds it to the audit entry.
func alarmNameInPath(r *request) alarm.Name {
	name := cmp.Or(r.vars["alarm"], r.vars["channel"])
	r.audit("%.64q", name)
	return alarm.Name(r.named(name))
}

func alarmOf(s *callerView, a alarm.Alarm) apitypes.Alarm {
	view := s.view
	state, unmeasured := a.ShownState(view, func(q *monitor.Queue) bool { return s.operator || s.sees(q) })
	out := apitypes.Alarm{
		ResourceID: alarmID(a),
		Name:       a.Name.Name,
		Rule:       a.Rule,
		Condition:  a.Rule.Condition(),
		State:      state,
		Since:      stamp(a.Since),
		Firing:     len(a.Causes) + a.More,
		Causes:     s.alarmCauses(a),
		Owner:      a.Owner.Name,
		Team:       a.Team,
		CanEdit:    s.ownsAlarm(a),
		CanSilence: s.maySilence(a.Rule),
	}
	if a.SilencedAt(view.Now) {
		out.Silence = &apitypes.Silence{By: a.Silence.By, Since: stamp(a.Silence.Since), Until: stamp(a.Silence.Until)}
	}

	out.Warning = strings.TrimSpace(a.Warning(view) + " " + unmeasured)
	if a.Unreadable {
		out.Condition = "unknown"
	}
	return out
}

// viewForAlarms returns a view that has the counts of the upstreams that the alarms measure, even if another node
// evaluates them.
func viewForAlarms(r *request, alarms ...alarm.Alarm) (*callerView, error) {
	inNamespace := slices.DeleteFunc(slices.Clone(alarms), func(a alarm.Alarm) bool { return a.Name.Namespace != r.space })
	r.exchange.Waiting(true)
	r.api.options.Alarms.RefreshUpstreams(r.ctx, inNamespace)
	r.exchange.Waiting(false)
	return viewFor(r, 0)
}

func channelOf(v *callerView, c alarm.Channel) apitypes.Channel {
	state, notice := v.api.options.Alarms.StatusOf(c, v.view)
	out := apitypes.Channel{
		ResourceID: c.ID,
		Name:       c.Name.Name,
		Address:    c.Address(),
		Topic:      c.Topic,
		State:      state,
		Owner:      c.Owner.Name,
		Team:       c.Team,
		Revision:   c.Revision,
	}
	if notice != nil {
		out.Notice = &apitypes.Notice{
			Code:  notice.Code,
			Text:  notice.Text,
			Since: stamp(notice.Since),
			Link:  "/alarms",
		}
	}
	return out
}

// firingAlarms counts the firing alarms that the caller may see.
func firingAlarms(s *callerView) (n int) {
	alarms, _ := s.api.options.Alarms.Known()
	for _, a := range alarms {
		if a.State() == alarm.Firing && s.rules.SeesAlarm(a) {
			n++
		}
	}
	return n
}

func listAlarms(r *request) (any, error) {
	if !r.operator {
		if err := r.authorizeList(); err != nil {
			return nil, err
		}
	}

	alarms, err := r.api.options.Alarms.Alarms(r.ctx)
	if err != nil {
		return nil, err
	}

	s, err := viewForAlarms(r, alarms...)
	if err != nil {
		return nil, err
	}

	channels, err := r.api.options.Alarms.Channels(r.ctx)
	if err != nil {
		return nil, err
	}

	list := apitypes.AlarmList{Alarms: []apitypes.Alarm{}, Channels: []apitypes.Channel{}, Can: r.pagePermissions()}
	list.CanCreate = r.operator || list.Can.Configure
	list.Incidents = truncateList(s.recentIncidents(alarm.IncidentsOf(alarms)))
	for _, one := range alarms {
		if s.rules.SeesAlarm(one) {
			list.Alarms = append(list.Alarms, alarmOf(s, one))
		}
	}
	for _, c := range channels {
		if r.ownsChannel(c) {
			list.Channels = append(list.Channels, channelOf(s, c))
		}
	}
	return list, nil
}
