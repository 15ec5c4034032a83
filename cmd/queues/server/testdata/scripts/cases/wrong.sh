awslocal sqs create-queue --queue-name a --attributes '{"DelaySeconds": 5}'
awslocal sqs create-queue --queue-name b --attributes RedrivePolicy='{"maxReceiveCount":1}'
awslocal sqs create-queue --queue-name c
awslocal sqs set-queue-attributes --queue-url c --attributes DelaySeconds=901
awslocal sqs create-queue --queue-name d --attributes '{"RedrivePolicy": "{\"deadLetterTargetArn\": \"arn:aws:sqs:us-east-1:000000000000:{d}\", \"maxReceiveCount\": 1}"}'
awslocal sqs create-queue --queue-name e --attributes '{"DelaySeconds" "5"}'
awslocal sqs create-queu --queue-name f
awslocal s3api put-bucket-cors --bucket files
