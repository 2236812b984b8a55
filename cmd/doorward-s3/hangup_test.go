package main

import (
	"bufio"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
)

func TestAHangupIsLoggedAndIgnored(t *testing.T) {
	t.Chdir(".") // versitygw changes it
	dir := t.TempDir()
	input, parent := io.Pipe()
	output, log := io.Pipe()
	go func() {
		log.CloseWithError(run([]string{"--service", "127.0.0.1:0", dir}, input, log))
	}()
	go func() {
		if _, err := io.WriteString(parent, "key:"); err == nil { // the server is reading its key
			syscall.Kill(os.Getpid(), syscall.SIGHUP)
		}
	}()
	lines := bufio.NewScanner(output)
	for lines.Scan() && !strings.Contains(lines.Text(), "SIGHUP") {
	}
	if !strings.Contains(lines.Text(), "ignoring SIGHUP") {
		t.Errorf("the server has ended: %v", lines.Err())
	}
	parent.Close()
	io.Copy(io.Discard, output)
}
