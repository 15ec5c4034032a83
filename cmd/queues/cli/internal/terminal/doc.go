// Package terminal writes sentences, tables, JSON and progress to a terminal, a pipe or a
// file. It escapes control characters, because most of the text comes from messages.
package terminal
