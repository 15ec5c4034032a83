package server

import (
	"context"
	"fmt"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/auth/handlekey"
)

// openHandleKeys takes the secret of receipt handles out of the data's reach, if the server
// has a secret elsewhere to wrap it under.
func (a *App) openHandleKeys(ctx context.Context, wakeups *engine.Wakeups) (err error) {
	if a.keys == nil && a.encryptionKeys == nil {
		return nil
	}
	changed := func() { wakeups.Tell(handlekey.News()) }
	if a.encryptionKeys != nil {
		a.encryptionKeys.OnReload(changed)
	}
	if a.keys != nil {
		a.keys.OnReload(changed)
	}
	ctx, cancel := engine.SeeThrough(ctx) // a stop during the start is no failure
	defer cancel()
	a.handleKeys, err = handlekey.Start(ctx, a.engine, handlekey.Options{Material: a.handleMaterial, StoreSecret: a.store.Secret(), Log: a.log})
	if err != nil {
		return fmt.Errorf("the secret of the receipt handles in %s cannot be read: %w", a.place(), err)
	}
	return nil
}

// handleMaterial prefers the encryption keys, since every access key is known to a client.
func (a *App) handleMaterial() handlekey.Material {
	var m handlekey.Material
	if a.keys != nil {
		m.Wrapping, m.All = a.keys.Secrets()
	}
	if a.encryptionKeys != nil {
		versions := a.encryptionKeys.HandleSecrets()
		m = handlekey.Material{Wrapping: versions[:1], All: slices.Concat(versions, m.All), Encryption: true}
	}
	return m
}

// rotateHandles replaces the secret of receipt handles, and returns when the old ones end.
func (a *App) rotateHandles(ctx context.Context) (time.Time, error) {
	if a.handleKeys == nil {
		const text = "The server has no file that could protect a new secret. Start it with --keys or --encryption-keys."
		return time.Time{}, &engine.Error{Code: engine.KeyNotFound, Text: text}
	}
	return a.handleKeys.Rotate(ctx)
}
