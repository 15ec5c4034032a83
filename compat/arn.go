package compat

import (
	"strings"

	"queues/engine"
)

// queueARN returns the Amazon Resource Name of a queue.
func queueARN(name engine.QueueName) string {
	return "arn:" + Partition(name.Region) + ":sqs:" + name.Region + ":" + name.Account + ":" + name.Name
}

// partitions maps region prefixes to the AWS partitions other than "aws". The prefixes
// do not overlap.
var partitions = []struct{ prefix, name string }{
	{"cn-", "aws-cn"},
	{"us-gov-", "aws-us-gov"},
	{"us-iso-", "aws-iso"},
	{"us-isob-", "aws-iso-b"},
	{"us-isof-", "aws-iso-f"},
	{"eu-isoe-", "aws-iso-e"},
	{"eusc-", "aws-eusc"},
}

// Partition returns the AWS partition of a region.
func Partition(region string) string {
	for _, p := range partitions {
		if strings.HasPrefix(region, p.prefix) {
			return p.name
		}
	}
	return "aws"
}

// arn holds the five fields that follow "arn:" in a resource name.
type arn struct{ Partition, Service, Region, Account, Resource string }

// parseARN splits an ARN and reports whether it is well formed.
func parseARN(s string) (arn, bool) {
	parts := strings.Split(s, ":")
	if len(parts) != 6 || parts[0] != "arn" {
		return arn{}, false
	}
	for _, part := range parts[1:] {
		if part == "" {
			return arn{}, false
		}
	}
	return arn{parts[1], parts[2], parts[3], parts[4], parts[5]}, true
}

// QueueNamed returns the queue name in an ARN, or false if it is not a valid queue ARN.
func QueueNamed(text string) (engine.QueueName, bool) {
	a, ok := parseARN(text)
	if !ok {
		return engine.QueueName{}, false
	}
	return a.queue()
}

// queue returns the queue name in a, or false if a is not a valid queue ARN.
func (a arn) queue() (engine.QueueName, bool) {
	name := engine.QueueName{Namespace: engine.Namespace{Account: a.Account, Region: a.Region}, Name: a.Resource}
	ok := a.Service == "sqs" && a.Partition == Partition(a.Region) && engine.IsAccount(a.Account) && possibleName(a.Resource)
	return name, ok
}

// QueueARN returns the ARN of a queue, for other APIs.
func QueueARN(name engine.QueueName) string { return queueARN(name) }
