package upstream

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
)

const (
	// reloadDelay is the minimum time between two fetches of a profile's credentials.
	reloadDelay = time.Second
	// fetchTimeout bounds one fetch. The SDK gives a credential_process the same time.
	fetchTimeout = time.Minute
	// expiryMargin allows for clock skew and for the time that a signed request is in transit.
	expiryMargin = time.Minute
)

// Profiles caches AWS credentials, so that all clients of a profile share one fetch.
// The zero value is ready to use, and it is safe for concurrent use.
type Profiles struct {
	caches sync.Map // from profileKey to *credentials
}

// profileKey includes the region, because the region selects the STS endpoint at which a role is assumed.
type profileKey struct {
	profile string
	region  string
}

// credentials returns the shared credential cache for an AWS profile and region, creating it on first use.
// An empty profile selects the SDK's default chain.
func (p *Profiles) credentials(profile, region string) *credentials {
	key := profileKey{profile: profile, region: region}
	cache, _ := p.caches.LoadOrStore(key, &credentials{fetch: key.fetch})
	return cache.(*credentials)
}

// fetch retrieves the profile's credentials. It rereads the AWS configuration each time, so that new keys
// take effect without a restart.
func (k profileKey) fetch(ctx context.Context) (aws.Credentials, error) {
	settings, err := config.LoadDefaultConfig(ctx, config.WithRegion(k.region), config.WithSharedConfigProfile(k.profile))
	if err != nil {
		return aws.Credentials{}, withoutProcessOutput(err)
	}

	keys, err := settings.Credentials.Retrieve(ctx)
	if err != nil {
		return aws.Credentials{}, withoutProcessOutput(err)
	}

	return keys, nil
}

// withoutProcessOutput replaces an error that quotes the output of a credential_process, which contains the secret.
func withoutProcessOutput(err error) error {
	if _, quotesOutput := errors.AsType[*processcreds.ProviderError](err); quotesOutput {
		return errors.New("the profile's credential_process has failed, or printed more than its JSON")
	}
	return err
}

// credentials caches the keys of one profile, and renews temporary keys in the background at half their
// remaining lifetime. The SDK's own cache uses the keys of a credential_process until the moment they expire.
type credentials struct {
	fetch func(context.Context) (aws.Credentials, error)

	mu   sync.Mutex
	keys aws.Credentials
	// margin is how long before the keys expire a call starts to wait for their renewal.
	margin time.Duration
	// fetched is when the last fetch ended, and err is its error.
	fetched time.Time
	err     error
	// isRejected is true if the upstream has rejected a call since the last fetch.
	isRejected bool
	// fetching is closed when the running fetch ends. It is nil if none is running.
	fetching chan struct{}
}

// Retrieve implements [aws.CredentialsProvider]. If a renewal fails, it returns the previous keys until
// they expire. Its errors have the code UpstreamFailed.
func (c *credentials) Retrieve(ctx context.Context) (aws.Credentials, error) {
	if fetching := c.renewIfDue(); fetching != nil {
		select {
		case <-fetching:
		case <-ctx.Done():
			return aws.Credentials{}, upstreamFailed("the server is still waiting for its credentials for the upstream", ctx.Err())
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil && !c.isValidFor(0) {
		return aws.Credentials{}, upstreamFailed(fmt.Sprintf("the server has no credentials for the upstream: %.300v", c.err), c.err)
	}
	return c.keys, nil
}

func (c *credentials) isValidFor(d time.Duration) bool {
	if c.keys.CanExpire {
		return time.Until(c.keys.Expires) > d
	}
	return c.keys.HasKeys()
}

// renewIfDue starts renewing the AWS credentials in the background if they are about to expire, past half
// their lifetime or rejected, at most once per reloadDelay. It returns a channel that is closed when the
// renewal ends, or nil if the caller should not wait.
func (c *credentials) renewIfDue() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()

	age := time.Since(c.fetched)
	mustWait := !c.isValidFor(c.margin)
	isPastHalfLife := !c.isValidFor(age)
	isDue := mustWait || isPastHalfLife || c.isRejected
	if isDue && c.fetching == nil && age >= reloadDelay {
		c.fetching = make(chan struct{})
		go c.renew()
		// After a rejection only this caller waits, because the keys may still work for other queues.
		mustWait = mustWait || c.isRejected
	}

	if mustWait {
		return c.fetching
	}
	return nil
}

func (c *credentials) renew() {
	ctx, cancel := context.WithTimeout(context.Background(), fetchTimeout)
	defer cancel()
	keys, err := c.fetch(ctx)

	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		c.keys = keys
		c.margin = min(expiryMargin, max(0, time.Until(keys.Expires)/4))
	}
	c.fetched = time.Now()
	c.err = err
	c.isRejected = false
	close(c.fetching)
	c.fetching = nil
}

// markRejected makes a later call fetch the credentials again.
func (c *credentials) markRejected() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isRejected = true
}
