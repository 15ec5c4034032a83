package server

import (
	"cmp"
	"errors"
	"net/http"

	"queues/engine"
	"queues/engine/auth/keyring"
	"queues/gateway/awsapi"
	"queues/gateway/rest"
)

// validateRates checks the rate limit flags.
func (c Config) validateRates() error {
	inRange := func(flag string, n int) error {
		return require(n >= 0 && n <= engine.MaxRate, "%s: %d: use a number from 1 to %d, or leave it out", flag, n, engine.MaxRate)
	}
	return errors.Join(
		inRange("--key-rate", c.KeyRate), inRange("--standard-rate", c.StandardRate), inRange("--fifo-rate", c.FIFORate),
		require(c.KeyRate == 0 || c.hasAccessKeys(), "--key-rate: there are no access keys to limit: pass a keys file with --keys"),
	)
}

// rateOf returns a key's rate limit, which defaults to its principal's limit and then to --key-rate.
func (c *Config) rateOf(k *keyring.Key) engine.Rate {
	if limit := cmp.Or(k.Limit, k.Owner.Limit); limit != nil {
		return *limit
	}
	return engine.Rate{PerSecond: c.KeyRate}
}

// settles reports whether a request to the API port deletes received messages or changes their visibility.
func settles(r *http.Request, body []byte) bool { return awsapi.Settles(r, body) || rest.Settles(r) }
