//go:build external

package projects

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/engine/base/polltest"
	"queues/gateway/gatewaytest"
	"queues/integration/internal/harness"
)

func TestCDK(t *testing.T) {
	p := newProject(t, "cdk")
	p.synthesize()
	p.start()
	p.wantOrdersProcessed("Billing-Failed")

	p.edit("billing/index.ts", "billed", "charged")
	p.awaitRestart(p.synthesize)
	p.publish("parcel", "lamp")
	p.output.Wait(t, "charged lamp in EUR")
	p.output.Wait(t, "printed label for lamp")

	// A clean build replaces the directory of the unchanged function too.
	check(t, os.RemoveAll(filepath.Join(p.directory, "cdk.out")))
	p.edit("app.js", "EUR", "CHF")
	p.awaitRestart(p.synthesize)
	p.publish("parcel", "desk")
	p.output.Wait(t, "charged desk in CHF")
	p.output.Wait(t, "printed label for desk")

	p.wantMessages("Shipping-Labels.fifo", "label for book", "label for lamp", "label for desk")
	if strings.Contains(p.output.String(), "CustomResourceProvider") {
		t.Error("the output mentions a helper function of the CDK")
	}
}

func TestSAM(t *testing.T) {
	p := newProject(t, "sam")
	p.start()
	p.wantOrdersProcessed("shop-failed")

	p.awaitRestart(func() { p.edit("samconfig.toml", "EUR", "CHF") })
	p.publish("download", "film")
	p.output.Wait(t, "billed film in CHF")
	p.wantMessages("Shipping-Labels.fifo", "label for book")
}

func TestServerless(t *testing.T) {
	p := newProject(t, "serverless")
	p.start()
	p.wantOrdersProcessed("shop-dev-failed")

	p.awaitRestart(func() { p.edit("serverless.yml", "EUR", "CHF") })
	p.publish("download", "film")
	p.output.Wait(t, "billed film in CHF")
	p.wantMessages("Labels.fifo", "label for book")
}

// wantOrdersProcessed checks both functions, the filters and the dead-letter queue. It leaves one label in the FIFO queue.
func (p *project) wantOrdersProcessed(deadLetterQueue string) {
	p.t.Helper()
	p.publish("quote", "unwanted")
	p.publish("parcel", "book")
	p.output.Wait(p.t, "billed book in EUR")
	p.output.Wait(p.t, "printed label for book")

	p.publish("download", "declined")
	p.wantMessages(deadLetterQueue, "declined")

	for _, text := range []string{"unwanted", "label for declined", "warning about the configuration file"} {
		if strings.Contains(p.output.String(), text) {
			p.t.Errorf("the output of queues dev contains %q, want it absent", text)
		}
	}
}

// project is a temporary copy of a project in testdata.
type project struct {
	t         *testing.T
	directory string
	// environment has further variables for the server and its functions, as NAME=value.
	environment []string
	output      gatewaytest.Log
	server      *harness.Process
	sqs         *sqs.Client
	sns         *sns.Client
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// toolDirectory returns the directory of a tool that .ci/check has installed.
func toolDirectory(t *testing.T, variable string) string {
	t.Helper()
	directory := os.Getenv(variable)
	if directory == "" {
		t.Fatalf("%s is not set: run make check SUITE=dev/projects", variable)
	}
	return directory
}

func newProject(t *testing.T, name string) *project {
	t.Parallel()
	installed := toolDirectory(t, "CDK_PACKAGES")

	p := &project{t: t, directory: t.TempDir()}
	check(t, os.CopyFS(p.directory, os.DirFS("testdata/functions")))
	check(t, os.CopyFS(p.directory, os.DirFS("testdata/"+name)))
	for _, file := range []string{"node_modules", "package-lock.json"} {
		check(t, os.Symlink(filepath.Join(installed, file), filepath.Join(p.directory, file)))
	}
	return p
}

// command returns a command line that runs in the project, without the user's AWS credentials.
func (p *project) command(args ...string) []string {
	return slices.Concat([]string{
		"sh", "-c", `cd "$0" && exec "$@"`, p.directory, "env", "-i", "PATH=" + os.Getenv("PATH"), "HOME=" + p.t.TempDir(),
		"AWS_EC2_METADATA_DISABLED=true", "CDK_DISABLE_CLI_TELEMETRY=true", "npm_config_offline=true", "npm_config_update_notifier=false",
	}, p.environment, args)
}

func (p *project) synthesize() {
	args := p.command("node_modules/.bin/cdk", "synth", "--quiet", "--no-notices", "--no-lookups")
	if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
		p.t.Fatalf("cdk synth: %v: %s", err, out)
	}
}

func (p *project) start(flags ...string) {
	binary, err := filepath.Abs("../../bin/queues")
	check(p.t, err)
	args := append([]string{binary, "dev", ".", "--run-functions", "--listen=127.0.0.1:0", "--admin=127.0.0.1:0"}, flags...)
	server := &harness.Process{Args: p.command(args...)}
	p.server = server
	server.OnLine = func(line string) bool {
		fmt.Fprintln(&p.output, line)
		return false
	}

	check(p.t, server.Start())
	p.t.Cleanup(func() {
		server.Stop()
		p.t.Log(p.output.String())
	})
	check(p.t, server.Await())

	keys := credentials.NewStaticCredentialsProvider("test", "test", "")
	p.sqs = sqs.New(sqs.Options{Region: "us-east-1", BaseEndpoint: new(server.URL()), Credentials: keys})
	p.sns = sns.New(sns.Options{Region: "us-east-1", BaseEndpoint: new(server.URL()), Credentials: keys})
}

func (p *project) edit(file, from, to string) {
	path := filepath.Join(p.directory, file)
	data, err := os.ReadFile(path)
	check(p.t, err)
	check(p.t, os.WriteFile(path, []byte(strings.ReplaceAll(string(data), from, to)), 0o600))
}

// awaitRestart makes a change, and waits until the server has restarted the TypeScript function.
func (p *project) awaitRestart(change func()) {
	p.t.Helper()
	starts := func() int { return strings.Count(p.output.String(), "index.handler\n") }
	before := starts()
	change()
	polltest.Until(p.t, "the function's restart", func() bool { return starts() > before })
}

func (p *project) publish(kind, message string) {
	p.t.Helper()
	_, err := p.sns.Publish(p.t.Context(), &sns.PublishInput{
		TopicArn:          new("arn:aws:sns:us-east-1:000000000000:orders"),
		Message:           &message,
		MessageAttributes: map[string]types.MessageAttributeValue{"kind": {DataType: new("String"), StringValue: &kind}},
	})
	check(p.t, err)
}

func (p *project) wantMessages(queue string, want ...string) {
	p.t.Helper()
	out, err := p.sqs.ReceiveMessage(p.t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &queue, MaxNumberOfMessages: 10, WaitTimeSeconds: 20})
	check(p.t, err)
	var got []string
	for _, m := range out.Messages {
		got = append(got, *m.Body)
	}
	if !slices.Equal(got, want) {
		p.t.Errorf("messages in %s: got %q, want %q", queue, got, want)
	}
}
