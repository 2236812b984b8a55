package gateway

import (
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/doorward/doorward/gateway"
)

// requestLog appends requests to a file, as lines of JSON.
type requestLog struct {
	observe func(*gateway.Record)
	close   func() error
}

// openLog opens the request log for appending. Only the owner can read the file, because it reveals who accesses which
// objects. The name "-" selects out, and an empty name disables the log.
func openLog(name string, out io.Writer) (requestLog, error) {
	log := requestLog{observe: func(*gateway.Record) {}, close: func() error { return nil }}
	switch name {
	case "":
		return log, nil
	case "-":
	default:
		f, err := os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			return log, fmt.Errorf("request log: %w", err)
		}
		out, log.close = f, f.Close
	}
	log.observe = gateway.LogTo(slog.NewJSONHandler(out, nil))
	return log, nil
}
