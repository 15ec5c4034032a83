package queuefile

import (
	"regexp"

	"queues/compat"
)

// kind is the type of a value, as error messages name it.
type kind string

const (
	text     kind = "a text"
	integer  kind = "a whole number"
	number   kind = "a number"
	boolean  kind = "true or false"
	list     kind = "a list"
	mapping  kind = "a mapping of keys to values"
	document kind = "a JSON object, written as YAML or as a text"
	secret   kind = "a text, {env: NAME} or {file: PATH}"
	anything kind = "a value that JSON can hold"
)

// shape describes the values allowed at one place in the file.
type shape struct {
	kind kind
	help string
	// fields are the keys of a mapping. Without them, keys and each describe its entries.
	fields     fields
	required   []string
	keys, each *shape
	span       compat.Range
	words      []string
	// pattern constrains a string. hint describes it for error messages.
	pattern *regexp.Regexp
	hint    string
	// nullable allows null. It is an empty mapping, or else an absent value.
	nullable bool
	// asText keeps the values of a mapping as texts, as SQS does.
	asText bool
}

type fields map[string]*shape

func plain(k kind, help string) *shape { return &shape{kind: k, help: help} }

func ranged(span compat.Range, help string) *shape {
	return &shape{kind: integer, span: span, help: help}
}

func between(least, most int64, help string) *shape {
	return ranged(compat.Range{Min: least, Max: most}, help)
}

func oneOf(help string, words ...string) *shape { return &shape{kind: text, words: words, help: help} }

func matching(pattern, hint, help string) *shape {
	return &shape{kind: text, pattern: regexp.MustCompile(pattern), hint: hint, help: help}
}

func grammar() *shape {
	name := matching(`^([A-Za-z0-9_-]{1,80}|[A-Za-z0-9_-]{1,75}\.fifo)$`,
		"a name of 1 to 80 letters, digits, hyphens and underscores, which may end in .fifo", "The name of a queue in this file.")
	queue := &shape{kind: mapping, nullable: true, fields: fields{
		"attributes": attributesShape(),
		"redrive": {kind: mapping, help: "Where messages go that were received too often.", required: []string{"deadLetterQueue", "maxReceiveCount"}, fields: fields{
			"deadLetterQueue": name,
			"maxReceiveCount": ranged(compat.RangeReceiveCount, "How often a message is received before it moves."),
		}},
		"tags":         {kind: mapping, help: "Tags of the queue. Other tags stay.", each: plain(text, "")},
		"policy":       plain(document, "The access policy, in AWS's language."),
		"subscription": subscriptionShape(),
		"functions": {
			kind: mapping, help: "Lambda functions that consume the queue, by name.", each: functionShape(),
			keys: matching(`^[A-Za-z0-9_-]{1,64}$`, "a name of 1 to 64 letters, digits, hyphens and underscores", ""),
		},
	}}
	queues := &shape{kind: mapping, help: "Queues by name. A name that ends in .fifo makes a FIFO queue.", keys: name, each: queue}
	account := matching(`^[0-9]{12}$`, "12 digits", "The account of the queues. Default: the server's.")
	region := matching(`^[a-z0-9][a-z0-9-]{0,31}$`, "a region, such as eu-west-1", "The region of the queues. Default: the server's.")
	return &shape{kind: mapping, help: "The queues of a Queues server.", fields: fields{
		"owner":   matching(`^.{1,255}$`, "one line of 1 to 255 characters", "Tells this file from others on the same server. Pruning needs it."),
		"account": account, "region": region, "queues": queues,
		"namespaces": {kind: list, help: "Queues of more accounts and regions.", each: &shape{
			kind: mapping, fields: fields{"account": account, "region": region, "queues": queues},
		}},
	}}
}

func attributesShape() *shape {
	return &shape{kind: mapping, asText: true, help: "Attributes by their names in SQS.", fields: fields{
		"DelaySeconds":                  ranged(compat.RangeLiftedDelay, "Seconds that a new message is hidden. Over 900 needs the tag queues:max-delay."),
		"MaximumMessageSize":            ranged(compat.RangeMessageBytes, "The largest message, in bytes."),
		"MessageRetentionPeriod":        ranged(compat.RangeRetention, "Seconds that a message is kept."),
		"ReceiveMessageWaitTimeSeconds": ranged(compat.RangeWait, "Seconds that a receive waits for a message."),
		"VisibilityTimeout":             ranged(compat.RangeVisibility, "Seconds that a received message is hidden."),
		"RedriveAllowPolicy":            plain(document, "Which queues may send their dead letters here."),
		"KmsMasterKeyId":                plain(text, "The key of --encryption-keys for new messages: its name, alias or ARN."),
		"KmsDataKeyReusePeriodSeconds":  ranged(compat.RangeKeyReuse, "Always met: each message has a key of its own."),
		"SqsManagedSseEnabled":          plain(boolean, "Encrypt with the server's own key, if it has --encryption-keys."),
		"FifoQueue":                     plain(boolean, "Not needed: the name decides."),
		"ContentBasedDeduplication":     plain(boolean, "FIFO: the same body counts as a duplicate."),
		"DeduplicationScope":            oneOf("FIFO: where deduplication ids are unique.", "queue", "messageGroup"),
		"FifoThroughputLimit":           oneOf("FIFO: what a rate limit counts.", "perQueue", "perMessageGroupId"),
	}}
}

func secretShape(help string) *shape {
	return &shape{kind: secret, help: help, fields: fields{
		"env":  matching(`^[A-Za-z_][A-Za-z0-9_]*$`, "the name of a variable", "The environment variable that holds the value."),
		"file": matching(`.`, "a path", "The file that holds the value, relative to this file."),
	}}
}

func subscriptionShape() *shape {
	retries := between(0, 100, "Retries of a message. Default: until the queue's redrive moves it.")
	retries.nullable = true
	retryDelay := ranged(compat.RangeVisibility, "The wait before a retry. Default: a second at first, doubling up to a minute.")
	retryDelay.nullable = true
	return &shape{kind: mapping, help: "Pushes the messages to a URL.", required: []string{"endpoint"}, fields: fields{
		"endpoint":              secretShape("The URL that gets the messages."),
		"headers":               {kind: mapping, help: "Headers of each request.", each: secretShape("")},
		"signingSecret":         secretShape("whsec_ and 24 to 64 bytes in base64. Default: a random secret."),
		"format":                oneOf("The form of the requests.", "queues", "lambda", "sqsd"),
		"batchSize":             between(1, 100, "The most messages in a request."),
		"batchTimeoutSeconds":   between(0, 60, "How long a batch waits to fill."),
		"maxConcurrency":        between(1, 250, "The most requests at once."),
		"maxRetries":            retries,
		"retryDelaySeconds":     retryDelay,
		"retryBackoff":          oneOf("Whether that wait grows.", "none", "exponential"),
		"maxRetryDelaySeconds":  between(1, compat.RangeVisibility.Max, "The longest wait before a retry."),
		"requestTimeoutSeconds": between(1, 900, "How long the endpoint has to answer."),
		"onExhausted":           oneOf("What happens after the last retry.", "deadLetter", "stopGroup"),
	}}
}

func functionShape() *shape {
	return &shape{kind: mapping, nullable: true, fields: fields{
		"listen":         plain(text, "HOST:PORT of its Runtime API. Default: a free port on 127.0.0.1."),
		"batchSize":      between(1, 10_000, "The most messages in an event."),
		"windowSeconds":  {kind: number, span: compat.Range{Max: 300}, help: "How long a batch waits to fill."},
		"timeoutSeconds": {kind: number, span: compat.Range{Min: 1, Max: 900}, help: "How long the function has for a batch."},
		"maxConcurrency": between(1, 1000, "The most batches at once."),
		"filters":        {kind: list, help: "Patterns, of which a message must match one.", each: plain(document, "")},
		"filtered":       oneOf("What happens to messages that match no filter.", filteredWords...),
		"backoff":        plain(boolean, "Double the wait for a retry with each receive."),
		"itemFailures":   plain(boolean, "ReportBatchItemFailures. Default: decided by each answer."),
		"keepOrder":      plain(boolean, "FIFO: retry the messages that follow a failed one too. Default: true."),
		"stopGroupAfter": between(1, 1<<31-1, "FIFO: stop a group whose first message has failed this often."),
	}}
}
