package engine

import (
	"fmt"
	"maps"
	"slices"
)

// The kinds of records. The names are stored, so they must not change. A new kind also needs a row
// in recordKinds.
const (
	AlarmRecord            = "alarm"
	AlarmChannelRecord     = "alarm-channel"
	ConsumerRecord         = "consumer"
	DataKeyRecord          = "data-key"
	DeclaredRecord         = "declared"
	ErasuresRecord         = "erasures"
	FileHistoryRecord      = "file-history"
	FileNodeRecord         = "file-node"
	HandleKeysRecord       = "handle-keys"
	KeyUseRecord           = "key-use"
	NodeReportRecord       = "node-report"
	SignedOutRecord        = "signed-out"
	StoreIdentityRecord    = "store-identity"
	SubscriptionRecord     = "subscription"
	TopicDropsRecord       = "topic-drops"
	TopicEndpointRecord    = "topic-endpoint"
	TopicKeyRecord         = "topic-key"
	TriageTaskRecord       = "triage-task"
	UpstreamRecord         = "upstream"
	UpstreamPulledRecord   = "upstream-pulled"
	UpstreamAccountRecord  = "upstream-account"
	UpstreamResourceRecord = "upstream-resource"
	UptimeRecord           = "uptime"
	WithoutKeysRecord      = "without-keys"
)

// RecordKind says how the records of one kind are encrypted if the server has a key file. With the
// zero value they are stored unencrypted.
type RecordKind struct {
	// SecretFields are the top-level JSON fields that hold credentials or quote messages. A node that
	// cannot decrypt them sees [SealedField] instead. Test them with enginetest.CheckSecretFields.
	SecretFields []string
	// AllSecret makes every field secret.
	AllSecret bool
	// SecretsOptional lets a node that cannot encrypt store the record without its secret fields.
	// Otherwise the write fails.
	SecretsOptional bool
	// EncryptExisting also encrypts the records that were stored before there was a key file.
	// Otherwise a record is encrypted at its next write.
	EncryptExisting bool
	// NeededForDelivery is true if deliveries stop while the record cannot be decrypted.
	NeededForDelivery bool
}

// recordKinds declares every kind. The engine refuses to write other kinds, so that a feature cannot
// store a record without saying whether it holds secrets.
var recordKinds = map[string]RecordKind{
	// A URL may hold a password or a token.
	AlarmChannelRecord:  {SecretFields: []string{"url", "signingSecret"}, EncryptExisting: true, NeededForDelivery: true},
	SubscriptionRecord:  {SecretFields: []string{"endpoint", "headers", "secrets"}, EncryptExisting: true, NeededForDelivery: true},
	TopicEndpointRecord: {SecretFields: []string{"url"}, EncryptExisting: true, NeededForDelivery: true},
	// The private key that signs the messages of topics.
	TopicKeyRecord: {AllSecret: true, EncryptExisting: true},
	// The last error quotes the response of an endpoint or a function.
	ConsumerRecord: {SecretFields: []string{"last_error"}, SecretsOptional: true},
	// A task's filter and its new field value may quote messages.
	TriageTaskRecord: {AllSecret: true},

	// The packages that own these keys protect them.
	DataKeyRecord:    {},
	HandleKeysRecord: {},

	AlarmRecord:            {},
	DeclaredRecord:         {},
	ErasuresRecord:         {},
	FileHistoryRecord:      {},
	FileNodeRecord:         {},
	KeyUseRecord:           {},
	NodeReportRecord:       {},
	SignedOutRecord:        {},
	StoreIdentityRecord:    {},
	TopicDropsRecord:       {},
	UpstreamRecord:         {},
	UpstreamPulledRecord:   {},
	UpstreamAccountRecord:  {},
	UpstreamResourceRecord: {},
	UptimeRecord:           {},
	WithoutKeysRecord:      {},
}

// RecordKindOf returns the declaration of a kind, or the zero value if the kind is not declared.
func RecordKindOf(name string) RecordKind { return recordKinds[name] }

// RecordKindsWhere returns the sorted names of the kinds that match.
func RecordKindsWhere(matches func(RecordKind) bool) []string {
	names := slices.Sorted(maps.Keys(recordKinds))
	return slices.DeleteFunc(names, func(name string) bool { return !matches(recordKinds[name]) })
}

// HasSecrets reports whether any field is secret.
func (k RecordKind) HasSecrets() bool { return k.AllSecret || len(k.SecretFields) > 0 }

// IsSecret reports whether a top-level JSON field is secret.
func (k RecordKind) IsSecret(field string) bool {
	return k.AllSecret || slices.Contains(k.SecretFields, field)
}

// checkRecordKind returns Internal for a record of an undeclared kind. The record may be nil.
func checkRecordKind(r *Record) error {
	if r == nil {
		return nil
	}
	if _, isDeclared := recordKinds[r.Kind]; !isDeclared {
		return &Error{Code: Internal, Text: fmt.Sprintf("the record kind %q is not declared in engine/record_kinds.go", r.Kind)}
	}
	return nil
}
