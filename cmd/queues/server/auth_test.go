package server

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"

	"queues/cmd/queues/internal/servertest"
)

// exposedListener returns a listener on loopback that reports the address 0.0.0.0. Really listening there would
// expose the test's server, and make a firewall ask the developer for permission.
func exposedListener(t *testing.T) net.Listener {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })

	return portAt{Listener: listener, address: strings.Replace(listener.Addr().String(), "127.0.0.1", "0.0.0.0", 1)}
}

// An address that others can reach needs access keys, and each protection that is
// off there has a warning.
func TestReachableWithKeys(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Listen = "0.0.0.0:0"
	c.Admin = "0.0.0.0:0"
	if err := c.Validate(); err == nil {
		t.Error("Validate() = nil for 0.0.0.0 without access keys, want an error")
	}

	c.Insecure = true
	c.Listener = exposedListener(t)
	c.AdminListener = exposedListener(t)
	open := run(t, c)
	open.AwaitOutput(t, "anyone who can reach the server has full access")
	open.AwaitOutput(t, "whoever reaches the admin port may read and change every queue")
	open.AwaitOutput(t, "any credentials are accepted")

	// Others can reach loopback through a proxy.
	c = onFreePorts(t)
	c.TrustedProxies = []string{"127.0.0.1"}
	run(t, c).AwaitOutput(t, "anyone who can reach the server has full access")

	c = onFreePorts(t)
	c.Listen = "0.0.0.0:0"
	c.Admin = "0.0.0.0:0"
	c.Listener = exposedListener(t)
	c.AdminListener = exposedListener(t)
	c.Keys, _, _ = servertest.CreateKeys(t)
	guarded := run(t, c)
	guarded.AwaitOutput(t, "the connections are not encrypted")
	guarded.AwaitOutput(t, "controlled by access keys")
	if log := guarded.Output.String(); strings.Contains(log, "there are no access keys") || strings.Contains(log, "no key belongs") {
		t.Errorf("the log is\n%s\nwant no warning about missing access keys", log)
	}

	page, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+guarded.Addr()+"/", nil)
	if err != nil {
		t.Fatal(err)
	}
	page.Header.Set("Accept", "text/html")
	resp, err := guarded.Client.Do(page)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if text, err := io.ReadAll(resp.Body); err != nil || !strings.Contains(string(text), "The credentials are an access key of this server.") {
		t.Errorf("GET / from a browser returned %s %s, %v; want a page that asks for an access key", resp.Status, text, err)
	}

	if status, body := guarded.Call(t, "ListQueues", "{}"); status != http.StatusForbidden || !strings.Contains(body, "AccessDeniedException") {
		t.Errorf("unsigned ListQueues returned %d %s, want 403 AccessDeniedException", status, body)
	}
}

func TestKeysOfAnotherAccountCauseAWarning(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Keys, _, _ = servertest.CreateKeys(t)
	c.Account = "123456789012"
	run(t, c).AwaitOutput(t, "no key belongs to the server's account")
}

// A file that is emptied later lets nobody in.
func TestEmptyKeysFileStillRequiresAccessKeys(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Keys, _, _ = servertest.CreateKeys(t)
	r := run(t, c)
	if err := os.WriteFile(c.Keys, []byte("principals:\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r.AwaitOutput(t, "principals=0")
	if status, body := r.Call(t, "ListQueues", "{}"); status != http.StatusForbidden {
		t.Errorf("unsigned ListQueues returned %d %s, want 403", status, body)
	}
}

// SIGHUP reads the keys again, or says that there are none.
func TestSIGHUPReloadsKeys(t *testing.T) {
	t.Parallel()
	for name, guarded := range map[string]bool{"Keys": true, "NoKeys": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := onFreePorts(t)
			want := "no files to reload"
			if guarded {
				c.Keys, _, _ = servertest.CreateKeys(t)
				want = "loaded the keys"
			}
			r := run(t, c)
			r.log.Info("before")
			r.AwaitOutput(t, "msg=before")
			before := strings.Count(r.Output.String(), want)

			hangups := make(chan os.Signal, 1)
			hangups <- syscall.SIGHUP
			close(hangups)
			r.reloadOn(hangups)
			r.log.Info("after")
			r.AwaitOutput(t, "msg=after")

			if got := strings.Count(r.Output.String(), want); got != before+1 {
				t.Errorf("%d lines say %q, want %d", got, want, before+1)
			}
		})
	}
}

// An operator's token opens the admin port under any host name.
func TestTokens(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	var operator, other string
	c.Keys, operator, other = servertest.CreateKeys(t)
	r := run(t, c)

	for name, test := range map[string]struct {
		path      string
		token     string
		forwarded string
		status    int
	}{
		"Operator":       {"/metrics", operator, "", 200},
		"OperatorAfar":   {"/metrics", operator, "10.1.1.1", 200},
		"NoOperator":     {"/metrics", other, "", 403},
		"UnknownToken":   {"/metrics", operator[:len(operator)-1] + "!", "", 401},
		"OtherName":      {"/metrics", "", "", 403},
		"Health":         {"/health/ready", "", "10.1.1.1", 200},
		"HealthNoMatter": {"/health/ready", "nonsense", "", 200},
	} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+r.AdminAddr()+test.path, nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Host = "queues.example"
		if test.token != "" {
			req.Header.Set("Authorization", "Bearer "+test.token)
		}
		if test.forwarded != "" {
			req.Header.Set("X-Forwarded-For", test.forwarded)
		}

		resp, err := r.Client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != test.status {
			t.Errorf("%s: GET %s returned %d, want %d", name, test.path, resp.StatusCode, test.status)
		}
	}

	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+r.AdminAddr()+"/metrics", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("X-Forwarded-For", "10.1.1.1")
	resp, err := r.Client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var body struct{ Error struct{ Message string } }
	if err := json.NewDecoder(resp.Body).Decode(&body); err != nil {
		t.Errorf("decoding the response to GET /metrics: %v", err)
	}

	if resp.StatusCode != 401 {
		t.Errorf("GET /metrics through a proxy without a token returned %s, want 401", resp.Status)
	}
	if got := resp.Header.Get("WWW-Authenticate"); got != "Bearer" {
		t.Errorf("GET /metrics: WWW-Authenticate = %q, want Bearer", got)
	}
	if want := "queues key create --token"; !strings.Contains(body.Error.Message, want) {
		t.Errorf("GET /metrics returned the message %q, want it to contain %q", body.Error.Message, want)
	}
}

// A key in the environment guards the server as a file does.
func TestKeyInEnvironment(t *testing.T) {
	t.Setenv("QUEUES_ACCESS_KEY_ID", "AKIAENVIRONMENT")
	t.Setenv("QUEUES_SECRET_ACCESS_KEY", "a-secret-of-the-environment")
	c := onFreePorts(t)
	c.KeyInEnvironment = true
	r := run(t, c)
	if status, body := r.Call(t, "ListQueues", "{}"); status != http.StatusForbidden {
		t.Errorf("unsigned ListQueues returned %d %s, want 403", status, body)
	}
}
