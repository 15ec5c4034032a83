package server

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
)

// ReloadsOnSIGHUP reports whether [Serve] takes SIGHUP as a request to reload its files.
// It does under nohup and without a terminal. Otherwise SIGHUP means a closed terminal.
func ReloadsOnSIGHUP() bool { return signal.Ignored(syscall.SIGHUP) || !hasTerminal() }

// hasTerminal reports whether a terminal controls the process.
func hasTerminal() bool {
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return false
	}
	_ = tty.Close() // only the open matters
	return true
}

// reloadOnHangup reloads the server's files on each SIGHUP until stop is called. It
// does nothing if SIGHUP is a stop signal.
func (a *App) reloadOnHangup() (stop func()) {
	if !ReloadsOnSIGHUP() {
		return func() {}
	}
	hangups, done := make(chan os.Signal, 1), make(chan struct{})
	signal.Notify(hangups, syscall.SIGHUP)
	go func() {
		defer close(done)
		a.reloadOn(hangups)
	}()
	return func() {
		signal.Stop(hangups)
		close(hangups)
		<-done
	}
}

// reloadOn reads keys and certificate again at every signal, until the channel is closed.
func (a *App) reloadOn(signals <-chan os.Signal) {
	for range signals {
		if a.follower != nil {
			a.follower.Reload()
		} else if a.keys == nil && a.certificate == nil && a.encryptionKeys == nil {
			a.log.LogAttrs(context.Background(), slog.LevelInfo, "there is nothing to read again: the server has no access keys")
		}
		if a.keys != nil {
			_ = a.keys.Reload() // it is logged
		}
		if a.encryptionKeys != nil {
			_ = a.encryptionKeys.Reload() // likewise
		}
		if a.certificate != nil {
			_ = a.certificate.Reload() // it is logged too
		}
	}
}
