package postgres

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine/base/realtime"
)

const (
	// walTimelineSQL returns PostgreSQL's timeline as eight hexadecimal digits. Each promotion increases it.
	walTimelineSQL = `select left(pg_walfile_name(pg_current_wal_lsn()), 8)`
	// searchGrace is how long a search waits for the other hosts after one has accepted writes.
	searchGrace = 500 * time.Millisecond
	// formerPrimaryWait is how long the primary must be unreachable before a node accepts a host with an
	// earlier timeline. Such a host was usually replaced, but it may also have been restored.
	formerPrimaryWait = time.Minute
)

// primary is a host that has accepted writes. Several hosts do so if nobody has stopped the old primary after
// a failover.
type primary struct {
	// host is an index into the URL's hosts.
	host int
	// walTimeline is the result of walTimelineSQL, or "" if the server does not reveal it.
	walTimeline string
	// failed is when the host stopped accepting connections for writing, or nil.
	failed *time.Time
}

// hostsOf returns a configuration for each host of the URL.
func hostsOf(config *pgx.ConnConfig) []*pgx.ConnConfig {
	first := config.Copy()
	first.Fallbacks = nil
	hosts := []*pgx.ConnConfig{first}

	for _, f := range config.Fallbacks {
		// A host has two entries when TLS is optional.
		if last := hosts[len(hosts)-1]; last.Host == f.Host && last.Port == f.Port {
			last.Fallbacks = append(last.Fallbacks, f)
			continue
		}

		next := config.Copy()
		next.Host, next.Port, next.TLSConfig, next.Fallbacks = f.Host, f.Port, f.TLSConfig, nil
		hosts = append(hosts, next)
	}
	return hosts
}

// connectToHost connects to one host. It fails if the host is a standby.
func connectToHost(ctx context.Context, host *pgx.ConnConfig) (c *conn, err error) {
	c = &conn{}
	host.OnNotice = c.notice
	if c.Conn, err = pgx.ConnectConfig(ctx, host); err == nil {
		return c, nil
	}
	if sqlState(err) == stateBadPassword && host.Password == "" {
		// pgx ignores a password file that it cannot read, and tries an empty password.
		err = fmt.Errorf("%w; no password was found: this user must be able to read PGPASSFILE or ~/.pgpass, and a line there must match", err)
	}
	return nil, err
}

// connectToPrimary connects to the last known primary, and searches all hosts if that fails. pgx alone would
// take the first host that accepts writes, and time out on each earlier host that is down.
func (d *dialer) connectToPrimary(ctx context.Context, hosts []*pgx.ConnConfig) (*conn, error) {
	if len(hosts) == 1 {
		return connectToHost(ctx, hosts[0])
	}

	previous := d.primary.Load()
	if previous != nil && previous.failed == nil {
		if c, err := connectToHost(ctx, hosts[previous.host]); err == nil {
			return c, nil
		}
		previous = &primary{previous.host, previous.walTimeline, new(time.Now())}
		d.primary.Store(previous)
	}

	found, err := searchPrimary(ctx, hosts)
	if err != nil {
		return nil, err
	}

	replaced := previous != nil && found.host != previous.host && found.walTimeline < previous.walTimeline
	if replaced && within(formerPrimaryWait, previous.failed) {
		return nil, fmt.Errorf("the primary %s is not available, and %s is a former primary", hosts[previous.host].Host, hosts[found.host].Host)
	}

	d.primary.Store(found)
	return connectToHost(ctx, hosts[found.host])
}

// searchPrimary asks all hosts at once, and returns the host with the latest timeline among those that accept
// writes.
func searchPrimary(ctx context.Context, hosts []*pgx.ConnConfig) (latest *primary, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	timelines := make([]string, len(hosts))
	failures := make([]error, len(hosts))
	var asking sync.WaitGroup
	for i, host := range hosts {
		asking.Go(func() {
			if timelines[i], failures[i] = walTimelineOf(ctx, host); failures[i] == nil {
				time.AfterFunc(searchGrace, cancel)
			}
		})
	}
	asking.Wait()

	for i, timeline := range timelines {
		if failures[i] == nil && (latest == nil || timeline > latest.walTimeline) {
			latest = &primary{host: i, walTimeline: timeline}
		}
	}
	if latest == nil {
		return nil, errors.Join(failures...)
	}
	return latest, nil
}

// walTimelineOf returns the timeline of a host that accepts writes.
func walTimelineOf(ctx context.Context, host *pgx.ConnConfig) (timeline string, err error) {
	c, err := connectToHost(ctx, host)
	if err != nil {
		return "", err
	}
	defer c.close()

	ctx, cancel := context.WithTimeout(ctx, host.ConnectTimeout)
	defer cancel()
	err = c.QueryRow(ctx, walTimelineSQL, pgx.QueryExecModeExec).Scan(&timeline)
	if err != nil && c.IsClosed() {
		return "", err
	}
	return timeline, nil // a managed service may reject the query
}

// followPromotion moves the node to another host if that host was promoted after the node's primary. The
// old primary may still accept connections, while its commits wait for a standby that has left. The search
// runs in the background, at most once a second. If the standbys are only down, it changes nothing.
func (d *driver) followPromotion() {
	previous := d.dialer.primary.Load()
	if previous == nil || !d.dialer.searching.CompareAndSwap(false, true) {
		return
	}

	d.pool.background(func(ctx context.Context) {
		defer d.dialer.searching.Store(false)
		defer realtime.Sleep(ctx, time.Second)

		config, err := d.dialer.config()
		if err != nil {
			// The next attempt to connect reads the same configuration and reports the error.
			return
		}

		hosts := hostsOf(config)
		found, err := searchPrimary(ctx, hosts)
		if err != nil {
			// No host is usable as the primary, so there is nowhere to move to.
			return
		}
		if found.walTimeline <= previous.walTimeline || !d.dialer.primary.CompareAndSwap(previous, found) {
			return
		}

		if found.host != previous.host {
			d.log.Warn("another database server has been promoted, so this node leaves the former primary",
				slog.String("primary", hosts[found.host].Host), slog.String("former", hosts[previous.host].Host))
			d.pool.closeSockets(nil)
		}
	})
}
