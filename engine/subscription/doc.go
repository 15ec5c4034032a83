// Package subscription keeps push subscriptions and runs a consumer for each.
//
// A subscription is one record, keyed by the id of its queue. So a queue has at most one,
// a new queue of the same name inherits none, and whatever copies the store copies it.
//
// The records are the truth. Every node reads them at its start and after news, and makes
// its consumers match; their lease decides which node delivers. The same pass removes
// records whose queue is gone. So no door has to remember that, and a crash between the
// two removals leaves nothing behind.
//
// Who subscribes gets the messages and has them deleted, and so needs the rights to
// configure, receive and delete. They are checked at each change, not at each delivery.
// Pausing and deleting need only the first.
//
// maxRetries needs a dead-letter queue when it is set. SQS lets anybody who may configure
// the queue remove that later. Messages are then retried on, never deleted, and the
// subscription shows a warning.
//
// A record that cannot be read is left alone, since a newer version may have written it.
// It stops no other subscription, shows as a warning, and can be deleted.
package subscription
