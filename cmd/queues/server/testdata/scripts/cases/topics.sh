set -Eeuxo pipefail
topic=$(awslocal sns create-topic --name orders --tags Key=team,Value=shop Key=tier,Value=1 --output text 2>&1)
url=$(awslocal sqs create-queue --queue-name billing | grep -oP '"QueueUrl": "\K[^"]+')
awslocal sns subscribe --topic-arn "$topic" --protocol sqs --notification-endpoint "$url" --attributes RawMessageDelivery=true
subscription=$(awslocal sns list-subscriptions --query "Subscriptions[?contains(Endpoint, 'billing')].SubscriptionArn" --output text)
awslocal sns set-subscription-attributes --subscription-arn "$subscription" --attribute-name FilterPolicy --attribute-value '{"kind":["book"]}'
awslocal sns subscribe --topic-arn "$topic" --protocol https --notification-endpoint 'https://hooks.example/a?b=c'
awslocal sns publish --topic-arn "$topic" --message hello --message-attributes 'kind={DataType=String,StringValue=book}'
key=$(awslocal kms create-key | jq -r .KeyMetadata.KeyId)
account=$(awslocal sts get-caller-identity --query Account --output text)
awslocal sqs create-queue --queue-name "of-$account" --attributes "KmsMasterKeyId=$key,VisibilityTimeout=99999"
awslocal s3api put-bucket-notification-configuration --bucket files --notification-configuration '{}'
awslocal cloudformation deploy --stack-name shop --template-file stack.inc --parameter-overrides Stage=live
awslocal sqs create-queue --queue-name "in-$DEFAULT_REGION"
awslocal sns publish --topic-arn arn:aws:sns:eu-west-2:000000000000:orders --message lost || true
