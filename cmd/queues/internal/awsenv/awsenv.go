// Package awsenv builds the environment variables that point AWS clients at a local server, and that keep those
// clients from finding the user's real AWS credentials. "queues env", the test helpers and functions all use it.
//
// An endpoint variable alone protects nothing, because some clients ignore it, and the SDK for JavaScript prefers
// the host of a queue's URL. Such a request still reaches AWS, so it must carry a key that AWS rejects.
package awsenv

import (
	"maps"
	"strings"

	"queues/engine/base/system"
	"queues/gateway/admin/apitypes"
)

// The variables that set an AWS SDK's endpoints. A service's own variable takes precedence.
const (
	DefaultEndpoint = "AWS_ENDPOINT_URL"
	SQSEndpoint     = "AWS_ENDPOINT_URL_SQS"
	SNSEndpoint     = "AWS_ENDPOINT_URL_SNS"
)

// IgnoreEndpoints makes an AWS SDK call AWS despite the endpoint variables. We set it to "false"
// instead of removing it, because the user's profile can have the same setting.
const IgnoreEndpoints = "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"

// Variables holds environment variables by name.
type Variables map[string]string

// Parse reads entries of the form NAME=VALUE. The last value of a name wins.
func Parse(entries []string) Variables {
	v := Variables{}
	for _, entry := range entries {
		name, value, _ := strings.Cut(entry, "=")
		v[name] = value
	}
	return v
}

// Current returns the variables of this process.
func Current() Variables { return Parse(system.Environ()) }

// Entries returns the variables as NAME=VALUE, in no particular order.
func (v Variables) Entries() []string {
	entries := make([]string, 0, len(v))
	for name, value := range v {
		entries = append(entries, name+"="+value)
	}
	return entries
}

// Changes returns what must change in the environment shell so that its AWS clients call the server, and find none
// of the user's credentials. An empty value means that the variable must be unset. The result has no secret from
// shell, so it is safe to print.
func Changes(shell Variables, server apitypes.Environment) Variables {
	hidden := maps.Clone(shell)
	hidden.HideCredentials(shell, server)

	// A variable with a copy of the user's key may hold other secrets too, so unset it instead of repeating it.
	changes := Variables{}
	for name, value := range shell {
		if hidden[name] != value {
			changes[name] = ""
		}
	}

	// Include the settings that shell already has, because the result may be applied to another environment.
	maps.Copy(changes, fixedSettings())
	maps.Copy(changes, keyFor(shell, server))

	changes[DefaultEndpoint] = server.Endpoint
	changes[SQSEndpoint] = server.Endpoint // earlier values of these two would override the default
	changes[SNSEndpoint] = server.Endpoint
	changes[IgnoreEndpoints] = "false"
	if server.Region != "" {
		changes["AWS_REGION"] = server.Region
		changes["AWS_DEFAULT_REGION"] = server.Region
	}
	return changes
}
