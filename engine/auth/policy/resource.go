package policy

import (
	"fmt"
	"strings"

	"queues/engine/base/arn"
)

// Resource is the queue or topic that a request acts on. For [CreateQueue] it is the new
// queue; for [ListQueues] it is the caller's account and region, with an empty
// name. For [ServerActions] all is empty but the partition, so that a grant for one
// account's queues does not cover it.
type Resource struct {
	Service ServiceID
	// Partition is the region's AWS partition, usually "aws".
	Partition string
	Region    string
	Account   string
	Name      string
	// IsPattern is true if each * in Name stands for any characters. An Allow then applies if it covers all matching
	// names, and a Deny if it covers any.
	IsPattern bool
	// Owner, if not empty, replaces Account as the owning account. It is used for topic subscriptions.
	Owner string
	// Tags are the tags of the queue.
	Tags map[string]string
}

// ARN returns the resource's Amazon Resource Name.
func (r *Resource) ARN() string {
	return arn.ARN{
		Partition: r.Partition,
		Service:   r.Service.String(),
		Region:    r.Region,
		Account:   r.Account,
		Resource:  r.Name,
	}.String()
}

// resourcePattern is a compiled entry of a policy's Resource element.
type resourcePattern struct {
	services  serviceSet
	partition pattern
	region    pattern
	account   pattern
	name      pattern
}

// covers reports whether the pattern matches the request's resource. It compares the resource name first,
// because the name is the most likely part to differ. If that name is a pattern too, anyName says whether one common
// name is enough.
func (p *resourcePattern) covers(r *Request, anyName bool) bool {
	return p.coversName(r, anyName) && p.services.has(r.Resource.Service) &&
		match(p.region.text, r.Resource.Region) &&
		match(p.account.text, r.Resource.Account) && match(p.partition.text, r.Resource.Partition)
}

func (p *resourcePattern) coversName(r *Request, anyName bool) bool {
	if !r.Resource.IsPattern {
		return p.name.matches(r, r.Resource.Name)
	}
	text, ok := p.name.expand(r)
	return ok && matchNames(text, r.Resource.Name, anyName)
}

// anyValue widens a pattern so that it matches whatever its variables are. It also replaces each ?, which is
// allowed between two * only in short patterns.
var anyValue = strings.NewReplacer(variable, anyText, anyOne, anyText)

// coversWithSomeValues reports whether the pattern might match the request's resource if its variables had other values.
func (p *resourcePattern) coversWithSomeValues(r *Request) bool {
	widened := *p
	widened.name = pattern{text: anyValue.Replace(p.name.text)}
	return widened.covers(r, true)
}

// parseResource compiles an entry of a Resource element. It returns false if the entry can never match a
// queue or topic. Only the last part of the ARN may contain variables.
//
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_resource.html
func parseResource(text string, s syntax) (resourcePattern, bool, error) {
	parts, err := parseARNPattern(text, s)
	if err != nil {
		return resourcePattern{}, false, err
	}
	if parts == nil {
		return resourcePattern{}, false, nil
	}

	for _, part := range parts[:5] {
		if part.variables != nil {
			return resourcePattern{}, false, fmt.Errorf("the resource %q has a variable before its last part", text)
		}
	}

	p := resourcePattern{
		partition: parts[1],
		services:  servicesLike(parts[2]),
		region:    parts[3],
		account:   parts[4],
		name:      parts[5],
	}
	possible := match(parts[0].text, "arn") && p.services != 0
	return p, possible, nil
}

// parseARNPattern splits an ARN into six patterns. The last keeps its colons. A short
// ARN that ends with "*" is padded with "*". Any other short ARN matches
// nothing and yields nil.
func parseARNPattern(text string, s syntax) ([]pattern, error) {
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

// asName writes a pattern's wildcards as ordinary characters, which gives a text that the pattern matches.
var asName = strings.NewReplacer(anyText, "*", anyOne, "?")

// ExampleNames returns a name that matches each resource in the Allow statements of the request's identity policies,
// for the request's service. A name may contain * and ?. Only [Decide] can say what is allowed for it.
func ExampleNames(r *Request) (names []string) {
	for _, p := range r.Identity {
		for i := range p.statements {
			s := &p.statements[i]
			if s.Deny || s.exceptResources {
				continue
			}

			r.comparedBytes = 0
			for _, resource := range s.resources {
				if text, ok := resource.name.expand(r); ok && resource.services.has(r.Resource.Service) {
					names = append(names, asName.Replace(text))
				}
			}
		}
	}
	return names
}

// AllowsOutside returns the account and region of the first resource in an Allow statement that is outside
// the given account and region, as a phrase. It returns "" if there is none.
func (p *Policy) AllowsOutside(account, region string) string {
	for i := range p.statements {
		s := &p.statements[i]
		if s.Deny || s.exceptResources {
			continue
		}
		for _, resource := range s.resources {
			if !match(resource.account.text, account) || !match(resource.region.text, region) {
				return asName.Replace("account " + resource.account.text + ", region " + resource.region.text)
			}
		}
	}
	return ""
}
