package server

import (
	"time"

	"queues/engine/monitor"
)

// status collects the state of this node for the admin API, the alarms and the metrics.
// It reads only memory, so it also works while the store is unresponsive.
func (s *Server) status() monitor.ServerStatus {
	status := monitor.ServerStatus{
		Node:             s.cluster.Node(),
		OtherNodes:       s.cluster.Notices(),
		Store:            s.store.Status(),
		MissingKey:       s.encrypted.Status().Missing,
		Audit:            s.audit.Status(),
		Backup:           s.backups.Status(),
		Migration:        s.account.Problems(),
		OutdatedPolicies: s.account.PolicyProblems(),
		DeletedTopics:    s.topics.DeletedTopics(),
		Limits:           s.engine.LimitLog().Reached(),
	}
	if s.config.Hooks.Notice != nil {
		status.TestBench = s.config.Hooks.Notice()
	}
	status.UnknownFacts, _ = s.unknownFacts.Load().(string) // it is unset without access keys
	status.Restored = s.consumers.IsRestored()
	status.CorruptMessages = s.engine.Corruption()
	if status.MissingKey == nil { // otherwise sends fail instead of storing plain text
		status.IgnoredKeys = s.monitor.IgnoredKeys()
	}

	creds := s.credentials
	if creds.keys != nil {
		status.KeysFile = creds.keys.Err()
	}
	if creds.encryptionKeys != nil {
		status.EncryptionKeysFile = creds.encryptionKeys.Err()
	}
	if creds.certificate != nil {
		status.CertificateFile = creds.certificate.Err()
		expires, needsRenewal := creds.certificate.Expiry()
		// Clients check the certificate against real time, so the test clock does not apply.
		status.Certificate = monitor.CertificateStatus{Expires: expires, NeedsRenewal: needsRenewal, Expired: time.Now().After(expires)}
	}

	status.Issuers = creds.openID.FetchErrors()

	status.Leftovers, _ = s.leftovers.Load().(string) // it is unset until the first check
	if s.fileWatcher != nil {
		status.ConfigFile = s.fileWatcher.Err()
		status.Superseded = monitor.SupersededFile(s.fileWatcher.Rollout())
	}
	return status
}
