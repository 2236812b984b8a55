package dev

import (
	"net"
	"testing"
)

// A gate wakes its http.Server before its ports are closed, and that server then also closes it. If either call failed, so would the program.
func TestAGateCanBeClosedByItsServerAndItsOwner(t *testing.T) {
	public, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	g, err := newGate(public)
	if err != nil {
		t.Fatal(err)
	}
	byServer := make(chan error, 1)
	go func() {
		g.Accept()
		byServer <- g.Close()
	}()
	if err := g.Close(); err != nil {
		t.Errorf("the owner's call: %v", err)
	}
	if err := <-byServer; err != nil {
		t.Errorf("the server's call: %v", err)
	}
	for _, port := range []net.Listener{public, g.(*gate).local} {
		if port.Close() == nil {
			t.Errorf("%s was still open", port.Addr())
		}
	}
}
