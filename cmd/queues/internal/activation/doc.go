// Package activation receives listening sockets from systemd or another supervisor that
// implements sd_listen_fds. The supervisor keeps the sockets open while the server restarts,
// so clients wait instead of being refused. Windows has no socket activation.
package activation
