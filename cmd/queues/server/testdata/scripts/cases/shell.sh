#!/usr/bin/env bash
source "$(dirname "$0")/common.inc"
name=outer
with_dead() {
  local name=$1 count=${2:-4}
  url=$(sqs create-queue --queue-name "$name-dead" | jq -r .QueueUrl)
  arn=$(sqs get-queue-attributes --queue-url "$url" --attribute-names QueueArn --query Attributes.QueueArn --output text)
  sqs create-queue --queue-name "$name" --attributes "RedrivePolicy='{\"deadLetterTargetArn\":\"$arn\",\"maxReceiveCount\":$count}'"
}
with_dead jobs
sqs get-queue-url --queue-name $name >/dev/null 2>&1 || sqs create-queue --queue-name $name
IFS=, read -ra names <<< "a,skip,b.fifo"
names+=(c{1,2} stop never)
for q in "${names[@]}"; do
  [ "$q" = skip ] && continue
  case $q in st*) break ;; esac
  if [[ $q == *.fifo && -n $STAGE ]]; then more="--attributes FifoQueue=true,DelaySeconds=$((2 * 3))"; else more=; fi
  sqs create-queue --queue-name="$q" $more
done
for i in $(seq 2); do AWS_REGION=eu-west-3 sqs create-queue --queue-name "$(printf 'shard-%02d' $i)"; done
cat > /tmp/outer.json <<EOF
{"RedrivePolicy": "{\"deadLetterTargetArn\": \"$arn\", \"maxReceiveCount\": 9}"}
EOF
sqs set-queue-attributes --queue-url "http://localhost/0/outer" --attributes file:///tmp/outer.json
sqs create-queue --queue-name mounted --attributes file:///etc/localstack/init/attributes.inc
tags={\"escaped\":\"yes\"}
sqs create-queue --queue-name escaped --tags "$tags"
exit 0
sqs create-queue --queue-name too-late
