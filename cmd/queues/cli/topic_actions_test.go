package cli_test

import "testing"

var (
	topicAndQueues  = runsCommands("topic create orders", "create jobs", "create theirs", "create mine")
	subscribedQueue = runsCommands("topic create orders", "create jobs", "create theirs", "create mine", "topic subscribe orders jobs")
	// droppedCopy gives the topic orders a notice, because its subscribed queue does not exist.
	droppedCopy = runsCommands("topic create orders", "topic subscribe orders gone --force", "topic publish orders m")
)

// setTopicPolicy returns the command that gives the topic orders a policy with one named statement.
func setTopicPolicy(sid string) string {
	return `topic update orders --topic-attribute Policy={"Statement":[{"Sid":"` + sid + `","Effect":"Deny","Principal":"*","Action":"sns:Publish"}]}`
}

func TestTopicChangesAfterPreview(t *testing.T) {
	t.Parallel()
	testChangesAfterPreview(t, []changeAfterPreview{{
		name:       "CreateFindsTheNameTaken",
		given:      runsCommands(),
		command:    "topic create orders --tag by=me",
		change:     runsCommands("topic create orders --tag by=them"),
		wantExit:   1,
		wantOutput: []string{"already exists"},
		check:      wantsOutput("topic show orders", `"by":"them"`),
	}, {
		name:       "UpdateOfTheSameAttribute",
		given:      topicAndQueues,
		command:    "topic update orders --topic-attribute DisplayName=mine",
		change:     runsCommands("topic update orders --topic-attribute DisplayName=theirs"),
		wantExit:   1,
		wantOutput: []string{"somebody has changed attributes.DisplayName"},
		check:      wantsOutput("topic show orders", `"DisplayName":"theirs"`),
	}, {
		name:    "UpdateOfAnotherTag",
		given:   topicAndQueues,
		command: "topic update orders --tag a=mine",
		change:  runsCommands("topic update orders --tag b=theirs"),
		check:   wantsOutput("topic show orders", `"a":"mine"`, `"b":"theirs"`),
	}, {
		name:       "DeleteAsksAgainAboutANewSubscription",
		given:      topicAndQueues,
		command:    "topic delete orders",
		input:      "y\nn\n",
		change:     runsCommands("topic subscribe orders jobs"),
		wantExit:   1,
		wantOutput: []string{"new warning", "the queue jobs"},
		check:      wantsOutput("topic show orders", `"subscriptionCount":1`),
	}, {
		name:       "DeleteOfARecreatedTopic",
		given:      topicAndQueues,
		command:    "topic delete orders --yes",
		change:     runsCommands("topic delete orders --yes", "topic create orders"),
		wantExit:   1,
		wantOutput: []string{"recreated"},
		check:      wantsOutput("topic show orders"),
	}, {
		name:       "SubscribeOfADeletedQueue",
		given:      topicAndQueues,
		command:    "topic subscribe orders jobs",
		change:     runsCommands("delete jobs --yes"),
		wantExit:   2,
		wantOutput: []string{"queue jobs does not exist"},
		check:      wantsOutput("topic show orders", `"subscriptionCount":0`),
	}, {
		name:       "SubscriptionGetsAnotherDeadLetterQueue",
		given:      subscribedQueue,
		command:    "topic subscribe orders jobs --dlq mine",
		change:     runsCommands("topic subscribe orders jobs --dlq theirs"),
		wantExit:   1,
		wantOutput: []string{"somebody has changed deadLetterQueue"},
		check:      wantsOutput("topic show orders", `"deadLetterQueue":"theirs"`),
	}, {
		name:       "UnsubscribeAsksAgainAboutABacklog",
		given:      runsCommands("topic create orders", "topic subscribe orders --function resize"),
		command:    "topic unsubscribe orders --function resize",
		input:      "y\nn\n",
		change:     runsCommands("topic publish orders m"),
		wantExit:   1,
		wantOutput: []string{"keeps trying to deliver"},
		check:      wantsOutput("topic show orders", `"subscriptionCount":1`),
	}, {
		name:       "UpdateOfTheSameTag",
		given:      topicAndQueues,
		command:    "topic update orders --tag a=mine",
		change:     runsCommands("topic update orders --tag a=theirs"),
		wantExit:   1,
		wantOutput: []string{"somebody has changed tags.a"},
		check:      wantsOutput("topic show orders", `"a":"theirs"`),
	}, {
		name:       "UpdateOfAChangedPolicy",
		given:      topicAndQueues,
		command:    setTopicPolicy("mine"),
		change:     runsCommands(setTopicPolicy("theirs")),
		wantExit:   1,
		wantOutput: []string{"somebody has changed attributes.Policy"},
		check:      wantsOutput("topic show orders", "theirs"),
	}, {
		name:       "RemovalOfAReplacedDeadLetterQueue",
		given:      runsCommands("topic create orders", "create jobs", "create mine", "create theirs", "topic subscribe orders jobs --dlq mine"),
		command:    "topic subscribe orders jobs --no-dead-letter-queue",
		change:     runsCommands("topic subscribe orders jobs --dlq theirs"),
		wantExit:   1,
		wantOutput: []string{"somebody has changed deadLetterQueue"},
		check:      wantsOutput("topic show orders", `"deadLetterQueue":"theirs"`),
	}, {
		name:    "DismissalForARecreatedTopic",
		given:   droppedCopy,
		command: "topic update orders --dismiss",
		change: func(w *fixture) {
			w.mustRun("topic delete orders --yes")
			droppedCopy(w)
		},
		wantExit:   1,
		wantOutput: []string{"recreated"},
		check:      wantsOutput("topic show orders", `"dismissible":true`),
	}})
}

func TestInterruptedTopicWrites(t *testing.T) {
	t.Parallel()
	testInterruptedWrites(t, []interruptedWrite{
		{name: "Create", given: runsCommands(), command: "topic create orders", happened: prints("topic list", "orders")},
		{name: "Update", given: topicAndQueues, command: "topic update orders --tag a=mine", happened: prints("topic show orders", "mine")},
		{name: "Delete", given: topicAndQueues, command: "topic delete orders --yes", happened: omits("topic list", "orders")},
		{name: "Subscribe", given: topicAndQueues, command: "topic subscribe orders jobs", happened: prints("topic publish orders m --dry-run", "delivered")},
		{name: "Unsubscribe", given: subscribedQueue, command: "topic unsubscribe orders jobs --yes", happened: omits("topic show orders", "jobs")},
		{name: "SetPolicy", given: topicAndQueues, command: setTopicPolicy("mine"), happened: prints("topic show orders", "mine")},
		{name: "Dismiss", given: droppedCopy, command: "topic update orders --dismiss", happened: omits("topic show orders", `"dismissible":true`)},
		{
			name:     "UpdateSubscription",
			given:    runsCommands("topic create orders", "create jobs", "create dead", "topic subscribe orders jobs --dlq dead"),
			command:  "topic subscribe orders jobs --no-dead-letter-queue",
			happened: omits("topic show orders", `"deadLetterQueue":"dead"`),
		},
	})
}
