//go:build external

package migration

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/engine/base/envtest"
	"queues/integration/internal/fakeaws"
	"queues/integration/internal/harness"
	"queues/integration/internal/tempname"
)

const (
	binary = "../../bin/queues"
	region = "us-east-1"
	// shortWaits make a FIFO queue's switch take seconds.
	shortWaits = "QUEUES_TEST_UPSTREAM_POLL=1"
)

func TestMain(m *testing.M) {
	envtest.ResetUmask() // not Isolate, because TestAWS needs the developer's credentials
	os.Exit(m.Run())
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run returns the output of a command of the program.
func run(t testing.TB, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), binary, args...)
	cmd.Env = harness.Environ()
	var stderr strings.Builder
	cmd.Stderr = &stderr // stdout can have a new key
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return string(out)
}

func save(t testing.TB, name string, content []byte) string {
	path := filepath.Join(t.TempDir(), name)
	check(t, os.WriteFile(path, content, 0o600))
	return path
}

// newKey adds an access key to a file.
func newKey(t testing.TB, file, name string, args ...string) aws.Credentials {
	out := run(t, append([]string{"key", "create", name, "--keys", file}, args...)...)
	found := regexp.MustCompile(`AWS_ACCESS_KEY_ID=(\S+)\s+export AWS_SECRET_ACCESS_KEY=(\S+)`).FindStringSubmatch(out)
	return aws.Credentials{AccessKeyID: found[1], SecretAccessKey: found[2]}
}

// newSDK returns a client that never retries.
func newSDK(endpoint string, key aws.Credentials, client *http.Client) *sqs.Client {
	return sqs.New(sqs.Options{
		BaseEndpoint: &endpoint,
		Region:       region,
		HTTPClient:   client,
		Retryer:      aws.NopRetryer{},
		Credentials:  aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return key, nil }),
	})
}

// origin is the server that has the upstreams.
type origin struct {
	sdk *sqs.Client
	// env and args are what a server needs to reach it.
	env  []string
	args []string
	// fake is nil for other servers. distant has the fake's latency and faults, which sdk bypasses.
	fake    *fakeaws.AWS
	distant *sqs.Client
}

var lastName atomic.Int64

func temporaryName() string { return tempname.Migration + strconv.FormatInt(lastName.Add(1), 10) }

// create makes a queue that is deleted when the test ends.
func (o *origin) create(t testing.TB, isFIFO bool, extraAttributes map[string]string) (name, url string) {
	name = temporaryName()
	attributes := map[string]string{}
	maps.Copy(attributes, extraAttributes)
	if isFIFO {
		name += ".fifo"
		attributes["FifoQueue"] = "true"
	}
	made, err := o.sdk.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &name, Attributes: attributes})
	check(t, err)
	t.Cleanup(func() {
		_, err := o.sdk.DeleteQueue(context.WithoutCancel(t.Context()), &sqs.DeleteQueueInput{QueueUrl: made.QueueUrl})
		if err != nil {
			t.Error(tempname.LeftBehind(*made.QueueUrl, err))
		}
	})
	return name, *made.QueueUrl
}

func queueARN(name string) string {
	return "arn:aws:sqs:" + region + ":" + fakeaws.Account + ":" + name
}

// mayRepeat reports whether the origin itself has delivered a message twice.
func (o *origin) mayRepeat(id string) bool { return o.fake != nil && o.fake.WasDuplicated(id) }

// messageActions are all the permissions that the upstream of a single queue needs.
var messageActions = []string{"sqs:SendMessage", "sqs:ReceiveMessage", "sqs:DeleteMessage", "sqs:ChangeMessageVisibility", "sqs:GetQueueAttributes"}

// startFake starts a fake AWS for single-queue upstreams. The test fails if the server attempts any other action.
func startFake(t testing.TB, b fakeaws.Behavior) *origin {
	o := startFakeWith(t, fakeaws.Options{Behavior: b, ServerActions: messageActions})
	t.Cleanup(func() {
		for action := range o.fake.Calls() {
			if action != "GetCallerIdentity" && !slices.Contains(messageActions, "sqs:"+strings.TrimSuffix(action, "Batch")) {
				t.Errorf("the server has called %s on its upstream", action)
			}
		}
	})
	return o
}

// startFakeWith starts a fake AWS with any options. It sets their Binary.
func startFakeWith(t testing.TB, options fakeaws.Options) *origin {
	options.Binary = binary
	fake := fakeaws.Start(t, options)
	return &origin{
		fake:    fake,
		sdk:     sqs.NewFromConfig(fake.DirectConfig()),
		distant: sqs.NewFromConfig(fake.Config()),
		args:    fake.ServerArgs(),
		env:     append(fake.ServerEnv(), shortWaits),
	}
}

func freeAddress(t testing.TB) *net.TCPAddr {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer l.Close()
	return l.Addr().(*net.TCPAddr)
}

// otherServer runs local-aws-sqs, and ends its one-second polls early. Unlike SQS, it holds a partial batch until the
// poll ends after 1,040 ms. With shortWaits, that batch would count as a backlog, and postpone a switch at random.
const otherServer = `process.chdir(process.env.LOCAL_AWS_SQS)
const schedule = setTimeout
globalThis.setTimeout = (run, ms, ...rest) => schedule(run, ms === 1040 ? 400 : ms, ...rest)
const { createSqsServer } = await import("node:module").then(m => m.createRequire(process.cwd() + "/")("local-aws-sqs"))
await createSqsServer({ port: %d, hostname: "127.0.0.1" })
console.log('{"msg":"serving"}')`

// startOther starts local-aws-sqs.
func startOther(t testing.TB) *origin {
	address := freeAddress(t)
	p := &harness.Process{Args: []string{"node", "--input-type=module", "--eval", fmt.Sprintf(otherServer, address.Port)}}
	check(t, p.Serve())
	t.Cleanup(p.Kill)
	return &origin{
		sdk: newSDK("http://"+address.String(), aws.Credentials{AccessKeyID: "any", SecretAccessKey: "any"}, httpClient),
		env: []string{shortWaits, "AWS_ACCESS_KEY_ID=any", "AWS_SECRET_ACCESS_KEY=any"},
	}
}
