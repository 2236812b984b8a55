package gateway

import (
	"fmt"
	"io"
	"os"

	"github.com/doorward/doorward/internal/logwriter"
)

// openLog opens the request log for appending. Only the owner can read the file, because it reveals who accesses which
// objects. The name "-" selects out, and an empty name returns a nil writer.
func openLog(name string, out io.Writer) (log *logwriter.Writer, close func() error, err error) {
	leaveOpen := func() error { return nil }
	switch name {
	case "":
		return nil, leaveOpen, nil
	case "-":
		return logwriter.New("the request log", out, logwriter.JSON), leaveOpen, nil
	}
	f, err := os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, nil, fmt.Errorf("request log: %w", err)
	}
	return logwriter.New("the request log", f, logwriter.JSON), f.Close, nil
}
