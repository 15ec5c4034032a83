package server

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"syscall"
)

// StopSignals returns the signals that stop the program when run with args. SIGHUP
// normally means a closed terminal, but a server without one reloads its files instead.
func StopSignals(args []string) []os.Signal {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	ignored := signal.Ignored(syscall.SIGHUP) // as under nohup
	if serves := len(args) > 0 && slices.Contains([]string{"serve", "dev"}, args[0]); !ignored && (!serves || hasTerminal()) {
		signals = append(signals, syscall.SIGHUP)
	}
	return signals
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

// reloadOnHangup reloads the server's files on each SIGHUP until stop is called. It
// does nothing if SIGHUP is a stop signal.
func (a *App) reloadOnHangup() (stop func()) {
	if slices.Contains(StopSignals([]string{"serve"}), os.Signal(syscall.SIGHUP)) {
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
