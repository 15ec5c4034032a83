#!/bin/sh
set -e
TEAM=${TEAM:-}
awslocal sqs create-queue --queue-name "${TEAM}carts" \
  --attributes '{"RedrivePolicy": "{\"deadLetterTargetArn\": \"arn:aws:sqs:ap-south-1:000000000000:dead\", \"maxReceiveCount\": \"2\"}"}'
awslocal sqs create-queue --queue-name dead
for name in in out; do
  awslocal sqs create-queue --queue-name $name.fifo --attributes FifoQueue=true,DelaySeconds=3 --tags way=$name
done
awslocal sns subscribe --protocol sqs --topic-arn news
