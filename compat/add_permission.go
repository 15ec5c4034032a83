package compat

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/arn"
	"queues/protocol"
	"queues/protocol/sqs"
)

// grantable lists the actions that a permission can name. Granting an action also
// grants its batch form.
var grantable = []protocol.Operation{
	"*",
	sqs.ChangeMessageVisibility, sqs.DeleteMessage, sqs.GetQueueAttributes, sqs.GetQueueURL,
	sqs.ListDeadLetterSourceQueues, sqs.PurgeQueue, sqs.ReceiveMessage, sqs.SendMessage,
}

// ownersOnly lists the actions that cannot be granted.
var ownersOnly = []protocol.Operation{
	sqs.AddPermission, sqs.CancelMessageMoveTask, sqs.CreateQueue, sqs.DeleteQueue,
	sqs.ListMessageMoveTasks, sqs.ListQueueTags, sqs.ListQueues, sqs.RemovePermission,
	sqs.SetQueueAttributes, sqs.StartMessageMoveTask, sqs.TagQueue, sqs.UntagQueue,
}

// addPermission adds a statement to the queue's policy, which is where
// permissions are kept.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_AddPermission.html
func (s *Service) addPermission(ctx context.Context, c Caller, in *sqs.AddPermissionInput) (Result, *protocol.Error) {
	q, err := s.open(ctx, c, engine.ActionAllow, in.QueueURL)
	if err != nil {
		return Result{}, err
	}
	if err := checkPermission(in); err != nil {
		return Result{}, err
	}
	granted := permission(q.Name, in)
	return Result{}, changePolicy(ctx, q, func(p *policyDocument) *protocol.Error {
		return p.add(*in.Label, granted)
	})
}

// checkPermission rejects a malformed permission.
func checkPermission(in *sqs.AddPermissionInput) *protocol.Error {
	const member = "ActionName"
	if err := checkLabel(in.Label); err != nil {
		return err
	}
	if len(in.Actions) == 0 {
		return missing(member)
	}
	for _, action := range in.Actions {
		op := protocol.Operation(action)
		switch {
		case slices.Contains(ownersOnly, op):
			return invalid("SQS:"+action, member, "Only the queue owner is allowed to invoke this action.")
		case !slices.Contains(grantable, op):
			return invalid("SQS:"+action, member, "Please refer to the appropriate WSDL for a list of valid actions.")
		}
	}
	if len(in.AWSAccountIDs) == 0 {
		return missing("AWSAccountIds")
	}
	if i := slices.IndexFunc(in.AWSAccountIDs, func(id string) bool { return !engine.IsAccount(id) }); i >= 0 {
		return invalid("["+in.AWSAccountIDs[i]+"]", "PrincipalId", "Unable to verify.")
	}
	actions := len(in.Actions)
	accounts := len(in.AWSAccountIDs)
	switch {
	case actions > maxPolicyActions:
		return sqs.OverLimit.New(fmt.Sprintf("%d Actions were found, maximum allowed is %d.", actions, maxPolicyActions))
	case accounts > maxPolicyPrincipals:
		return sqs.OverLimit.New(fmt.Sprintf("%d Principals were found, maximum allowed is %d.", accounts, maxPolicyPrincipals))
	}
	return nil
}

// checkLabel validates a permission's label.
func checkLabel(label *string) *protocol.Error {
	switch {
	case deref(label) == "":
		return missing("Label")
	case !plainName(*label):
		return invalid(*label, "Label", textBadName+".")
	}
	return nil
}

// permission returns the statement for a permission. Nothing in it needs escaping:
// labels, accounts, actions and ARNs have been checked.
func permission(queue engine.QueueName, in *sqs.AddPermissionInput) string {
	var principals, actions []string
	for _, account := range in.AWSAccountIDs {
		root := arn.Root(account)
		root.Partition = arn.Partition(queue.Region)
		principals = append(principals, root.String())
	}
	for _, action := range in.Actions {
		actions = append(actions, "SQS:"+action)
	}
	return `{"Sid":"` + *in.Label + `","Effect":"Allow","Principal":{"AWS":` + oneOrList(principals) + `},"Action":` + oneOrList(actions) +
		`,"Resource":"` + QueueARN(queue) + `"}`
}

// oneOrList encodes one text as a JSON string and several as an array. It escapes
// nothing.
func oneOrList(texts []string) string {
	if len(texts) == 1 {
		return `"` + texts[0] + `"`
	}
	return `["` + strings.Join(texts, `","`) + `"]`
}
