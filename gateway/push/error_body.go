package push

import (
	"context"
	"html"
	"io"
	"net/http"
	"regexp"
	"strings"
	"time"

	"queues/engine"
)

const (
	// errorBodyTimeout limits the wait for the body of an error response, which is only needed for diagnosis.
	errorBodyTimeout = time.Second
	// maxPageBytes is how much of an error page is read. Most of it is markup.
	maxPageBytes = 8 << 10
)

// markup matches HTML tags, styles and scripts, even if the page is truncated inside them.
var markup = regexp.MustCompile(`(?is)<(?:style|script)\b.*?(?:</(?:style|script)>|$)|<[^>]*>?`)

// readErrorBody returns the beginning of an error response's body, without HTML markup. It returns "" for a
// compressed body. It calls abort, which must cancel the request, if reading takes too long.
func readErrorBody(response *http.Response, abort context.CancelFunc) string {
	// After a 101 the body is the bare connection, which abort does not close.
	if response.StatusCode < http.StatusMultipleChoices || isCompressed(response) {
		return ""
	}
	defer time.AfterFunc(errorBodyTimeout, abort).Stop()
	if !strings.HasPrefix(strings.ToLower(response.Header.Get("Content-Type")), "text/html") {
		return strings.TrimSpace(readStart(response.Body, engine.MaxErrorBytes))
	}

	page := readStart(response.Body, maxPageBytes)
	text := html.UnescapeString(markup.ReplaceAllString(page, " "))
	return strings.Join(strings.Fields(text), " ")
}

func readStart(body io.Reader, limit int64) string {
	start, _ := io.ReadAll(io.LimitReader(body, limit)) // a partial body is still useful
	return string(start)
}

// plainEncoding matches a Content-Encoding that leaves the body readable. Some servers put a character set or
// "none" in that header.
var plainEncoding = regexp.MustCompile(`(?i)^(|identity|none|utf-?8|(us-)?ascii|iso-8859-\d+)$`)

func isCompressed(response *http.Response) bool {
	return !plainEncoding.MatchString(strings.Join(response.Header.Values("Content-Encoding"), ","))
}
