package consumer

import "strings"

const redactedPath = "/(hidden)"

// RedactURL returns an endpoint's URL for logs and for callers with read-only access, such as
// "https://example.com/(hidden)". It removes the user, password, path and query, because webhook
// URLs carry secrets in all of them. A URL that has none of these parts is returned unchanged.
func RedactURL(url string) string {
	origin := Origin(url)
	if strings.TrimSuffix(url, "/") == origin {
		return url
	}
	return origin + redactedPath
}

// IsRedactedURL reports whether [RedactURL] has removed parts of a URL. Such a URL must never be
// stored as an endpoint.
func IsRedactedURL(url string) bool { return url == Origin(url)+redactedPath }
