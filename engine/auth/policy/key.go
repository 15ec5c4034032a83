package policy

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Values supplies the condition keys that cannot be derived from the caller or the action:
//   - aws:SourceIp, aws:SecureTransport, aws:UserAgent and aws:Referer;
//   - aws:TokenIssueTime, for temporary credentials;
//   - aws:MultiFactorAuthPresent and aws:MultiFactorAuthAge, in a simulated request;
//   - aws:SourceArn and aws:SourceAccount, for services. They must never come from a header;
//   - sns:Protocol and sns:Endpoint, for Subscribe.
type Values interface {
	// Value returns the value of a key, spelled as above. False means that the
	// request has none.
	Value(key string) (string, bool)
}

// key is a condition key.
type key struct {
	name  string // as in keys
	tag   string // what follows the name, if the key is about a tag
	trait trait
	// list is true if the key has several values.
	list bool
}

// trait classifies the condition keys that need special handling.
type trait uint8

const (
	plain       trait = iota
	caller            // identifies the caller or its origin, so it can restrict a public statement
	tagged            // is a prefix that a tag name follows
	ofAccount         // has a value only in an account's [Facts]
	ofPrincipal       // has a value only in a principal's facts
	absent            // never has a value
)

// The keys about multi-factor authentication (MFA).
const (
	MFAPresentKey = "aws:MultiFactorAuthPresent"
	MFAAgeKey     = "aws:MultiFactorAuthAge"
)

func (k key) isAboutMFA() bool { return k.name == MFAPresentKey || k.name == MFAAgeKey }

// keys are the condition keys that apply to SQS and SNS.
//
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-keys.html
var keys = []key{
	{name: "aws:CalledViaAWSMCP"}, // never has a value, because AWS's MCP servers do not call this server
	{name: "aws:CurrentTime"},
	{name: "aws:EpochTime"},
	{name: "aws:PrincipalAccount", trait: caller},
	{name: "aws:PrincipalArn", trait: caller},
	{name: "aws:PrincipalIsAWSService"},
	{name: "aws:PrincipalServiceName", trait: caller},
	{name: "aws:PrincipalServiceNamesList", trait: caller, list: true},
	{name: "aws:PrincipalTag/", trait: tagged},
	{name: "aws:PrincipalType"},
	{name: "aws:Referer"},
	{name: "aws:RequestTag/", trait: tagged},
	{name: "aws:RequestedRegion"},
	{name: "aws:ResourceAccount"},
	{name: "aws:ResourceTag/", trait: tagged},
	{name: "aws:SecureTransport"},
	{name: "aws:SourceAccount", trait: caller},
	{name: "aws:SourceArn", trait: caller},
	{name: "aws:SourceIp", trait: caller},
	{name: "aws:SourceOwner", trait: caller},
	{name: "aws:TagKeys", list: true},
	{name: "aws:TokenIssueTime"},
	{name: "aws:UserAgent"},
	{name: "aws:ViaAWSMCPService"},
	{name: "aws:ViaAWSService"},
	{name: "aws:userid", trait: caller},
	{name: "aws:username", trait: caller},
	{name: "sns:Endpoint"},
	{name: "sns:Protocol"},

	// The paths are lists on AWS, but an account has only one path.
	{name: "aws:PrincipalOrgID", trait: ofAccount},
	{name: "aws:PrincipalOrgPaths", trait: ofAccount},
	{name: "aws:ResourceOrgID", trait: ofAccount},
	{name: "aws:ResourceOrgPaths", trait: ofAccount},
	{name: "aws:SourceOrgID", trait: ofAccount},
	{name: "aws:SourceOrgPaths", trait: ofAccount},

	{name: "aws:AssumedRoot", trait: ofPrincipal},
	{name: "aws:CalledVia", trait: ofPrincipal},
	{name: "aws:CalledViaFirst", trait: ofPrincipal},
	{name: "aws:CalledViaLast", trait: ofPrincipal},
	{name: "aws:ChatbotSourceArn", trait: ofPrincipal},
	{name: "aws:Ec2InstanceSourcePrivateIPv4", trait: ofPrincipal},
	{name: "aws:Ec2InstanceSourceVpc", trait: ofPrincipal},
	{name: "aws:FederatedProvider", trait: ofPrincipal},
	{name: MFAAgeKey, trait: ofPrincipal},
	{name: MFAPresentKey, trait: ofPrincipal},
	{name: "aws:SignInSessionArn", trait: ofPrincipal},
	{name: "aws:SourceIdentity", trait: ofPrincipal},
	{name: "aws:SourceVpc", trait: ofPrincipal},
	{name: "aws:SourceVpcArn", trait: ofPrincipal},
	{name: "aws:SourceVpce", trait: ofPrincipal},
	{name: "aws:VpcSourceIp", trait: ofPrincipal},
	{name: "aws:VpceAccount", trait: ofPrincipal},
	{name: "aws:VpceOrgID", trait: ofPrincipal},
	{name: "aws:VpceOrgPaths", trait: ofPrincipal},

	// These keys describe a role session. Despite their prefixes, they apply to requests to any service.
	{name: "codebuild:BuildArn", trait: ofPrincipal},
	{name: "codebuild:ProjectArn", trait: ofPrincipal},
	{name: "ec2:RoleDelivery", trait: ofPrincipal},
	{name: "ec2:SourceInstanceArn", trait: ofPrincipal},
	{name: "glue:CredentialIssuingService", trait: ofPrincipal},
	{name: "glue:RoleAssumedBy", trait: ofPrincipal},
	{name: "identitystore:UserId", trait: ofPrincipal},
	{name: "lambda:SourceFunctionArn", trait: ofPrincipal},
	{name: "ssm:SourceInstanceArn", trait: ofPrincipal},
}

// unsupportedKeyError is the name of a condition key that is not in keys.
type unsupportedKeyError string

func (e unsupportedKeyError) Error() string {
	return fmt.Sprintf("%q is not a condition key that applies to queues", string(e))
}

// findKey returns the condition key with the given name, ignoring case, or an error if the key is unknown.
// In a resource policy, aws:ResourceTag keys never have a value.
func findKey(name string, s syntax) (key, error) {
	for _, k := range keys {
		if k.trait != tagged && strings.EqualFold(name, k.name) {
			return k, nil
		}

		n := len(k.name)
		if k.trait == tagged && len(name) > n && strings.EqualFold(name[:n], k.name) {
			k.tag = name[n:]
			if s&resourcePolicy != 0 && k.name == "aws:ResourceTag/" {
				k.trait = absent
			}
			return k, nil
		}
	}
	return key{}, unsupportedKeyError(name)
}

// value returns the value of a single-valued condition key, and reports whether the request has that key.
func (r *Request) value(k key) (string, bool) {
	who := &r.Principal
	if len(who.Facts) > 0 {
		if value, ok := findTag(who.Facts, k.name+k.tag); ok {
			return value, value != ""
		}
	}
	if k.isAboutMFA() {
		return r.supplied(k.name)
	}
	if k.needsFact() {
		return r.fact(k)
	}

	if r.missed != nil && who.Kind != Service && slices.Contains(changedKeys, k.name) {
		*r.missed = MissingKey{Name: k.name}
	}

	switch k.name {
	case "aws:CurrentTime":
		return r.Time.UTC().Format(time.RFC3339), true
	case "aws:EpochTime":
		return strconv.FormatInt(r.Time.Unix(), 10), true
	case "aws:PrincipalAccount":
		return who.Account, who.Account != ""
	case "aws:PrincipalArn":
		if who.Kind == Session {
			return who.Role, true
		}
		return who.ARN, who.ARN != ""
	case "aws:PrincipalIsAWSService":
		return strconv.FormatBool(who.Kind == Service), true
	case "aws:PrincipalServiceName":
		return who.Name, who.Kind == Service
	case "aws:PrincipalType":
		return principalTypes[who.Kind], who.Kind != Service
	case "aws:userid":
		return who.ID, who.ID != ""
	case "aws:username":
		return who.Name, who.Kind == User
	case "aws:RequestTag/":
		return findTag(r.Tags, k.tag)
	case "aws:RequestedRegion":
		return r.Resource.Region, true
	case "aws:ResourceAccount":
		return r.Resource.Account, true
	case "aws:ResourceTag/":
		return findTag(r.Resource.Tags, k.tag)
	case "aws:SourceOwner":
		// It is the deprecated name of aws:SourceAccount. As on AWS, a user's request never has it.
		if who.Kind != Service {
			return "", false
		}
		return r.supplied("aws:SourceAccount")
	case "aws:ViaAWSService", "aws:ViaAWSMCPService":
		return "false", true
	}
	return r.supplied(k.name)
}

// supplied returns the value of a key in r.Values, which may be nil.
func (r *Request) supplied(name string) (string, bool) {
	if r.Values == nil {
		return "", false
	}
	return r.Values.Value(name)
}

// listValues returns the values of a condition key that has several.
func (r *Request) listValues(k key) []string {
	switch {
	case k.name == "aws:PrincipalServiceNamesList":
		return r.serviceNames()
	case r.TagKeys != nil:
		return r.TagKeys
	}
	return slices.Collect(maps.Keys(r.Tags))
}

// principalTypes are the values of aws:PrincipalType.
var principalTypes = [...]string{
	Root:      "Account",
	User:      "User",
	Session:   "AssumedRole",
	Federated: "FederatedUser",
	Service:   "",
}

// findTag finds a tag by name, ignoring case. Among several matches it prefers
// the exact spelling, then the first in sort order.
func findTag(tags map[string]string, name string) (string, bool) {
	if v, ok := tags[name]; ok {
		return v, true
	}

	first := ""
	found := false
	for k := range tags {
		if strings.EqualFold(k, name) && (!found || k < first) {
			first = k
			found = true
		}
	}
	return tags[first], found
}
