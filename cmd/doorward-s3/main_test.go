package main

import (
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/cmd/doorward-s3/internal/wait"
)

// TestOnlyItsOwnerCanAskIt: the folder's mode is the widest that there may be, and the socket and all
// that is made are closed to other users all the same. Who reaches the socket needs the key.
func TestOnlyItsOwnerCanAskIt(t *testing.T) {
	t.Chdir(".")                       // versitygw changes it
	dir, err := os.MkdirTemp("", "s3") // short, for a socket
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	if err := os.Chmod(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	socket, objects := filepath.Join(dir, "s"), filepath.Join(dir, "objects")
	input, parent := io.Pipe()
	ended := make(chan error, 1)
	go func() { ended <- run([]string{socket, objects, dir}, input, t.Output()) }()
	if _, err := io.WriteString(parent, "key:secret\n"); err != nil {
		t.Fatal(err)
	}
	client := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}}}
	defer client.CloseIdleConnections()
	var answer *http.Response
	wait.For(t, func() (err error) {
		answer, err = client.Get("http://s3/")
		return err
	})
	answer.Body.Close()
	if answer.StatusCode != http.StatusForbidden {
		t.Errorf("without a signature: %s, want 403", answer.Status)
	}
	created, _ := filepath.Glob(filepath.Join(dir, "*"))
	if len(created) != 4 {
		t.Errorf("created %v, want the socket and directories for objects, versions and attributes", created)
	}
	for _, made := range created {
		if info, err := os.Stat(made); err != nil || info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s: %v, %v: other users may use it", made, info, err)
		}
	}
	client.CloseIdleConnections()
	parent.Close() // as when the process that started it is killed
	if err := <-ended; err != nil {
		t.Errorf("it ended with %v", err)
	}
}

func TestItDoesNotBeginWithoutAKeyOrASocket(t *testing.T) {
	for _, row := range []struct{ input, socket, want string }{
		{"", "/s", "standard input"},
		{"key:secret", "/s", "standard input"}, // the line did not end
		{"key\n", "/s", "standard input"},
		{":secret\n", "/s", "standard input"},
		{"key:secret\n", ":7070", "absolute path"},
		{"key:secret\n", "127.0.0.1:7070", "absolute path"},
		{"key:secret\n", "/tmp/a:7070", "without a colon"},
	} {
		if err := run([]string{row.socket, "", ""}, strings.NewReader(row.input), t.Output()); err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%q at %q: %v, want %q", row.input, row.socket, err, row.want)
		}
	}
}
