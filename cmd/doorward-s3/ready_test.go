package main

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestReadinessFollowsTheBind(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, err := os.MkdirTemp("", "s3") // short, for a socket
	check(err)
	defer os.RemoveAll(dir)
	systemd, err := net.ListenPacket("unixgram", filepath.Join(dir, "notify"))
	check(err)
	defer systemd.Close()
	check(systemd.SetDeadline(time.Now().Add(2 * time.Minute)))
	t.Setenv("NOTIFY_SOCKET", systemd.LocalAddr().String())
	wantMessage := func(want string) {
		t.Helper()
		message := make([]byte, 64)
		n, _, err := systemd.ReadFrom(message)
		if err != nil || string(message[:n]) != want {
			t.Fatalf("systemd received %q, %v; want %q", message[:n], err, want)
		}
	}

	occupied, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	defer occupied.Close()
	err = run([]string{"--service", occupied.Addr().String(), t.TempDir()}, strings.NewReader("key:secret\n"), t.Output())
	if err == nil || !strings.Contains(err.Error(), occupied.Addr().String()) {
		t.Errorf("at an occupied address: %v", err)
	}
	_, err = systemd.WriteTo([]byte("nothing"), systemd.LocalAddr())
	check(err)
	wantMessage("nothing")

	startProgram(t, "", t.TempDir(), false)
	wantMessage("READY=1")
}
