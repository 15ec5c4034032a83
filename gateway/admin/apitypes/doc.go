// Package apitypes holds the JSON of the admin API, for the server and the command line.
//
// The contract is gateway/admin/api/openapi.yaml, which explains each field. The server's
// tests check every request and response against it.
package apitypes
