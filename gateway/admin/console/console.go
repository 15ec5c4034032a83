package console

//go:generate go run ./bundle

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"
)

//go:embed assets
var assets embed.FS

// Policy is the console's Content-Security-Policy. Because message bodies are untrusted, it forbids inline
// scripts, HTML built from strings, and requests to other hosts.
const Policy = "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; img-src 'self'; " +
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// contentTypes replaces package mime, whose results depend on the machine.
var contentTypes = map[string]string{
	".html":  "text/html; charset=utf-8",
	".js":    "text/javascript; charset=utf-8",
	".css":   "text/css; charset=utf-8",
	".txt":   "text/plain; charset=utf-8",
	".svg":   "image/svg+xml",
	".woff2": "font/woff2",
}

// Owns reports whether a URL path is one of the console's pages or assets.
func Owns(urlPath string) bool {
	return isPage(urlPath) || strings.HasPrefix(urlPath, "/assets/")
}

func isPage(urlPath string) bool {
	switch urlPath {
	case "/", "/topics", "/dead", "/alarms", "/topology", "/migration", "/recent", "/calls", "/bench":
		return true
	}
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(urlPath, prefix) }
	return hasPrefix("/q/") || hasPrefix("/t/") || hasPrefix("/signin/")
}

// New returns the handler for the paths that [Owns] accepts. Each file is read and compressed on its first
// request, so an unused console costs nothing.
func New() http.Handler {
	h := handler{}
	for _, name := range must(fs.Glob(assets, "assets/*")) {
		h["/"+name] = sync.OnceValue(func() file { return newFile(name, must(assets.ReadFile(name))) })
	}
	return h
}

// handler maps URL paths to functions that load each file once.
type handler map[string]func() file

type file struct {
	contentType string
	digest      string
	raw         []byte
	gzipped     []byte
}

func newFile(name string, content []byte) file {
	f := file{contentType: contentTypes[path.Ext(name)], raw: content}
	f.digest = fmt.Sprintf("%.12x", sha256.Sum256(f.raw))
	if strings.HasPrefix(f.contentType, "text/") {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		must(w.Write(f.raw))
		must(0, w.Close())
		f.gzipped = packed.Bytes()
	}
	return f
}

// must panics on an error. It is for reading embedded files and writing to memory, which cannot fail.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Content-Security-Policy", Policy)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "same-origin")

	name := r.URL.Path
	if isPage(name) {
		name = "/assets/index.html"
	}

	open, ok := h[name]
	if !ok {
		http.NotFound(w, r)
		return
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		header.Set("Allow", "GET, HEAD")
		http.Error(w, "the console accepts only GET and HEAD requests", http.StatusMethodNotAllowed)
		return
	}

	f := open()
	content := f.raw
	tag := f.digest
	if f.gzipped != nil && acceptsGzip(r.Header.Get("Accept-Encoding")) {
		content = f.gzipped
		tag = f.digest + "-gzip"
		header.Set("Content-Encoding", "gzip")
	}

	header.Set("Content-Type", f.contentType)
	header.Set("ETag", strconv.Quote(tag))
	header.Set("Vary", "Accept-Encoding")
	header.Set("Cache-Control", "no-cache") // revalidate, so that an upgrade replaces the cached script
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
}

func acceptsGzip(accepted string) bool {
	for entry := range strings.SplitSeq(strings.ReplaceAll(accepted, " ", ""), ",") {
		if coding, weight, weighted := strings.Cut(entry, ";q="); coding == "gzip" {
			return !weighted || strings.Trim(weight, "0.") != ""
		}
	}
	return false
}
