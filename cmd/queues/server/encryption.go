package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"queues/engine"
	"queues/engine/store/encryption"
)

// openEncryptionKeys loads the file of --encryption-keys, if there is one.
func (a *App) openEncryptionKeys() (err error) {
	if a.config.EncryptionKeys == "" {
		return nil
	}
	a.encryptionKeys, err = encryption.OpenKeys(a.config.EncryptionKeys, a.log)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf(`--encryption-keys: restore the file, or make a first one with "queues encryption new": %w`, err)
	}
	return err
}

// openEncryption puts the encrypting layer around the store, also without a key file: the
// store may hold messages of a server that had one.
func (a *App) openEncryption(ctx context.Context, o *engine.Options) (err error) {
	ctx, cancel := engine.SeeThrough(ctx) // a stop during the start is no failure
	defer cancel()
	a.encrypted, err = encryption.Wrap(ctx, a.store, encryption.Options{Keys: a.encryptionKeys, Wakeups: o.Wakeups, Log: a.log})
	if err != nil {
		return fmt.Errorf("the data keys in %s cannot be read: %w", a.place(), err)
	}
	o.Encrypts = a.encrypted.Encrypts
	o.NoKeyFile = a.encryptionKeys == nil
	return nil
}
