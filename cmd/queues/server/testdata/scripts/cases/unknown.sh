host=$(hostname)
awslocal sqs create-queue --queue-name "jobs-${host%%.*}"
until curl -u admin:secret localhost; do sleep 1; done
size=small
if [ -f /large ]; then
  size=large
fi
awslocal sqs create-queue --queue-name $size
awslocal s3 mb s3://files && awslocal sqs create-queue --queue-name kept$ABSENT --attributes "$(./attributes)"
grep -q x y || awslocal sqs create-queue --queue-name maybe
awslocal sqs send-message --queue-url kept --message-body secret
awslocal sqs create-queue --cli-input-json file://queue.json
awslocal sqs tag-queue --queue-url absent --tags a=b
