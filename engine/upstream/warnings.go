package upstream

// Warning is a risk of a migration's step that the operator must accept.
type Warning struct {
	// Code names the risk. It has a suffix such as ":orders" if a step can have the risk for several things.
	Code string
	Text string
}

// The codes of the warnings that the commands confirm with a question or flag of their own.
const (
	// CodeConsumers is the code of [ConsumersWarning].
	CodeConsumers = "consumers"
	// CodeSendersPaused is the code of the [PauseConditions].
	CodeSendersPaused = "senders_paused"
	// CodeRemoval starts the code of each removal on AWS that a switch repeats on this server.
	CodeRemoval = "removal:"
)

// ConsumersWarning is for an operator who takes a queue out of Proxy.
const ConsumersWarning = "Every consumer must use this server. A consumer that stays on the upstream would get only some of the messages, and none in the stage local."

// ProxyConsumerWarning is about a queue in Proxy that has a function or a push subscription, which never receive from
// an upstream.
const ProxyConsumerWarning = "In proxy, its function or push subscription on this server gets no new messages. " +
	"They wait on the upstream unless it has a consumer, such as an enabled Lambda trigger. " +
	"Enable the trigger of a FIFO queue only when no local message is left."
