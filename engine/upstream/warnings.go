package upstream

// The codes of the warnings that the commands confirm with a question or flag of their own.
const (
	// CodeConsumers is the code of [ConsumersWarning].
	CodeConsumers = "consumers"
	// CodeSendersPaused is the code of the [PauseConditions].
	CodeSendersPaused = "senders_paused"
	// CodeRemoval starts the code of each removal on AWS that a switch repeats on this server.
	CodeRemoval = "removal:"
	// CodeRemovalKept is the code of the note that a repeated switch changes nothing, because it does not accept the removals.
	CodeRemovalKept = "removal_kept"
)

// ConsumersWarning is for an operator who takes a queue out of Proxy.
const ConsumersWarning = "Every consumer must use this server. A consumer that stays on the upstream would get only some of the messages, and none in the stage local."

// ProxyConsumerWarning is about a queue in Proxy that has a function or a push subscription, which never receive from
// an upstream.
const ProxyConsumerWarning = "In proxy, its function or push subscription on this server gets no new messages. " +
	"They wait on the upstream unless it has a consumer, such as an enabled Lambda trigger. " +
	"Enable the trigger of a FIFO queue only when no local message is left."
