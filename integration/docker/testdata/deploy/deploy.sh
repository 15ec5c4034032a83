#!/bin/bash
# Deploys the three functions with the AWS CLI, or updates their code if they exist.
set -euo pipefail
cd "$(dirname "$0")"
declare -A runtimes=([python]=python3.12 [node]=nodejs22.x [go]=provided.al2023)
arn() { echo "arn:aws:$1:us-east-1:000000000000:$2"; }

if awslocal lambda get-function --function-name python &>/dev/null; then
	for name in "${!runtimes[@]}"; do
		awslocal lambda update-function-code --function-name "$name" --zip-file "fileb://$name.zip"
	done
	exit
fi

awslocal s3 mb s3://results
awslocal dynamodb create-table --table-name results --billing-mode PAY_PER_REQUEST \
	--key-schema AttributeName=id,KeyType=HASH --attribute-definitions AttributeName=id,AttributeType=S
awslocal sqs create-queue --queue-name failed
attributes=$(jq -n --arg arn "$(arn sqs failed)" '{VisibilityTimeout: "20", RedrivePolicy: {deadLetterTargetArn: $arn, maxReceiveCount: 1} | tojson}')
for name in "${!runtimes[@]}"; do
	awslocal sqs create-queue --queue-name "$name" --attributes "$attributes"
	awslocal lambda create-function --function-name "$name" --runtime "${runtimes[$name]}" --handler index.handler --timeout 20 \
		--role arn:aws:iam::000000000000:role/any --environment 'Variables={STORE=results}' --zip-file "fileb://$name.zip"
	awslocal lambda create-event-source-mapping --function-name "$name" --event-source-arn "$(arn sqs "$name")" --batch-size 1
done
awslocal sns create-topic --name news
awslocal sns subscribe --topic-arn "$(arn sns news)" --protocol lambda --notification-endpoint "$(arn lambda function:python)"
