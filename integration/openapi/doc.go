// Package openapi tests the Go, Python and TypeScript clients that OpenAPI Generator makes from the Queues API's
// OpenAPI file. Run it with "make check SUITE=clients/openapi".
package openapi
