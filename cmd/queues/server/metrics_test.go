package server

import (
	"testing"

	"queues/cmd/queues/internal/servertest"
)

func TestMetricsAndCallsNeedAnOperator(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	var operator, other string
	c.Keys, operator, other = servertest.CreateKeys(t)
	r := run(t, c)
	for _, path := range []string{"/metrics", "/api/calls"} {
		for header, want := range map[string]int{"": 401, "Bearer " + other: 403, "Bearer " + operator: 200} {
			if got := r.browse(t, "GET", path, "Host", r.AdminAddr(), "Authorization", header).StatusCode; got != want {
				t.Errorf("%s from another machine: got %d, want %d", path, got, want)
			}
		}
	}
}

func TestNothingIsRecordedWithoutAnAdminPort(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Admin = off
	if r := run(t, c); r.calls != nil || r.commits != nil {
		t.Errorf("without an admin port, calls = %v and commits = %v, want both nil", r.calls, r.commits)
	}
}
