// Package manual makes shell completions and the man page from the model of the
// command line, so a new command or flag appears in both by itself.
//
// The shell scripts know no commands. They ask the program at each Tab, so the
// three shells share one implementation and a script stays valid after an upgrade.
package manual
