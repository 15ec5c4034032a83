// Package event writes the SQS event that a Lambda function gets, and reads the
// batchItemFailures of its answer. Functions and push share it.
//
// The event has AWS's keys in AWS's order. HTML is not escaped: that would make
// six bytes of each "<", and the largest message would no longer fit.
//
// AWS obeys batchItemFailures only behind a switch, and deletes the failed
// messages of whoever forgets it. Here an answer that has the list is obeyed,
// and every other answer is a success.
package event
