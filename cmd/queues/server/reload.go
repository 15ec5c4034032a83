package server

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"syscall"
)

// ReloadsOnSIGHUP reports whether [Serve] takes SIGHUP as a request to reload its files.
// It does under nohup and without a terminal. Otherwise SIGHUP means a closed terminal.
// Windows never sends it.
func ReloadsOnSIGHUP() bool {
	return runtime.GOOS != "windows" && (signal.Ignored(syscall.SIGHUP) || !hasTerminal())
}

// hasTerminal reports whether a terminal controls the process.
func hasTerminal() bool {
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return false
	}
	_ = tty.Close() // only the open matters
	return true
}

// reloadOn reloads the server's files at every signal, until the channel is closed.
func (s *Server) reloadOn(signals <-chan os.Signal) {
	for range signals {
		s.reopenAudit()
		if s.fileWatcher != nil {
			s.fileWatcher.Reload()
		}
		hasCredentials := s.credentials.reload()
		if !hasCredentials && s.fileWatcher == nil && s.audit == nil {
			s.log.LogAttrs(context.Background(), slog.LevelInfo, "received SIGHUP, but there are no files to reload")
		}
	}
}
