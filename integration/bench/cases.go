//go:build linux

package main

import (
	"context"
	"regexp"
	"slices"
)

// The names of the rows, for -run.
const (
	rowSendRate     = "send-rate"
	rowSendCPU      = "send-cpu"
	rowSendInstant  = "send-instant"
	rowSendOne      = "send-one"
	rowSigned       = "signed"
	rowEncrypted    = "encrypted"
	rowSendBatch    = "send-batch"
	rowReceiveBatch = "receive-batch"
	rowDeleteBatch  = "delete-batch"
	rowLatency      = "latency"
	rowDepth        = "depth"
	rowMemory       = "memory"
	rowQueues       = "queues"
	rowFIFO         = "fifo"
	rowGrouped      = "grouped"
	rowLocked       = "locked"
	rowPollCPU      = "poll-cpu"
	rowPollMemory   = "poll-memory"
	rowWakeUp       = "wake-up"
	rowStart        = "start"
	rowIdle         = "idle"

	rowDeepSend     = "deep-send"
	rowDeepReceive  = "deep-receive"
	rowDeepDelete   = "deep-delete"
	rowDeepMemory   = "deep-memory"
	rowDeepStart    = "deep-start"
	rowManyQueues   = "many-queues"
	rowManyCounts   = "many-counts"
	rowManyList     = "many-list"
	rowManyMemory   = "many-memory"
	rowManyFIFO     = "many-fifo-groups"
	rowManyFair     = "many-fair-groups"
	rowManyDelayed  = "many-delayed"
	rowManyInFlight = "many-in-flight"
	rowManyHeld     = "many-held-memory"
	rowCheckpoint   = "checkpoint"
	rowBesideBackup = "beside-backup"
	rowBesidePurge  = "beside-purge"
	rowBesideDelete = "beside-delete"
	rowBesideExpiry = "beside-expiry"
	rowBesideSearch = "beside-search"
	rowBesideDrain  = "beside-drain"

	rowConsoleClosed = "console-closed"
	rowConsoleOpen   = "console-open"
	rowConsoleBusy   = "console-busy"

	rowPushCPU    = "push-cpu"
	rowPushDelay  = "push-delay"
	rowPushMemory = "push-memory"
	rowPushConns  = "push-connections"

	rowLarge          = "large-plain"
	rowLargeEncrypted = "large-encrypted"
)

// benchCase measures one or several rows with the same servers.
type benchCase struct {
	title string
	rows  []string
	run   func(ctx context.Context, b *bench) error
}

// cases are in the order of the table.
var cases = []benchCase{
	{"single sends under load", []string{rowSendRate, rowSendCPU, rowSendInstant}, measureSendLoad},
	{"single sends on one connection", []string{rowSendOne}, measureSendOne},
	{"signed sends", []string{rowSigned}, measureSignedSends},
	{"encrypted sends", []string{rowEncrypted}, measureEncryptedSends},
	{"sends by ten", []string{rowSendBatch}, measureSendBatches},
	{"receives and deletes by ten", []string{rowReceiveBatch, rowDeleteBatch}, measureSettleBatches},
	{"latencies", []string{rowLatency}, measureLatency},
	{"backlog", []string{rowDepth, rowMemory}, measureBacklog},
	{"the deepest backlog", []string{rowDeepSend, rowDeepReceive, rowDeepDelete, rowDeepMemory, rowDeepStart}, measureVeryDeep},
	{"many busy queues", []string{rowQueues}, measureBusyQueues},
	{"very many queues", []string{rowManyQueues, rowManyCounts, rowManyList, rowManyMemory}, measureVeryManyQueues},
	{"the console", []string{rowConsoleClosed, rowConsoleOpen, rowConsoleBusy}, measureConsole},
	{"groups", []string{rowFIFO, rowGrouped}, measureGroups},
	{"a locked group", []string{rowLocked}, measureLockedGroup},
	{
		"groups, delayed messages and messages in flight that stand",
		[]string{rowManyFIFO, rowManyFair, rowManyDelayed, rowManyInFlight, rowManyHeld},
		measureStandingState,
	},
	{"checkpoints", []string{rowCheckpoint}, measureCheckpoints},
	{"a neighbour of big jobs", []string{rowBesideBackup, rowBesideSearch, rowBesidePurge, rowBesideDelete, rowBesideExpiry, rowBesideDrain}, measureNeighbours},
	{"push against pull", []string{rowPushCPU}, measurePushCost},
	{"many subscriptions", []string{rowPushDelay, rowPushMemory, rowPushConns}, measureManySubscriptions},
	{"a large body", []string{rowLarge, rowLargeEncrypted}, measureLargeBodies},
	{"idle long polls", []string{rowPollCPU, rowPollMemory}, measureIdlePolls},
	{"wake-up of a long poll", []string{rowWakeUp}, measureWakeUp},
	{"start", []string{rowStart}, measureStart},
	{"idle server", []string{rowIdle}, measureIdle},
}

// chosen reports whether run matches one of the rows.
func (c benchCase) chosen(run *regexp.Regexp) bool {
	return run == nil || slices.ContainsFunc(c.rows, run.MatchString)
}
