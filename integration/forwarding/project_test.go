//go:build external

package forwarding

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"queues/engine/base/polltest"
	"queues/integration/internal/harness"
)

const shop = "{queues: {billing: {}, shipping: {}}, topics: {orders: {subscriptions: [{queue: billing, raw: true}, {queue: shipping, raw: true}]}}}"

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// freePorts returns ports that are free now.
func freePorts(t *testing.T, n int) (ports []string) {
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		check(t, err)
		defer l.Close()
		ports = append(ports, strconv.Itoa(l.Addr().(*net.TCPAddr).Port))
	}
	return ports
}

// startProject starts all three servers, and returns the endpoint.
func startProject(t *testing.T) string {
	installed := os.Getenv("EMULATORS")
	if installed == "" {
		t.Fatal("EMULATORS is not set: run make check SUITE=dev/forwarding")
	}

	ports := freePorts(t, 9)
	weed := []string{filepath.Join(installed, "bin", "weed"), "server", "-s3", "-dir=" + t.TempDir(), "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3.port.iceberg=0"}
	weed = append(weed, "-s3.config=testdata/s3.json")
	for i, part := range []string{"s3", "master", "volume", "filer"} {
		weed = append(weed, "-"+part+".port="+ports[2*i], "-"+part+".port.grpc="+ports[2*i+1])
	}
	dynalite := []string{filepath.Join(installed, "node_modules", ".bin", "dynalite"), "--createTableMs", "0", "--host", "127.0.0.1", "--port", ports[8]}
	credentials := []string{"AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_DEFAULT_REGION=us-east-1"}
	for _, args := range [][]string{weed, dynalite} {
		p := &harness.Process{Args: args, Group: true}
		check(t, p.Start())
		t.Cleanup(p.Kill)
	}

	server := &harness.Process{
		Env: credentials,
		Args: []string{
			"../../bin/queues", "dev", "--like=localstack", "--port=0", "--admin=off", "--log-format=json",
			"--declare=" + shop,
			"--forward=s3=http://127.0.0.1:" + ports[0] + ",dynamodb=http://127.0.0.1:" + ports[8],
		},
	}
	check(t, server.Serve())
	t.Cleanup(func() { check(t, errors.Join(server.Stop(), server.LoggedError())) })

	for _, port := range []string{ports[0], ports[8]} {
		polltest.Until(t, "the port "+port, func() bool {
			conn, err := net.Dial("tcp", "127.0.0.1:"+port)
			return err == nil && conn.Close() == nil
		})
	}
	return server.URL()
}

// client calls every service at one endpoint.
type client struct {
	t        *testing.T
	endpoint string
	secret   string
}

// newSigner returns a signer for one request. A shared one would keep the key of the first secret.
func newSigner() *v4.Signer {
	return v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true })
}

func (c client) credentials() aws.Credentials {
	return aws.Credentials{AccessKeyID: "test", SecretAccessKey: c.secret}
}

func (c client) request(method, url, body string) *http.Request {
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	check(c.t, err)
	return r
}

// wantResponse sends a request, and looks for a text in its status and body.
func (c client) wantResponse(r *http.Request, want string) {
	c.t.Helper()
	response, err := http.DefaultClient.Do(r)
	check(c.t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	check(c.t, err)
	if got := response.Status + " " + string(body); !strings.Contains(got, want) {
		c.t.Errorf("%s %s: got %.500s, want %.100q", r.Method, r.URL.Path, got, want)
	}
}

func (c client) call(service, target, body string) *http.Request {
	r := c.request(http.MethodPost, c.endpoint, body)
	r.Header.Set("Content-Type", "application/x-amz-json-1.0")
	r.Header.Set("X-Amz-Target", target)
	check(c.t, newSigner().SignHTTP(c.t.Context(), c.credentials(), r, fmt.Sprintf("%x", sha256.Sum256([]byte(body))), service, "us-east-1", time.Now()))
	return r
}

func (c client) presigned(method, path, body string) *http.Request {
	r := c.request(method, c.endpoint+path+"?X-Amz-Expires=600", "")
	url, _, err := newSigner().PresignHTTP(c.t.Context(), c.credentials(), r, "UNSIGNED-PAYLOAD", "s3", "us-east-1", time.Now())
	check(c.t, err)
	return c.request(method, url, body)
}

func TestForwardedProject(t *testing.T) {
	c := client{t: t, endpoint: startProject(t), secret: "test"}
	c.wantResponse(c.request(http.MethodGet, c.endpoint+"/_localstack/health", ""), `{"dynamodb": "running", "s3": "running", "sns": "running", "sqs": "running"}`)

	c.wantResponse(c.presigned(http.MethodPut, "/invoices", ""), "200 OK")
	c.wantResponse(c.presigned(http.MethodPut, "/invoices/hello.txt", "hello"), "200 OK")
	c.wantResponse(c.call("dynamodb", "DynamoDB_20120810.CreateTable", `{"TableName":"orders","BillingMode":"PAY_PER_REQUEST",`+
		`"AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}],"KeySchema":[{"AttributeName":"id","KeyType":"HASH"}]}`), "200 OK")
	c.wantResponse(c.call("dynamodb", "DynamoDB_20120810.PutItem", `{"TableName":"orders","Item":{"id":{"S":"1"}}}`), "200 OK")
	c.wantResponse(c.request(http.MethodGet, c.endpoint+"/?Action=Publish&TopicArn=arn:aws:sns:us-east-1:000000000000:orders&Message=the+first+order", ""), "200 OK")

	for _, queue := range []string{"billing", "shipping"} {
		c.wantResponse(c.call("sqs", "AmazonSQS.ReceiveMessage", `{"QueueUrl":"`+queue+`"}`), `"Body":"the first order"`)
	}
	c.wantResponse(c.call("dynamodb", "DynamoDB_20120810.GetItem", `{"TableName":"orders","Key":{"id":{"S":"1"}}}`), `{"Item":{"id":{"S":"1"}}}`)
	c.wantResponse(c.presigned(http.MethodGet, "/invoices/hello.txt", ""), "200 OK hello")

	large := strings.Repeat("0123456789", 2<<20) // over --max-request-bytes
	c.wantResponse(c.presigned(http.MethodPut, "/invoices/a%20b%25.txt", large), "200 OK")
	c.wantResponse(c.presigned(http.MethodGet, "/invoices/a%20b%25.txt", ""), "200 OK "+large)

	c.secret = "wrong"
	c.wantResponse(c.presigned(http.MethodGet, "/invoices/hello.txt", ""), "SignatureDoesNotMatch")
}
