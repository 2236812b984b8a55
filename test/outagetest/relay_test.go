package outagetest

import (
	"net"
	"sync/atomic"
	"testing"
)

// relay forwards TCP connections until it is cut or silenced.
type relay struct {
	listener net.Listener
	isCut    atomic.Bool // it closes each connection at its next bytes
	isSilent atomic.Bool // it accepts connections, and drops their bytes
}

func newRelay(t *testing.T, target string) *relay {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	r := &relay{listener: listener}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", target)
			if err != nil {
				client.Close()
				continue
			}
			go r.copy(client, server)
			go r.copy(server, client)
		}
	}()
	return r
}

func (r *relay) address() string { return r.listener.Addr().String() }

func (r *relay) copy(to, from net.Conn) {
	buffer := make([]byte, 32<<10)
	for {
		n, err := from.Read(buffer)
		switch {
		case r.isSilent.Load() && err != nil:
			from.Close()
			return
		case r.isSilent.Load():
		case err != nil || r.isCut.Load():
			to.Close()
			return
		default:
			_, _ = to.Write(buffer[:n]) // the other direction notices a closed connection
		}
	}
}
