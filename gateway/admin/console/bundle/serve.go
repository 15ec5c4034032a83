package main

import (
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"time"

	"github.com/evanw/esbuild/pkg/api"
)

const reloadScript = `new EventSource("/esbuild").addEventListener("change", () => location.reload());`

func serve(o api.BuildOptions, server string, port int) error {
	handler, stop, err := overlay(o, server)
	if err != nil {
		return err
	}
	defer stop()
	s := http.Server{Addr: fmt.Sprintf("127.0.0.1:%d", port), Handler: handler, ReadHeaderTimeout: 5 * time.Second}
	fmt.Fprintf(os.Stderr, "The console's sources are at http://%s, over %s.\n", s.Addr, server)
	return s.ListenAndServe()
}

// overlay returns a handler that serves the script and styles from esbuild in watch mode, and forwards all
// other requests to the admin URL in server.
func overlay(o api.BuildOptions, server string) (_ http.Handler, stop func(), _ error) {
	admin, err := url.Parse(server)
	if err != nil {
		return nil, nil, err
	}

	o.MinifyWhitespace = false
	o.MinifyIdentifiers = false
	o.MinifySyntax = false
	o.Sourcemap = api.SourceMapInline
	o.LogLevel = api.LogLevelWarning
	o.Banner = map[string]string{"js": reloadScript}
	builder, invalid := api.Context(o)
	if invalid != nil {
		return nil, nil, invalid
	}

	served, err := builder.Serve(api.ServeOptions{Host: "127.0.0.1", Port: -1})
	if err != nil {
		builder.Dispose()
		return nil, nil, err
	}

	if err := builder.Watch(api.WatchOptions{}); err != nil {
		builder.Dispose()
		return nil, nil, err
	}

	sources := proxy(&url.URL{Scheme: "http", Host: fmt.Sprintf("127.0.0.1:%d", served.Port)})
	mux := http.NewServeMux()
	mux.Handle("/esbuild", sources)
	mux.Handle("/assets/console.js", http.StripPrefix("/assets", sources))
	mux.Handle("/assets/console.css", http.StripPrefix("/assets", sources))
	mux.Handle("/", proxy(admin))
	return mux, builder.Dispose, nil
}

// proxy returns a reverse proxy to target. It preserves the Host header, so that the server's Host and
// Origin checks still apply.
func proxy(target *url.URL) http.Handler {
	return &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Host = r.In.Host
	}}
}
