// Package subscription keeps push subscriptions and runs a consumer for each.
//
// A subscription is one record, keyed by the ID of its queue. A queue therefore has at most one
// subscription, a recreated queue does not inherit it, and backups include it.
//
// The records are the source of truth. Every node reconciles its consumers with them at startup and after
// each change, and a lease decides which node delivers. Reconciling also removes the records of deleted
// queues, so the APIs need not do that and a crash leaves no orphans.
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
//
// # Add a subscription setting
//
//  1. engine/consumer/subscription/settings.go: add a field to Settings and to Change, a row to Table,
//     and its default. Add the same field to pushSettings in compat/queuefile/file.go. An older release cannot
//     read such a subscription, so raise the format number, as "Stored data" in CONTRIBUTING.md describes.
//  2. engine/consumer/subscription/consumer.go: convert it to and from consumer.Settings, where its
//     rule lives.
//  3. Add it to both OpenAPI files, and run "make generate".
//  4. Give "queues consumer create" a flag of the same name, without Seconds, and the console a field in
//     dialogs/PushSubscription.tsx.
package subscription
