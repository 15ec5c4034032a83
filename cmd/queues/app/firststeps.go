package app

import (
	"fmt"
	"os"
	"strings"
)

// isFirstTime reports whether "queues dev" starts without earlier data. It must be
// called before the store opens.
func (c *Config) isFirstTime() bool {
	if !c.Dev || c.Database.given() {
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
	b.WriteString("\nPaste this into another shell. The AWS CLI and SDKs there will use this server:\n")
	fmt.Fprintf(b, "  export AWS_ENDPOINT_URL=%s AWS_REGION=%s AWS_DEFAULT_REGION=%[2]s\n", endpoint, a.config.Region)
	if a.keys == nil {
		b.WriteString("  export AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test\n")
	}
	b.WriteString(`  aws sqs create-queue --queue-name hello
  aws sqs send-message --queue-url hello --message-body 'It works'
  aws sqs receive-message --queue-url hello
`)
	if a.config.Like == "" {
		b.WriteString("Coming from LocalStack or ElasticMQ? Add --like localstack or --like elasticmq.\n\n")
		return
	}
	fmt.Fprintf(b, "To see what differs here, run: queues guide from-%s\n\n", a.config.Like)
}
