package api

import (
	"net/http"
	"slices"
	"strings"

	"queues/compat"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/policy"
	"queues/engine/monitor"
	"queues/gateway"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

// anonymousCaller is the sender ID and log name of every caller on a server without access keys.
const anonymousCaller = "admin"

// identify sets the request's principal and namespace. It rejects access to another account by non-operators.
func (r *request) identify() error {
	id := r.exchange.Caller.Identity()
	r.space = r.api.options.Home
	if id != nil {
		r.space.Account = id.Account
	}
	if err := r.readNamespace(); err != nil {
		return err
	}

	r.who = engine.Principal{Account: r.space.Account, ID: anonymousCaller, Request: r.exchange.Info()}
	if id == nil {
		r.operator = !r.api.engine.HasAuthorizer()
	} else {
		r.operator = r.api.options.AuthorizeOperate(r.ctx, id, r.exchange.Info()) == nil
		identity := *id.Principal.(*auth.Identity)
		identity.EveryAccount = r.operator
		r.who.ID = id.ID
		r.who.Identity = &identity
	}

	// For the log.
	r.exchange.Caller.Account = r.space.Account
	r.exchange.Caller.Region = r.space.Region
	r.exchange.Caller.Principal = r.who.ID

	if id != nil && id.Account != r.space.Account {
		return r.requireOperator()
	}
	return nil
}

// readNamespace applies the parameter in to r.space. A region after "~" is only a preference, such as the
// region of an AWS profile, and is ignored unless the server allows it.
func (r *request) readNamespace() error {
	in := r.query.Get("in")
	if in == "" {
		return nil
	}

	region, account, both := strings.Cut(in, ",")
	region, isPreference := strings.CutPrefix(region, "~")
	invalidAccount := both && !engine.IsAccount(account)
	if !gateway.IsRegion(region) || invalidAccount {
		return jsonapi.Invalid("The parameter in must be a region, or a region and an account, such as eu-west-1,000000000000.")
	}

	isIgnored := isPreference && (r.api.options.KeepsRegion || r.api.engine.CheckRegion(region) != nil)
	if !r.api.options.OneRegion && !isIgnored {
		r.space.Region = region
	}
	if both {
		r.space.Account = account
	}
	return nil
}

// reidentify checks the caller again after a wait. The token may have been revoked, or
// its policies changed.
func (r *request) reidentify() error {
	if !r.exchange.Reidentify() {
		return jsonapi.StatusError(http.StatusUnauthorized, "The token or session is no longer accepted.")
	}
	return r.identify()
}

// reauthorizePeek authenticates the caller again, and returns an error if the caller has lost the permission
// for which g was opened.
func (r *request) reauthorizePeek(g engine.Grant) error {
	if err := r.reidentify(); err != nil {
		return err
	}
	if r.exchange.Caller.Identity() == nil {
		return nil
	}

	action := engine.ActionInspect
	if g.CanReadContent() {
		action = engine.ActionPeek
	}
	_, err := r.api.engine.Open(r.ctx, r.who, action, g.Name)
	return err
}

// requireOperator returns a 403 error unless the caller is an operator.
func (r *request) requireOperator() error {
	if !r.operator {
		return jsonapi.Errorf(http.StatusForbidden, "access_denied", "This needs the operator role, or a policy that allows queue:Operate by that name.")
	}
	return nil
}

// caller returns the request's identity, account, region and endpoint URL, for calls to the AWS-compatible
// API in package compat.
func (r *request) caller() compat.Caller {
	return compat.Caller{
		Account:   r.space.Account,
		Region:    r.space.Region,
		Principal: r.who.ID,
		Identity:  r.who.Identity,
		Request:   r.who.Request,
		BaseURL:   r.api.options.Endpoint(r.exchange.Host()),
	}
}

// may reports whether the caller may perform all of the actions on a queue.
func (r *request) may(q *engine.Queue, actions ...engine.Action) bool {
	return !slices.ContainsFunc(actions, func(a engine.Action) bool { return !r.api.engine.May(r.ctx, r.who, a, q) })
}

// exampleNames returns names that stand for all queues or topics on which the caller's own policies allow something,
// including those that do not exist yet. They decide only what a page offers.
func (r *request) exampleNames(service policy.ServiceID) []string {
	names := []string{"*"} // for the root user, NotResource and a server without keys
	if id, ok := r.who.Identity.(*auth.Identity); ok {
		names = append(names, policy.ExampleNames(&policy.Request{
			Principal: id.Who,
			Identity:  id.Policies,
			Resource:  policy.Resource{Service: service, Region: r.space.Region, Account: r.space.Account},
			Values:    r.who.Request,
		})...)
	}
	return names
}

// pagePermissions returns the operations that the caller may perform on at least one queue: a queue that the caller's
// policies name, or one of the listed queues, whose tags and policies can allow more.
func (r *request) pagePermissions(listed ...*monitor.Queue) apitypes.Permissions {
	var queues []*engine.Queue
	for _, name := range r.exampleNames(policy.SQS) {
		queues = append(queues, &engine.Queue{Name: r.named(name)})
	}
	for _, q := range listed {
		queues = append(queues, q.Queue)
	}
	return r.permissions(queues...)
}

// permissions returns the operations that the caller may perform on at least one of the queues.
func (r *request) permissions(queues ...*engine.Queue) apitypes.Permissions {
	var missing []string
	may := func(action engine.Action, permission string) bool {
		ok := slices.ContainsFunc(queues, func(q *engine.Queue) bool { return r.api.engine.May(r.ctx, r.who, action, q) })
		if !ok {
			missing = append(missing, permission)
		}
		return ok
	}

	c := apitypes.Permissions{
		Bodies:    may(engine.ActionPeek, "queue:Peek"),
		Edit:      may(engine.ActionEdit, "queue:Edit"),
		Send:      may(engine.ActionSend, "sqs:SendMessage"),
		Create:    may(engine.ActionCreate, "sqs:CreateQueue"),
		Configure: may(engine.ActionConfigure, "sqs:SetQueueAttributes"),
		Purge:     may(engine.ActionPurge, "sqs:PurgeQueue"),
		Delete:    may(engine.ActionDelete, "sqs:DeleteQueue"),
		Pause:     may(engine.ActionPause, "queue:Pause"),
		Operate:   r.operator,
	}
	c.Hint = hintFor(missing)
	return c
}

// hintFor returns a sentence that tells the caller how to obtain the missing permissions, or "".
func hintFor(missing []string) string {
	if len(missing) == 0 {
		return ""
	}
	return "To do more, you need a policy that allows " + strings.Join(missing, ", ") + "."
}
