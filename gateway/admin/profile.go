package admin

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"runtime/pprof"
	"strconv"
	"strings"
	"time"

	"queues/gateway"
)

// profilePrefix is followed by the name of a profile, as "go tool pprof" expects.
const profilePrefix = "/debug/pprof/"

// cpuProfile is Go's conventional name for the CPU profile.
const cpuProfile = "profile"

const (
	defaultProfileSeconds = 30
	maxProfileSeconds     = 120
)

func isProfile(path string) bool { return strings.HasPrefix(path, profilePrefix) }

// profile responds with a profile in pprof's binary format, which holds only call stacks and counts. It does
// not use net/http/pprof, because that package also serves the command line and the arguments of running
// functions, which can contain secrets, and does not limit durations.
func (p *port) profile(w http.ResponseWriter, r *http.Request) {
	name := strings.TrimPrefix(r.URL.Path, profilePrefix)
	if name != cpuProfile && name != "heap" && name != "allocs" && name != "goroutine" {
		errorResponse(http.StatusNotFound, "there is no such profile; use profile (for the CPU), heap, allocs or goroutine").ServeHTTP(w, r)
		return
	}

	duration, err := parseProfileQuery(name, r.URL.Query())
	if err != nil {
		errorResponse(http.StatusBadRequest, err.Error()).ServeHTTP(w, r)
		return
	}

	if rejection := gateway.ExchangeOf(w).AuditRead(); rejection != nil {
		errorResponse(rejection.Status, rejection.Detail).ServeHTTP(w, r)
		return
	}

	var profile bytes.Buffer
	if name != cpuProfile {
		_ = pprof.Lookup(name).WriteTo(&profile, 0) // writing to a buffer cannot fail
	} else if p.recordCPU(r.Context(), &profile, duration) != nil {
		errorResponse(http.StatusConflict, "another CPU profile is being recorded; try again when it has finished").ServeHTTP(w, r)
		return
	}

	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = profile.WriteTo(w) // a write error means the client is gone
}

// parseProfileQuery validates the parameters of the named profile, and returns how long to record the CPU.
func parseProfileQuery(name string, query url.Values) (time.Duration, error) {
	for parameter := range query {
		if parameter != "seconds" || name != cpuProfile {
			return 0, fmt.Errorf("the only supported parameter is seconds, for %s", profilePrefix+cpuProfile)
		}
	}
	if !query.Has("seconds") {
		return defaultProfileSeconds * time.Second, nil
	}

	seconds, err := strconv.Atoi(query.Get("seconds"))
	if err != nil || seconds < 1 || seconds > maxProfileSeconds {
		return 0, fmt.Errorf("seconds must be a whole number from 1 to %d", maxProfileSeconds)
	}
	return time.Duration(seconds) * time.Second, nil
}

// recordCPU writes a CPU profile to w. It stops early if the client disconnects or the server shuts down, and
// fails only if another CPU profile is being recorded.
func (p *port) recordCPU(ctx context.Context, w io.Writer, duration time.Duration) error {
	if err := pprof.StartCPUProfile(w); err != nil {
		return err
	}
	defer pprof.StopCPUProfile()

	ctx, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	select {
	case <-ctx.Done():
	case <-p.draining:
	}
	return nil
}
