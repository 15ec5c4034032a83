// Package figures sends known traffic to whole servers, and compares the counts and charts of the admin API with its
// own ledger of that traffic.
package figures
