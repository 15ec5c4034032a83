// Package upstream migrates a live queue from another SQS server to this server, and supports rollback.
//
// A queue's upstream is the remote queue that it replaces. Its [Stage] determines where calls go:
//
//	Stage   Sends go to       Receives come from
//	proxy   the upstream      the upstream, after any local messages
//	pull    the upstream      the local queue, which pulls from the upstream
//	local   the local queue   the local queue, which still pulls
//
// After a rollback, [Service.Return] moves the local messages to the upstream.
//
// The server's claim on a batch is the upstream visibility timeout during which it must store or
// deliver that batch.
//
// This package never creates, configures, purges or deletes an upstream queue. DESIGN.md explains
// how a switch preserves all messages and FIFO order.
//
// [Attachment] stores the state of a whole attached account for package compat/attached.
package upstream
