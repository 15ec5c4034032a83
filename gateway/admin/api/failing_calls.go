package api

import (
	"queues/engine"
	"queues/engine/monitor/diagnose"
	"queues/engine/topic"
	"queues/gateway/admin/apitypes"
)

// failingCallsTo returns the failing calls to one queue. It includes the calls that look for the queue's name in a
// region or account that has no such queue.
func (v *callerView) failingCallsTo(queue engine.QueueName) *apitypes.FailingCalls {
	return v.failingCallsWhere(func(c *diagnose.FailingCall) bool {
		if c.IsTopic || c.Resource.Name != queue.Name {
			return false
		}
		return c.Resource == queue || v.view.Find(c.Resource) == nil
	})
}

// failingCallsWhere returns the matching calls that the caller may see, or nil. They are not limited to the request's
// region and account, because a wrong region or account may be why a call fails.
func (v *callerView) failingCallsWhere(matches func(*diagnose.FailingCall) bool) *apitypes.FailingCalls {
	var list apitypes.FailingCalls
	for i := range v.view.FailingCalls {
		c := &v.view.FailingCalls[i]
		if !matches(c) || !v.seesCall(c) {
			continue
		}
		if list.Total++; list.Total <= maxNestedItems {
			list.Calls = append(list.Calls, v.failingCall(c))
		}
	}

	if list.Total == 0 {
		return nil
	}
	return &list
}

// seesCall reports whether the caller may see a failing call. A caller who is no operator needs the permissions to
// list and see its queue or topic.
func (v *callerView) seesCall(c *diagnose.FailingCall) bool {
	if v.operator {
		return true
	}
	if !c.Authenticated || c.Resource.Name == "" || c.Resource.Account != v.space.Account {
		return false
	}

	if c.IsTopic {
		t := &topic.Topic{Name: topic.Name(c.Resource)}
		if found := v.view.FindTopic(t.Name); found != nil {
			t = found.Topic
		}
		return v.authorizeListTopics(c.Resource.Namespace) == nil && v.seesTopic(t)
	}

	q := &engine.Queue{Name: c.Resource}
	if found := v.view.Find(c.Resource); found != nil {
		q = found.Queue
	}
	return v.api.engine.AuthorizeList(v.ctx, v.who, c.Resource.Namespace) == nil && v.may(q, engine.ActionInspect)
}

func (v *callerView) failingCall(c *diagnose.FailingCall) apitypes.FailingCall {
	details := diagnose.CallDetails{Advice: c.Advice}
	if v.operator {
		details = c.Private
	}

	row := apitypes.FailingCall{
		Caller:        details.Caller,
		Key:           details.Key,
		Address:       details.Address,
		Authenticated: c.Authenticated,
		Action:        c.Action,
		Queue:         c.Resource.Name,
		Region:        c.Resource.Region,
		Account:       c.Resource.Account,
		Code:          c.Code,
		Text:          details.Text,
		Count:         c.Count,
		Since:         stamp(c.Since),
		Last:          stamp(c.Last),
		Advice:        details.Advice,
	}
	if c.IsTopic {
		row.Queue, row.Topic = "", c.Resource.Name
	}
	return row
}
