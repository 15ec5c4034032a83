package keyring

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/audit"
	"queues/engine/base/configfile"
)

// Options say where to find the keys.
type Options struct {
	// File is the path of the keys file. It may be empty.
	File string
	// Getenv reads the environment, which may hold one key for the root user of
	// Account. Nil ignores the environment.
	Getenv  func(name string) string
	Account string
	// Prepare, if not nil, computes [Key].Prepared for each key whenever the keys are loaded.
	Prepare func(*Key) any
	// TokenUsed gets the ID of each token that is accepted, also through a session. It must
	// not block, and may be nil.
	TokenUsed func(id string)
	// Log receives warnings about the keys and reload errors.
	Log *slog.Logger
	// Audit gets the changes of the file at each reload. It may be nil.
	Audit *audit.Log
}

// IsConfigured reports whether a keys file or an access key environment variable is set. It does not read the file.
func (o *Options) IsConfigured() bool { return o.File != "" || o.inEnvironment() }

// Keyring holds the current principals. It is safe for concurrent use.
type Keyring struct {
	options  Options
	snapshot atomic.Pointer[snapshot]
	files    *configfile.Watcher
	// beginnings holds the function from [Keyring.SetBeginnings].
	beginnings atomic.Value
	// salt holds the string from [Keyring.SetCookieSalt].
	salt atomic.Value
	// audited has the entries of the last file, if there is an audit log. Only load uses it.
	audited map[string]audit.Settings

	mu sync.Mutex
	// reloaded has the functions of [Keyring.OnReload].
	reloaded []func()
}

// Open loads the keys, and reloads them whenever their files change until Close is called.
func Open(o Options) (*Keyring, error) {
	k := &Keyring{options: o}
	var err error
	k.files, err = configfile.Watch(configfile.Options{
		Load:  k.load,
		Audit: o.Audit,
		Path:  o.File,
		Failed: func(err error) {
			o.Log.LogAttrs(context.Background(), slog.LevelError, "cannot reload the keys; the previous keys stay in use",
				slog.Any("error", err))
		},
	})
	if err != nil {
		return nil, err
	}
	return k, nil
}

// Reload reads the keys again. If it fails, the old keys stay in use.
func (k *Keyring) Reload() error { return k.files.Reload() }

// Err returns the reason why the latest version of the keys was rejected, or nil.
func (k *Keyring) Err() error { return k.files.Err() }

// Close stops watching the key files for changes. The last loaded keys remain available.
func (k *Keyring) Close() error { return k.files.Close() }

// OnReload adds a function to call after each successful reload. The function must not block.
func (k *Keyring) OnReload(f func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.reloaded = append(k.reloaded, f)
}

func (k *Keyring) announceReload() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, f := range k.reloaded {
		f()
	}
}

// load reads all keys and activates them if they are valid.
func (k *Keyring) load(files *configfile.Watcher) error {
	r := newReader(k.options.File)
	var document *yaml.Node
	if k.options.File != "" {
		data, warnings, err := files.Read(k.options.File)
		if err != nil {
			return err
		}

		r.warnings = warnings
		if document, err = r.read(data); err != nil {
			return err
		}
		if err := r.readNamedFiles(files); err != nil {
			return err
		}
	}

	if k.options.inEnvironment() {
		if err := k.readEnvironment(files, r); err != nil {
			return err
		}
	}

	next := newSnapshot(r.principals)
	next.issuers = r.issuers
	next.accounts = r.accounts
	next.sessionSecret = r.sessionSecret
	if k.options.Prepare != nil {
		for _, key := range next.keys {
			key.Prepared = k.options.Prepare(key)
		}
	}

	next.rememberDeleted(k.snapshot.Load())
	k.auditChanges(document)
	k.snapshot.Store(next)
	k.announceReload()

	for _, warning := range r.warnings {
		k.options.Log.LogAttrs(context.Background(), slog.LevelWarn, "warning about keys", slog.String("warning", warning))
	}
	k.options.Log.LogAttrs(context.Background(), slog.LevelInfo, "loaded the keys", slog.Int("principals", len(r.principals)),
		slog.Int("keys", len(next.keys)), slog.Int("tokens", len(next.tokens)))
	return nil
}
