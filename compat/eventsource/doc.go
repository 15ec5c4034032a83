// Package eventsource writes the SQS event that a Lambda function gets, and reads the
// batchItemFailures of its answer. Functions and push share it.
//
// The event has AWS's keys in AWS's order. HTML is not escaped: each "<" would take six
// bytes, and the largest message would no longer fit.
//
// AWS honors batchItemFailures only if a setting enables it, and otherwise deletes the
// failed messages. This package honors the list whenever it is present. Any other answer is
// a success.
package eventsource
