// Package activation passes listening sockets from one server to the next, so that
// clients wait during a restart instead of being refused.
//
// The sockets come from systemd or another sd_listen_fds supervisor, or from the server
// itself when it execs its new version. An exec keeps the same process. So two servers
// never run at once, the supervisor keeps its child, and a crash leaves nothing behind.
// Windows has neither way.
package activation
