// Package configfile reads and changes files with secrets, and reads them again when they change.
//
// A file that somebody else can write is refused, and so is one whose path
// somebody else can redirect. A change is noticed however it is made: in place,
// by a new file under the old name, or by a link that is swapped, as Kubernetes
// does it.
package configfile
