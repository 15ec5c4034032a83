package server

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"queues/engine"
	"queues/engine/consumer/subscription"
)

// withEncryptionKeys returns the configuration of a server with the test bench and the keys "server" and "own".
func withEncryptionKeys(t *testing.T) Config {
	t.Helper()
	c := onFreePorts(t)
	c.TestBench = true
	c.EncryptionKeys = filepath.Join(t.TempDir(), "encryption.yaml")
	wantExit(t, exitOK, "Keep a copy", "admin", "encryption", "create", "own", "--alias", "alias/mine", "--encryption-keys", c.EncryptionKeys)
	return c
}

// changeKeys runs "queues admin encryption", and makes the server read the file as SIGHUP does.
func (r *running) changeKeys(t *testing.T, args ...string) {
	t.Helper()
	wantExit(t, exitOK, "", slices.Concat([]string{"admin", "encryption"}, args, []string{"--encryption-keys", r.config.EncryptionKeys})...)
	r.hangUp()
}

func (r *running) hangUp() {
	hangups := make(chan os.Signal, 1)
	hangups <- syscall.SIGHUP
	close(hangups)
	r.reloadOn(hangups)
}

func TestOperatorsSeeAMissingKey(t *testing.T) {
	t.Parallel()
	r := run(t, withEncryptionKeys(t))
	const (
		q   = "/api/queues/q"
		why = `The encryption key \"own\" is disabled.`
	)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"q","Attributes":{"KmsMasterKeyId":"own"}}`, 200, "")
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"q","MessageBody":"{\"a\":\"kept\"}"}`, 200, "")
	r.WantAdmin(t, "GET "+q+"/messages?find=kept", "", 200, "kept")
	wantExit(t, exitOK, "Encrypted by     own", "show", "q", "--table", "--server", r.AdminAddr())

	r.changeKeys(t, "disable", "own")
	r.AwaitOutput(t, "messages under a data key cannot be read")
	r.WantAdmin(t, "GET "+q, "", 200, "Sends fail. Receives skip messages that cannot be decrypted, and those messages still expire. "+why)

	r.WantSQS(t, "SetQueueAttributes", `{"QueueUrl":"q","Attributes":{"SqsManagedSseEnabled":"true"}}`, 200, "")
	r.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"q"}`, 400, "KmsDisabled")
	r.WantAdmin(t, "GET /metrics", "", 200, `code="key_unavailable"`)
	wantExit(t, exitOK, "Receives skip messages", "list", "--table", "--server", r.AdminAddr())
	wantExit(t, exitOK, "The message cannot be read", "show", "q", "1", "--table", "--server", r.AdminAddr())

	r.WantAdmin(t, "GET "+q+"/messages", "", 200, `"unreadable":"`+why)
	r.WantAdmin(t, "GET "+q+"/messages.jsonl", "", 200, `"unreadable":"`+why)
	r.WantAdmin(t, "GET "+q+"/messages.jsonl?format=csv", "", 200, `"unreadable"`)
	r.WantAdmin(t, "GET "+q+"/messages/1/body", "", 403, "encryption_key_unavailable")
	r.WantAdmin(t, "POST "+q+"/messages/1/redrive", `{"destination":"q","message":{"body":"other"}}`, 403, why)
	r.WantAdmin(t, "POST "+q+"/redrive", `{"all":true,"destination":"q","set":["a=other"]}`, 200, `"reason":"unreadable"`)
	r.WantAdmin(t, "POST "+q+"/redrive", `{"all":true,"destination":"q","accept":["problem:q:key_unavailable"]}`, 200, `"count":1`)

	r.changeKeys(t, "enable", "own")
	if got := r.WantAdmin(t, "GET "+q, "", 200, ""); strings.Contains(got, "key_unavailable") {
		t.Errorf("GET %s after enabling the key returned %s, want no notice key_unavailable", q, got)
	}

	os.WriteFile(r.config.EncryptionKeys, []byte("keys: ["), 0o600)
	r.AwaitOutput(t, "the previous keys stay in use")
	r.WantAdmin(t, "GET /metrics", "", 200, `queues_file_failing{file="encryption_keys"} 1`)
	r.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"q"}`, 200, "kept")
}

func TestRecentForgetsWhenAKeyIsDisabled(t *testing.T) {
	t.Parallel()
	c := withEncryptionKeys(t)
	c.TestBench = false
	c.Recent = new(true)
	r := run(t, c)

	r.WantSQS(t, "CreateQueue", `{"QueueName":"q","Attributes":{"KmsMasterKeyId":"own"}}`, 200, "")
	r.WantAdmin(t, "POST /api/topics", `{"name":"t"}`, 201, "")
	r.WantAdmin(t, "POST /api/topics/t/subscriptions", `{"queue":"q"}`, 201, "")
	r.WantAdmin(t, "POST /api/topics/t/messages", `{"body":"secret"}`, 200, "")

	lists := []string{"GET /api/queues/q/recent", "GET /api/topics/t/messages"}
	for _, list := range lists {
		r.WantAdmin(t, list, "", 200, "secret")
	}

	r.changeKeys(t, "disable", "own")
	r.AwaitOutput(t, "messages under a data key cannot be read")
	for _, list := range lists {
		r.WantAdmin(t, list, "", 200, `"messages":[]`)
	}
}

func TestTailForgetsWhenAKeyIsDisabled(t *testing.T) {
	t.Parallel()
	c := withEncryptionKeys(t)
	c.TestBench = false
	c.Recent = new(false)
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"q","Attributes":{"KmsMasterKeyId":"own"}}`, 200, "")
	cursor := regexp.MustCompile(`"next":"([^"]+)"`).FindStringSubmatch(r.WantAdmin(t, "GET /api/queues/q/tail", "", 200, ""))[1]
	tail := "GET /api/queues/q/tail?after=" + cursor
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"q","MessageBody":"secret"}`, 200, "")
	r.WantAdmin(t, tail, "", 200, "secret")

	r.changeKeys(t, "disable", "own")
	r.AwaitOutput(t, "messages under a data key cannot be read")
	r.WantAdmin(t, tail, "", 200, `"messages":[]`)
	r.WantAdmin(t, tail, "", 200, `"gap":true`)
}

func TestBenchHistoryForgetsWhenAKeyIsDisabled(t *testing.T) {
	t.Parallel()
	c := withEncryptionKeys(t)
	c.TestBench = true
	c.Recent = new(false)
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"q","Attributes":{"KmsMasterKeyId":"own"}}`, 200, "")
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"q","MessageBody":"secret"}`, 200, "")

	r.changeKeys(t, "disable", "own")
	r.AwaitOutput(t, "messages under a data key cannot be read")
	r.WantAdmin(t, "GET /test/queues/q/history", "", 200, `Z"}]}`) // the event ends with its time
}

func TestAnAlarmTellsThatTheServersKeyIsDisabled(t *testing.T) {
	t.Parallel()
	got := make(chan string, 10)
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		got <- string(body)
	}))
	defer webhook.Close()
	r := run(t, withEncryptionKeys(t))
	r.WantSQS(t, "CreateQueue", `{"QueueName":"q"}`, 200, "")
	r.WantAdmin(t, "PUT /api/channels/team", `{"url":"`+webhook.URL+`"}`, 200, "")

	r.changeKeys(t, "disable", "server")
	r.WantAdmin(t, "PUT /api/alarms/trouble", `{"notices":"all","notify":["team"]}`, 200, "")
	r.WantAdmin(t, "POST /test/clock", `{"advance":"1m"}`, 200, "")
	r.WantAdmin(t, "GET /api/alarms", "", 200, `"state":"firing"`)
	if notification := <-got; !strings.Contains(notification, "key_unavailable") {
		t.Errorf("the webhook received %s, want the notice key_unavailable", notification)
	}
}

func TestPurgeKeepsWhatItCannotSave(t *testing.T) {
	t.Parallel()
	r := run(t, withEncryptionKeys(t))
	file := filepath.Join(t.TempDir(), "saved.jsonl")
	purge := []string{"purge", "q", "--yes", "--save", file, "--server", r.AdminAddr()}
	r.WantSQS(t, "CreateQueue", `{"QueueName":"q","Attributes":{"KmsMasterKeyId":"own"}}`, 200, "")
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"q","MessageBody":"precious"}`, 200, "")

	r.changeKeys(t, "disable", "own")
	r.AwaitOutput(t, "messages under a data key cannot be read")
	wantExit(t, exitFailed, "could not be saved.\nqueues: "+`Message 1 cannot be read. The encryption key "own" is disabled.`, purge...)

	r.changeKeys(t, "enable", "own")
	wantExit(t, exitOK, `"purged":true`, purge...)
	if saved, err := os.ReadFile(file); err != nil || !strings.Contains(string(saved), `"body":"precious"`) {
		t.Errorf("saved %q, %v; want the message", saved, err)
	}
}

func TestRestartWithoutTheKeyFileRefusesSendsAndSaysSo(t *testing.T) {
	t.Parallel()
	const why = "the server has no key file"
	c := withEncryptionKeys(t)
	r := run(t, c)
	r.WantSQS(t, "CreateQueue", `{"QueueName":"q","Attributes":{"KmsMasterKeyId":"own"}}`, 200, "")
	r.WantAdmin(t, "GET /metrics", "", 200, "queues_encryption_key_missing 0")
	r.End(t)

	c.EncryptionKeys = ""
	r = run(t, c)
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"q","MessageBody":"private"}`, 400, "KmsNotFound")
	r.AwaitOutput(t, why)
	r.WantAdmin(t, "GET /health/ready", "", 503, why)
	r.WantAdmin(t, "GET /api/server", "", 200, why)
	r.WantAdmin(t, "GET /api/queues/q", "", 200, "Sends fail.")
	r.WantAdmin(t, "GET /metrics", "", 200, "queues_encryption_key_missing 1")
	r.WantAdmin(t, "GET /metrics", "", 200, "queues_ready 0")
}

// A busy queue has no empty receive, and a dead-letter queue no receive at all.
func TestUnreadableMessagesAreNoticedWithoutAnEmptyReceive(t *testing.T) {
	t.Parallel()
	r := run(t, withEncryptionKeys(t))
	const q = "GET /api/queues/q"
	r.WantSQS(t, "CreateQueue", `{"QueueName":"q","Attributes":{"KmsMasterKeyId":"own"}}`, 200, "")
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"q","MessageBody":"old"}`, 200, "")
	r.WantSQS(t, "SetQueueAttributes", `{"QueueUrl":"q","Attributes":{"SqsManagedSseEnabled":"true"}}`, 200, "")
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"q","MessageBody":"new"}`, 200, "")
	r.WantAdmin(t, q, "", 200, "")

	r.changeKeys(t, "disable", "own")
	r.WantAdmin(t, q, "", 200, "Receives skip messages")
	r.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"q"}`, 200, "new")
	r.WantAdmin(t, "GET /metrics", "", 200, `code="key_unavailable"`)

	r.changeKeys(t, "enable", "own")
	if got := r.WantAdmin(t, q, "", 200, ""); strings.Contains(got, "key_unavailable") {
		t.Errorf("%s after enabling the key returned %s, want no notice key_unavailable", q, got)
	}
}

func TestRewrapKeepsMessagesReadable(t *testing.T) {
	t.Parallel()
	c := withEncryptionKeys(t)
	r := run(t, c)
	send := func(body string) { r.WantSQS(t, "SendMessage", `{"QueueUrl":"q","MessageBody":"`+body+`"}`, 200, "") }
	r.WantSQS(t, "CreateQueue", `{"QueueName":"q","Attributes":{"KmsMasterKeyId":"own"}}`, 200, "")
	send("kept")

	rewrap := []string{"admin", "encryption", "rewrap", "--table", "--server", r.AdminAddr()}
	r.changeKeys(t, "rotate")
	r.changeKeys(t, "rotate", "own")
	r.changeKeys(t, "disable", "own")
	wantExit(t, exitFailed, "is disabled", rewrap...)
	r.changeKeys(t, "enable", "own")
	wantExit(t, exitOK, "own: the newest version is 2. Data keys rewrapped: 1.\n  Versions that the store no longer needs: 1\n", rewrap...)

	r.End(t)
	text, _ := os.ReadFile(c.EncryptionKeys)
	os.WriteFile(c.EncryptionKeys, regexp.MustCompile(` +- version: 1\n.*\n.*\n`).ReplaceAll(text, nil), 0o600)
	run(t, c).WantSQS(t, "ReceiveMessage", `{"QueueUrl":"q"}`, 200, "kept")
}

const signingSecret = "whsec_c2VjcmV0LXNpZ25pbmctc2VjcmV0LXNpZ25pbmc="

// subscribe gives a new queue "pushed" a subscription with secrets.
func (r *running) subscribe(t *testing.T, endpoint string) {
	t.Helper()
	r.WantSQS(t, "CreateQueue", `{"QueueName":"pushed"}`, 200, "")
	q, err := r.engine.LookupName(t.Context(), engine.QueueName{Namespace: r.Home(), Name: "pushed"})
	if err != nil {
		t.Fatal(err)
	}
	var change subscription.Change
	const text = `{"endpoint":%q,"headers":{"Authorization":"secret-header"},"signingSecret":%q,"batchTimeoutSeconds":0}`
	if err := json.Unmarshal(fmt.Appendf(nil, text, endpoint, signingSecret), &change); err != nil {
		t.Fatal(err)
	}
	if _, err := r.subscriptions.Declare(t.Context(), q, change); err != nil {
		t.Fatal(err)
	}
}

func TestEncryptedSubscriptionWaitsForItsKey(t *testing.T) {
	t.Parallel()
	headers := make(chan string, 10)
	endpoint := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { headers <- r.Header.Get("Authorization") }))
	t.Cleanup(endpoint.Close)
	c := withEncryptionKeys(t)
	r := run(t, c)
	r.subscribe(t, endpoint.URL)
	stored := func() []engine.Record {
		records, _ := engine.AllRecords(t.Context(), r.engine, "subscription")
		return records
	}

	version := stored()[0].Version
	r.subscribe(t, endpoint.URL)
	if got := stored()[0].Version; got != version {
		t.Errorf("the same declaration was stored again: got version %d, want %d", got, version)
	}
	r.End(t)

	right, _ := os.ReadFile(c.EncryptionKeys)
	c.EncryptionKeys = withEncryptionKeys(t).EncryptionKeys
	r = run(t, c)
	r.AwaitOutput(t, "encrypted under a key that this node lacks")
	admin := "--server=" + r.AdminAddr()
	wantExit(t, exitOK, "paused (unreadable)", "consumer", "list", "--table", admin)
	wantExit(t, exitOK, `"code":"consumer_paused"`, "consumer", "list", admin)
	wantExit(t, exitOK, "encryption-keys", "consumer", "show", "pushed", "--table", admin)
	wantExit(t, exitFailed, "Cannot export the subscription of pushed", "config", "export", admin)

	os.WriteFile(c.EncryptionKeys, right, 0o600)
	r.hangUp()
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"pushed","MessageBody":"m"}`, 200, "")
	if got := <-headers; got != "secret-header" {
		t.Errorf("the endpoint received the header %q, want secret-header", got)
	}
}

// Each secret must be found without a key file, which shows that the search works.
func TestNoPlainTextInAnyFile(t *testing.T) {
	t.Parallel()
	const body = `{"a":"secret-body"}`
	large := strings.Repeat("secret-large ", 90_000)
	hash := sha256.Sum256([]byte(body))
	digest := sha256.Sum256([]byte(large))
	secrets := []string{
		"secret-body", "secret-name", "secret-type", "secret-value", "secret-trace", "secret-dedup", "secret-edit", "secret-filter", "secret-large",
		"secret-header", "secret-query", signingSecret,
		hex.EncodeToString(hash[:]), string(digest[:]),
	}
	for _, encrypted := range []bool{true, false} {
		t.Run(fmt.Sprint("encrypted=", encrypted), func(t *testing.T) {
			t.Parallel()
			c := withEncryptionKeys(t)
			secrets := slices.Clone(secrets)
			keys, _ := os.ReadFile(c.EncryptionKeys)
			if !encrypted {
				c.EncryptionKeys = ""
				c.Dev = true // accepts the KMS key
				keys = nil
			}
			for _, found := range regexp.MustCompile(`material: (.*)`).FindAllSubmatch(keys, -1) {
				material, _ := base64.StdEncoding.DecodeString(string(found[1]))
				secrets = append(secrets, string(found[1]), string(material))
			}

			r := run(t, c)
			r.WantSQS(t, "CreateQueue", `{"QueueName":"q","tags":{"queues:max-size":"2MiB"}}`, 200, "")
			r.WantSQS(t, "CreateQueue", `{"QueueName":"q.fifo","Attributes":{"FifoQueue":"true","ContentBasedDeduplication":"true","KmsMasterKeyId":"own"}}`, 200, "")
			message := fmt.Sprintf(`"MessageBody":%q,"MessageGroupId":"g","MessageAttributes":{"secret-name":{"DataType":"String.secret-type","StringValue":"secret-value"}},`+
				`"MessageSystemAttributes":{"AWSTraceHeader":{"DataType":"String","StringValue":"secret-trace"}}}`, body)
			for _, start := range []string{`{"QueueUrl":"q",`, `{"QueueUrl":"q.fifo",`, `{"QueueUrl":"q.fifo","MessageDeduplicationId":"secret-dedup",`} {
				r.WantSQS(t, "SendMessage", start+message, 200, "")
			}
			r.WantSQS(t, "SendMessage", `{"QueueUrl":"q","MessageBody":"`+large+`"}`, 200, "")
			r.WantAdmin(t, "POST /api/queues/q/redrive", `{"where":["a=secret-body","a=secret-filter"],"destination":"q","first":true,"set":["a=secret-edit"]}`, 200, `"moved":1`)
			r.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"q.fifo","MessageAttributeNames":["All"]}`, 200, "secret-value")
			r.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"q"}`, 200, large)

			r.subscribe(t, "http://127.0.0.1:1/?secret-query")

			root := filepath.Dir(c.Data)
			wantExit(t, exitOK, "", "backup", "create", filepath.Join(root, "backup"), "--server", r.AdminAddr())
			files := map[string][]byte{}
			readAll(root, "running ", files)
			r.End(t)
			readAll(root, "stopped ", files)
			files["log"] = []byte(r.Output.String())

			for _, name := range []string{"running queues.db-wal", "stopped queues.db", "stopped backup"} {
				found := bytes.Contains(files[name], []byte("secret-body"))
				if len(files[name]) == 0 || found == encrypted {
					t.Errorf("%s has %d bytes and contains the body: %t; want a nonempty file and %t", name, len(files[name]), found, !encrypted)
				}
			}
			for _, secret := range secrets {
				holders := slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool { return !bytes.Contains(files[name], []byte(secret)) })
				if encrypted != (len(holders) == 0) {
					t.Errorf("%q is in the files %v, want it in no file if encrypted, and in some file otherwise", secret, holders)
				}
			}
		})
	}
}

// readAll lets another process read the files: closing one here would end SQLite's locks on it.
func readAll(root, prefix string, into map[string][]byte) {
	filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			into[prefix+d.Name()], _ = exec.Command("cat", path).Output()
		}
		return nil
	})
}
