// Package configfile reads, watches and edits configuration files, which may hold secrets.
//
// It rejects a file that another user can write, or whose path another user can redirect.
// On Windows it checks neither: a new file gets a private ACL, and a changed one keeps its own.
// A [Watcher] notices a change however it is made: in place, by a new file under the old name,
// or by a swapped link, as Kubernetes does it. [Change] replaces a file atomically.
//
// A [Reader] reads YAML strictly, and reports each mistake as a [Problem] with its line.
// Commands edit the tree that it returns, and write it with [Encode].
package configfile
