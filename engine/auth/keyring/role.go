package keyring

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/engine/auth/policy"
	"queues/engine/base/configfile"
)

// role has the actions that a role allows.
type role struct {
	// queues and topics are the actions allowed on the queues and topics within the principal's scope.
	queues []string
	topics []string
	// server concerns all queues and accounts, so a role with such actions cannot be narrowed.
	server []string
	// forPeople is true if the role is meant for people rather than for services.
	forPeople bool
}

// Clients look up their queue and read its settings when they start.
var (
	findQueue = []string{"sqs:GetQueueUrl", "sqs:GetQueueAttributes"}
	viewQueue = slices.Concat(findQueue, []string{"sqs:ListQueueTags", "sqs:ListDeadLetterSourceQueues", "sqs:ListMessageMoveTasks"})
	viewTopic = []string{"sns:GetTopicAttributes", "sns:ListSubscriptionsByTopic", "sns:GetSubscriptionAttributes", "sns:ListTagsForResource"}
	consume   = []string{"sqs:ReceiveMessage", "sqs:DeleteMessage", "sqs:ChangeMessageVisibility"}
	repair    = []string{"queue:Peek", "queue:Edit", "sqs:SendMessage", "sqs:StartMessageMoveTask", "sqs:CancelMessageMoveTask", "sqs:PurgeQueue"}

	manageQueue = []string{"sqs:*", "queue:Peek", "queue:Edit"}
	manageTopic = []string{"sns:*", "queue:Peek"}
)

// roles are the roles by name. Only admin and operator may change settings: a queue's policy is one of them,
// and could grant everything else.
var roles = map[string]role{
	"producer": {
		queues: slices.Concat(findQueue, []string{"sqs:SendMessage"}),
		topics: []string{"sns:GetTopicAttributes", "sns:Publish"},
	},
	"consumer": {queues: slices.Concat(findQueue, consume)},
	"viewer":   {queues: viewQueue, topics: viewTopic, forPeople: true},
	"oncall": {
		queues:    slices.Concat(viewQueue, consume, repair, []string{"queue:Pause"}),
		topics:    slices.Concat(viewTopic, []string{"queue:Peek", "queue:Pause"}),
		forPeople: true,
	},
	"metrics":  {server: []string{"queue:ReadMetrics"}},
	"admin":    {queues: manageQueue, topics: manageTopic, forPeople: true},
	"operator": {queues: manageQueue, topics: manageTopic, server: []string{"queue:Operate"}, forPeople: true},
}

const roleHint = "producer, consumer, viewer, oncall, metrics, admin or operator"

var patternForm = form(`[\w.*?-]{1,256}`, `a name, or a pattern such as "orders-*"`)

// Roles are predefined sets of permissions, such as "producer", that compile to a policy. The zero value
// grants nothing.
type Roles struct {
	Names []string
	// Queues and Topics are names or patterns with * and ?, in the principal's account and in every
	// region. If either is given, the roles apply to nothing else.
	Queues []string
	Topics []string
}

// ForPeople reports whether any of the roles is meant for people: viewer, oncall, admin or operator.
func (r Roles) ForPeople() bool {
	return slices.ContainsFunc(r.Names, func(name string) bool { return roles[name].forPeople })
}

// IsNarrowed reports whether the roles apply only to the listed queues and topics.
func (r Roles) IsNarrowed() bool { return len(r.Queues)+len(r.Topics) > 0 }

func (r Roles) equal(other Roles) bool {
	return slices.Equal(r.Names, other.Names) && slices.Equal(r.Queues, other.Queues) && slices.Equal(r.Topics, other.Topics)
}

// validate returns the first reason why the principal of that name cannot have the roles.
func (r Roles) validate(principal string) error {
	for _, name := range r.Names {
		if _, known := roles[name]; !known {
			return fmt.Errorf("%.40q is not a role: use %s", name, roleHint)
		}
	}
	for _, pattern := range slices.Concat(r.Queues, r.Topics) {
		if !patternForm.Matches(pattern) {
			return fmt.Errorf("%.100q names no queue or topic: write %s", pattern, patternForm.Hint)
		}
	}

	switch {
	case r.IsNarrowed() && len(r.Names) == 0:
		return errors.New("queues and topics restrict a role, but no role is given: add one of " + roleHint)
	case r.IsNarrowed() && slices.Contains(r.Names, "metrics"):
		return errors.New("the metrics cover all queues, so their role cannot be narrowed: give it to a principal of its own")
	case r.IsNarrowed() && slices.Contains(r.Names, "operator"):
		return errors.New("the operator role manages the whole server, so it cannot be narrowed: use the admin role instead")
	case principal == rootName && len(r.Names) > 0:
		return errors.New("root may do everything in its account, and takes no role: choose another name")
	}
	return nil
}

// statement is the JSON form of a statement in a generated policy.
type statement struct {
	Sid      string
	Effect   string
	Action   []string
	Resource []string
}

// policy compiles the roles, which must be valid, into an identity policy for a principal in the given
// account.
func (r Roles) policy(account string) (*policy.Policy, error) {
	everything := []string{"*"}
	var statements []statement
	allow := func(sid string, actions, resources []string) {
		if len(actions) > 0 && len(resources) > 0 {
			statements = append(statements, statement{
				Sid:      sid,
				Effect:   "Allow",
				Action:   actions,
				Resource: resources,
			})
		}
	}

	for _, name := range r.Names {
		role := roles[name]
		allow(name+" of queues", role.queues, r.resources("sqs", account, r.Queues))
		allow(name+" of topics", role.topics, r.resources("sns", account, r.Topics))
		allow(name+" of the server", role.server, everything)
		// Listing applies to a whole account. Celery, the console and some SNS clients need it at startup.
		if role.queues != nil {
			allow(name+" lists", []string{"sqs:ListQueues", "sns:ListTopics"}, everything)
		}
	}

	document, _ := json.Marshal(map[string]any{"Version": "2012-10-17", "Statement": statements}) // texts always encode
	return policy.CompileIdentity(string(document))
}

// resources converts queue or topic name patterns to ARN patterns in the account. If the roles are not
// restricted to listed names, it returns one pattern for all of the service's resources.
func (r Roles) resources(service, account string, patterns []string) (arns []string) {
	if !r.IsNarrowed() {
		return []string{"arn:*:" + service + ":*"}
	}
	for _, pattern := range patterns {
		arns = append(arns, strings.Join([]string{"arn:*", service, "*", account, pattern}, ":"))
	}
	return arns
}

// writeTo adds the roles to a principal's entry in the file.
func (r Roles) writeTo(principal *yaml.Node) {
	set := func(field string, texts []string) {
		for _, text := range texts {
			configfile.Append(principal, field, configfile.NewString(text))
			configfile.Field(principal, field).Style = yaml.FlowStyle
		}
	}

	set("role", r.Names)
	if len(r.Names) == 1 {
		configfile.Set(principal, "role", configfile.NewString(r.Names[0]))
	}
	set("queues", r.Queues)
	set("topics", r.Topics)
}

// roles reads the roles in the fields of a principal, and adds their policy to p.
func (r *reader) roles(n *yaml.Node, fields map[string]*yaml.Node, p *Principal) {
	p.Roles = Roles{
		Names:  r.oneOrMore(fields["role"]),
		Queues: r.oneOrMore(fields["queues"]),
		Topics: r.oneOrMore(fields["topics"]),
	}
	if err := p.Roles.validate(p.Name()); err != nil {
		r.Fail(n, "%s: %v", p.Name(), err)
		return
	}
	if len(p.Roles.Names) == 0 {
		return
	}

	compiled, err := p.Roles.policy(p.Who.Account)
	if err != nil {
		r.Fail(n, "role of %s: %v", p.Name(), err)
		return
	}
	p.Policies = append(p.Policies, compiled)
}

// oneOrMore parses a string or a list of strings. It rejects an empty list, which would otherwise look
// like an absent field and so mean all queues.
func (r *reader) oneOrMore(n *yaml.Node) (texts []string) {
	if n == nil {
		return nil
	}
	if n.Kind == yaml.ScalarNode && n.Tag != "!!null" {
		return []string{n.Value}
	}

	for _, item := range configfile.Items(n) {
		texts = append(texts, r.Scalar(item, configfile.Form{}))
	}
	if texts == nil {
		r.Fail(n, "expected a name, or a list of at least one")
	}
	return texts
}
