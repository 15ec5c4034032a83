sqs() { aws --endpoint-url=http://localhost:4566 --no-cli-pager sqs "$@"; }
