package keyring_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine/auth/keyring"
	"queues/engine/auth/policy"
)

const account = "000000000000"

// principalWith reads a file whose one principal has those fields, in flow style.
func principalWith(t *testing.T, fields string) (*keyring.Principal, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "keys.yaml")
	if err := os.WriteFile(path, []byte(`principals: [{name: a, id: a, account: "`+account+`", `+fields+`}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	principals, _, err := keyring.List(path)
	if err != nil {
		return nil, err
	}
	return principals[0], nil
}

// allowed returns all that a principal may do to the queue or topic of that name, and to the server.
func allowed(p *keyring.Principal, service policy.ServiceID, name string) string {
	var names []string
	for action := policy.CreateQueue; action <= policy.SetSubscriptionAttributes; action <<= 1 {
		prefix, short, _ := strings.Cut(action.String(), ":")
		r := policy.Request{Principal: p.Who, Identity: p.Policies, Actions: action, Resource: policy.Resource{Partition: "aws"}}
		if action&policy.ServerActions == 0 {
			r.Resource = policy.Resource{Service: service, Partition: "aws", Region: "eu-west-1", Account: account, Name: name}
		}
		if (prefix == "queue" || prefix == service.String()) && policy.Decide(&r).Allowed {
			names = append(names, short)
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func TestRolesAllowNoMoreThanTheySay(t *testing.T) {
	t.Parallel()
	const viewsTopic = "GetSubscriptionAttributes GetTopicAttributes ListSubscriptionsByTopic ListTagsForResource ListTopics"
	const produces = "GetQueueAttributes GetQueueUrl ListQueues SendMessage"
	for _, test := range []struct {
		fields string
		queue  string
		topic  string
	}{
		{"role: producer", produces, "GetTopicAttributes ListTopics Publish"},
		{"role: consumer", "ChangeMessageVisibility DeleteMessage GetQueueAttributes GetQueueUrl ListQueues ReceiveMessage", "ListTopics"},
		{"role: viewer", "GetQueueAttributes GetQueueUrl ListDeadLetterSourceQueues ListMessageMoveTasks ListQueueTags ListQueues", viewsTopic},
		{
			"role: oncall",
			"CancelMessageMoveTask ChangeMessageVisibility DeleteMessage Edit GetQueueAttributes GetQueueUrl ListDeadLetterSourceQueues " +
				"ListMessageMoveTasks ListQueueTags ListQueues Pause Peek PurgeQueue ReceiveMessage SendMessage StartMessageMoveTask",
			viewsTopic + " Pause Peek",
		},
		{"role: metrics", "ReadMetrics", "ReadMetrics"},
		{"role: [metrics, producer]", "GetQueueAttributes GetQueueUrl ListQueues ReadMetrics SendMessage", "GetTopicAttributes ListTopics Publish ReadMetrics"},
		{"role: producer, queues: orders", produces, "ListTopics"},
		{"role: producer, queues: [jobs, 'ord?r*']", produces, "ListTopics"},
		{"role: producer, topics: [orders]", "ListQueues", "GetTopicAttributes ListTopics Publish"},
		{"role: admin, queues: [order, orders-dlq], topics: [jobs]", "ListQueues", "ListTopics"},
		{"role: consumer, topics: [orders]", "ListQueues", "ListTopics"},
		{"role: producer, policies: [{Statement: {Effect: Deny, Action: 'sqs:*', Resource: '*'}}]", "", "GetTopicAttributes ListTopics Publish"},

		{"policies: [{Statement: {Effect: Allow, Action: 'queue:Operate', Resource: '*'}}]", "Operate ReadMetrics", "Operate ReadMetrics"},
		{"policies: [{Statement: {Effect: Allow, Action: ['queue:Read*', 'queue:Op?rate', 'queue:Peek'], Resource: '*'}}]", "Peek", "Peek"},
		{"policies: [{Statement: {Effect: Allow, Action: 'sqs:SetQueueAttributes', Resource: '*'}}]", "Pause SetQueueAttributes", ""},
		{"policies: [{Statement: {Effect: Allow, Action: 'sns:SetTopicAttributes', Resource: '*'}}]", "", "Pause SetTopicAttributes"},
		{"role: metrics, policies: [{Statement: {Effect: Deny, Action: 'queue:Operate', Resource: '*'}}]", "", ""},
	} {
		p, err := principalWith(t, test.fields)
		if err != nil {
			t.Fatalf("%s: %v", test.fields, err)
		}

		queue := allowed(p, policy.SQS, "orders")
		topic := allowed(p, policy.SNS, "orders")
		if queue != test.queue || topic != test.topic {
			t.Errorf("%s: the actions allowed on a queue and on a topic:\ngot  %q and %q\nwant %q and %q", test.fields, queue, topic, test.queue, test.topic)
		}
	}
}

func TestOnlyTheOperatorRoleManagesTheServer(t *testing.T) {
	t.Parallel()
	for fields, want := range map[string]int{"role: operator": 25, "role: admin": 23, "role: admin, queues: [orders]": 23} {
		p, err := principalWith(t, fields)
		if err != nil {
			t.Fatal(err)
		}
		got := allowed(p, policy.SQS, "orders")
		operates := strings.Contains(got, "Operate")
		if len(strings.Fields(got)) != want || operates != (fields == "role: operator") {
			t.Errorf("%s allows %s, want %d actions, with Operate only for the operator", fields, got, want)
		}
	}
}

func TestWrongRoles(t *testing.T) {
	t.Parallel()
	for fields, want := range map[string]string{
		"role: writer":                          `"writer" is not a role`,
		"role: null":                            "a list of at least one",
		"role: producer, queues: []":            "a list of at least one",
		"role: producer, queues: null":          "a list of at least one",
		"role: producer, queues: ''":            "names no queue",
		"role: producer, queues: {a: b}":        "a list of at least one",
		"role: producer, topics: ['${a}']":      "names no queue or topic",
		"role: producer, queues: ['arn:aws:*']": "names no queue",
		"queues: [jobs]":                        "no role is given",
		"role: operator, queues: [jobs]":        "use the admin role",
		"role: metrics, queues: [jobs]":         "cannot be narrowed",
	} {
		if _, err := principalWith(t, fields); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("reading a principal with %q = %v, want an error with %q", fields, err, want)
		}
	}
}

func TestIssueWritesRolesAndTheExpiryOfOneKey(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "keys.yaml")
	request := keyring.Request{Account: account, Name: "shop", Now: noon, Expires: noon.Add(time.Hour)}
	request.Roles = keyring.Roles{Names: []string{"producer"}, Queues: []string{"jobs", "*-in"}}

	first, err := keyring.Issue(path, request)
	request.Expires = time.Time{}
	second, errSecond := keyring.Issue(path, request)
	text, errRead := os.ReadFile(path)
	if err := errors.Join(err, errSecond, errRead); err != nil {
		t.Fatal(err)
	}
	if want := "\n    role: producer\n    queues: [jobs, \"*-in\"]\n    keys:\n"; !strings.Contains(string(text), want) {
		t.Errorf("Issue wrote %q, want it to contain %q", text, want)
	}

	k, _ := open(t, keyring.Options{File: path})
	for id, want := range map[string]error{first.ID: keyring.ErrExpired, second.ID: nil} {
		if _, err := k.Key(id, noon.Add(time.Hour)); !errors.Is(err, want) {
			t.Errorf("Key(%s) after an hour = %v, want %v", id, err, want)
		}
	}

	request.Roles.Queues = nil
	if _, err := keyring.Issue(path, request); err == nil || !strings.Contains(err.Error(), "change its role and policies there") {
		t.Errorf("Issue with another role than the principal's = %v, want advice to change the role in the file", err)
	}

	request.Name = "root"
	if _, err := keyring.Issue(path, request); err == nil || !strings.Contains(err.Error(), "takes no role") {
		t.Errorf("Issue for root with a role = %v, want an error that root takes no role", err)
	}
}

func TestKeyExpiresWithItsPrincipal(t *testing.T) {
	t.Parallel()
	const secret = "secret: 0123456789abcdef"
	p, err := principalWith(t, "expires: 2027-02-01, keys: [{id: A, "+secret+"}, {id: B, expires: 2027-01-01, "+secret+"}, {id: C, expires: 2027-03-01, "+secret+"}]")
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []time.Month{time.February, time.January, time.February} {
		if got := p.Keys[i].EffectiveExpiry().Month(); got != want {
			t.Errorf("%s ends in %s, want %s", p.Keys[i].ID, got, want)
		}
	}
}
