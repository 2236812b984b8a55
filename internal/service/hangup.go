package service

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
)

// IgnoreHangup logs each SIGHUP instead of letting it kill the process, until stop is called. Many other servers reload on that
// signal, so the log names reload, the command that reloads this server, unless it is empty.
func IgnoreHangup(log *slog.Logger, reload string) (stop func()) {
	if reload != "" {
		log = log.With("reload", reload)
	}
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	go func() { // ended by stop
		for range hangups {
			log.Warn("ignoring SIGHUP, which does not reload the settings")
		}
	}()
	return func() {
		signal.Stop(hangups)
		close(hangups)
	}
}

// StopOnHangup returns a context that SIGHUP cancels, unless the process was started to ignore that signal, as by nohup.
func StopOnHangup(ctx context.Context) (_ context.Context, stop func()) {
	if signal.Ignored(syscall.SIGHUP) {
		return context.WithCancel(ctx)
	}
	return signal.NotifyContext(ctx, syscall.SIGHUP)
}
