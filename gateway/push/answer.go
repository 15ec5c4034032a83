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
	// answerTimeout bounds the wait for the body of a failure, whose status has decided already.
	answerTimeout = time.Second
	// maxPageBytes is how much of an error page is read. Most of it is markup.
	maxPageBytes = 8 << 10
)

// markup matches the parts of a page that show no text, also where the page is cut.
var markup = regexp.MustCompile(`(?is)<(?:style|script)\b.*?(?:</(?:style|script)>|$)|<[^>]*>?`)

// readAnswer returns the start of a failure's body, and of an HTML page only the text. It returns
// nothing for a compressed body. abort must end the request.
func readAnswer(response *http.Response, abort context.CancelFunc) string {
	// After a 101 the body is the bare connection, which abort does not close.
	if response.StatusCode < http.StatusMultipleChoices || isCompressed(response) {
		return ""
	}
	defer time.AfterFunc(answerTimeout, abort).Stop()
	if !strings.HasPrefix(strings.ToLower(response.Header.Get("Content-Type")), "text/html") {
		return strings.TrimSpace(readStart(response.Body, engine.MaxErrorBytes))
	}
	text := html.UnescapeString(markup.ReplaceAllString(readStart(response.Body, maxPageBytes), " "))
	return strings.Join(strings.Fields(text), " ")
}

func readStart(body io.Reader, limit int64) string {
	start, _ := io.ReadAll(io.LimitReader(body, limit)) // a part will do
	return string(start)
}

func isCompressed(response *http.Response) bool {
	encoding := response.Header.Get("Content-Encoding")
	return encoding != "" && encoding != "identity"
}
