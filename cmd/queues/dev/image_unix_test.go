//go:build unix

package dev

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/cmd/queues/server"
	"queues/gateway/awsapi"
)

const readyHooks = "/etc/localstack/init/ready.d/"

// The image's launcher in these tests is the test binary, which then acts as MiniStack.
func init() {
	if len(os.Args) != 2 || os.Args[1] != "act-as-ministack" {
		return
	}
	l, err := net.FileListener(os.NewFile(3, "socket"))
	if err != nil {
		panic(err)
	}
	if state := os.Getenv("STATE_DIR"); state != "" {
		saved, _ := os.ReadFile(filepath.Join(state, "saved"))
		fmt.Printf("loaded %q\n", saved)
		stopped := make(chan os.Signal, 1)
		signal.Notify(stopped, syscall.SIGTERM)
		go func() {
			<-stopped
			servertest.SaveText(filepath.Join(state, "saved"), "buckets")
			os.Exit(0)
		}()
	}
	panic(http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/crash" {
			fmt.Println("out of memory")
			os.Exit(3)
		}
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, "MiniStack for %s at %s got %s", os.Getenv("MINISTACK_ACCOUNT_ID"), os.Getenv("AWS_ENDPOINT_URL"), body)
	})))
}

// imageConfig returns the configuration of the development image. files alternates paths in the
// container and contents, in which $ROOT stands for the container's root directory.
func imageConfig(t *testing.T, files ...string) Config {
	c := devLike(t, awsapi.LocalStack)
	c.Data = ""
	c.Root = mounted(t, imageEnvFile, "")
	c.MiniStackLauncher = filepath.Join(c.Root, "MiniStack")
	// A file cannot be executed while the forked child of a parallel test has it open for writing.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	noErrors(t, os.WriteFile(c.MiniStackLauncher, fmt.Appendf(nil, "#!/bin/sh\n: >$0.started\nexec '%s' act-as-ministack\n", os.Args[0]), 0o700))
	for i := 0; i < len(files); i += 2 {
		noErrors(t, servertest.SaveText(filepath.Join(c.Root, files[i]), strings.ReplaceAll(files[i+1], "$ROOT", c.Root)))
	}
	return c
}

// awaitStdout waits for a line of standard output, and returns all standard output.
func (r *running) awaitStdout(t *testing.T, text string) string {
	t.Helper()
	servertest.AwaitLine(t, r.stdout, text)
	return r.stdout.String()
}

func namedPipe(t *testing.T, c Config) string {
	path := filepath.Join(c.Root, "pipe")
	noErrors(t, syscall.Mkfifo(path, 0o600))
	return path
}

func TestImageRunsHooksInOrder(t *testing.T) {
	// The image has these interpreters, but a developer's machine may not.
	bin := t.TempDir()
	noErrors(t, os.WriteFile(filepath.Join(bin, "python3"), []byte("#!/bin/sh\necho python in $AWS_DEFAULT_REGION"), 0o700))
	noErrors(t, os.WriteFile(filepath.Join(bin, "bash"), []byte("#!/bin/sh\nINTERPRETER=bash /bin/sh \"$1\""), 0o700))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(bin, "missing"))
	t.Setenv("AWS_ENDPOINT_URL", "")
	t.Setenv("LOCALSTACK_TEAM", "billing")

	c := imageConfig(t,
		"/etc/localstack/init/boot.d/z.sh", "echo 'echo generated' >$ROOT"+readyHooks+"5.sh",
		"/etc/floci/init/start.d/y.sh", "echo $TEAM $AWS_ENDPOINT_URL",
		readyHooks+"1.sh", "#!/bin/sh -e\necho no such bucket >&2\nfalse\necho unreachable",
		readyHooks+"2.py", "",
		readyHooks+"3.sh", "echo overridden",
		"/etc/floci/init/ready.d/3.sh", "echo floci in $AWS_DEFAULT_REGION",
		"/docker-entrypoint-initaws.d/3.sh", "#!/bin/false\necho legacy in $INTERPRETER",
		readyHooks+"0/nested.sh", "printf 'no newline'",
		readyHooks+"..data/1.sh", "echo hidden",
		readyHooks+"notes.txt", "echo text",
	)
	noErrors(t, os.Mkdir(filepath.Join(c.Root, readyHooks, "mistyped.sh"), 0o700))

	s := run(t, c)
	want := "billing http://" + s.Addr() + "\nno such bucket\npython in us-east-1\nfloci in us-east-1\nlegacy in bash\ngenerated\nno newline\nReady.\n"
	if got := s.awaitStdout(t, "Ready."); got != want {
		t.Errorf("got the output %q, want %q", got, want)
	}
	s.AwaitOutput(t, `1.sh error="exit status 1" output="no such bucket"`)
	s.AwaitOutput(t, `init hooks failed" hooks="1.sh, mistyped.sh" advice="fix the errors above and restart the container"`)
	s.AwaitOutput(t, "the source of a mount does not exist")
	s.WantResponse(t, `"1.sh", "state": "ERROR"}, {"stage": "READY", "name": "2.py", "state": "SUCCESSFUL"`, "GET /_localstack/init/ready")

	settings, err := os.ReadFile(filepath.Join(c.Root, imageEnvFile))
	if want := "endpoint=http://" + s.Addr() + "\nregion=us-east-1\naccount=000000000000\n"; string(settings) != want {
		t.Errorf("got the settings %q and %v, want %q", settings, err, want)
	}
}

func TestImageServesDuringHooksAndIsReadyAfterThem(t *testing.T) {
	t.Parallel()
	c := imageConfig(t, readyHooks+"1.sh", "#!/bin/sh\necho waiting; cat $ROOT/pipe", readyHooks+"2.sh", "#!/bin/sh\nsleep 1000 &")
	c.TestBench = true
	pipe := namedPipe(t, c)
	s := run(t, c)

	s.awaitStdout(t, "waiting")
	s.WantResponse(t, `"initScripts": "initializing"`, "GET /_localstack/health")
	s.WantResponse(t, `{"completed": false, "scripts": [{"stage": "READY", "name": "1.sh", "state": "RUNNING"}, {"stage": "READY", "name": "2.sh", "state": "UNKNOWN"}]}`, "GET /_localstack/init/ready")
	s.WantResponse(t, `"ready":false`, "GET /_floci/init")
	s.WantResponse(t, "503 ", "GET /_localstack/ready")
	s.WantResponse(t, "503 ", "GET /_ministack/ready")
	s.WantResponse(t, "200 ", "GET /_ministack/health")
	s.WantAdmin(t, "GET /health/ready", "", 503, "init hooks")
	s.WantSQS(t, "CreateQueue", `{"QueueName":"from-hook"}`, 200, "")

	noErrors(t, os.WriteFile(pipe, []byte("done\n"), 0o600))
	s.awaitStdout(t, "Ready.")
	s.WantResponse(t, "200 ", "GET /_localstack/ready")
	s.WantResponse(t, "200 ", "GET /_ministack/ready")
	s.WantAdmin(t, "GET /health/ready", "", 200, "")
	s.WantSQS(t, "CreateQueue", `{"QueueName":"from-test"}`, 200, "")
	s.WantAdmin(t, "POST /test/reset", "{}", 204, "")
	s.WantSQS(t, "ListQueues", `{}`, 200, `["http://`+s.Addr()+`/000000000000/from-hook"]`)
}

func TestImageWarnsOfAnIgnoredAttribute(t *testing.T) {
	t.Parallel()
	s := run(t, imageConfig(t))
	const policy = `{\"deadLetterTargetArn\":\"arn:aws:sqs:us-east-1:000000000000:dead\",\"maxReceiveCount\":1}`
	s.WantSQS(t, "CreateQueue", `{"QueueName":"a.fifo","Attributes":{"FifoQueue":"true","RedrivePolicy":"`+policy+`"}}`, 200, "")
	s.AwaitOutput(t, "level=WARN msg=request action=CreateQueue")
}

func TestImageHooksTrustItsCertificate(t *testing.T) {
	t.Setenv("AWS_CA_BUNDLE", "")
	noErrors(t, os.Unsetenv("AWS_CA_BUNDLE"))
	s := run(t, imageConfig(t, readyHooks+"1.sh", "#!/bin/sh\ncat $AWS_CA_BUNDLE"))

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(s.awaitStdout(t, "Ready.")))
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: roots, ServerName: "localhost.localstack.cloud"}}
	conn, err := dialer.DialContext(t.Context(), "tcp", s.Addr())
	noErrors(t, err)
	noErrors(t, conn.Close())
}

func TestImageStopKillsHooksAndTheirJobs(t *testing.T) {
	t.Parallel()
	c := imageConfig(t,
		readyHooks+"1.sh", "#!/bin/sh\nsleep 1000 >$ROOT/pipe &",
		readyHooks+"2.sh", "#!/bin/sh\ntrap '' TERM; echo stuck; sleep 1000",
		readyHooks+"3.sh", "#!/bin/sh\necho unreachable",
		"/etc/localstack/init/shutdown.d/1.sh", "#!/bin/sh\necho goodbye",
	)
	pipe := namedPipe(t, c)

	r := run(t, c)
	r.awaitStdout(t, "stuck")
	job, err := os.Open(pipe) // returns only if the job has outlived its hook
	noErrors(t, err)
	defer job.Close()

	noErrors(t, r.End(t))
	_, err = io.ReadAll(job) // returns once the job has been killed
	noErrors(t, err)
	if got, want := r.awaitStdout(t, "goodbye"), "stuck\ngoodbye\n"; got != want {
		t.Errorf("the hooks printed %q, want %q", got, want)
	}
}

func TestImageStartsMiniStackOnFirstUse(t *testing.T) {
	t.Parallel()
	const form = "Content-Type: application/x-www-form-urlencoded"
	c := imageConfig(t)
	c.Account = "111122223333"
	s := run(t, c)

	s.WantResponse(t, `"s3": "running"`, "GET /_localstack/health")
	s.WantResponse(t, `"s3":"running"`, "GET /_floci/health")
	s.WantResponse(t, "200 ", "GET /")
	s.WantResponse(t, "<Account>111122223333<", "POST / Action=GetCallerIdentity", servertest.SignedFor("sts"), form)
	s.WantResponse(t, "403 ", "PUT /files/a", "Origin: https://evil.example")
	if _, err := os.Stat(c.MiniStackLauncher + ".started"); err == nil {
		t.Fatal("MiniStack started before it was needed")
	}

	s.WantResponse(t, "MiniStack for 111122223333 at http://"+s.Addr(), "PUT /files", servertest.SignedFor("s3"))
	s.WantResponse(t, "got Action=AssumeRole", "POST / Action=AssumeRole", servertest.SignedFor("sts"), form)
	s.WantResponse(t, "got Action=GetCallerIdentity", "POST / Action=GetCallerIdentity", servertest.SignedFor("sts"), form, "X-Amz-Security-Token: role")

	s.WantResponse(t, "502 ", "PUT /crash")
	s.AwaitOutput(t, `output="out of memory"`)
	s.WantResponse(t, "restart the container", "PUT /files")
	s.WantResponse(t, "503 ", "GET /_localstack/health")
	s.WantAdmin(t, "GET /health/ready", "", 503, "MiniStack has stopped")
	s.WantResponse(t, "200 ", "GET /?Action=ListQueues")
}

func TestImageForwardsOnlySMSAndMobilePushOfSNS(t *testing.T) {
	t.Parallel()
	const (
		form  = "Content-Type: application/x-www-form-urlencoded"
		topic = "arn:aws:sns:us-east-1:000000000000:news"
	)
	s := run(t, imageConfig(t))
	s.WantResponse(t, "200 ", "GET /?Action=CreateTopic&Name=news")

	for call, want := range map[string]string{
		"Publish&Message=a&PhoneNumber=%2B15555550100":                               "MiniStack for",
		"Publish&Message=a&TargetArn=arn:aws:sns:us-east-1:000000000000:app/GCM/a/1": "MiniStack for",
		"CreatePlatformApplication&Name=a&Platform=GCM":                              "MiniStack for",
		"Publish&Message=a&TopicArn=" + topic:                                        "<MessageId>",
		"Publish&Message=a&TargetArn=" + topic:                                       "<MessageId>",
		"Publish&Message=a&PhoneNumber=%2B15555550100&TopicArn=" + topic:             "<Code>InvalidParameter",
		"SetSMSAttributes": "<Code>InvalidAction",
	} {
		s.WantResponse(t, want, "POST / Action="+call, servertest.SignedFor("sns"), form)
	}

	s.WantResponse(t, "MiniStack for", "GET /_aws/sns/sms-messages")
	s.WantResponse(t, "403 ", "GET /_aws/sns/sms-messages", "Origin: https://other.example")
	s.WantResponse(t, `"ses": "running", "sns": "running", "sqs"`, "GET /_localstack/health")
}

func TestImageWithAccessKeysForwardsNothing(t *testing.T) {
	t.Parallel()
	c := imageConfig(t)
	c.Keys = filepath.Join(t.TempDir(), "keys.yaml")
	wantExit(t, exitOK, "", "key", "create", "root", "--keys", c.Keys)
	s := run(t, c)
	s.WantResponse(t, "UnsupportedService", "PUT /files", servertest.SignedFor("s3"))
	s.AwaitOutput(t, "MiniStack does not work with access keys")
}

func TestImageServesHTTPSAndElasticMQsPort(t *testing.T) {
	t.Parallel()
	c := imageConfig(t)
	free, err := net.Listen("tcp", "127.0.0.1:0")
	noErrors(t, err)
	c.Listener = free
	c.emulated.elasticMQPort = portOf(free.Addr())
	other, err := net.Listen("tcp", "127.0.0.1:0")
	noErrors(t, err, other.Close())
	c.emulated.extraPorts = []string{portOf(other.Addr())}

	r := run(t, c)
	r.awaitStdout(t, "=== ElasticMQ server")
	localStack := other.Addr().String()

	// Only ElasticMQ accepts any path, and copies it into queue URLs.
	const create = "GET /context?Action=CreateQueue&QueueName=a"
	r.WantAt(t, localStack, create, "", 400, "InvalidAction")
	r.WantAt(t, r.Addr(), create, "", 200, "/context/000000000000/a")

	r.Client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	if _, got := r.Send(t, "GET", "https://"+localStack+"/?Action=ListQueues", ""); !strings.Contains(got, "https://"+localStack+"/000000000000/a") {
		t.Errorf("ListQueues returned %s, want the queue's HTTPS URL", got)
	}
}

func TestImagePersistsInTheVolume(t *testing.T) {
	t.Setenv("PERSISTENCE", "1")
	c := imageConfig(t)
	r := run(t, c)
	r.WantAt(t, r.Addr(), "PUT /files", "", 200, "MiniStack")
	r.WantSQS(t, "CreateQueue", `{"QueueName":"jobs"}`, 200, "")
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"jobs","MessageBody":"kept"}`, 200, "")
	noErrors(t, r.End(t))

	r = run(t, c)
	r.WantSQS(t, "ReceiveMessage", `{"QueueUrl":"jobs"}`, 200, "kept")
	r.awaitStdout(t, `loaded "buckets"`) // without a request for another service
}

func TestImageMentionsPersistedDataAfterHookFails(t *testing.T) {
	t.Setenv("PERSISTENCE", "1")
	c := imageConfig(t, readyHooks+"1.sh", "#!/bin/sh\nexit 1")
	noErrors(t, run(t, c).End(t))
	run(t, c).AwaitOutput(t, "kept from an earlier run")
}

func TestImageAppliesSettings(t *testing.T) {
	const storage = `messages-storage { enabled = true, uri = "jdbc:h2:/state/mq;MODE=x" }`
	for _, test := range []struct {
		env     string
		file    string
		content string
		want    string
	}{
		{"", "", "", "localstack 0.0.0.0:4566 [9324] 0.0.0.0:9325 us-east-1"},
		{"", readyHooks + "a.sh", "", "0.0.0.0:4566 [] "},
		{"SERVICES=sqs:4576,s3 GATEWAY_LISTEN=:5000,0.0.0.0:443", "", "", "0.0.0.0:5000 [5000 443 4576]"},
		{"GATEWAY_LISTEN=127.0.0.1:5000", "", "", "127.0.0.1:5000 [9324 5000] 127.0.0.1:9325"},
		{"FLOCI_PORT=5000 FLOCI_DEFAULT_REGION=eu-west-3 FLOCI_DEFAULT_ACCOUNT_ID=111122223333", "", "", ":5000 [5000] 0.0.0.0:9325 eu-west-3 111122223333"},
		{"FLOCI_PORT=tcp://10.0.0.1:80", "", "", "0.0.0.0:4566"},
		{"DEBUG=1", "", "", "log=debug"},
		{"DEBUG=1 LS_LOG=warning", "", "", "log=warn"},
		{"PERSISTENCE=0 DATA_DIR=/a", "", "", "data= off"},
		{"LOCALSTACK_PERSISTENCE=1", "", "", "data=/var/lib/localstack/queues full"},
		{"PERSISTENCE=1", "", "", "mount a volume at /var/lib/localstack"},
		{"PERSISTENCE=1", "/proc/mounts", "overlay / overlay rw\n/dev/a /app/data ext4 rw\n", "data=/app/data/queues full"},
		{"DATA_DIR=/tmp/localstack/data", "/proc/mounts", "/dev/a /tmp/localstack ext4 rw\n", "data=/tmp/localstack/data/queues full"},
		{"FLOCI_STORAGE_MODE=hybrid FLOCI_STORAGE_PERSISTENT_PATH=./state", "", "", "data=/app/state/queues full"},
		{"", "/etc/elasticmq/elasticmq.conf", "rest-stats.bind-port = 9000", "elasticmq 0.0.0.0:9324 [] 0.0.0.0:9000"},
		{"", "/opt/elasticmq.conf", storage, "data=/state/queues full"},
		{"", "/opt/elasticmq.conf", "queues-storage.enabled = true", "data=/data/queues full"},
		{"", "/opt/elasticmq.conf", "node-address { host = mq, port = 9000 }", "url=http://mq:9000"},
		{"JAVA_OPTS=-Dconfig.file=my.conf", "/opt/docker/my.conf", "aws.region = eu-west-3", "eu-west-3"},
		{"JAVA_OPTS=-Dconfig.file=/my.conf", "", "", "/my.conf does not exist"},
		{"JAVA_OPTS=-Drest-sqs.bind-port=5000", "/opt/elasticmq.conf", "rest-sqs.bind-port = 1", "elasticmq 0.0.0.0:5000"},
		{"JAVA_OPTS=-Drest-sqs.bind-port=5000", "", "", "elasticmq 0.0.0.0:5000"},
	} {
		t.Run(test.want, func(t *testing.T) {
			setVariables(t, test.env)
			c := Config{
				Config:            server.Config{Dev: true, Listen: "0.0.0.0", Admin: "0.0.0.0:9325"},
				MiniStackLauncher: "MiniStack",
				Root:              t.TempDir(),
			}
			if test.file != "" {
				c.Root = mounted(t, test.file, test.content)
			}

			noErrors(t, c.applyEmulatorSettings())
			c.Config = c.WithDefaults()
			got := fmt.Sprintln(c.Like, c.Listen, c.emulated.extraPorts, c.Admin, c.Region, c.Account, "log="+c.LogLevel,
				"data="+strings.TrimPrefix(c.Data, c.Root), c.Sync, "url="+c.Emulation.Address.BaseURL("http://caller"), c.Emulation.Warnings)
			if !strings.Contains(got, test.want) {
				t.Errorf("applyEmulatorSettings with %q and the file %q set %s, want %q in it", test.env, test.file, got, test.want)
			}
		})
	}
}
