package server

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"queues/compat"
	"queues/compat/eventsource"
	"queues/engine"
	"queues/engine/topic"
)

// missingForStrict returns an error that lists every requirement of --strict that the settings do not
// meet, with its fix. It returns nil without --strict.
func (c *Config) missingForStrict(functions []eventsource.Function) error {
	if !c.Strict {
		return nil
	}

	missing := []error{
		require(c.TLSCert != "" || c.hasLocalProxy(),
			"--strict: there is no TLS; pass --tls-cert and --tls-key, which operators need even behind a proxy"),
		require(c.hasAccessKeys(),
			`--strict: there are no access keys; create one with "queues key create NAME --role operator", and pass its file with --keys`),
		require(c.EncryptionKeys != "",
			`--strict: messages are not encrypted; create a key with "queues admin encryption create", and pass its file with --encryption-keys`),
		require(!c.Database.Given() || c.Database.isVerified(),
			"--strict: the database's certificate is not verified: add sslmode=verify-full to the URL of --store, and sslrootcert=FILE for your own CA"),
		require(!c.Insecure, "--strict cannot be combined with --insecure or QUEUES_INSECURE"),
		require(!c.Dev, `--strict is not available in "queues dev", whose test bench can read and delete everything; use "queues serve"`),
	}
	for _, f := range functions {
		missing = append(missing, errFunctionPort(f))
	}
	return errors.Join(missing...)
}

// errFunctionPort returns the error that rejects a Lambda function under --strict, because the function's
// Runtime API port has neither TLS nor authentication.
func errFunctionPort(f eventsource.Function) error {
	const text = `--strict: the port of the function %s has neither TLS nor tokens: remove it from the configuration file or --declare, and run it with "queues run"`
	return fmt.Errorf(text, f.Name)
}

// hasLocalProxy reports whether a trusted proxy is on loopback, where it can terminate TLS without sending
// unencrypted traffic over a network.
func (c *Config) hasLocalProxy() bool {
	proxies, _ := c.trustedProxies() // they are validated
	return slices.ContainsFunc(proxies, func(p netip.Prefix) bool { return p.Addr().IsLoopback() })
}

// strictStartError returns the startup error for --strict. It adds the violations of stored queues to
// missing, so that one attempt reports everything. It neither creates a data directory nor connects to an
// unverified database.
func (s *Server) strictStartError(ctx context.Context, missing error) error {
	c := &s.config
	if c.Database.Given() && !c.Database.isVerified() {
		return errors.Join(missing, errors.New("--strict: the queues and topics are checked once the database is verified"))
	}
	if c.hasNoData() {
		return missing
	}

	if _, err := s.openStore(ctx); err != nil {
		return errors.Join(missing, fmt.Errorf("--strict: the queues and topics cannot be checked: %w", err))
	}
	return errors.Join(missing, s.checkStoredQueues(ctx))
}

// checkStoredQueues returns an error that lists the unencrypted or public queues and topics. It returns
// nil without --strict.
func (s *Server) checkStoredQueues(ctx context.Context) error {
	if !s.config.Strict {
		return nil
	}

	all, err := s.store.Stats(ctx, engine.StatsParams{})
	if err != nil {
		return fmt.Errorf("--strict: the queues and topics cannot be checked: %w", err)
	}

	var lines []string
	for _, stats := range all.Queues {
		q := stats.Queue
		arn := compat.QueueARN(q.Name)
		name, isTopic := topic.NameOf(q)
		if isTopic {
			arn = name.ARN()
		}
		for _, hazard := range q.StrictViolations(&engine.Settings{}) {
			lines = append(lines, "--strict: "+arn+": "+hazard)
		}
	}
	if lines == nil {
		return nil
	}

	slices.Sort(lines)
	lines = append(lines, "--strict: fix these settings in the configuration file, which is applied first, or start once without --strict")
	return errors.New(strings.Join(lines, "\n"))
}
