package envtest_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"queues/engine/base/envtest"
)

// valueIn returns the value that a child process with this environment would see.
func valueIn(env []string, name string) string {
	for _, variable := range (&exec.Cmd{Env: env}).Environ() {
		if value, found := strings.CutPrefix(variable, name+"="); found {
			return value
		}
	}
	return ""
}

func TestHidesDevelopersSettings(t *testing.T) {
	for name, want := range map[string]struct {
		inChild      string
		withRealAWS  string
		afterIsolate string
	}{
		"AWS_PROFILE":                         {withRealAWS: "mine"},
		"AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": {withRealAWS: "mine"},
		"AWS_CONFIG_FILE":                     {inChild: os.DevNull, withRealAWS: "mine", afterIsolate: os.DevNull},
		"QUEUES_SERVER":                       {},
		"QUEUES_TEST_POSTGRES":                {afterIsolate: "mine"},
		"https_proxy":                         {inChild: "mine", withRealAWS: "mine"},
		"OTHER":                               {inChild: "mine", withRealAWS: "mine", afterIsolate: "mine"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, "mine")

			if got := valueIn(envtest.Environ(), name); got != want.inChild {
				t.Errorf("Environ() sets it to %q; want %q", got, want.inChild)
			}
			if got := valueIn(append(envtest.Environ(), envtest.RealAWS()...), name); got != want.withRealAWS {
				t.Errorf("Environ() and RealAWS() set it to %q; want %q", got, want.withRealAWS)
			}

			envtest.Isolate()
			if got := os.Getenv(name); got != want.afterIsolate {
				t.Errorf("Isolate() left it at %q; want %q", got, want.afterIsolate)
			}
		})
	}
}
