package conformance

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/integration/internal/tempname"
)

// guard makes a portable case safe to run in an account that has other resources. It lets a case read any
// configuration, but change only resources that have the case's prefix, and grant access only to the case's topics.
// It reads the HTTP request, so it covers the SDK and raw requests alike, and it refuses what it cannot parse.
type guard struct {
	prefix  string
	account string

	mu sync.Mutex
	// created has the URLs, ARNs and task handles that the server returned, by action.
	created map[string][]string
}

// changingActions are the actions that a portable case may call, apart from Get… and List….
var changingActions = []string{
	"CreateQueue", "DeleteQueue", "SetQueueAttributes", "PurgeQueue", "TagQueue", "UntagQueue", "RemovePermission",
	"SendMessage", "SendMessageBatch", "ReceiveMessage", "DeleteMessage", "DeleteMessageBatch",
	"ChangeMessageVisibility", "ChangeMessageVisibilityBatch", "StartMessageMoveTask", "CancelMessageMoveTask",
	"CreateTopic", "DeleteTopic", "SetTopicAttributes", "TagResource", "UntagResource", "Publish", "PublishBatch",
	"Subscribe", "ConfirmSubscription", "SetSubscriptionAttributes", "Unsubscribe",
}

// resourceParameters are the parameters that name a queue, topic or subscription.
var resourceParameters = []string{
	"QueueName", "QueueUrl", "SourceArn", "DestinationArn",
	"Name", "TopicArn", "TargetArn", "ResourceArn", "SubscriptionArn", "Endpoint",
}

// check returns the request's action, or an error if the request must not be sent.
func (g *guard) check(req *http.Request) (action string, err error) {
	call, err := parseCall(req)
	if err != nil {
		return "", err
	}
	if strings.HasPrefix(call.action, "Get") || strings.HasPrefix(call.action, "List") {
		return call.action, nil
	}
	if !slices.Contains(changingActions, call.action) {
		return "", fmt.Errorf("the action %q is not allowed", call.action)
	}

	for _, resource := range namedResources(req, call.parameters) {
		if resource != "" && !g.owns(resource) {
			return "", fmt.Errorf("%s names %q, which is not in account %s with the prefix %s", call.action, resource, g.account, g.prefix)
		}
	}

	if call.parameters["PhoneNumber"] != "" {
		return "", errors.New("the request names a phone number")
	}
	if call.action == "Subscribe" && call.parameters["Protocol"] != "sqs" {
		return "", errors.New("only queues may be subscribed")
	}
	if task := call.parameters["TaskHandle"]; task != "" && !slices.Contains(g.createdBy("StartMessageMoveTask"), task) {
		return "", fmt.Errorf("the case did not start the move task %q", task)
	}

	for name, value := range call.attributes {
		if err := g.checkAttribute(name, value); err != nil {
			return "", fmt.Errorf("the attribute %s of %s: %w", name, call.action, err)
		}
	}
	return call.action, nil
}

// namedResources returns the names, URLs and ARNs in a request. In the Query protocol, the path can name the queue.
func namedResources(req *http.Request, parameters map[string]string) []string {
	resources := []string{strings.TrimPrefix(req.URL.Path, "/")}
	for name, value := range parameters {
		// Some servers ignore the case of a parameter's name.
		if slices.ContainsFunc(resourceParameters, func(known string) bool { return strings.EqualFold(known, name) }) {
			resources = append(resources, value)
		}
	}
	return resources
}

// owns reports whether a name, queue URL or ARN belongs to the case.
func (g *guard) owns(resource string) bool {
	if parsed, err := arn.Parse(resource); err == nil {
		return parsed.AccountID == g.account && strings.HasPrefix(parsed.Resource, g.prefix)
	}
	if !strings.Contains(resource, "/") {
		return strings.HasPrefix(resource, g.prefix)
	}

	parsed, err := url.Parse(resource)
	if err != nil {
		return false
	}

	// Servers disagree about which segment of a longer path names the queue.
	_, name, _ := strings.Cut("/"+parsed.Path, "/"+g.account+"/")
	return strings.HasPrefix(name, g.prefix) && !strings.Contains(name, "/")
}

var arnPattern = regexp.MustCompile(`arn:[^"\s]*`)

// checkAttribute keeps a case from naming a foreign ARN, such as a dead-letter queue or a role, and from admitting outsiders.
func (g *guard) checkAttribute(name, value string) error {
	if name == "FilterPolicy" || name == "DisplayName" {
		return nil
	}

	if strings.Contains(value, `\u`) {
		return errors.New("an escape sequence could hide an ARN")
	}
	for _, resource := range arnPattern.FindAllString(value, -1) {
		if !g.owns(resource) {
			return fmt.Errorf("%s does not belong to the case", resource)
		}
	}

	// A policy without a principal admits nobody, however malformed it is.
	if strings.EqualFold(name, "Policy") && strings.Contains(strings.ToLower(value), "principal") {
		return g.checkPolicy(value)
	}
	return nil
}

// checkPolicy accepts only statements about SNS acting for one of the case's topics, as in [TopicPolicy].
func (g *guard) checkPolicy(text string) error {
	var policy struct {
		Version   string
		ID        string
		Statement []struct {
			Sid       string
			Effect    string
			Action    any
			Resource  any
			Principal struct{ Service string }
			Condition struct{ ArnEquals map[string]string }
		}
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&policy); err != nil {
		return fmt.Errorf("a policy may admit only the case's topics: %w", err)
	}

	for _, statement := range policy.Statement {
		if statement.Principal.Service != "sns.amazonaws.com" || !g.owns(statement.Condition.ArnEquals["aws:SourceArn"]) {
			return errors.New("a policy may admit only the case's topics")
		}
	}
	return nil
}

// call is what the guard needs to know about a request in either protocol.
type call struct {
	action     string
	parameters map[string]string
	attributes map[string]string
}

// parseCall reads a request, and leaves its body readable.
func parseCall(req *http.Request) (call, error) {
	body, err := peekBody(req)
	if err != nil {
		return call{}, err
	}

	target := req.Header.Get("X-Amz-Target")
	if target == "" {
		return parseQueryCall(req.URL.RawQuery + "&" + string(body))
	}
	if req.URL.RawQuery != "" {
		return call{}, errors.New("the request mixes both protocols")
	}
	return parseJSONCall(strings.TrimPrefix(target, "AmazonSQS."), body)
}

// peekBody returns a request's body, and leaves it readable.
func peekBody(req *http.Request) ([]byte, error) {
	if req.Body == nil || req.Body == http.NoBody {
		return nil, nil
	}

	body, err := io.ReadAll(req.Body)
	if err != nil {
		return nil, err
	}
	req.Body = io.NopCloser(bytes.NewReader(body))
	return body, nil
}

func parseJSONCall(action string, body []byte) (call, error) {
	var members map[string]any
	if err := json.Unmarshal(body, &members); err != nil {
		return call{}, err
	}

	attributes, _ := members["Attributes"].(map[string]any)
	return call{action: action, parameters: asStrings(members), attributes: asStrings(attributes)}, nil
}

func asStrings(members map[string]any) map[string]string {
	texts := map[string]string{}
	for name, value := range members {
		if value != nil {
			texts[name] = fmt.Sprint(value)
		}
	}
	return texts
}

func parseQueryCall(query string) (call, error) {
	form, err := url.ParseQuery(query)
	if err != nil {
		return call{}, err
	}

	parsed := call{action: form.Get("Action"), parameters: map[string]string{}, attributes: map[string]string{}}
	for name, values := range form {
		if len(values) > 1 {
			return call{}, fmt.Errorf("the parameter %s is repeated", name)
		}
		parsed.parameters[name] = values[0]

		// An attribute's value is in Attribute.1.Value, AttributeValue or Attributes.entry.1.value.
		nameParameter := attributeNameParameter.Replace(name)
		if !strings.HasPrefix(name, "Attribute") || nameParameter == name {
			continue
		}
		attribute := form.Get(nameParameter)
		if _, repeated := parsed.attributes[attribute]; repeated {
			return call{}, fmt.Errorf("the attribute %s is repeated", attribute)
		}
		parsed.attributes[attribute] = values[0]
	}
	return parsed, nil
}

var attributeNameParameter = strings.NewReplacer("Value", "Name", "value", "key")

// createdMembers has the member of each action's response that identifies what the action created.
var createdMembers = map[string]string{
	"CreateQueue":          "QueueUrl",
	"CreateTopic":          "TopicArn",
	"Subscribe":            "SubscriptionArn",
	"StartMessageMoveTask": "TaskHandle",
}

func (g *guard) recordCreated(action string, response *Response) {
	member, creates := createdMembers[action]
	if !creates {
		return
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	if g.created == nil {
		g.created = map[string][]string{}
	}
	g.created[action] = append(g.created[action], response.Values(member)...)
}

func (g *guard) createdBy(action string) []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(g.created[action])))
}

// deleteCreated deletes the case's subscriptions, topics and queues, unless the case has done so itself.
func (e *Env) deleteCreated(t *testing.T) {
	ctx := context.WithoutCancel(t.Context())
	report := func(resource string, err error) {
		if code := ErrorCode(err); err != nil && code != NonExistentQueue && code != NotFound {
			t.Error(tempname.LeftBehind(resource, err))
		}
	}

	for _, subscription := range e.guard.createdBy("Subscribe") {
		if arn.IsARN(subscription) { // and not "pending confirmation"
			// If this fails, deleting the topic removes the subscription, although AWS lists it for some days.
			_, _ = e.SNS.Unsubscribe(ctx, &sns.UnsubscribeInput{SubscriptionArn: &subscription})
		}
	}
	for _, topic := range e.guard.createdBy("CreateTopic") {
		_, err := e.SNS.DeleteTopic(ctx, &sns.DeleteTopicInput{TopicArn: &topic})
		report(topic, err)
	}
	for _, queue := range e.guard.createdBy("CreateQueue") {
		_, err := e.SQS.DeleteQueue(ctx, &sqs.DeleteQueueInput{QueueUrl: &queue})
		report(queue, err)
	}
}
