// Package adminclient calls the admin port of a server. It keeps the token off insecure
// connections, and retries only calls that are known to have had no effect.
package adminclient
