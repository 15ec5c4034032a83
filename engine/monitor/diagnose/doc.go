// Package diagnose describes a queue's health in words: what is wrong with it and
// since when, whether its consumers keep up, and why one message is not
// delivered. The console, the command line and alerts share its texts, so they
// agree.
//
// Its functions do no I/O. Times in texts are RFC 3339 in UTC; the user
// interface converts them to local time.
package diagnose
