// Package arn builds and parses Amazon Resource Names.
//
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference-arns.html
package arn

import "strings"

// ARN is arn:PARTITION:SERVICE:REGION:ACCOUNT:RESOURCE. Any part may be empty, and only
// Resource may contain colons.
type ARN struct {
	Partition string
	Service   string
	Region    string
	Account   string
	Resource  string
}

// New returns the ARN of a resource, in the partition of its region. Without a region,
// as in IAM, that is "aws".
func New(service, region, account, resource string) ARN {
	return ARN{
		Partition: Partition(region),
		Service:   service,
		Region:    region,
		Account:   account,
		Resource:  resource,
	}
}

// Root returns the ARN of an account's root user.
func Root(account string) ARN { return New("iam", "", account, "root") }

// User returns the ARN of an IAM user.
func User(account, name string) ARN { return New("iam", "", account, "user/"+name) }

// Parse splits an ARN into its parts without checking them, and allocates nothing. It
// returns false if the text does not begin with "arn:" or has too few parts.
func Parse(text string) (ARN, bool) {
	rest, ok := strings.CutPrefix(text, "arn:")
	if !ok || strings.Count(rest, ":") < 4 {
		return ARN{}, false
	}
	var a ARN
	a.Partition, rest, _ = strings.Cut(rest, ":")
	a.Service, rest, _ = strings.Cut(rest, ":")
	a.Region, rest, _ = strings.Cut(rest, ":")
	a.Account, a.Resource, _ = strings.Cut(rest, ":")
	return a, true
}

// ParseSimple is [Parse] for the ARNs of queues, principals and keys. It also returns
// false if the resource contains a colon.
func ParseSimple(text string) (ARN, bool) {
	a, ok := Parse(text)
	if !ok || strings.Contains(a.Resource, ":") {
		return ARN{}, false
	}
	return a, true
}

// String returns the ARN as text.
func (a ARN) String() string {
	return "arn:" + a.Partition + ":" + a.Service + ":" + a.Region + ":" + a.Account + ":" + a.Resource
}

// partitions maps region prefixes to the AWS partitions other than "aws". The prefixes
// do not overlap.
var partitions = []struct {
	prefix string
	name   string
}{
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
