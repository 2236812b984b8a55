package cli

import (
	"log"
	"log/slog"
	"os"

	"github.com/doorward/doorward/internal/logwriter"
)

// logger returns the log of a server on standard error, which never blocks the server. The settings are valid.
func (a *app) logger(named, format string) *slog.Logger {
	var level slog.Level
	_ = level.UnmarshalText([]byte(named))
	if a.serverLog == nil {
		a.serverLog = logwriter.New("standard error", a.Err, logwriter.Format(format))
	}
	if a.Err == os.Stderr {
		log.SetOutput(a.serverLog) // for libraries, and for the default logger of slog
	}
	return logwriter.Format(format).NewLogger(a.serverLog, level)
}

// bufferMessages sends the remaining messages of a server through its log, so that its last error cannot block the exit.
func (a *app) bufferMessages() {
	if a.serverLog != nil {
		a.Err = a.serverLog
	}
}

// quietLogger logs errors only, for nodes that run briefly.
func (a *app) quietLogger() *slog.Logger {
	return logwriter.Text.NewLogger(a.Err, slog.LevelError)
}
