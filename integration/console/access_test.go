//go:build external

package console

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"queues/engine/auth/keyring"
)

// startWithKeys starts a server with access keys and some messages. It returns the path of the keys file, and a
// token for each list of allowed actions.
func startWithKeys(t *testing.T, actions ...string) (s *process, keys string, tokens []keyring.Issued) {
	t.Helper()
	s = start(t, t.TempDir())
	s.deadLetter("jobs", `{"card":"top-secret","n":1}`, `{"card":"top-secret","n":2}`, `{"card":"top-secret","n":3}`)
	s.send("jobs", `{"card":"top-secret"}`)
	keys = filepath.Join(t.TempDir(), "keys.yaml")
	policy := filepath.Join(t.TempDir(), "policy.yaml")
	for i, list := range actions {
		check(t, os.WriteFile(policy, []byte(`{Version: "2012-10-17", Statement: [{Effect: Allow, Resource: "*", Action: [`+list+`]}]}`), 0o600))
		token, err := keyring.Issue(keys, keyring.Request{Account: "000000000000", Name: fmt.Sprint("user", i), Token: true, PolicyFile: policy, Now: time.Now()})
		check(t, err)
		tokens = append(tokens, token)
	}
	s.restart("--keys=" + keys)
	return s, keys, tokens
}

const allActions = `"sqs:*", "queue:Peek", "queue:Edit", "queue:Operate"`

func (p *page) signIn(token keyring.Issued) {
	p.t.Helper()
	p.fill("textbox", "Token", token.Secret.Reveal())
	eval[any](p, `() => { window.before = true }`)
	p.click("button", "Sign in")
	p.waitUntil("the reloaded page", `() => !window.before`)
	p.has("button", "Sign out")
}

func TestReadOnly(t *testing.T) {
	const view = `"sqs:ListQueues", "sqs:GetQueueAttributes"`
	s, _, tokens := startWithKeys(t, view, allActions, view+`, "queue:Peek"`)
	p := open(t, s.console, "/")
	p.see("Sign in with a token") // even on the server's machine
	p.signIn(tokens[2])
	message := "/q/jobs/m/" + eval[string](p, `async () => (await (await fetch('/api/queues/jobs/messages')).json()).messages[0].sequence`)
	const changes = "Send.*|Create queue|Purge|Pause|Edit.*|Delete.*|Redrive.*|Select.*|Retain for.*"
	look := func(body string, values bool) {
		for path, text := range map[string]string{"/": "jobs", "/topology": "jobs-dlq", "/q/jobs": body, "/q/jobs-dlq": "Received .*" + body, message: body + ".*Timeline"} {
			p.visit(path)
			p.see("Limited access", text)
			if _, err := p.findElement("button", changes); !errors.Is(err, errAbsent) {
				t.Errorf("%s: looking for a button that makes a change returned %v, want errAbsent", path, err)
			}
			if !values && eval[bool](p, `() => document.body.outerHTML.includes('top-secret')`) {
				t.Errorf("%s shows the value top-secret, want it hidden", path)
			}
		}
		if got := p.fetch("POST", "/api/queues/jobs/purge", `{"confirm":"jobs"}`); got != 403 {
			t.Errorf("a purge: got %d, want 403", got)
		}
	}

	look("top-secret", true)
	p.click("button", "Limited access")
	p.audit()
	p.signIn(tokens[0])
	look("bytes.*card", false)
	p.visit(message)
	p.see("You need the queue:Peek permission to view values")
	p.audit()

	p.click("button", "Limited access")
	p.signIn(tokens[1])
	p.has("button", changes)
	p.click("button", "Delete")
	p.click("button", `Delete permanently\?`)
	p.see("The queue is empty")
	p.click("button", "Sign out")
	p.has("textbox", "Token")
}

// The server does not know the name queues.test, so only a session lets the browser in.
func TestSignIn(t *testing.T) {
	s, keys, tokens := startWithKeys(t, allActions, allActions)
	p := open(t, strings.Replace(s.console, "127.0.0.1", "queues.test", 1), "/q/jobs")

	p.fill("textbox", "Token", "wrong")
	p.click("button", "Sign in")
	p.see("The token is not accepted")
	p.audit()

	p.signIn(tokens[0])
	p.see("top-secret")

	p.click("button", "Export")
	p.click("link", "Download JSON Lines")
	if file := p.readDownload(); !strings.Contains(file, "top-secret") {
		t.Errorf("saved %q, want the message", file)
	}
	if kept := eval[string](p, `() => JSON.stringify([document.cookie, localStorage, sessionStorage])`); strings.Contains(kept, tokens[0].ID) {
		t.Errorf("a script can read %s, want no token in cookies or storage", kept)
	}

	// The stale cookie must not prevent signing in with another token.
	check(t, keyring.SetDisabled(keys, tokens[0].ID, true))
	p.waitUntil("the session to end", `async () => !(await fetch('/api/server')).ok`)
	p.visit("/q/jobs")
	p.signIn(tokens[1])
	p.see("top-secret")
}
