package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// grant lists the actions and the queue and topic names that a client's policy allows, separated by
// spaces. Actions belong to SQS unless they start with "sns:". A trailing "?" marks an action that only
// some runs need.
type grant struct {
	actions string
	names   string
}

// Parts of grants.
const (
	basics      = "CreateQueue SendMessage ReceiveMessage DeleteMessage "
	manage      = basics + "ChangeMessageVisibility GetQueueAttributes ListQueues DeleteQueue "
	publishing  = "sns:CreateTopic sns:Subscribe sns:Publish "
	usualQueues = "jobs orders.fifo source dead"
)

// Grants that several clients share.
var (
	beforeMoveTasks = grant{manage + "GetQueueUrl SetQueueAttributes ListDeadLetterSourceQueues PurgeQueue TagQueue UntagQueue ListQueueTags", usualQueues}
	wholeAPI        = grant{beforeMoveTasks.actions + " StartMessageMoveTask ListMessageMoveTasks", usualQueues}
	javaV1          = grant{wholeAPI.actions, usualQueues + " buffered"}
	spring          = grant{basics + publishing + "ChangeMessageVisibility GetQueueAttributes GetQueueUrl", usualQueues + " batches manual always everything books to-* nothing"}
	asyncAWS        = grant{manage + "GetQueueUrl PurgeQueue TagQueue", usualQueues}
	symfony         = grant{basics + "GetQueueAttributes GetQueueUrl", "jobs orders.fifo nothing"}
	// A worker that stops returns the messages that it has fetched ahead.
	celery = grant{basics + "GetQueueAttributes GetQueueUrl ListQueues PurgeQueue ChangeMessageVisibility?", "jobs others"}
)

// withTopics adds the permissions that the SNS steps need.
func (g grant) withTopics() grant {
	return grant{
		actions: g.actions + " " + publishing + "sns:DeleteTopic sns:ListTopics",
		names:   g.names + " events payments.fifo page-* everything books ledger.fifo",
	}
}

// splitAction returns the service and the name of an action in a grant.
func splitAction(action string) (service, name string) {
	action = strings.TrimSuffix(action, "?")
	if name, ok := strings.CutPrefix(action, "sns:"); ok {
		return "sns", name
	}
	return "sqs", action
}

// rejection is AWS's error for a client whose signatures it does not accept.
type rejection struct {
	// code is the server's error code, text is what the client must report, and why explains the rejection
	// in the report.
	code string
	text string
	why  string
}

// endpointToken is the token in QUEUES_TOKEN_ENDPOINT. It starts with its ID.
const (
	endpointTokenID = "ENDPCLIENTCLIENTCLIE"
	endpointToken   = endpointTokenID + "_testtesttesttesttesttesttesttesttesttesttes"
)

// writeKeys writes a keys file into dir, and returns its path. Its one principal has the
// key that all scripts sign with, a key that is soon throttled, and an endpoint token.
func (g grant) writeKeys(dir string) (string, error) {
	type object = map[string]any
	var statements []object
	for action := range strings.FieldsSeq(g.actions) {
		service, name := splitAction(action)
		names := g.names
		if name == "ListQueues" || name == "ListTopics" { // they are not about one name
			names = "*"
		}

		var resources []string
		for resource := range strings.FieldsSeq(names) {
			resources = append(resources, "arn:aws:"+service+":us-east-1:000000000000:"+resource)
		}
		statements = append(statements, object{"Effect": "Allow", "Action": service + ":" + name, "Resource": resources})
	}

	text, err := json.Marshal(object{"principals": []object{{
		"name":     "client",
		"account":  "000000000000",
		"id":       "AIDACLIENT",
		"keys":     []object{{"id": "test", "secret": "test"}, {"id": "limited", "secret": "test", "limit": object{"rate": 1, "burst": 1}}},
		"tokens":   []object{{"id": endpointTokenID, "from": []string{"127.0.0.0/8"}, "sha256": fmt.Sprintf("%x", sha256.Sum256([]byte(endpointToken)))}},
		"policies": []object{{"Version": "2012-10-17", "Statement": statements}},
	}}})
	if err != nil {
		return "", err
	}

	path := filepath.Join(dir, "keys.yaml")
	return path, os.WriteFile(path, text, 0o600)
}

// verify compares the policy with the server's debug log. It reports the first denied request, which a
// client might hide, and each allowed action that was not used.
func (g grant) verify(log string) (why []string) {
	used := map[string]bool{}
	for line := range strings.Lines(log) {
		var l struct {
			Code       string
			Action     string
			Permission string
			Principal  string
			Status     int
		}
		if json.Unmarshal([]byte(line), &l) != nil {
			continue
		}

		if l.Status == 403 && l.Code != "PurgeQueueInProgress" && l.Code != "RequestThrottled" && why == nil {
			why = append(why, "a request was refused: "+strings.TrimSpace(line))
		}

		if l.Principal == "arn:aws:iam::000000000000:user/client" {
			// A decision names only one of the permissions that it required.
			used[l.Action] = true
			_, permission, _ := strings.Cut(l.Permission, ":")
			used[permission] = true
		}
	}

	for action := range strings.FieldsSeq(g.actions) {
		_, name := splitAction(action)
		if !used[name] && !strings.HasSuffix(action, "?") {
			why = append(why, fmt.Sprintf("its policy allows %s, which it did not use", action))
		}
	}
	return why
}

// verify returns a problem unless the client's first step failed with this error. It also looks for the
// code in the server's log, because some clients drop it.
func (r *rejection) verify(said scriptReport, log string) []string {
	if len(said.steps) == 0 {
		return []string{"with keys it reported no step"}
	}
	if s := said.steps[0]; s.Outcome != failed || !strings.Contains(s.Reason+log, r.code) || !strings.Contains(s.Reason, r.text) {
		return []string{fmt.Sprintf("with keys %s %s with %q, want %s: %s", s.Name, s.Outcome, s.Reason, r.code, r.text)}
	}
	return nil
}
