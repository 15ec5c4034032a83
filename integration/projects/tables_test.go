//go:build external

package projects

import (
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/engine/base/polltest"
	"queues/integration/internal/harness"
)

func TestHandlerWritesToItsTablesAndBucket(t *testing.T) {
	t.Parallel()
	emulators := map[string]string{"moto": startMoto(t), "MiniStack": startMiniStack(t)}

	for _, tc := range []struct {
		project string
		region  string
		created string
	}{
		{project: "sam", region: "us-east-1", created: "table Totals, table Storage-Orders, bucket receipts"},
		{project: "cdk", region: "eu-west-1", created: "table Data-Orders, table Shop-Totals, bucket shop-files-receipts"},
		{project: "serverless", region: "eu-north-1", created: "table shop-dev-orders, table Totals, bucket shop-dev-receipts"},
	} {
		for emulator, url := range emulators {
			t.Run(tc.project+"/"+emulator, func(t *testing.T) {
				p := newProject(t, tc.project+"-tables")
				p.environment = []string{"PYTHONPATH=" + toolDirectory(t, "MOTO")} // for boto3
				if tc.project == "cdk" {
					p.synthesize()
				}

				p.start("--forward=" + url)
				p.sendJob(tc.region, "book")
				p.output.Wait(t, tc.created)
				p.output.Wait(t, "orders: book\n")
				p.output.Wait(t, "receipts: book\n")
				p.output.Wait(t, "1 processed")

				// The second server finds the resources, with their rows and objects.
				check(t, p.server.Stop())
				p.start("--forward=" + url)
				p.sendJob(tc.region, "lamp")
				p.output.Wait(t, "orders: book lamp\n")
				p.output.Wait(t, "receipts: book lamp\n")

				output := p.output.String()
				if n := strings.Count(output, "created in the emulator"); n != 1 {
					t.Errorf("the two servers reported %d creations, want 1", n)
				}
				if strings.Contains(output, "warning about a table or bucket") {
					t.Error("the output has a warning about a table or bucket, want none")
				}
			})
		}
	}
}

func (p *project) sendJob(region, body string) {
	p.t.Helper()
	inRegion := func(o *sqs.Options) { o.Region = region }
	_, err := p.sqs.SendMessage(p.t.Context(), &sqs.SendMessageInput{QueueUrl: new("jobs"), MessageBody: &body}, inRegion)
	check(p.t, err)
}

func startMoto(t *testing.T) (url string) {
	port := freePort(t)
	return startEmulator(t, port, &harness.Process{
		Args: []string{"/usr/bin/python3", "-m", "moto.server", "--host=127.0.0.1", "--port=" + port},
		Env:  []string{"PYTHONPATH=" + toolDirectory(t, "MOTO")},
	})
}

func startMiniStack(t *testing.T) (url string) {
	port := freePort(t)
	return startEmulator(t, port, &harness.Process{
		Group: true,
		Args:  []string{"/usr/bin/python3", "-m", "hypercorn", "--workers=0", "--bind=127.0.0.1:" + port, "ministack.app:app"},
		Env: []string{
			"PYTHONPATH=" + toolDirectory(t, "MINISTACK"), "GATEWAY_PORT=" + port, "TMPDIR=" + t.TempDir(),
			"DOCKER_HOST=unix:///nonexistent", "SFTP_ENABLED=0", "IOT_MTLS_ENABLED=0",
		},
	})
}

// startEmulator waits until the emulator serves, because a busy machine could exceed the server's own wait.
func startEmulator(t *testing.T, port string, emulator *harness.Process) (url string) {
	check(t, emulator.Start())
	t.Cleanup(emulator.Kill)

	url = "http://127.0.0.1:" + port
	polltest.Until(t, "the emulator at "+url, func() bool {
		response, err := http.Get(url)
		return err == nil && response.Body.Close() == nil
	})
	return url
}

func freePort(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer listener.Close()
	return strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)
}
