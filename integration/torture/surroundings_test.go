//go:build linux

package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// often returns evenly spaced moments between two times in seconds.
func often(every time.Duration, from, until float64) []time.Duration {
	var all []time.Duration
	for at := seconds(from); at <= seconds(until); at += every {
		all = append(all, at)
	}
	return all
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// TestTimelineViolations checks that exactly the invalid health timelines are reported.
func TestTimelineViolations(t *testing.T) {
	t.Parallel()
	const (
		call  = 100 * time.Millisecond
		probe = 200 * time.Millisecond
	)
	join := func(parts ...[]time.Duration) []time.Duration {
		var all []time.Duration
		for _, p := range parts {
			all = append(all, p...)
		}
		return all
	}
	whole := often(probe, 0, 20)

	for name, tc := range map[string]struct {
		record timeline
		want   string // in the one thing that is wrong; empty for nothing
	}{
		"Served": {timeline{sent: often(call, 0, 20), ready: whole, live: whole}, ""},
		"OutageShown": {timeline{
			sent:    join(often(call, 0, 5), often(call, 12, 20)),
			ready:   join(often(probe, 0, 8), often(probe, 12, 20)),
			unready: often(probe, 8.2, 11.8),
			live:    whole,
		}, ""},
		"OutageUnseen": {timeline{sent: join(often(call, 0, 5), often(call, 12, 20)), ready: whole, live: whole}, "readiness did not show it"},
		"OutageForgotten": {
			timeline{
				sent:    join(often(call, 0, 5), often(call, 15, 20)),
				ready:   join(often(probe, 0, 6), often(probe, 7, 20)),
				unready: often(probe, 6.2, 6.8),
				live:    whole,
			},
			"readiness did not show it",
		},
		"OutageAtTheEnd":       {timeline{sent: often(call, 0, 13), ready: whole, live: whole}, "readiness did not show it"},
		"NeverServed":          {timeline{ready: whole, live: whole}, "readiness did not show it"},
		"ShortOutage":          {timeline{sent: join(often(call, 0, 5), often(call, 9, 20)), ready: whole, live: whole}, ""},
		"ReadinessNotRestored": {timeline{sent: often(call, 0, 20), ready: often(probe, 0, 10), unready: often(probe, 10.2, 20), live: whole}, "readiness check did not pass"},
		"PartlyServed": {timeline{
			sent:    often(call, 0, 20),
			refused: often(call, 10, 20),
			ready:   often(probe, 0, 10),
			unready: often(probe, 10.2, 20),
			live:    whole,
		}, ""},
		"RefusedEarlier": {timeline{
			sent:    often(call, 0, 20),
			refused: often(call, 10, 12),
			ready:   often(probe, 0, 10),
			unready: often(probe, 10.2, 20),
			live:    whole,
		}, "readiness check did not pass"},
		"NoAnswer":  {timeline{sent: often(call, 0, 20), ready: often(probe, 0, 10), live: whole}, "readiness check did not pass"},
		"Dead":      {timeline{sent: often(call, 0, 20), ready: whole, live: often(probe, 0, 10)}, "liveness check did not pass"},
		"Suspended": {timeline{sent: often(call, 0, 20), ready: whole, live: often(probe, 0, 10), suspended: true}, ""},
		"SlowMachine": {timeline{
			sent:  often(call, 0, 20),
			ready: whole,
			live:  join(often(probe, 0, 10), often(probe, 16, 20)),
			late:  seconds(.5),
		}, ""},
		"Denied": {timeline{sent: often(call, 0, 20), ready: whole, live: whole, removed: often(call, 0, 10), denied: often(call, 8, 20)}, "delete and purge was rejected"},
		"DeniedOnce": {timeline{
			sent:    often(call, 0, 20),
			ready:   whole,
			live:    whole,
			removed: often(call, 0, 10),
			denied:  often(call, 10.1, 10.5),
		}, ""},
		"DeniedByAll": {timeline{
			sent:    often(call, 0, 20),
			ready:   whole,
			live:    whole,
			removed: often(call, 0, 10),
			denied:  often(call, 8, 20),
			stalled: true,
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tc.record.until = seconds(20)
			wrong := tc.record.violations()
			if tc.want == "" && len(wrong) > 0 || tc.want != "" && (len(wrong) != 1 || !strings.Contains(wrong[0], tc.want)) {
				t.Errorf("violations() = %q, want %q", wrong, tc.want)
			}
		})
	}
}

// TestKilledIn checks that the events of cgroup v1 and v2 are parsed.
func TestKilledIn(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{
		"oom_kill_disable 0\nunder_oom 0\noom_kill 2\n":               2,
		"low 0\nhigh 0\nmax 7\noom 1\noom_kill 1\noom_group_kill 0\n": 1,
	} {
		if got, err := killedIn(text); got != want || err != nil {
			t.Errorf("killedIn(%q) = %d, %v; want %d", text, got, err, want)
		}
	}

	if _, err := killedIn("oom_kill_disable 0\n"); err == nil {
		t.Error("killedIn(text without an oom_kill count) succeeded, want an error")
	}
}

// TestWrongAdminResponsesAreDetected checks that wrong responses from the admin port are reported.
func TestWrongAdminResponsesAreDetected(t *testing.T) {
	t.Parallel()
	const api = "http://127.0.0.1:1234"
	serve := func(h http.HandlerFunc) string {
		s := httptest.NewServer(h)
		t.Cleanup(s.Close)
		return s.URL
	}
	good := serve(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			return
		}
		w.Header().Set("X-Amzn-Query-Error", "WrongPort;Sender") // which Query does not read
		w.WriteHeader(http.StatusNotFound)
		if r.Header.Get("X-Amz-Target") != "" {
			_, _ = io.WriteString(w, `{"message":"the API is on port 1234"}`)
			return
		}
		_, _ = io.WriteString(w, `<ErrorResponse><Error><Code>WrongPort</Code><Message>the API is on port 1234</Message></Error></ErrorResponse>`)
	})
	bad := serve(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, `{"status":"error"}`)
	})

	if wrong := checkHealthByName(t.Context(), good); wrong != "" {
		t.Errorf("checkHealthByName(correct server) = %q, want no finding", wrong)
	}
	if wrong := checkHealthByName(t.Context(), bad); wrong == "" {
		t.Error("checkHealthByName(server that returns 403) found nothing, want a finding")
	}

	if wrong := checkMisdirectedCall(t.Context(), good, api); wrong != "" {
		t.Errorf("checkMisdirectedCall(correct server) = %q, want no finding", wrong)
	}
	if wrong := checkMisdirectedCall(t.Context(), bad, api); wrong == "" {
		t.Error("checkMisdirectedCall(server that does not name the API port) found nothing, want a finding")
	}
}

// TestWrongLogLinesAreDetected checks that missing and superfluous log lines are reported.
func TestWrongLogLinesAreDetected(t *testing.T) {
	t.Parallel()
	const (
		purge = "time=x level=INFO msg=request action=PurgeQueue queue=purged status=200 request_id=1\n"
		hint  = "time=x level=INFO msg=request action=GetQueueUrl queue=plain region=eu-north-1 status=400 hint=\"it is in us-east-1\"\n"
		sends = "time=x level=INFO msg=request action=SendMessage queue=plain status=200\n"
		slow  = "time=x level=WARN msg=request action=SendMessage queue=plain status=200 slow=true\n"
	)

	for name, tc := range map[string]struct {
		log  string
		want string
	}{
		"Good":      {purge + hint + slow, ""},
		"NoChange":  {hint, "0 purges and deletions"},
		"Chatty":    {purge + hint + sends, "for a successful call"},
		"Unhelpful": {purge, "does not say"},
	} {
		wrong := checkLog(tc.log, 1)
		if tc.want == "" && len(wrong) > 0 || tc.want != "" && (len(wrong) != 1 || !strings.Contains(wrong[0], tc.want)) {
			t.Errorf("checkLog(%s) = %q, want %q", name, wrong, tc.want)
		}
	}
}
