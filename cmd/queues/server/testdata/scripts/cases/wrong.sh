awslocal sqs create-queue --queue-name a --attributes '{"DelaySeconds": 5}'
awslocal sqs create-queue --queue-name b --attributes RedrivePolicy='{"maxReceiveCount":1}'
awslocal sqs create-queue --queue-name c
awslocal sqs set-queue-attributes --queue-url c --attributes DelaySeconds=901
