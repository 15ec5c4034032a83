// Package conformance is the harness of the SQS and SNS conformance suites. They import it with a dot, because
// nearly every line of a case uses it.
//
// A case has a name that states a behavior, the [Evidence] that AWS behaves that way, and a function that
// checks the behavior with the AWS SDK:
//
//	func TestSendMessage(t *testing.T) {
//		s := SQS(t, "SendMessage")
//
//		s.Portable("AcceptsDelayOf900Seconds", SQSReference("SendMessage"), func(t *testing.T, e *Env) {
//			queue := e.CreateQueue(t, nil)
//
//			_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("hello"), DelaySeconds: 900})
//			e.WantSuccess(t, err)
//		})
//	}
//
// # Local runs
//
// By default every case runs against Queues, once for each protocol and each time in a new account. The
// environment is never read, and every connection leads to the test's server.
//
// # Remote runs
//
// With the flag -remote, only the portable cases run. They use the endpoint, credentials and region that the
// SDK finds in the environment, which means AWS unless AWS_ENDPOINT_URL is set. The harness checks each request
// before sending it (see guard.go), and deletes the resources that each case created. A failed case shows its
// evidence, requests and responses.
//
// AWS is eventually consistent and Queues is not, so the helpers wait for the expected state in a remote run,
// and require it at once in a local run.
package conformance
