package attached

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/engine/auth/keyring"
	"queues/engine/auth/policy"
	"queues/engine/base/arn"
	"queues/engine/topic"
	"queues/engine/upstream"
)

const (
	allActions = ^policy.Actions(0)
	// messageActions are the actions without which an application cannot use a queue or a topic.
	messageActions = policy.SendMessage | policy.ReceiveMessage | policy.DeleteMessage | policy.ChangeMessageVisibility |
		policy.GetQueueAttributes | policy.GetQueueURL | policy.Publish
	// switchActions are what an operator needs to switch a queue or a topic.
	switchActions = policy.GetQueueAttributes | policy.SetQueueAttributes | policy.SetTopicAttributes
)

// checkedActions has the actions of each service that name a resource, with the most important first.
var checkedActions = map[policy.ServiceID][]policy.Actions{
	policy.SQS: {
		policy.SendMessage, policy.ReceiveMessage, policy.DeleteMessage, policy.ChangeMessageVisibility, policy.GetQueueAttributes, policy.GetQueueURL,
		policy.CreateQueue, policy.SetQueueAttributes, policy.PurgeQueue, policy.DeleteQueue, policy.ListQueueTags, policy.TagQueue, policy.UntagQueue,
		policy.AddPermission, policy.RemovePermission, policy.ListDeadLetterSourceQueues,
		policy.StartMessageMoveTask, policy.CancelMessageMoveTask, policy.ListMessageMoveTasks,
	},
	policy.SNS: {
		policy.Publish, policy.Subscribe, policy.GetTopicAttributes, policy.CreateTopic, policy.SetTopicAttributes, policy.DeleteTopic,
		policy.ListSubscriptionsByTopic, policy.Unsubscribe, policy.GetSubscriptionAttributes, policy.SetSubscriptionAttributes,
		policy.ListTopicTags, policy.TagTopic, policy.UntagTopic, policy.AddTopicPermission, policy.RemoveTopicPermission,
	},
}

// ownActions has the actions on messages that only this server has. A return needs both actions on a queue.
var ownActions = map[policy.ServiceID][]policy.Actions{policy.SQS: {policy.Peek, policy.Edit}, policy.SNS: {policy.Peek}}

// checkedCaller is one identity with which a principal of the keys file makes requests.
type checkedCaller struct {
	*keyring.Principal
	who policy.Principal
	// onlySwitches is true for a user without credentials for the SQS and SNS APIs, such as most operators.
	onlySwitches bool
}

func (c checkedCaller) isOperator() bool { return slices.Contains(c.Roles.Names, "operator") }

// request returns r as this caller's request over TLS.
func (c checkedCaller) request(r policy.Request) *policy.Request {
	r.Principal = c.who
	r.Identity = c.Policies
	r.EveryAccount = c.isOperator()
	r.Values = transport{isSecure: true}
	return &r
}

// accessCheck finds the calls that AWS and this server may decide differently under the same policies.
type accessCheck struct {
	space engine.Namespace
	// callers are the account's applications and operators. everyone also has its people, and other accounts.
	callers  []checkedCaller
	everyone []checkedCaller
	accounts policy.Accounts
	hasTLS   bool
	now      time.Time
}

func (s *Service) newAccessCheck(space engine.Namespace) *accessCheck {
	c := &accessCheck{space: space, hasTLS: s.options.HasTLS, now: s.attachment.Now()}
	if s.options.Principals == nil {
		return c
	}
	c.accounts = s.options.Accounts()
	for _, p := range s.options.Principals() {
		c.addPrincipal(p)
	}
	return c
}

// addPrincipal adds the identities that a principal's credentials give it.
func (c *accessCheck) addPrincipal(p *keyring.Principal) {
	inAccount := p.Who.Account == c.space.Account

	if len(p.Trust) > 0 || slices.ContainsFunc(p.Tokens, (*keyring.Token).IsForEndpoint) {
		role := checkedCaller{Principal: p, who: p.AsRole("endpoint")}
		c.everyone = append(c.everyone, role)
		if inAccount {
			c.callers = append(c.callers, role)
		}
	}

	user := checkedCaller{Principal: p, who: p.Who, onlySwitches: len(p.Keys) == 0}
	if len(p.Keys) > 0 || slices.ContainsFunc(p.Tokens, func(t *keyring.Token) bool { return !t.IsForEndpoint() }) {
		c.everyone = append(c.everyone, user)
	}

	migrates := len(p.Keys) > 0 || user.isOperator()
	if inAccount && migrates {
		c.callers = append(c.callers, user)
	}
}

func (c *accessCheck) checkPrincipals(f *findings) {
	for _, caller := range c.callers {
		for _, key := range slices.Sorted(maps.Keys(caller.who.Facts)) {
			if policy.IsNetworkKey(key) && caller.who.Facts[key] != "" {
				const text = "The keys file states %s for %s, so that condition no longer restricts the network from which it calls. Use a firewall, or --from for an endpoint token."
				f.add(upstream.Note, text, key, caller.Name())
			}
		}

		for _, p := range caller.Policies {
			if outside := p.AllowsOutside(c.space.Account, c.space.Region); outside != "" {
				const text = "The policy of %s names a resource in %s, but this server forwards only the calls for account %s in %s. " +
					"Give the application a separate client that calls AWS for that resource, and remove it from the policy in the keys file."
				f.add(upstream.Stop, text, caller.Name(), outside, c.space.Account, c.space.Region)
			}
		}
	}
}

// transport supplies aws:SecureTransport.
type transport struct{ isSecure bool }

func (t transport) Value(key string) (string, bool) {
	return strconv.FormatBool(t.isSecure), key == "aws:SecureTransport"
}

// queueDenials returns sentences about the message calls on a queue that this server denies and AWS may allow.
func (c *accessCheck) queueDenials(q *engine.Queue) []string {
	var f findings
	c.checkActions(&f, c.onQueue(q), messageActions)
	return f.stops()
}

// topicDenials is [accessCheck.queueDenials] for a topic.
func (c *accessCheck) topicDenials(t *topic.Topic) []string {
	var f findings
	c.checkActions(&f, c.onTopic(t), messageActions)
	return f.stops()
}

func (c *accessCheck) onQueue(q *engine.Queue) policy.Request {
	return c.onResource(policy.SQS, q.Name.Name, q.Tags, compat.PolicyOf(q))
}

func (c *accessCheck) onTopic(t *topic.Topic) policy.Request {
	return c.onResource(policy.SNS, t.Name.Name, t.Tags, t.Attributes[topic.Policy])
}

// onResource returns a request for a queue or topic, without a caller and an action. document is the resource's
// policy, or empty.
func (c *accessCheck) onResource(service policy.ServiceID, name string, tags map[string]string, document string) policy.Request {
	r := policy.Request{
		Time:     c.now,
		Accounts: c.accounts,
		Resource: policy.Resource{
			Service:   service,
			Partition: arn.Partition(c.space.Region),
			Region:    c.space.Region,
			Account:   c.space.Account,
			Name:      name,
			Tags:      tags,
		},
	}
	if document != "" {
		r.Queue, _ = policy.CompileQueue(document) // a stored policy applies even if it has errors
	}
	return r
}

// checkResource adds all findings about access to the queue or topic of r.
func (c *accessCheck) checkResource(f *findings, r policy.Request) {
	c.checkActions(f, r, allActions)
	*f = append(*f, c.unenforcedDenials(r)...)

	for _, caller := range c.everyone {
		if caller.isOperator() && r.Resource.Service == policy.SQS {
			checkReturn(f, caller, r)
		}
	}
}

// unenforcedDenials returns the stops of [checkDenials] for every caller.
func (c *accessCheck) unenforcedDenials(r policy.Request) (f findings) {
	for _, caller := range c.everyone {
		checkDenials(&f, caller, r)
	}
	return f
}

// denialNotes returns [accessCheck.unenforcedDenials] as notes for a switch. They do not prevent the switch, because
// this server's callers have the same access in every stage.
func (c *accessCheck) denialNotes(r policy.Request) (notes findings) {
	for _, text := range c.unenforcedDenials(r).stops() {
		notes.add(upstream.Note, "%s", text)
	}
	return notes
}

// dependsOnAddress describes a condition on aws:SourceIp. Unlike other missing keys, it has a value in real requests, so
// the check cannot predict the decision.
const dependsOnAddress = "the decision depends on aws:SourceIp, for which this server uses the address that it sees. " +
	"Unlike on AWS, that address can be private, so an Allow for a private range admits its callers, and a public range can miss them"

// checkDenials adds a stop for each key without which this server admits a caller whom AWS may deny.
func checkDenials(f *findings, caller checkedCaller, resource policy.Request) {
	r := caller.request(resource)
	reported := map[policy.MissingKey]bool{}
	for _, action := range slices.Concat(checkedActions[r.Resource.Service], ownActions[r.Resource.Service]) {
		r.Actions = action
		statement, key := policy.UnenforcedDenial(r, action)
		if statement == nil || reported[key] || !policy.Decide(r).Allowed {
			continue
		}

		reported[key] = true
		if key.Name == "aws:SourceIp" {
			f.add(upstream.Stop, "For %s by %s, %s. %s", action, caller.Name(), dependsOnAddress, remedyFor(key))
			continue
		}
		f.add(upstream.Stop, "For %s by %s, a Deny that AWS may apply has no effect without the value of %s. %s", action, caller.Name(), key.Name, remedyFor(key))
	}
}

// checkReturn adds a note if a queue's policy keeps an operator from moving its messages. That may be intended, and
// can be changed in any stage, so it is no stop.
func checkReturn(f *findings, operator checkedCaller, queue policy.Request) {
	r := operator.request(queue)
	ownARN := cmp.Or(r.Principal.Facts["aws:PrincipalArn"], r.Principal.Role, r.Principal.ARN)
	for _, action := range ownActions[policy.SQS] {
		r.Actions = action
		if d := policy.Decide(r); d.Reason == policy.QueueDenies {
			const text = `The principal %s cannot redrive its messages or run "queues migrate return", because %s of its policy denies receiving or deleting them. ` +
				`To exempt this operator, add %s to that statement on AWS, in an ArnNotEquals condition on aws:PrincipalArn, and run "queues migrate attach" again.`
			f.add(upstream.Note, text, operator.Name(), d.Statement, ownARN)
		}
	}
}

// checkActions adds a finding for each of the actions that this server denies a caller, and AWS may allow.
func (c *accessCheck) checkActions(f *findings, r policy.Request, actions policy.Actions) {
	// Each cause is reported once per principal, with the first action that it affects.
	reported := map[string]bool{}
	for _, action := range checkedActions[r.Resource.Service] {
		if action&actions == 0 {
			continue
		}

		r.Actions = action
		report := func(level upstream.Level, caller checkedCaller, cause, remedy string) {
			if id := string(level) + caller.Name() + cause; !reported[id] {
				reported[id] = true
				f.add(level, "For %s by %s, %s. %s", action, caller.Name(), cause, remedy)
			}
		}
		c.checkAction(r, report)
	}
}

func (c *accessCheck) checkAction(r policy.Request, report func(level upstream.Level, caller checkedCaller, cause, remedy string)) {
	type denial struct {
		caller    checkedCaller
		statement *policy.Statement
	}
	var byName []denial
	isUsable := false

	for _, caller := range c.callers {
		if caller.onlySwitches && r.Actions&switchActions == 0 {
			continue
		}

		r.Principal = caller.who
		r.Identity = caller.Policies
		r.Values = transport{isSecure: c.hasTLS}
		plain := policy.Decide(&r)
		r.Values = transport{isSecure: true}
		d := policy.Decide(&r)
		withoutResourcePolicy := r
		withoutResourcePolicy.Queue = nil

		switch key := policy.DependsOnMissingKey(&r, r.Actions); {
		case d.Allowed && !plain.Allowed:
			report(upstream.Stop, caller, "a policy requires aws:SecureTransport, but this server has no TLS", "Start it with --tls-cert and --tls-key, which operators need even behind a proxy.")
		case d.Allowed:
			isUsable = isUsable || !caller.onlySwitches
		case key.Name == "aws:SourceIp":
			report(upstream.Stop, caller, dependsOnAddress, remedyFor(key))
		case key.Name != "":
			report(upstream.Stop, caller, "this server denies the call, because it does not know the value that "+key.Name+" has on AWS", remedyFor(key))
		case d.Reason == policy.QueueDenies && d.Statement.ExemptsByName() && policy.Decide(&withoutResourcePolicy).Allowed:
			byName = append(byName, denial{caller, d.Statement})
		}
	}

	// Such a denial is probably intended if it exempts another principal, or does not affect messages.
	for _, d := range byName {
		level := upstream.Note
		if (!isUsable && r.Actions&messageActions != 0) || d.caller.onlySwitches {
			level = upstream.Stop
		}
		report(level, d.caller, d.statement.String()+" of the resource's policy denies the call, because it does not exempt "+d.caller.who.ARN,
			`If it exempts the caller's IAM identity, give the principal that name or state aws:PrincipalArn under its "facts:" in the keys file. `+
				"Otherwise exempt the principal in the policy on AWS, or remove its permission.")
	}
}

// remedyFor returns a sentence that says how to supply a missing key.
func remedyFor(key policy.MissingKey) string {
	if key.Account != "" {
		return "State the organization of account " + key.Account + ` under "accounts:" in the keys file.`
	}
	if _, ok := policy.PrincipalKey(key.Name); ok {
		return `State it under the principal's "facts:" in the keys file, as "" if it has none.`
	}
	return "Remove that condition from the policy on AWS."
}
