package awsenv

import (
	"cmp"
	"maps"
	"regexp"
	"runtime"
	"strings"

	"queues/gateway/admin/apitypes"
)

// The standard variables of an access key.
const (
	KeyID        = "AWS_ACCESS_KEY_ID"
	secretKey    = "AWS_SECRET_ACCESS_KEY"
	sessionToken = "AWS_SESSION_TOKEN"
)

const configFile = "AWS_CONFIG_FILE"

// ProfileVariables select a profile. The SDK for JavaScript prefers that profile to the variables of an access key.
var ProfileVariables = []string{"AWS_DEFAULT_PROFILE", "AWS_PROFILE"}

// sourceVariable matches the variables, other than the standard three, in which an AWS SDK or the AWS
// CLI finds credentials or a source of credentials.
var sourceVariable = regexp.MustCompile(`(?i)^(AMAZON_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN)|BOTO_PATH|` +
	`AWS_((DEFAULT_)?PROFILE|(ACCESS|SECRET)_KEY|SECURITY_TOKEN|ROLE_ARN|WEB_IDENTITY_TOKEN_FILE|(CONTAINER|BEARER_TOKEN|CREDENTIAL)_.*))$`)

// fixedSettings turns off the sources that clients use even if no variable names them: the files in the home
// directory, and the instance metadata service. It also turns off the variants of AWS's endpoints.
func fixedSettings() Variables {
	empty := emptyFile(runtime.GOOS)
	return Variables{
		configFile:                     empty,
		"AWS_SHARED_CREDENTIALS_FILE":  empty,
		"AWS_CREDENTIAL_PROFILES_FILE": empty,
		"BOTO_CONFIG":                  empty,
		"AWS_EC2_METADATA_DISABLED":    "true",

		// Without this variable, version 2 of the SDK for JavaScript ignores the paths above.
		"AWS_SDK_LOAD_CONFIG": "1",

		// The SDKs refuse to combine these settings with a custom endpoint.
		"AWS_USE_FIPS_ENDPOINT":      "false",
		"AWS_USE_DUALSTACK_ENDPOINT": "false",
	}
}

// DummyKey returns a placeholder for an access key. It works only on a server without access keys, where a 12-digit
// key ID selects that account. It includes a session token, as the credentials of a function on Lambda do.
func DummyKey(account string) Variables {
	return Variables{KeyID: cmp.Or(account, "test"), secretKey: "test", sessionToken: "test"}
}

// HasKeyOf reports whether the server has confirmed that the access key in v is one of its own.
func (v Variables) HasKeyOf(server apitypes.Environment) bool {
	return server.OwnKey != "" && v[KeyID] == server.OwnKey
}

// HideCredentials removes every way in which a client with the environment v could find the user's credentials:
// keys, profiles, roles, the shared files and the instance metadata service. shell is the user's own environment.
func (v Variables) HideCredentials(shell Variables, server apitypes.Environment) {
	maps.DeleteFunc(v, func(name, _ string) bool { return sourceVariable.MatchString(name) })
	v.ReplaceKey(shell, server)
	maps.Copy(v, fixedSettings())
}

// ReplaceKey replaces the access key in v with a dummy key, unless that key is the server's own. It does the same
// for copies of the key in shell, which is the user's own environment.
func (v Variables) ReplaceKey(shell Variables, server apitypes.Environment) {
	key := keyFor(v, server)
	if !shell.HasKeyOf(server) {
		v.replaceCopies(shell, DummyKey(server.Account))
	}

	for name, value := range key {
		v[name] = value
		if value == "" {
			delete(v, name)
		}
	}
}

// replaceCopies replaces the parts of the access key in shell wherever they occur in v. Lambda reserves the standard
// names, so projects copy the key to variables such as S3_SECRET_KEY.
func (v Variables) replaceCopies(shell, dummy Variables) {
	const minKeyLength = 16 // a shorter value, such as "test", is a placeholder
	for standard, replacement := range dummy {
		if part := shell[standard]; len(part) >= minKeyLength {
			for name, value := range v {
				v[name] = strings.ReplaceAll(value, part, replacement)
			}
		}
	}
}

// keyFor returns the changes to the standard variables of the access key in v. An empty value means unset.
func keyFor(v Variables, server apitypes.Environment) Variables {
	key := Variables{}
	if !v.HasKeyOf(server) {
		key = DummyKey(server.Account)
	}

	// A server with access keys rejects a permanent key that comes with a session token, also if the user
	// exports that key later.
	keepsToken := v.HasKeyOf(server) && server.NeedsSessionToken
	if server.Keys && !keepsToken {
		key[sessionToken] = ""
	}
	return key
}
