package apitypes

import (
	"path"
	"strings"

	"queues/engine/upstream"
)

// MaxRefreshBytes is the length limit of the pattern that selects the upstreams to read for a [Migration].
const MaxRefreshBytes = 2000

// MatchesPattern reports whether a pattern selects a migrating queue or topic. A pattern is a comma-separated list of
// names, which may have the wildcards of [path.Match]. An empty or malformed part selects nothing.
func MatchesPattern(pattern, name string) bool {
	for part := range strings.SplitSeq(pattern, ",") {
		if matches, _ := path.Match(part, name); matches { // false for a malformed part
			return true
		}
	}
	return false
}

// Migration describes the migration of one account and region. Its lists are ordered by name.
type Migration struct {
	// Account is nil unless the whole account is attached.
	Account     *AttachedAccount `json:"account,omitempty"`
	Queues      []Upstream       `json:"queues"`
	Topics      []MigratingTopic `json:"topics"`
	NotImported []NotImported    `json:"notImported,omitempty"`
}

// Advice has the sentences about what blocks the next step of a migration, and that step's command.
type Advice struct {
	Blockers []string `json:"blockers,omitempty"`
	Next     string   `json:"next,omitempty"`
}

// AttachedAccount is the AWS account that owns the configuration of the queues and topics.
type AttachedAccount struct {
	upstream.AccountAddress
	Since       Time   `json:"since"`
	Synced      Time   `json:"synced"`
	Paused      bool   `json:"paused,omitempty"`
	TopicsError string `json:"topicsError,omitempty"`
	// Outdated has sentences about each local queue and topic whose last import has failed, or that has another policy on AWS.
	Outdated []string `json:"outdated,omitempty"`
	Advice
}

// MigratingTopic is a topic of the attached account.
type MigratingTopic struct {
	Topic string         `json:"topic"`
	Stage upstream.Stage `json:"stage"`
	// Reverted is why the server has moved the topic back to proxy, or empty.
	Reverted string `json:"reverted,omitempty"`
	Advice
}

// NotImported is a queue or a topic that exists only on AWS, because its import has failed.
type NotImported struct {
	upstream.ResourceName
	Error string `json:"error"`
}

// AccountFindings are the result of the attached account's check.
type AccountFindings struct {
	Findings []AccountFinding `json:"findings"`
}

// AccountFinding is a finding about a queue or a topic. Type and Name are empty if it concerns the whole account.
type AccountFinding struct {
	Type upstream.ResourceType `json:"type,omitempty"`
	Name string                `json:"name,omitempty"`
	upstream.Finding
}

// AttachAccount is the request to attach an account.
type AttachAccount struct {
	Consent
	Profile  string `json:"profile,omitempty"`
	Endpoint string `json:"endpoint,omitempty"`
}

// Detached says what a detach of the account gives up.
type Detached struct {
	// RemovedTopics names the topics in proxy, which are removed from the server.
	RemovedTopics []string `json:"removedTopics"`
	// SyncFailures has sentences about what the last sync could not import.
	SyncFailures []string `json:"syncFailures,omitempty"`
	// Outdated is as in [AttachedAccount].
	Outdated []string `json:"outdated,omitempty"`
	// NotImported has the queues and topics that the server has never had, which stay on AWS.
	NotImported []NotImported `json:"notImported,omitempty"`
}

// TopicSwitched is the response to the [Switch] of a topic.
type TopicSwitched struct {
	Topic    string             `json:"topic"`
	Stage    upstream.Stage     `json:"stage"`
	Findings []upstream.Finding `json:"findings"`
	// Removed is true if the switch has accepted a deletion on AWS, so the resource no longer exists.
	Removed bool `json:"removed,omitempty"`
}

// TopicSwitchPreview is the response to the dry run of a topic's [Switch].
type TopicSwitchPreview struct {
	TopicSwitched
	Preview
}
