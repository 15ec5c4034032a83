// Package cli has every command of the program. commands.go lists them, and most have a
// file of their name. help.go prints the first screen from that list.
//
// The commands that work on a running server, such as ls and send, run in a session.
// Their results go to standard output: as tables on a terminal, otherwise as the API's
// own JSON, one object a line. Prompts and progress go to standard error. Text from the
// server is untrusted, and is escaped before it reaches either.
package cli
