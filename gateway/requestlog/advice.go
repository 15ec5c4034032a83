package requestlog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/base/arn"
	"queues/engine/monitor/diagnose"
)

// Commands that [Call.Advice] completes with their arguments.
const (
	// EnableKey is for use in [Failure].Advice.
	EnableKey  = `"queues key enable KEY"`
	explainKey = `"queues key explain PRINCIPAL ACTION RESOURCE"`
)

// Advice suggests a fix for a failed call to an operator, or returns "" for a success. places returns
// the namespaces that have a queue with the given name, or a topic if isTopic is true.
func (c *Call) Advice(places func(name string, isTopic bool) []engine.Namespace) string {
	if !c.Failed() {
		return ""
	}

	f := c.Failure
	advice := strings.Replace(c.publicAdvice(), EnableKey, `"queues key enable `+f.Key+`"`, 1)
	if f.Principal != "" {
		advice = strings.Replace(advice, explainKey, c.explainCommand(), 1)
	}

	// A policy that names a region or an account denies a call to the wrong place, and SNS rejects it as invalid.
	resource, isTopic := c.resource()
	isInvalidForSNS := isTopic && f.Code == "InvalidParameter"
	mayBeElsewhere := f.isNotFound() || f.isDenial() || isInvalidForSNS
	if !mayBeElsewhere || !c.namesResource() {
		return advice
	}

	found := places(resource.Name, isTopic)
	isThere := slices.Contains(found, resource.Namespace)
	switch {
	case isThere && f.isNotFound():
		return resource.Name + " exists now. It was created after this call, or the caller has no permission to see it."
	case isThere && isTopic && resource.Region != c.Who.Region:
		return fmt.Sprintf("The topic %s is in %s. This call was signed for %s, so correct the client's region.", resource.Name, resource.Region, c.Who.Region)
	case !isThere && len(found) > 0:
		return c.wrongPlaceAdvice(found)
	case !isThere && f.isDenial() && c.engineAction != engine.ActionCreate && c.Action != "CreateTopic":
		return c.missingAdvice() + " " + advice
	}
	return advice
}

// isDenial reports whether the policies have denied the call.
func (f *Failure) isDenial() bool {
	return f.Advice == "" && (f.Code == "AccessDenied" || f.Code == "AuthorizationError" || f.Code == "access_denied")
}

// explainCommand returns the quoted command that explains the denial of the call.
func (c *Call) explainCommand() string {
	resource, isTopic := c.resource()
	service, action := "sqs", cmp.Or(engine.SQSActions[c.engineAction], c.Action)
	if isTopic {
		service, action = "sns", "sns:"+c.Action
		if c.engineAction == engine.ActionSend || c.Action == "PublishBatch" {
			action = "sns:Publish"
		}
	}

	command := "queues key explain " + c.Failure.Principal + " " + action
	if c.namesResource() {
		command += " " + arn.New(service, resource.Region, resource.Account, resource.Name).String()
	}
	return `"` + command + `"`
}

// publicAdvice is like [Call.Advice], but reveals nothing about callers and other resources.
func (c *Call) publicAdvice() string {
	f := c.Failure
	switch {
	case f.isNotFound() && c.namesResource() && f.Code != "queue_not_found": // the Queues API also accepts IDs
		return c.missingAdvice()
	case f.isDenial() && !f.Authenticated:
		return adviceByCode["MissingAuthenticationToken"]
	case f.Limit != 0 && !f.Limit.IsQuota(), f.Limit == engine.LimitWorkers:
		return f.Limit.Advice()
	case f.Limit == engine.LimitStoredBytes && c.sns:
		return fullSubscriber + " " + f.Limit.Advice()
	case f.Limit != 0:
		return strings.TrimSpace(f.Limit.Advice() + " " + adviceByLimit[f.Limit])
	case c.sns:
		return cmp.Or(adviceByMistake[f.Mistake], f.Advice, topicAdviceByCause[f.Cause], topicAdviceByCode[f.Code], adviceByCode[f.Code], adviceOfQueuesAPI[f.Code])
	case c.late > 0 && isStaleHandle(f.Cause):
		what := "delete"
		if c.engineAction == engine.ActionChangeVisibility {
			what = "change"
		}
		return fmt.Sprintf("The message was in flight for %s and the %s arrived %s late. Raise the visibility timeout of %s, or extend it during processing.",
			diagnose.Age(c.held), what, diagnose.Age(c.late), c.Queue.Name)
	}
	return cmp.Or(adviceByMistake[f.Mistake], f.Advice, adviceOfQueuesAPI[f.Code], adviceByCause[f.Cause], adviceByCode[f.Code])
}

// isStaleHandle reports whether an error code means that a receipt handle is no longer valid.
func isStaleHandle(cause engine.Code) bool {
	return cause == engine.MessageGone || cause == engine.StaleReceipt || cause == engine.ExpiredReceipt
}

// noun returns "topic" or "queue".
func (c *Call) noun() string {
	if c.sns {
		return "topic"
	}
	return "queue"
}

func (c *Call) missingAdvice() string {
	r, _ := c.resource()
	return fmt.Sprintf("The %s %s does not exist in %s of account %s. Check the client's region and the name, which is case-sensitive, or create it.", c.noun(), r.Name, r.Region, r.Account)
}

// wrongPlaceAdvice returns advice for a call to a resource that does not exist, given the namespaces that do have a
// resource of that name. Usually the client is configured for the wrong region.
func (c *Call) wrongPlaceAdvice(places []engine.Namespace) string {
	r, isTopic := c.resource()
	exists := "The " + c.noun() + " " + r.Name + " exists"
	places = slices.SortedFunc(slices.Values(places), func(a, b engine.Namespace) int {
		return cmp.Or(cmp.Compare(a.Account, b.Account), cmp.Compare(a.Region, b.Region))
	})
	address := "queue URL"
	if isTopic {
		address = "topic ARN"
	}

	i := slices.IndexFunc(places, func(n engine.Namespace) bool { return n.Account == r.Account })
	switch {
	case i < 0:
		return fmt.Sprintf("%s in %s of account %s. This call asked for account %s, so correct the client's %s or key.", exists, places[0].Region, places[0].Account, r.Account, address)
	case r.Region != c.Who.Region || isTopic:
		return fmt.Sprintf("%s in %s. The %s of this call names %s, so correct it.", exists, places[i].Region, address, r.Region)
	}
	return fmt.Sprintf("%s in %s. This call was signed for %s, so correct the client's region.", exists, places[i].Region, r.Region)
}
