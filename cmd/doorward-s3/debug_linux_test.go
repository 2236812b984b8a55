package main

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/debugsocket"
)

func TestTheDebugSocketHasOptionsButNoKey(t *testing.T) {
	const secret = "secret"
	dir := newShortDir(t)
	pid := startProgram(t, "", dir, false).pid
	sockets, err := debugsocket.Find()
	own := slices.IndexFunc(sockets, func(s debugsocket.Socket) bool { return s.PID == pid && s.Role == debugsocket.FileServer })
	if err != nil || own < 0 {
		t.Fatalf("no socket of this process in %v: %v", sockets, err)
	}
	for path, want := range map[string]string{"/info": filepath.Join(dir, "s3"), "/stacks": "fileserver.Serve"} {
		conn, _, err := sockets[own].Dial(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(conn, "GET %s HTTP/1.0\r\n\r\n", path)
		response, err := io.ReadAll(conn)
		conn.Close()
		if err != nil || !strings.Contains(string(response), want) || strings.Contains(string(response), secret) {
			t.Errorf("%s: want %s and no key: %v\n%s", path, want, err, response)
		}
	}
}
