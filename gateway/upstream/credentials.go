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

// reloadDelay is the least time between two readings of the AWS configuration.
const reloadDelay = time.Second

// credentials are those of the SDK's chain. The SDK renews temporary ones, but reads its files only
// once. So they are read again after a failure.
type credentials struct {
	profile, region string

	mu       sync.Mutex
	provider aws.CredentialsProvider
	err      error
	loaded   time.Time
	isStale  bool
}

func (c *credentials) get(ctx context.Context) (keys aws.Credentials, err error) {
	provider, err := c.load(ctx)
	if err == nil {
		keys, err = provider.Retrieve(ctx)
	}
	if _, quotesOutput := errors.AsType[*processcreds.ProviderError](err); quotesOutput { // which has the secret
		err = errors.New("the profile's credential_process has failed, or printed more than its JSON")
	}
	if err != nil {
		c.distrust()
		return keys, failed(fmt.Sprintf("the server has no credentials for the upstream: %.300v", err), err)
	}
	return keys, nil
}

func (c *credentials) load(ctx context.Context) (aws.CredentialsProvider, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.loaded.IsZero() || c.isStale && time.Since(c.loaded) >= reloadDelay {
		settings, err := config.LoadDefaultConfig(ctx, config.WithRegion(c.region), config.WithSharedConfigProfile(c.profile))
		c.provider = settings.Credentials
		c.err = err
		c.loaded = time.Now()
		c.isStale = false
	}
	return c.provider, c.err
}

// distrust makes a later call read the configuration again.
func (c *credentials) distrust() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isStale = true
}
