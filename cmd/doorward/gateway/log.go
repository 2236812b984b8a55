package gateway

import (
	"fmt"
	"io"
	"os"
)

// openLog opens the request log for appending. Only the owner can read the file, because it reveals who accesses which
// objects. The name "-" selects out, and an empty name returns a nil writer.
func openLog(name string, out io.Writer) (log io.Writer, close func() error, err error) {
	leaveOpen := func() error { return nil }
	switch name {
	case "":
		return nil, leaveOpen, nil
	case "-":
		return out, leaveOpen, nil
	}
	f, err := os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, nil, fmt.Errorf("request log: %w", err)
	}
	return f, f.Close, nil
}
