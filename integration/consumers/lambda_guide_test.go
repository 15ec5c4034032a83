//go:build external

package consumers

import (
	"os/exec"
	"testing"

	"queues/engine/base/envtest"
)

func TestHandlerOfTheGuideSkipsAFailedGroupOnlyOnAFIFOQueue(t *testing.T) {
	t.Parallel()
	const invoke = `
		const Records = [["a", "oops"], ["a", '{"id":1}'], ["b", '{"id":2}']].map(([MessageGroupId, body], index) => (
			{ messageId: "m" + index, body, attributes: { MessageGroupId }, eventSourceARN: "arn:aws:sqs:us-east-1:000000000000:" + process.argv[1] }));
		console.log("failed", ...(await handler({ Records })).batchItemFailures.map((failure) => failure.itemIdentifier));`
	program := firstExample(t, "develop/lambda.md", "js") + invoke

	for queue, want := range map[string]string{
		"orders.fifo": "billed 2\nfailed m0 m1\n",
		"orders":      "billed 1\nbilled 2\nfailed m0\n",
	} {
		node := exec.Command("node", "--input-type=module", "-e", program, queue)
		node.Env = envtest.Environ()
		got, err := node.CombinedOutput()
		if err != nil || string(got) != want {
			t.Errorf("on the queue %s, the handler printed %q, %v; want %q", queue, got, err, want)
		}
	}
}
