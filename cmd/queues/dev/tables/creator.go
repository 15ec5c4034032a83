// Package tables creates the DynamoDB tables and S3 buckets of a project in the emulators behind --forward.
//
// It only adds what is missing, and never changes or deletes anything, because the emulator may hold data
// that the developer wants to keep. It sends plain HTTP requests, because the SDK's clients for these two
// services would lengthen every build.
package tables

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/base/realtime"
	"queues/gateway/awsapi"
)

const (
	// startTimeout is how long after the server's start the functions wait for an emulator.
	startTimeout = 15 * time.Second
	// createTimeout limits the calls for one resource. Emulators load a service at its first call, which is slow.
	createTimeout = 30 * time.Second
	pollInterval  = 100 * time.Millisecond
	retryInterval = time.Second
)

// Resource is a table or a bucket.
type Resource struct {
	// Kind is "table" or "bucket", and Service is its name in --forward.
	Kind      string
	Service   string
	Name      string
	Namespace engine.Namespace

	// schema is nil for a bucket.
	schema *queuefile.TableSchema
}

// String returns a text such as "table orders".
func (r Resource) String() string { return r.Kind + " " + r.Name }

// join returns a text such as "table orders, bucket files".
func join(resources []Resource) string {
	var texts []string
	for _, r := range resources {
		texts = append(texts, r.String())
	}
	return strings.Join(texts, ", ")
}

// ResourcesOf returns the tables of a file, followed by its buckets.
func ResourcesOf(file *queuefile.File) (all []Resource) {
	for _, table := range file.Tables {
		all = append(all, Resource{
			Kind:      "table",
			Service:   "dynamodb",
			Name:      table.Name,
			Namespace: table.Namespace,
			schema:    &table.Schema,
		})
	}
	for _, bucket := range file.Buckets {
		all = append(all, Resource{
			Kind:      "bucket",
			Service:   "s3",
			Name:      bucket.Name,
			Namespace: bucket.Namespace,
		})
	}
	return all
}

// Creator creates tables and buckets. It is not safe for concurrent use.
type Creator struct {
	forwarder *awsapi.Forwarder
	log       *slog.Logger
	// waitUntil is the time until which an unreachable emulator is assumed to be starting.
	waitUntil time.Time
	// outages are those of the latest attempt.
	outages []outage
	// withoutEmulator lists the resources in the latest advice to pass --forward.
	withoutEmulator string
}

// outage is an emulator that could not be reached, with the resources that it may therefore lack.
type outage struct {
	emulator  string
	err       error
	resources []Resource
}

// NewCreator returns a creator for a server that has just started. forwarder is nil if there is no emulator.
func NewCreator(forwarder *awsapi.Forwarder, log *slog.Logger) *Creator {
	return &Creator{forwarder: forwarder, log: log, waitUntil: time.Now().Add(startTimeout)}
}

// Create creates those tables and buckets of a file that do not exist. It logs what it has created, and
// what it could not create and why. It logs nothing more once ctx is done.
func (c *Creator) Create(ctx context.Context, file *queuefile.File) {
	var forwarded, withoutEmulator []Resource
	for _, r := range ResourcesOf(file) {
		if c.forwarder != nil && c.forwarder.Target(r.Service) != nil {
			forwarded = append(forwarded, r)
		} else {
			withoutEmulator = append(withoutEmulator, r)
		}
	}

	// Many functions need no emulator, so a reload does not repeat this advice.
	if names := join(withoutEmulator); names != "" && names != c.withoutEmulator {
		c.warn(`to create the project's %s, start an emulator and pass --forward URL (see "queues help projects")`, names)
		c.withoutEmulator = names
	}

	c.outages = c.createAll(ctx, forwarded)
	for _, o := range c.outages {
		c.warn("cannot create the %s in the emulator at %s: %v. Start the emulator, and Queues will try again", join(o.resources), o.emulator, o.err)
	}
}

// RetryTimer returns a channel that says when to call [Creator.Retry], or nil if nothing needs a retry.
func (c *Creator) RetryTimer() <-chan time.Time {
	if len(c.outages) == 0 {
		return nil
	}
	return time.After(retryInterval)
}

// Retry creates the resources of the latest file whose emulator was not available. It does not repeat the
// warning about an emulator that is still not available.
func (c *Creator) Retry(ctx context.Context) {
	var missing []Resource
	for _, o := range c.outages {
		missing = append(missing, o.resources...)
	}
	c.outages = c.createAll(ctx, missing)
}

// createAll creates resources that have an emulator. It returns the outages, and logs all other results.
// It returns nil once ctx is done.
func (c *Creator) createAll(ctx context.Context, resources []Resource) (outages []outage) {
	var created []Resource
	for _, r := range resources {
		// An emulator that does not respond would delay the functions once for each resource.
		emulator := c.forwarder.Target(r.Service).String()
		if i := slices.IndexFunc(outages, func(o outage) bool { return o.emulator == emulator }); i >= 0 {
			outages[i].resources = append(outages[i].resources, r)
			continue
		}

		isNew, err := c.createWhenReachable(ctx, r)
		switch {
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, errUnreachable):
			outages = append(outages, outage{emulator: emulator, err: err, resources: []Resource{r}})
		case err != nil:
			c.warn("cannot create the %s in the emulator at %s: %v", r, emulator, err)
		case isNew:
			created = append(created, r)
		}
	}

	if len(created) > 0 {
		c.log.Info("created in the emulator", slog.String("resources", join(created)))
	}
	return outages
}

// createWhenReachable is like create, but waits for an emulator that may still be starting.
func (c *Creator) createWhenReachable(ctx context.Context, r Resource) (isNew bool, err error) {
	for attempt := 1; ; attempt++ {
		isNew, err = c.create(ctx, r)
		if !errors.Is(err, errUnreachable) || !time.Now().Before(c.waitUntil) {
			return isNew, err
		}

		if attempt == 1 && ctx.Err() == nil {
			c.log.Info("waiting for the emulator", slog.String("url", c.forwarder.Target(r.Service).String()))
		}
		if !realtime.Sleep(ctx, pollInterval) {
			return false, ctx.Err()
		}
	}
}

// create creates a resource unless it exists, and reports whether it has done so.
func (c *Creator) create(ctx context.Context, r Resource) (isNew bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, createTimeout)
	defer cancel()

	if r.schema == nil {
		return c.createBucket(ctx, r)
	}
	return c.createTable(ctx, r)
}

func (c *Creator) warn(format string, args ...any) {
	c.log.Warn("warning about a table or bucket", slog.String("note", fmt.Sprintf(format, args...)))
}
