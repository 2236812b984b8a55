package service

import (
	"log"
	"log/slog"
	"strings"
)

// ErrorLog returns the ErrorLog for an http.Server, which reports failed connections there, such as TLS handshake errors.
func ErrorLog(to *slog.Logger) *log.Logger { return log.New(httpErrors{to}, "", 0) }

type httpErrors struct{ to *slog.Logger }

// Write logs one line.
func (e httpErrors) Write(line []byte) (int, error) {
	e.to.Warn("an HTTP connection failed", "message", strings.TrimPrefix(strings.TrimSpace(string(line)), "http: "))
	return len(line), nil
}
