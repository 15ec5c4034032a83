package cli

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine"
)

// queueURL is a queue URL from the command line.
type queueURL struct {
	text string
	name string
	// readOnly is true if the command changes nothing.
	readOnly bool
}

// hasHost reports whether a reference to a queue names a server. Names, ARNs and paths such as
// ACCOUNT/NAME do not.
func hasHost(reference string) bool {
	first, _, hasPath := strings.Cut(strings.TrimPrefix(reference, "/"), "/")
	return hasPath && first != "queue" && !engine.IsAccount(first)
}

// checkQueueURLs rejects URLs that may belong to another server, because the command would change
// the queue of the same name on this server. A read-only command only prints a warning.
func (s *session) checkQueueURLs(ctx context.Context, urls []queueURL) error {
	if len(urls) == 0 {
		return nil
	}

	at, err := s.Server(ctx)
	if err != nil {
		return err
	}

	for _, u := range urls {
		if belongsToEndpoint(u.text, at.Endpoint, s.IsLocal()) {
			continue
		}
		if !u.readOnly {
			return usage("nothing was changed, because %q does not match the server at %s, whose endpoint is %q: "+
				"select the URL's server with --server, or use the name %q for the queue on this server", u.text, s.Address(), at.Endpoint, u.name)
		}
		s.errOut.Say(terminal.Warn, "The URL may belong to another server. Showing %s on the server at %s.", u.name, s.Address())
	}
	return nil
}

// belongsToEndpoint reports whether a queue URL has the host, port and base path of a server's
// endpoint. isLocal says whether that server is on this machine; a loopback URL matches no other.
func belongsToEndpoint(text, endpoint string, isLocal bool) bool {
	queue, err := url.Parse(text)
	if err != nil {
		return false
	}

	server, err := url.Parse(endpoint)
	if err != nil {
		return false
	}

	host := canonicalHost(queue)
	if host == "localhost" && !isLocal {
		return false
	}
	return host == canonicalHost(server) && effectivePort(queue) == effectivePort(server) && strings.HasPrefix(queue.Path, server.Path+"/")
}

// canonicalHost returns a URL's host name in lower case, or "localhost" for all names of this machine.
func canonicalHost(u *url.URL) string {
	host := strings.TrimSuffix(strings.ToLower(u.Hostname()), ".")
	isLoopbackName := strings.HasSuffix(host, ".localhost") || strings.HasSuffix("."+host, ".localhost.localstack.cloud")
	if isLoopbackName || slices.Contains([]string{"127.0.0.1", "::1", "0.0.0.0"}, host) {
		return "localhost"
	}
	return host
}

func effectivePort(u *url.URL) string {
	if u.Scheme == "https" {
		return cmp.Or(u.Port(), "443")
	}
	return cmp.Or(u.Port(), "80")
}
