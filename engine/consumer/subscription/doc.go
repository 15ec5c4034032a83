// Package subscription keeps push subscriptions and runs a consumer for each.
//
// A subscription is one record, keyed by the id of its queue. So a queue has at most one,
// a new queue of the same name inherits none, and whatever copies the store copies it.
//
// The records are the source of truth. Every node reconciles its consumers with them at
// startup and after each change. A lease decides which node delivers. Reconciling also
// removes the records of deleted queues. So APIs need not remove them, and a crash leaves
// no orphans.
//
// A subscription reads and deletes messages, so subscribing needs permission to configure,
// receive and delete. Permissions are checked on each change, not on each delivery. Pausing
// and deleting need only permission to configure.
//
// Setting maxRetries requires a dead-letter queue. SQS allows removing it later. Retries
// then continue, no message is deleted, and the subscription shows a warning.
//
// A record that cannot be read is left alone, since a newer version may have written it.
// It stops no other subscription, shows as a warning, and can be deleted.
package subscription
