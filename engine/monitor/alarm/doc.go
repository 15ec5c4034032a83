// Package alarm watches the metrics and notices of queues, and notifies webhooks and topics when
// an alarm fires and when it ends.
//
// An alarm is one record: its rule (rule.go), its silence and its state (alarm.go). The evaluator
// (evaluator.go) reads the monitor's view (measure.go), and stores each change together with its
// notifications (change.go). A consumer delivers them (deliver.go). Only the server's own notice
// is sent from memory (server_notice.go). DESIGN.md has the reasons.
//
// The package checks no permissions. An alarm sees all queues of its namespace, and a webhook may
// be at any address that an operator's subscription may have. So only operators may get here.
package alarm
