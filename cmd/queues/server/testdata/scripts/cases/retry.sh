#!/bin/bash -e
AWS_REGION=eu-west-1 # not exported
for name in invoices mails; do
  until awslocal sqs get-queue-url --queue-name "$name" >/dev/null 2>&1; do
    awslocal sqs create-queue --queue-name "$name"
  done
done
awslocal sqs list-queues --query 'merge(`1`)' 2>/dev/null || true
rule='{"deadLetterTargetArn":"arn:aws:sqs:us-east-1:000000000000:mails","maxReceiveCount":4}'
awslocal sqs create-queue --queue-name escaped --attributes "{\"RedrivePolicy\":\"${rule//\"/\\\"}\"}"
