package apitypes

import "queues/compat/explain"

// PolicyQuestion asks whether a principal may perform an action on a queue or a topic.
type PolicyQuestion struct {
	explain.Question
	// Policy takes the place of the stored one unless it is nil. Empty means none.
	Policy *string `json:"policy,omitempty"`
}

// PolicyAnswer answers a [PolicyQuestion].
type PolicyAnswer struct {
	explain.Answer
	// Warnings name what the policy probably does not mean.
	Warnings []string `json:"warnings,omitempty"`
}
