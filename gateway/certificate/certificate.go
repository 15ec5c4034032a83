// Package certificate loads a server's TLS certificate and reloads it when its files
// change. If the new one is invalid, the old one stays in use.
package certificate

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"queues/engine/configfile"
)

// Options say where the certificate is. All are required.
type Options struct {
	// CertFile holds the certificate chain and KeyFile the private key, both in PEM. They
	// may be the same file.
	CertFile, KeyFile string
	Log               *slog.Logger
}

// Pair is a certificate with its key. It is safe for concurrent use.
type Pair struct {
	options  Options
	current  atomic.Pointer[tls.Certificate]
	files    *configfile.Watcher
	reminder reminder
}

// Open reads the files and watches them until Close. Its errors say what to do.
func Open(o Options) (*Pair, error) {
	p := &Pair{options: o, reminder: reminder{log: o.Log}}
	var err error
	p.files, err = configfile.Watch(configfile.Options{
		Load: p.load,
		Failed: func(err error) {
			o.Log.LogAttrs(context.Background(), slog.LevelError, "the new certificate cannot be used, so the old one stays in use", slog.Any("error", err))
		},
		Unwatched: func(err error) {
			o.Log.LogAttrs(context.Background(), slog.LevelWarn, "a new certificate may go unnoticed until the server starts again", slog.Any("error", err))
		},
	})
	if err != nil {
		return nil, err
	}
	return p, nil
}

// Get returns the current certificate, for [tls.Config.GetCertificate].
func (p *Pair) Get(*tls.ClientHelloInfo) (*tls.Certificate, error) { return p.current.Load(), nil }

// Reload reads the files again. On error the old certificate stays in use.
func (p *Pair) Reload() error { return p.files.Reload() }

// Close stops watching the files.
func (p *Pair) Close() error {
	defer p.reminder.set(time.Time{})
	return p.files.Close()
}

// NameFor returns a name that the certificate is valid for. It returns host if host
// matches or the certificate has only wildcards.
func (p *Pair) NameFor(host string) string {
	pair := p.current.Load()
	if pair.Leaf.VerifyHostname(host) != nil {
		for _, name := range names(pair) {
			if !strings.HasPrefix(name, "*") {
				return name
			}
		}
	}
	return host
}

// use makes pair the current certificate.
func (p *Pair) use(pair *tls.Certificate) {
	p.current.Store(pair)
	p.reminder.set(pair.Leaf.NotAfter)
}

// load reads the files and uses them if the key matches the certificate.
func (p *Pair) load(files *configfile.Watcher) error {
	certificate, _, err := files.Read(p.options.CertFile) // which everybody may read
	if err != nil {
		return err
	}
	key, warnings, err := files.Read(p.options.KeyFile)
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return fmt.Errorf("%s and %s are not a valid certificate and key: %w", p.options.CertFile, p.options.KeyFile, err)
	}
	p.use(&pair)
	level := slog.LevelInfo
	if time.Until(pair.Leaf.NotAfter) < warnBefore {
		level = slog.LevelWarn
	}
	p.options.Log.LogAttrs(context.Background(), level, "certificate is read", slog.Any("names", names(&pair)),
		slog.Time("expires", pair.Leaf.NotAfter))
	for _, warning := range warnings {
		p.options.Log.LogAttrs(context.Background(), slog.LevelWarn, "warning about the certificate's key", slog.String("warning", warning))
	}
	return nil
}

// names returns the names and addresses that a certificate is for.
func names(pair *tls.Certificate) []string {
	all := slices.Clone(pair.Leaf.DNSNames)
	for _, ip := range pair.Leaf.IPAddresses {
		all = append(all, ip.String())
	}
	return all
}
