package server

import (
	"errors"

	"queues/gateway"
	"queues/gateway/certificate"
)

// validateTLS checks the TLS flags.
func (c Config) validateTLS() error {
	return errors.Join(
		require((c.TLSCert == "") == (c.TLSKey == ""), "--tls-cert and --tls-key: one is useless without the other: give both, or neither"),
		require(!c.RequireTLS || c.TLSCert != "" || len(c.TrustedProxies) > 0,
			"--require-tls: nothing speaks TLS here, and every request would be refused: give --tls-cert and --tls-key, or name the proxy that speaks it with --trusted-proxies"),
	)
}

// openCertificate reads the certificate, if there is one.
func (a *App) openCertificate() (err error) {
	if a.config.TLSCert != "" {
		a.certificate, err = certificate.Open(certificate.Options{CertFile: a.config.TLSCert, KeyFile: a.config.TLSKey, Log: a.log})
	}
	return err
}

// shown returns the certificate of both ports, or nil for plain HTTP.
func (a *App) shown() gateway.Certificate {
	if a.certificate == nil {
		return nil
	}
	return a.certificate.Get
}

// scheme returns "http://" or "https://" for the SQS API.
func (a *App) scheme() string {
	if a.certificate == nil {
		return "http://"
	}
	return "https://"
}
