services:
  cloud: {image: localstack/localstack}
  first:
    image: amazon/aws-cli
    command: --endpoint-url http://cloud:4566 sqs create-queue --queue-name "by-arguments"
  second:
    image: amazon/aws-cli
    environment: {NAMES: "a b"}
    entrypoint: /bin/sh -c
    command:
      - |
        until curl -s http://cloud:4566/_localstack/health | grep -q '"s3": "running"'; do sleep 1; done
        for name in $$NAMES; do aws sqs create-queue --queue-name inline-$$name; done
        tail -f /dev/null
  third:
    image: curlimages/curl
    command: [curl, "http://cloud:4566/?Action=CreateQueue&QueueName=by-curl"]
  fourth:
    image: alpine
    volumes: [".:/scripts"]
    working_dir: /scripts
    command: sh ./retry.sh
  fifth:
    image: amazon/aws-cli
    entrypoint: [""]
    command: [aws, sqs, create-queue, --queue-name, without-entrypoint]
  application: {image: node, command: npm start}
