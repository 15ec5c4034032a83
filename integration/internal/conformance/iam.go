package conformance

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/cmd/queues/server"
)

// Statement is an Allow statement of a policy.
type Statement struct {
	// Principal is an ARN or "*". It is empty in an identity policy.
	Principal string
	Actions   []string
	Resource  string
	// Condition is a JSON object, or empty.
	Condition string
}

// Allow returns a policy with these statements.
func Allow(statements ...Statement) string {
	var texts []string
	for _, s := range statements {
		actions := `"` + strings.Join(s.Actions, `","`) + `"`
		if len(s.Actions) > 1 {
			actions = "[" + actions + "]"
		}

		text := fmt.Sprintf(`"Effect":"Allow","Action":%s,"Resource":%q`, actions, s.Resource)
		if s.Principal != "" {
			text += fmt.Sprintf(`,"Principal":{"AWS":%q}`, s.Principal)
		}
		if s.Condition != "" {
			text += `,"Condition":` + s.Condition
		}
		texts = append(texts, "{"+text+"}")
	}
	return `{"Version":"2012-10-17","Statement":[` + strings.Join(texts, ",") + `]}`
}

// IAM stands in for AWS's users and roles with the keys file of a server.
type IAM struct {
	root    *Env
	path    string
	entries []keysEntry
}

// keysEntry is a mapping in the keys file.
type keysEntry = map[string]any

const keySecret = "a-secret-for-tests-only"

// StartServerWithIAM starts a server that enforces policies, and returns the root user of the caller's account. The
// server also allows the region us-west-2, and has no cooldowns. It watches its keys file, so it cannot run in
// simulated time.
func (e *Env) StartServerWithIAM(t *testing.T) (root *Env, iam *IAM) {
	t.Helper()
	iam = &IAM{root: e, path: filepath.Join(t.TempDir(), "keys.yaml")}
	iam.write(t, "first-version")

	config := server.Config{Keys: iam.path, AllowRegion: []string{"us-west-2"}, Cooldowns: new(false)}
	iam.root = e.StartServer(t, config).WithKey(t, "root-key", keySecret)
	return iam.root, iam
}

// CreateUser adds a user without permissions.
func (iam *IAM) CreateUser(t *testing.T, name string) *Principal {
	t.Helper()
	entry := keysEntry{"name": name, "id": name, "keys": []keysEntry{{"id": name + "-key", "secret": keySecret}}}
	iam.add(t, entry)

	arn := "arn:aws:iam::" + iam.root.Account + ":user/" + name
	return &Principal{Env: iam.root.WithKey(t, name+"-key", keySecret), ARN: arn, callerARN: arn, iam: iam, entry: entry}
}

// CreateRole adds a role without permissions. Its clients use an endpoint token, which policies see as a session
// of the role.
func (iam *IAM) CreateRole(t *testing.T, name string) *Principal {
	t.Helper()
	id := "ENDP" + rand.Text()[:16]
	token := id + "_" + strings.Repeat("A", 43)
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte(token)))
	entry := keysEntry{"name": name, "id": name, "tokens": []keysEntry{{"id": id, "sha256": hash, "from": "127.0.0.1/32"}}}
	iam.add(t, entry)

	session := *iam.root
	session.endpoint = new(*session.endpoint)
	session.endpoint.sqsURL += "/t/" + token
	session.endpoint.snsURL += "/t/" + token

	return &Principal{
		Env:       session.WithKey(t, "ASIAKNOWNONLYTOAWS00", keySecret),
		ARN:       "arn:aws:iam::" + session.Account + ":role/" + name,
		callerARN: "arn:aws:sts::" + session.Account + ":assumed-role/" + name + "/…",
		iam:       iam,
		entry:     entry,
	}
}

func (iam *IAM) add(t *testing.T, entry keysEntry) {
	t.Helper()
	entry["account"] = iam.root.Account
	iam.entries = append(iam.entries, entry)
	iam.save(t)
}

// save writes the keys file, and waits until the server accepts a key that only this version has.
func (iam *IAM) save(t *testing.T) {
	t.Helper()
	versionKey := rand.Text()
	iam.write(t, versionKey)

	probe := iam.root.WithKey(t, versionKey, keySecret)
	probe.WantEventually(t, func() error {
		_, err := probe.SQS.ListQueues(t.Context(), &sqs.ListQueuesInput{})
		return err
	})
}

func (iam *IAM) write(t *testing.T, versionKey string) {
	t.Helper()
	root := keysEntry{
		"name":    "root",
		"account": iam.root.Account,
		"keys":    []keysEntry{{"id": "root-key", "secret": keySecret}, {"id": versionKey, "secret": keySecret}},
	}

	data, err := json.Marshal(keysEntry{"principals": append([]keysEntry{root}, iam.entries...)})
	iam.root.WantSuccess(t, err)
	iam.root.WantSuccess(t, os.WriteFile(iam.path, data, 0o600))
}

// Principal is a user or role, with clients that call as that principal.
type Principal struct {
	*Env

	// ARN names the principal in a policy.
	ARN string

	// callerARN names the principal in an error.
	callerARN string
	iam       *IAM
	entry     keysEntry
}

// SetPolicy replaces the principal's identity policy. Without statements, it removes the policy.
func (p *Principal) SetPolicy(t *testing.T, statements ...Statement) {
	t.Helper()
	delete(p.entry, "policies")
	if len(statements) > 0 {
		p.entry["policies"] = []json.RawMessage{[]byte(Allow(statements...))}
	}
	p.iam.save(t)
}

// SetTag replaces the principal's tags with one tag.
func (p *Principal) SetTag(t *testing.T, key, value string) {
	t.Helper()
	p.entry["facts"] = keysEntry{"aws:PrincipalTag/" + key: value}
	p.iam.save(t)
}

// NotAllowed returns the error for an action that no policy allows. SQS spells an action like "sqs:sendmessage", and
// SNS like "SNS:Publish".
func (p *Principal) NotAllowed(action, resourceARN string) Error {
	const format = "User: %s is not authorized to perform: %s on resource: %s because no identity-based policy allows the %[2]s action"
	code := map[string]string{"sqs": "AccessDenied", "sns": AuthorizationError}[p.service]
	return Error{Code: code, Status: http.StatusForbidden, Text: fmt.Sprintf(format, p.callerARN, action, resourceARN)}
}

// InRegion returns the same caller in another region. It is for local cases.
func (e *Env) InRegion(t *testing.T, region string) *Env {
	t.Helper()
	e.wantLocalCase(t)

	other := *e
	other.Region = region
	return other.connect(t)
}

// LoopbackListener gives its connections a loopback peer address, which endpoint tokens and functions require.
type LoopbackListener struct{ net.Listener }

// Accept implements [net.Listener].
func (l LoopbackListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return loopbackConn{conn}, nil
}

type loopbackConn struct{ net.Conn }

func (loopbackConn) RemoteAddr() net.Addr {
	return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 50000}
}
