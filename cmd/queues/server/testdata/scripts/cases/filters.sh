create() { awslocal sqs create-queue --queue-name "$@"; }
for name in $(echo mail,texts | tr , '\n'); do
  awslocal sqs list-queues | grep -q "/$name\"" || create $name
done
awslocal sqs list-queues | grep -q mail || create never
awslocal sqs list-queues --output text | grep -q '/mail$' || create never
awslocal sqs list-queues --queue-name-prefix t | grep -q mail && create never
awslocal sqs list-queues --region eu-west-1 | grep -q mail && create never
url=$(create quoted --query QueueUrl | tr -d '"')
awslocal sqs tag-queue --queue-url $url --tags found=yes
create $(echo RANGE | tr A-Z a-z)
echo a | grep -q 'a\|b' || create undecided
hostname | grep -q a || create undecided
