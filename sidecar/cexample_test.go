package sidecar

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// startCExample builds and starts examples/c, and returns its address.
func startCExample(t *testing.T) string {
	if _, err := exec.LookPath("cc"); err != nil {
		missing(t, "cc")
	}
	program := filepath.Join(t.TempDir(), "server")
	build := exec.Command("cc", "-std=c2x", "-I../clients/c", "-o", program, "../examples/c/server.c", "../clients/c/doorward.c")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(address)
	server := exec.CommandContext(t.Context(), program, serve(t).socket, port)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { t.Log(server.Wait()) })
	return address
}

func TestTheCExampleSurvivesAClientThatLeaves(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	address := startCExample(t)
	dial := func() *net.TCPConn {
		var conn net.Conn
		wait.For(t, func() (err error) {
			conn, err = net.Dial("tcp", address)
			return err
		})
		return conn.(*net.TCPConn)
	}
	idle := dial() // blocks the server until the next client has left
	leaving := dial()
	_, err := io.WriteString(leaving, "GET /bucket/a HTTP/1.1\r\nHost: s3.example\r\n\r\n")
	if err := errors.Join(err, leaving.CloseWrite(), leaving.SetLinger(0), leaving.Close(), idle.Close()); err != nil {
		t.Fatal(err)
	}
	response, err := http.Get("http://" + address + "/bucket/a")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusForbidden {
		t.Errorf("an anonymous request got %s", response.Status)
	}
}
