package api

import (
	"queues/compat"
	"queues/compat/explain"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/keyring"
	"queues/engine/auth/policy"
	"queues/engine/topic"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

// maxConditionKeys limits the condition keys in a request, because each policy condition scans them.
const maxConditionKeys = 50

func explainQueuePolicy(r *request) (any, error) {
	g, err := r.open(engine.ActionInspect)
	if err != nil {
		return nil, err
	}
	return explainPolicy(r, explain.Resource(policy.SQS, g.Name, g.Tags), compat.PolicyOf(g.Queue))
}

func explainTopicPolicy(r *request) (any, error) {
	g, err := r.openTopic(engine.ActionInspect)
	if err != nil {
		return nil, err
	}
	return explainPolicy(r, explain.Resource(policy.SNS, engine.QueueName(g.Name), g.Tags), g.Attributes[topic.Policy])
}

// explainPolicy simulates the access request in the body against a resource policy, and explains the
// decision. It is restricted to operators because it reveals principals and their permissions.
func explainPolicy(r *request, resource policy.Resource, document string) (any, error) {
	if err := r.requireOperator(); err != nil {
		return nil, err
	}
	r.markUnchanged()

	var in apitypes.PolicyQuestion
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	asked, err := policyRequest(r, in.Question, resource)
	if err != nil {
		return nil, err
	}

	if in.Policy != nil {
		document = *in.Policy
	}
	var out apitypes.PolicyAnswer
	if document != "" {
		asked.Queue, err = policy.CompileQueue(document)
		if err != nil && in.Policy != nil { // a stored policy applies even if it has errors
			return nil, jsonapi.Invalid("The policy is not valid: %.500s.", err)
		}
		out.Warnings = asked.Queue.Warnings(auth.StatedKeys(r.api.engine))
	}

	out.Decision = explain.Decide(asked)
	return out, nil
}

// policyRequest validates q and converts it to an authorization request for the resource.
func policyRequest(r *request, q explain.Question, resource policy.Resource) (*policy.Request, error) {
	if len(q.With) > maxConditionKeys {
		return nil, jsonapi.Invalid("Give %d condition keys at most.", maxConditionKeys)
	}

	var principals []*keyring.Principal
	if r.api.options.Principals != nil {
		principals = r.api.options.Principals()
	}

	asked, err := q.Request(principals, r.exchange.Info().Time())
	if err != nil {
		return nil, jsonapi.Invalid("%s", jsonapi.Sentence(err.Error()))
	}

	ofService := asked.Resource.Service == resource.Service || asked.Actions == policy.Peek
	ofServer := asked.Actions&(policy.Operate|policy.ListQueues|policy.ListTopics|policy.ListSubscriptions) != 0
	if !ofService || ofServer {
		return nil, jsonapi.Invalid("%s is not an action on a %s.", asked.Actions, explain.ResourceType(resource.Service))
	}

	asked.Resource = resource
	if r.api.options.Accounts != nil {
		asked.Accounts = r.api.options.Accounts()
	}
	return asked, nil
}
