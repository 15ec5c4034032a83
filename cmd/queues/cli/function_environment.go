package cli

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/cmd/queues/dev/project/aws"
	"queues/compat/queuefile"
	"queues/engine/base/system"
	"queues/gateway/admin/apitypes"
	"queues/gateway/lambda"
)

// environment returns the environment of a process whose Runtime API is at address. The
// function's variables override Lambda's, except the address and the region.
func (f *function) environment(address string) []string {
	j := f.worker.joined
	// Without PYTHONUNBUFFERED, Python would hold back the function's output, because it goes to a pipe.
	defaults := append(lambda.DefaultEnvironment(f.worker.request.Name), "LAMBDA_TASK_ROOT="+f.program.Dir, "PYTHONUNBUFFERED=1")

	direct := cmp.Or(os.Getenv("no_proxy"), os.Getenv("NO_PROXY"))
	if direct != "*" {
		direct = strings.TrimPrefix(direct+",127.0.0.1", ",")
		if endpoint, err := url.Parse(j.Endpoint); err == nil && endpoint.Hostname() == "localhost" {
			direct += ",localhost"
		}
	}

	fixed := append(lambda.FixedEnvironment(address, j.Region), "NO_PROXY="+direct, "no_proxy="+direct, "PWD="+f.program.Dir)
	if f.program.IsQueueModule() {
		fixed = append(fixed, f.module.variable(j.Endpoint))
	}
	return slices.Concat(defaults, f.variables, fixed)
}

// The environment variables that set an AWS SDK's endpoints. A service's own variable takes precedence.
const (
	defaultEndpointVariable = "AWS_ENDPOINT_URL"
	sqsEndpointVariable     = "AWS_ENDPOINT_URL_SQS"
	snsEndpointVariable     = "AWS_ENDPOINT_URL_SNS"
)

// ignoreEndpointsVariable makes an AWS SDK call AWS despite the endpoint variables. We set it to "false"
// instead of removing it, because the user's profile can have the same setting.
const ignoreEndpointsVariable = "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"

// variableSet holds environment variables by name.
type variableSet map[string]string

// functionVariables returns the shell's environment, changed so that the function's SQS and SNS
// clients call the worker's server. If that server is "queues dev", the function is also kept away
// from other AWS services. declared is the entry in the configuration file, or nil for "queues run".
func functionVariables(ctx context.Context, w *worker, declared *queuefile.Program) ([]string, error) {
	var at apitypes.Server
	if err := w.api.getWithRetry(ctx, "/server", nil, &at); err != nil {
		return nil, err
	}
	endpoint := w.joined.Endpoint
	isDev := at.TestBench

	v := variableSet{}
	v.add(system.Environ())
	delete(v, tokenVariable) // it may allow more than the function needs
	if isDev {
		v.removeOtherEndpoints(w.log)
	}
	if declared != nil {
		v.addDeclared(declared.Environment, w.log)
	}
	v.setCredentials(ctx, &at, w.log) // after the declared variables, which may copy the user's credentials

	if isDev {
		v.redirectFromAWS(endpoint)
	}
	v[ignoreEndpointsVariable] = "false"
	for _, name := range []string{sqsEndpointVariable, snsEndpointVariable} {
		v[name] = cmp.Or(v[name], v[defaultEndpointVariable], endpoint)
		if !belongsToEndpoint(v[name]+"/", endpoint, w.api.IsLocal()) {
			w.log.say(terminal.Warn, "The function keeps your endpoint in %s, which differs from this server's (%s).", name, endpoint)
		}
	}

	var entries []string
	for name, value := range v {
		entries = append(entries, name+"="+value)
	}
	return entries, nil
}

// add sets variables from entries of the form NAME=value.
func (v variableSet) add(entries []string) {
	for _, entry := range entries {
		name, value, _ := strings.Cut(entry, "=")
		v[name] = value
	}
}

// removeOtherEndpoints removes the endpoints of all services except SQS and SNS.
func (v variableSet) removeOtherEndpoints(log *deliveryLog) {
	for _, name := range slices.Sorted(maps.Keys(v)) {
		if strings.HasPrefix(name, defaultEndpointVariable+"_") && name != sqsEndpointVariable && name != snsEndpointVariable {
			delete(v, name)
			log.say(terminal.Warn, `The function does not get your shell's %s. To reach that service, use "queues dev --forward".`, name)
		}
	}
}

// setCredentials sets dummy AWS credentials if the user has none, because a function on Lambda always has
// credentials. For "queues dev" they also replace the user's own, so that AWS rejects the calls of an old
// SDK that ignores the endpoint variables. If the server requires access keys, it changes nothing and only
// prints a hint about missing credentials.
func (v variableSet) setCredentials(ctx context.Context, at *apitypes.Server, log *deliveryLog) {
	replaces := at.TestBench && !at.Keys
	if !replaces && (v["AWS_ACCESS_KEY_ID"] != "" || aws.HasCredentials(ctx)) {
		return
	}
	if at.Keys {
		log.say(terminal.Dim, "The function has no AWS credentials. To let it call SQS, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.")
		return
	}

	if replaces {
		v.hideCredentials(at.Account)
	}
	log.say(terminal.Dim, "The function gets dummy AWS credentials, which only this server accepts.")
	v.add(dummyCredentials(at.Account))
}

// credentialVariable matches the variables, other than the standard three, in which an AWS SDK or the AWS
// CLI finds credentials or a source of credentials.
var credentialVariable = regexp.MustCompile(`(?i)^(AMAZON_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN)|BOTO_PATH|` +
	`AWS_((DEFAULT_)?PROFILE|(ACCESS|SECRET)_KEY|SECURITY_TOKEN|ROLE_ARN|WEB_IDENTITY_TOKEN_FILE|(CONTAINER|BEARER_TOKEN|CREDENTIAL)_.*))$`)

// hideCredentials removes the other ways in which an SDK could find the user's credentials: profiles, roles,
// the shared files and the instance metadata service.
func (v variableSet) hideCredentials(account string) {
	maps.DeleteFunc(v, func(name, _ string) bool { return credentialVariable.MatchString(name) })
	for _, name := range []string{"AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE", "AWS_CREDENTIAL_PROFILES_FILE", "BOTO_CONFIG"} {
		v[name] = os.DevNull
	}
	v["AWS_EC2_METADATA_DISABLED"] = "true"

	// Lambda reserves the standard names, so projects copy the keys to variables such as S3_SECRET_KEY.
	const minKeyLength = 16 // a shorter value, such as "test", is a placeholder
	for _, entry := range dummyCredentials(account) {
		standard, dummy, _ := strings.Cut(entry, "=")
		if key := os.Getenv(standard); len(key) >= minKeyLength {
			for name, value := range v {
				v[name] = strings.ReplaceAll(value, key, dummy)
			}
		}
	}
}

// addDeclared adds a Lambda function's environment variables from the configuration file to v. It first
// removes the inherited QUEUES_* settings, which may be secret, and the inherited AWS endpoints. It skips,
// with a warning, declared variables that would send SQS calls to another server.
func (v variableSet) addDeclared(declared map[string]string, log *deliveryLog) {
	maps.DeleteFunc(v, func(name, _ string) bool {
		return strings.HasPrefix(name, "QUEUES_") || strings.HasPrefix(name, defaultEndpointVariable)
	})
	maps.Copy(v, declared)
	for _, name := range []string{defaultEndpointVariable, sqsEndpointVariable, ignoreEndpointsVariable} {
		if _, inFile := declared[name]; inFile {
			delete(v, name)
			log.say(terminal.Warn, "The file's %s is replaced, so that the function calls this server.", name)
		}
	}
}

// awsQueueURL matches the start of a queue's URL on AWS, which is what a template's Ref gives.
var awsQueueURL = regexp.MustCompile(`https://(sqs\.[a-z0-9-]+|([a-z0-9-]+\.)?queue)\.amazonaws\.com(\.cn)?\b`)

// redirectFromAWS makes endpoint the default for all services. It also rewrites AWS queue URLs,
// because some SDKs send requests to the host of the queue URL.
func (v variableSet) redirectFromAWS(endpoint string) {
	for name, value := range v {
		v[name] = awsQueueURL.ReplaceAllLiteralString(value, endpoint)
	}
	v[defaultEndpointVariable] = endpoint
	v["_QUEUES_DEV_ENDPOINT"] = endpoint // makes our runtimes intercept the requests that ignore these variables
}

// dummyCredentials returns placeholder AWS credentials as NAME=VALUE entries. They work only on a server
// without access keys, where a 12-digit key ID selects that account. They include a session token so that
// the user's real token is not sent.
func dummyCredentials(account string) []string {
	return []string{"AWS_ACCESS_KEY_ID=" + account, "AWS_SECRET_ACCESS_KEY=test", "AWS_SESSION_TOKEN=test"}
}
