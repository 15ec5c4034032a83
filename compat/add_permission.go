package compat

import (
	"context"
	"fmt"
	"slices"

	"queues/engine"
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

// addPermission adds a statement to the queue's policy that allows some actions to other accounts.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_AddPermission.html
func (s *Service) addPermission(ctx context.Context, c Caller, in *sqs.AddPermissionInput) (Result, *protocol.Error) {
	q, err := s.open(ctx, &c, engine.ActionAllow, in.QueueURL)
	if err != nil {
		return Result{}, err
	}
	if err := checkPermission(in); err != nil {
		return Result{}, err
	}

	granted := Permission{
		Label:    *in.Label,
		Accounts: in.AWSAccountIDs,
		Service:  "SQS",
		Actions:  in.Actions,
		Resource: QueueARN(q.Name),
	}
	return Result{}, changePolicy(ctx, q, func(p *PolicyDocument) *protocol.Error {
		if p.Has(granted.Label) {
			return invalid(granted.Label, "Label", "Already exists.")
		}
		p.Add(granted)
		if p.Len() > maxPolicyStatements {
			return permissionOverLimit("Statements", p.Len(), maxPolicyStatements)
		}
		return nil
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
	if len(in.Actions) > maxPolicyActions {
		return permissionOverLimit("Actions", len(in.Actions), maxPolicyActions)
	}
	for _, action := range in.Actions {
		op := protocol.Operation(action)
		switch {
		case slices.Contains(ownersOnly, op):
			return invalid("SQS:"+action, member, "Only the queue owner is allowed to invoke this action.")
		case !slices.Contains(grantable, op):
			return invalid("SQS:"+action, member, textUnknownAction)
		}
	}

	if len(in.AWSAccountIDs) == 0 {
		return missing("AWSAccountIds")
	}
	if i := slices.IndexFunc(in.AWSAccountIDs, func(id string) bool { return !engine.IsAccount(id) }); i >= 0 {
		return invalid("["+in.AWSAccountIDs[i]+"]", "PrincipalId", "Unable to verify.")
	}
	if len(in.AWSAccountIDs) > maxPolicyPrincipals {
		return permissionOverLimit("Principals", len(in.AWSAccountIDs), maxPolicyPrincipals)
	}
	return nil
}

// permissionOverLimit returns the error for too many elements of a policy. AWS's text ends in a space.
func permissionOverLimit(elements string, found, limit int) *protocol.Error {
	return sqs.OverLimit.New(fmt.Sprintf("%d %s were found, maximum allowed is %d. ", found, elements, limit))
}

// checkLabel validates a permission's label.
func checkLabel(label *string) *protocol.Error {
	switch {
	case deref(label) == "":
		return missing("Label")
	case !isShortIdentifier(*label):
		return invalid(*label, "Label", textBadName+".")
	}
	return nil
}
