package conformance

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"
)

// transcript describes the requests and responses of a remote case. They are logged as they happen, so that the
// output of a failed case shows each failure right after the response that caused it.
type transcript struct {
	// prefix starts the names of the case's resources.
	prefix string

	mu sync.Mutex
	// numbers has the number of each different exchange, by its digest.
	numbers map[[sha256.Size]byte]int
}

func newTranscript(prefix string) *transcript {
	return &transcript{prefix: prefix, numbers: map[[sha256.Size]byte]int{}}
}

var (
	// omittedHeaders sign a request, or describe the SDK.
	omittedHeaders   = regexp.MustCompile(`^(Authorization|X-Amz-(Security-Token|Date|Content-Sha256)|Amz-Sdk-.*|User-Agent)$`)
	requestIDElement = regexp.MustCompile(`<RequestId>[^<]*</RequestId>`)
	listMember       = regexp.MustCompile(`(?s)<member>.*?</member>`)
)

// describe returns the text of one exchange, or one line if it repeats an earlier exchange, as polls do. response is
// nil if err is not.
func (tr *transcript) describe(req *http.Request, body []byte, began time.Time, response *Response, err error) string {
	sent := fmt.Sprintf("> %s %s\n", req.Method, req.URL)
	if req.Host != "" && req.Host != req.URL.Host {
		sent += "> Host: " + req.Host + "\n"
	}
	sent += formatHeader("> ", req.Header) + formatBody("> ", string(body))

	received := fmt.Sprintf("< no response: %v\n", err)
	outcome := received
	if response != nil {
		status := fmt.Sprintf("< %d\n", response.Status)
		content := formatBody("< ", tr.withoutForeignEntries(response.Body))
		received = status + formatHeader("< ", response.Header) + content
		outcome = status + requestIDElement.ReplaceAllString(content, "")
	}
	timing := fmt.Sprintf("at %s, for %v", began.UTC().Format("15:04:05.000"), time.Since(began).Round(time.Millisecond))

	tr.mu.Lock()
	defer tr.mu.Unlock()
	digest := sha256.Sum256([]byte(sent + outcome))
	if number, isRepeated := tr.numbers[digest]; isRepeated {
		return fmt.Sprintf("request %d again %s, with the same response", number, timing)
	}
	tr.numbers[digest] = len(tr.numbers) + 1
	return fmt.Sprintf("request %d %s\n%s%s", len(tr.numbers), timing, sent, received)
}

// withoutForeignEntries empties the entries of SNS's account-wide lists that the case did not create, because other
// people's subscriptions have their addresses and the secrets of their webhooks.
func (tr *transcript) withoutForeignEntries(body string) string {
	if !strings.Contains(body, "<ListTopicsResult") && !strings.Contains(body, "<ListSubscriptionsResult") {
		return body
	}
	return listMember.ReplaceAllStringFunc(body, func(member string) string {
		if strings.Contains(member, tr.prefix) {
			return member
		}
		return "<member>(omitted)</member>"
	})
}

func formatHeader(marker string, header http.Header) (lines string) {
	for _, name := range slices.Sorted(maps.Keys(header)) {
		if !omittedHeaders.MatchString(name) {
			lines += marker + name + ": " + strings.Join(header[name], ", ") + "\n"
		}
	}
	return lines
}

// formatBody returns a body on one line. It leaves out the middle of the largest messages.
func formatBody(marker, body string) string {
	const keptAtEachEnd = 16 << 10
	if omitted := len(body) - 2*keptAtEachEnd; omitted > 0 {
		body = fmt.Sprintf("%s(%d bytes omitted)%s", body[:keptAtEachEnd], omitted, body[len(body)-keptAtEachEnd:])
	}
	if !utf8.ValidString(body) || strings.ContainsFunc(body, unicode.IsControl) {
		body = "(quoted) " + strconv.Quote(body)
	}
	return marker + body + "\n"
}
