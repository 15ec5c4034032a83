package policy

import (
	"fmt"
	"strings"
)

// Resource is the queue that a request acts on. For [CreateQueue] it is the new
// queue; for [ListQueues] it is the caller's account and region, with an empty
// name. For [Operate] all is empty but the partition, so that a grant for one
// account's queues does not cover it.
type Resource struct {
	// Partition is the part of AWS that the region belongs to, mostly "aws".
	Partition string
	Region    string
	Account   string
	Name      string
	// Tags are the tags of the queue.
	Tags map[string]string
}

// ARN returns the resource's name as policies have it.
func (r *Resource) ARN() string {
	return "arn:" + r.Partition + ":sqs:" + r.Region + ":" + r.Account + ":" + r.Name
}

// resourcePattern is a resource of a policy that may be a queue.
type resourcePattern struct{ partition, region, account, name pattern }

// covers reports whether the pattern matches the request's resource. The name
// tells most queues apart, so it comes first.
func (p *resourcePattern) covers(r *Request) bool {
	return p.name.matches(r, r.Resource.Name) && match(p.region.text, r.Resource.Region) &&
		match(p.account.text, r.Resource.Account) && match(p.partition.text, r.Resource.Partition)
}

// parseResource reads a resource of a policy. False means that it cannot match
// a queue. Only the last part may have variables.
func parseResource(text string, s syntax) (resourcePattern, bool, error) {
	arn, err := parseARN(text, s)
	if err != nil || arn == nil {
		return resourcePattern{}, false, err
	}
	for _, part := range arn[:5] {
		if part.variables != nil {
			return resourcePattern{}, false, fmt.Errorf("the resource %q has a variable before its last part", text)
		}
	}
	possible := match(arn[0].text, "arn") && match(arn[2].text, "sqs")
	return resourcePattern{arn[1], arn[3], arn[4], arn[5]}, possible, nil
}

// parseARN splits an ARN into six patterns. The last keeps its colons. A short
// ARN that ends with "*" is padded with "*". Any other short ARN matches
// nothing and yields nil.
func parseARN(text string, s syntax) ([]pattern, error) {
	parts := make([]pattern, 0, 6)
	for rest, more := text, true; more; {
		part := rest
		if len(parts) < 5 {
			part, rest, more = cutAtColon(rest, s)
		} else {
			more = false
		}
		p, err := parsePattern(part, s)
		if err != nil {
			return nil, err
		}
		parts = append(parts, p)
	}
	if len(parts) < 6 && !strings.HasSuffix(parts[len(parts)-1].text, anyText) {
		return nil, nil
	}
	for len(parts) < 6 {
		parts = append(parts, pattern{text: anyText})
	}
	return parts, nil
}

// cutAtColon cuts at the first colon outside a variable.
func cutAtColon(text string, s syntax) (before, after string, found bool) {
	for i := 0; i < len(text); i++ {
		if s&variables != 0 && strings.HasPrefix(text[i:], "${") {
			if n := strings.IndexByte(text[i:], '}'); n > 0 {
				i += n
			}
		} else if text[i] == ':' {
			return text[:i], text[i+1:], true
		}
	}
	return text, "", false
}
