//go:build external

package docker

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// shellHelpers precede each check. They use curl, which starts much faster than the AWS CLI.
const shellHelpers = `source /run/queues/env
	call() { curl -sS "$endpoint" -d "Action=$1" "${@:2}"; }
	field() { grep -oP "<$1>\K[^<]+"; }
	queue_url() { call CreateQueue -d QueueName=jobs | field QueueUrl; }
	topic_arn() { call CreateTopic -d Name=news -d Version=2010-03-31 | field TopicArn; }
	status_for_origin() { call ListQueues -H "Origin: $1" -o /dev/null -w '%{http_code}'; }
	reaches() { if curl -fs -o /dev/null "$1/_localstack/health" "${@:2}"; then echo yes; else echo no; fi; }
`

// A check is a script that runs in the container, and the output that it must print.
type check struct {
	script string
	want   string
}

// configurations combine the supported variables with the kinds of value and volume that Compose files use.
var configurations = []struct {
	name string
	env  []string
	// options are passed to docker run. PRIVATE stands for an empty directory that only its owner may enter,
	// and TLS for a directory with cert.pem, key.pem and both.pem.
	options string
	files   map[string]string
	checks  []check
	// dataDir is where the data must be kept. If it is empty, nothing may be kept.
	dataDir string
	// logLevel is the lowest level in the log: "debug", "info" or "warn".
	logLevel string
}{
	{
		name: "DataDirMissingInVolume",
		env: []string{
			"DATA_DIR=/tmp/localstack/data", "DEFAULT_REGION=ap-south-1", "TEST_AWS_ACCOUNT_ID=111122223333",
			"HOSTNAME_EXTERNAL=aws", "SQS_PORT_EXTERNAL=14576", "SERVICES=sqs:4576,sns,s3", "DEBUG=1",
		},
		options: "-v /tmp/localstack",
		checks: []check{
			{"queue_url", "http://aws:14576/111122223333/jobs"},
			{"topic_arn", "arn:aws:sns:ap-south-1:111122223333:news"},
			{"reaches localhost:4576", "yes"},
			{"curl -fsS $endpoint/_localstack/health | jq '.services | has(\"s3\")'", "true"},
		},
		dataDir:  "/tmp/localstack/data",
		logLevel: "debug",
	},
	{
		name:    "RelativeDataDirWithoutVolume",
		env:     []string{"DATA_DIR=./.localstack/data/", "EDGE_PORT=4600", "EDGE_BIND_HOST=127.0.0.1", "INIT_SCRIPTS_PATH=/setup", "USE_SSL=true"},
		options: "--network bridge",
		files:   map[string]string{"/setup/init.sh": "echo ran >/tmp/hook"},
		checks: []check{
			{"reaches localhost:4600", "yes"},
			{"reaches $(hostname -i):4600", "no"},
			{"reaches https://localhost:4600 --cacert /run/queues/ca.pem", "yes"},
			{"cat /tmp/hook", "ran"},
		},
		dataDir:  "/opt/code/localstack/.localstack/data",
		logLevel: "info",
	},
	{
		name: "PrefixedNamesAndDataDirInHome",
		env: []string{
			"LOCALSTACK_DATA_DIR=/root/project/data", "LOCALSTACK_DEFAULT_REGION=eu-west-2",
			"LOCALSTACK_INIT_SCRIPTS_PATH=/setup/", "LOCALSTACK_DEBUG=true",
		},
		options: "-v /root/project",
		files:   map[string]string{"/setup/init.sh": "echo ran >/tmp/hook"},
		checks: []check{
			{"topic_arn", "arn:aws:sns:eu-west-2:000000000000:news"},
			{"cat /tmp/hook", "ran"},
		},
		dataDir:  "/root/project/data",
		logLevel: "debug",
	},
	{
		name:    "DataDirOutsideVolume",
		env:     []string{"DATA_DIR=/tmp/localstack/data", "SQS_DELAY_PURGE_RETRY=1", "SQS_DELAY_RECENTLY_DELETED=true", "DISABLE_CORS_CHECKS=1"},
		options: "-v /var/lib/localstack",
		checks: []check{
			{"for i in 1 2; do call PurgeQueue -d QueueUrl=$(queue_url); done | field Code", "AWS.SimpleQueueService.PurgeQueueInProgress"},
			{"{ call DeleteQueue -d QueueUrl=$(queue_url); call CreateQueue -d QueueName=jobs; } | field Code", "AWS.SimpleQueueService.QueueDeletedRecently"},
			{"status_for_origin https://any.example", "200"},
		},
		dataDir:  "/var/lib/localstack",
		logLevel: "info",
	},
	{
		name: "PersistenceInPrivateDirectory",
		env: []string{
			"PERSISTENCE=1", "AWS_DEFAULT_REGION=eu-central-1", "GATEWAY_LISTEN=0.0.0.0:4566,:443",
			"LOCALSTACK_HOST=aws:4566", "SQS_ENDPOINT_STRATEGY=path", "DEBUG=1", "LS_LOG=WARN",
		},
		options: "--network bridge -v PRIVATE:/var/lib/localstack",
		checks: []check{
			{"queue_url", "http://aws:4566/queue/eu-central-1/000000000000/jobs"},
			{"reaches https://$(hostname -i) --insecure", "yes"},
		},
		dataDir:  "/var/lib/localstack",
		logLevel: "warn",
	},
	{
		name:    "PersistenceAsPathForAnotherUser",
		env:     []string{"PERSISTENCE=/tmp/localstack/data", "EXTRA_CORS_ALLOWED_ORIGINS=http://localhost:5173,https://app.example", "LS_LOG=trace"},
		options: "--user 1234 -v /tmp/localstack",
		checks: []check{
			{"status_for_origin https://app.example", "200"},
			{"status_for_origin https://other.example", "403"},
		},
		dataDir:  "/tmp/localstack",
		logLevel: "debug",
	},
	{
		name:    "CertificatesWithoutPersistence",
		env:     []string{"PERSISTENCE=0", "DATA_DIR=/data", "CUSTOM_SSL_CERT_PATH=/tls/both.pem", "SNS_CERT_URL_HOST=sns.us-east-1.amazonaws.com", "DEBUG=0"},
		options: "-v /data -v TLS:/tls:ro",
		checks: []check{
			{"reaches https://localhost:4566 --cacert /tls/cert.pem", "yes"},
			{`url=$(queue_url) topic="Version=2010-03-31&TopicArn=$(topic_arn)"
				call Subscribe -d $topic -d Protocol=sqs -d Endpoint=arn:aws:sqs:us-east-1:000000000000:jobs >/dev/null
				call Publish -d $topic -d Message=hello >/dev/null
				call ReceiveMessage -d QueueUrl=$url -d WaitTimeSeconds=20 | grep -oP 'SigningCertURL.*?\Khttps?://[^/]+'`, "https://sns.us-east-1.amazonaws.com"},
		},
		logLevel: "info",
	},
	{
		name:     "BlankValues", // as from DATA_DIR=${DATA_DIR- }
		env:      []string{"DATA_DIR= ", "SERVICES= ", "DEBUG= ", "PERSISTENCE=", "EDGE_PORT= ", "DEFAULT_REGION= ", "HOSTNAME_EXTERNAL="},
		options:  "-v /tmp/localstack",
		checks:   []check{{"queue_url", "http://localhost:4566/000000000000/jobs"}, {"topic_arn", "arn:aws:sns:us-east-1:000000000000:news"}},
		logLevel: "info",
	},
	{
		name: "FlociWithStorageAndHooks",
		env: []string{
			"FLOCI_STORAGE_MODE=hybrid", "FLOCI_STORAGE_PERSISTENT_PATH=./data/state", "FLOCI_DEFAULT_REGION=eu-west-3",
			"FLOCI_DEFAULT_ACCOUNT_ID=111122223333", "FLOCI_PORT=4600", "FLOCI_HOSTNAME=floci",
			"FLOCI_INIT_HOOKS_DIR=/hooks", "FLOCI_INIT_HOOKS_SHELL_EXECUTABLE=/bin/sh",
		},
		options: "-v PRIVATE:/app/data",
		files:   map[string]string{"/hooks/start.d/init.sh": "cat /proc/$$/comm >/tmp/hook"},
		checks: []check{
			{"queue_url", "http://floci:4600/111122223333/jobs"},
			{"topic_arn", "arn:aws:sns:eu-west-3:111122223333:news"},
			{"cat /tmp/hook", "sh"},
		},
		dataDir:  "/app/data/state",
		logLevel: "info",
	},
	{
		name: "FlociWithTLS",
		env: []string{
			"FLOCI_TLS_ENABLED=true", "FLOCI_TLS_CERT_PATH=/tls/cert.pem", "FLOCI_TLS_KEY_PATH=/tls/key.pem", "FLOCI_BASE_URL=https://floci:8443",
			"FLOCI_SECURITY_EXTRA_CORS_ALLOWED_ORIGINS=https://app.example", "FLOCI_STORAGE_MODE=memory", "QUARKUS_HTTP_PORT=8080", "QUARKUS_LOG_LEVEL=DEBUG",
		},
		options: "-v /app/data -v TLS:/tls:ro",
		checks: []check{
			{"reaches https://localhost:8080 --cacert /tls/cert.pem", "yes"},
			{"queue_url", "https://floci:8443/000000000000/jobs"},
			{"status_for_origin https://app.example", "200"},
		},
		logLevel: "debug",
	},
}

func TestVariables(t *testing.T) {
	certificates := t.TempDir()
	run(t, "sh", "-ec", `cd "$0"
		openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout key.pem -out cert.pem
		cat key.pem cert.pem >both.pem`, certificates)

	for _, config := range configurations {
		t.Run(config.name, func(t *testing.T) {
			t.Parallel()
			options := strings.NewReplacer("PRIVATE", privateDirectory(t), "TLS", certificates).Replace(config.options)
			c := start(t, service{env: config.env, options: options, files: config.files})

			for _, check := range config.checks {
				c.wantOutput(shellHelpers+check.script, check.want)
			}
			c.wantDataIn(config.dataDir)

			if got := c.lowestLogLevel(); got != config.logLevel {
				t.Errorf("the lowest level in the log is %s, want %s", got, config.logLevel)
			}
		})
	}
}

func TestEveryDocumentedVariableHasAConfiguration(t *testing.T) {
	guide, err := os.ReadFile("../../cmd/queues/docs/reference/emulator-compatibility.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(guide), "### Environment variables")
	section, _, _ = strings.Cut(section, "###")

	untested := map[string]bool{}
	for _, match := range regexp.MustCompile("`([A-Z_]+[A-Z])`").FindAllStringSubmatch(section, -1) {
		untested[match[1]] = true
	}
	if len(untested) == 0 {
		t.Fatal(`the guide has no variables under "Environment variables"`)
	}

	for _, config := range configurations {
		for _, variable := range config.env {
			name, _, _ := strings.Cut(variable, "=")
			delete(untested, name)
		}
	}
	if len(untested) > 0 {
		t.Errorf("the guide lists %v, which no configuration sets", slices.Sorted(maps.Keys(untested)))
	}
}

// privateDirectory returns an empty directory with the mode 700, and checks at the end that it still has that mode.
func privateDirectory(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		if entries, _ := os.ReadDir(dir); len(entries) == 0 {
			return
		}
		// Only root can remove what the container has written.
		mode := run(t, "docker", "run", "--rm", "--network=none", "-v", dir+":/private", "--entrypoint=sh", devImage(), "-c", "rm -r /private/*; stat -c %a /private")
		if mode != "700" {
			t.Errorf("the host's directory has the mode %s, want 700", mode)
		}
	})
	return dir
}

// wantDataIn stores a message and an object, and restarts the container. Both must then be kept in dir.
// If dir is empty, both must be gone.
func (c container) wantDataIn(dir string) {
	c.t.Helper()
	c.shell(shellHelpers + `call CreateQueue -f -d QueueName=saved
		call SendMessage -f -d QueueUrl=saved -d MessageBody=kept
		curl -fsS -X PUT $endpoint/files
		curl -fsS -X PUT $endpoint/files/saved -H 'Content-Type: text/plain' -d kept`)

	run(c.t, "docker", "restart", "-t", "60", c.name)
	c.awaitReady()

	const receive, download = shellHelpers + "call ReceiveMessage -d QueueUrl=saved", shellHelpers + "curl -sS $endpoint/files/saved"
	if dir == "" {
		c.wantOutput(receive+" | field Code", "AWS.SimpleQueueService.NonExistentQueue")
		c.wantOutput(download+" | field Code", "NoSuchBucket")
		return
	}

	c.wantOutput(receive+" | field Body", "kept")
	c.wantOutput(download, "kept")
	c.wantOutput("cat "+dir+"/queues-ministack/objects/*/files/saved", "kept")
	c.wantOutput("stat -c %a "+dir+"/queues", "700")
}

func (c container) lowestLogLevel() string {
	log := c.log()
	for _, level := range []string{"debug", "info"} {
		if strings.Contains(log, "level="+strings.ToUpper(level)) {
			return level
		}
	}
	return "warn"
}
