// Package awsapi serves the AWS endpoints over HTTP: [SQS], [SNS], two actions of STS, and
// the special paths of LocalStack and ElasticMQ. A [Router] chooses among them. Package
// protocol decodes their requests, and the packages compat and compat/topics execute them.
// Calls of other services get an error, unless a [Forwarder] has passed them on.
//
// Principles:
//
//   - One way. Every request of a service goes through the same steps in the same order:
//     detect the protocol, read the body, decode, dispatch, encode, write. No action has
//     a step of its own here.
//   - Every response is in the request's protocol, rejections and panics included, and
//     carries a request id. Only a browser that opens "/" gets a page.
//   - To SQS the path means nothing but the name of a queue, where an old client has it
//     there: any path will do, as it was sent.
package awsapi
