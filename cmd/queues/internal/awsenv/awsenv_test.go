package awsenv

import (
	"os"
	"testing"

	"queues/gateway/admin/apitypes"
)

func TestSettingsThatDefeatTheVariablesAreReplaced(t *testing.T) {
	shell := Variables{"AWS_USE_FIPS_ENDPOINT": "true", "AWS_USE_DUALSTACK_ENDPOINT": "true"}
	server := apitypes.Environment{Endpoint: "http://127.0.0.1:9324"}
	function := Parse(shell.Entries())
	function.HideCredentials(shell, server)

	want := Variables{"AWS_SDK_LOAD_CONFIG": "1", "AWS_USE_FIPS_ENDPOINT": "false", "AWS_USE_DUALSTACK_ENDPOINT": "false"}
	for call, got := range map[string]Variables{
		"Changes":         Changes(shell, server),
		"Overlay":         Overlay(shell, server),
		"HideCredentials": function,
	} {
		for name, value := range want {
			if got[name] != value {
				t.Errorf("%s gives %s=%q, want %q", call, name, got[name], value)
			}
		}
	}
}

func TestWindowsGetsARegularFileThatIsEmptiedAgain(t *testing.T) {
	home := t.TempDir()
	for _, name := range []string{"HOME", "XDG_CACHE_HOME", "LocalAppData"} {
		t.Setenv(name, home)
	}
	if err := os.WriteFile(emptyFile("windows"), []byte("[default]\naws_access_key_id = AKIAREAL\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	path := emptyFile("windows")

	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if !info.Mode().IsRegular() || info.Size() != 0 {
		t.Errorf("emptyFile(windows) = %s with mode %v and %d bytes, want an empty regular file", path, info.Mode(), info.Size())
	}
}
