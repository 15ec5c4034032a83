package server

import (
	"context"
	"fmt"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/auth/handlekey"
)

// openHandleKeys starts the service that keeps the signing secret for receipt handles encrypted in the
// store, so that a copy of the data is not enough to forge a handle. It does nothing if the server has
// neither access keys nor encryption keys.
func (s *Server) openHandleKeys(ctx context.Context, wakeups *engine.Wakeups) (err error) {
	if s.credentials.keys == nil && s.credentials.encryptionKeys == nil {
		return nil
	}

	changed := func() { wakeups.Notify(handlekey.Changes()) }
	if s.credentials.encryptionKeys != nil {
		s.credentials.encryptionKeys.OnReload(changed)
	}
	if s.credentials.keys != nil {
		s.credentials.keys.OnReload(changed)
	}

	ctx, cancel := engine.Detach(ctx) // a shutdown during startup must not be reported as a failure
	defer cancel()
	s.handleKeys, err = handlekey.Start(ctx, s.engine, handlekey.Options{Material: s.credentials.handleMaterial, StoreSecret: s.store.Secret(), Log: s.log})
	if err != nil {
		return fmt.Errorf("the secret of the receipt handles in %s cannot be read: %w", s.dataLocation(), err)
	}
	s.stopOnClose(s.handleKeys.Stop)
	return nil
}

// rotateHandles replaces the secret that signs receipt handles, and returns the time when the old handles
// expire.
func (s *Server) rotateHandles(ctx context.Context) (time.Time, error) {
	if err := s.checkRotateHandles(); err != nil {
		return time.Time{}, err
	}
	return s.handleKeys.Rotate(ctx)
}

func (s *Server) checkRotateHandles() error {
	if s.handleKeys == nil {
		const text = "The server has no file that could protect a new secret. Start it with --keys or --encryption-keys."
		return &engine.Error{Code: engine.KeyNotFound, Text: text}
	}
	return nil
}

// handleMaterial returns the keys that can encrypt the receipt handle secret. It prefers the encryption
// keys, because every access key is also known to a client.
func (c *credentials) handleMaterial() handlekey.Material {
	var m handlekey.Material
	if c.keys != nil {
		m.Wrapping, m.All = c.keys.Secrets()
	}
	if c.encryptionKeys != nil {
		versions := c.encryptionKeys.HandleSecrets()
		m = handlekey.Material{Wrapping: versions[:1], All: slices.Concat(versions, m.All), Encryption: true}
	}
	return m
}
