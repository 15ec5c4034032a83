awslocal sqs tag-queue --queue-url http://localhost:4566/000000000000/dead --tags from=second
