// Package pgtest gives tests a PostgreSQL: a schema in a server that all share, or servers,
// standbys and networks of their own to break.
package pgtest

import (
	"context"
	"crypto/rand"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
)

// URL returns the server that all tests share, from QUEUES_TEST_POSTGRES. Its role is a superuser.
func URL(t testing.TB) string {
	t.Helper()
	url := os.Getenv("QUEUES_TEST_POSTGRES")
	if url == "" {
		t.Fatal("set QUEUES_TEST_POSTGRES to the URL of a PostgreSQL server for tests")
	}
	return url
}

// Schema returns a name that no schema of the shared server has, and drops the schema of that
// name when the test ends.
func Schema(t testing.TB) string {
	t.Helper()
	url := URL(t)
	name := "test_" + strings.ToLower(rand.Text())
	t.Cleanup(func() { Exec(t, url, "drop schema if exists "+name+" cascade") })
	return name
}

// Exec runs statements on a connection of their own. It also works while a test cleans up.
func Exec(t testing.TB, url, sql string) {
	t.Helper()
	ctx := context.WithoutCancel(t.Context())
	c, err := pgx.Connect(ctx, url)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close(ctx) }()
	if _, err := c.Exec(ctx, sql); err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
}
