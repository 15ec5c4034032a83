package main

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
)

func TestBundleIsFresh(t *testing.T) {
	t.Parallel()
	o, err := options("..")
	if err != nil {
		t.Fatal(err)
	}

	files, err := build(o)
	if err != nil || len(files) != 2 {
		t.Fatalf("build() = %d files, %v; want 2: the script and the styles", len(files), err)
	}
	for _, f := range files {
		committed, err := os.ReadFile(f.Path)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(committed, f.Contents) {
			t.Errorf("%s is stale: run make generate", f.Path)
		}
	}
}

func TestDevServerServesSourcesAndForwardsAPI(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, "server at "+r.Host)
	}))
	defer server.Close()

	o, err := options("..")
	if err != nil {
		t.Fatal(err)
	}
	handler, stop, err := overlay(o, server.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()

	for path, want := range map[string]string{
		"/assets/console.js":  reloadScript,
		"/assets/console.css": "src/styles/",
		"/api/queues":         "server at localhost:9326",
	} {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://localhost:9326"+path, nil))
		if !strings.Contains(w.Body.String(), want) {
			t.Errorf("%s: want %q, got %d %.200q", path, want, w.Code, w.Body)
		}
	}
}
