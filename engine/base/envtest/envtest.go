// Package envtest hides the developer's own settings from tests, so that no credentials, profile or endpoint can
// lead a test to AWS or to a real server, and no proxy or umask changes its result.
package envtest

import (
	"os"
	"slices"
	"strings"
)

// overrides keep the AWS SDKs from reading ~/.aws and from asking EC2 for the machine's credentials.
var overrides = map[string]string{
	"AWS_CONFIG_FILE":             os.DevNull,
	"AWS_SHARED_CREDENTIALS_FILE": os.DevNull,
	"AWS_EC2_METADATA_DISABLED":   "true",
}

// Environ returns the environment for a child process, without the settings of AWS and Queues.
func Environ() []string {
	env := slices.DeleteFunc(os.Environ(), isSetting)
	for name, value := range overrides {
		env = append(env, name+"="+value)
	}
	return env
}

// Isolate removes the settings of AWS, Queues and HTTP proxies from this process, and calls [ResetUmask]. It is
// meant for TestMain. It keeps the variables QUEUES_TEST_*, which configure the tests themselves.
func Isolate() {
	ResetUmask()

	// Unsetenv and Setenv fail only for an invalid name or value.
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); isSetting(name) && !strings.HasPrefix(name, "QUEUES_TEST_") {
			_ = os.Unsetenv(name)
		}
	}

	for _, name := range []string{"HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"} {
		_ = os.Unsetenv(name)
		_ = os.Unsetenv(strings.ToLower(name))
	}

	for name, value := range overrides {
		_ = os.Setenv(name, value)
	}
}

// RealAWS returns the variables to append to [Environ] if a child process shall use the developer's AWS account.
// They leave out AWS_REGION, which the test chooses.
func RealAWS() []string {
	var env []string
	for name := range overrides {
		env = append(env, name+"=") // the SDK for Go treats an empty variable as unset
	}

	for _, variable := range os.Environ() {
		if strings.HasPrefix(variable, "AWS_") && !strings.HasPrefix(variable, "AWS_REGION=") {
			env = append(env, variable)
		}
	}
	return env
}

func isSetting(variable string) bool {
	return strings.HasPrefix(variable, "AWS_") || strings.HasPrefix(variable, "QUEUES_")
}
