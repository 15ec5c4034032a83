// Package rollout keeps the nodes of one store from undoing each other's configuration file: a node does not apply a
// superseded file while a node with the newer file runs.
//
// Files have no order of their own, so the store keeps a history of the versions that nodes have applied. A version
// is superseded if another version of the same file follows it in the history. A version that the history lacks is
// new. Applying a version moves it to the end, so after a rollback the version that was rolled back is the superseded
// one.
//
// Each node has a record that names its version, and rewrites the record as a heartbeat. The other nodes delete a
// record that stays unchanged for several of their own heartbeats. They count heartbeats instead of comparing times,
// because all records would look expired after an outage of the store.
//
// Applies of different versions must not overlap, because a setting that one writes after the other has recorded its
// own value looks like a manual change, and is kept. A node therefore marks its record before it reads the history, and
// reads the other records after it has written the history. Of two nodes that begin together, either the older one
// finds itself superseded, or the newer one sees the mark and lets that apply finish.
package rollout
