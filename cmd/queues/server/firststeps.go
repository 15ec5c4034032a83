package server

import (
	"fmt"
	"os"
	"strings"
)

// isFirstTime reports whether "queues dev" starts without earlier data. It must be
// called before the store opens.
func (c *Config) isFirstTime() bool {
	if !c.Dev || c.Database.Given() {
		return false
	}
	entries, _ := os.ReadDir(c.Data) // the store reports a folder that it cannot read
	return len(entries) == 0
}

// describeFirstSteps adds the lines that take a newcomer to a first message.
func (a *App) describeFirstSteps(b *strings.Builder, endpoint string) {
	if !a.firstTime {
		return
	}
	b.WriteString("\nPaste this into another shell to send a first message. Current AWS SDKs read the same variables.\n")
	fmt.Fprintf(b, "  export AWS_ENDPOINT_URL=%s AWS_REGION=%s AWS_DEFAULT_REGION=%[2]s\n", endpoint, a.config.Region)
	if a.keys == nil {
		b.WriteString("  export AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test\n")
	}
	// Version 1 of the AWS CLI ignores AWS_ENDPOINT_URL for SQS, and would call AWS.
	b.WriteString(`  aws --endpoint-url "$AWS_ENDPOINT_URL" sqs create-queue --queue-name hello
  aws --endpoint-url "$AWS_ENDPOINT_URL" sqs send-message --queue-url hello --message-body 'It works'
  aws --endpoint-url "$AWS_ENDPOINT_URL" sqs receive-message --queue-url hello
`)
	if a.config.Like == "" {
		b.WriteString("Coming from LocalStack or ElasticMQ? Add --like localstack or --like elasticmq.\n\n")
		return
	}
	fmt.Fprintf(b, "To see what differs here, run: queues guide from-%s\n\n", a.config.Like)
}
