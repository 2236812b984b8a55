package service

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestAServerThatStopsWaitsForClientsThatAsk: a connection that is closed between two requests would lose the second.
func TestAServerThatStopsWaitsForClientsThatAsk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var open Connections
		conn, other := net.Pipe()
		defer conn.Close()
		defer other.Close()
		open.note(conn, http.StateNew)
		var asking atomic.Bool
		asking.Store(true)
		go func() { // ends before linger returns
			for range 10 {
				open.note(conn, http.StateActive)
				time.Sleep(lingerTime / 2)
				open.note(conn, http.StateIdle)
			}
			asking.Store(false)
		}()
		open.linger(time.Minute)
		if asking.Load() {
			t.Error("the connection was given up while a client used it")
		}
		began := time.Now()
		open.linger(lingerTime / 5)
		if time.Since(began) > lingerTime {
			t.Error("the limit does not hold")
		}
	})
}

// TestAServerThatStopsKeepsConnectionsForClientsThatWait: the answer ends the connection that it comes by, so the client
// takes another one that it has.
func TestAServerThatStopsKeepsConnectionsForClientsThatWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := pipes{conns: make(chan net.Conn)}
		listener.Context, listener.end = context.WithCancel(t.Context())
		server := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/slow" {
				time.Sleep(4 * lingerTime)
			}
		})}
		part := Serve("test", server, listener, time.Minute)
		busy, idle := listener.dial(), listener.dial()
		ask(t, idle, "/")
		go func() { // ends before the test, which waits for the part
			synctest.Wait()
			part.cancel()
		}()
		ask(t, busy, "/slow")
		ask(t, idle, "/")
		if err := part.Stop(); err != nil {
			t.Error(err)
		}
	})
}

func ask(t *testing.T, conn net.Conn, path string) {
	t.Helper()
	_, err := io.WriteString(conn, "GET "+path+" HTTP/1.1\r\nHost: a\r\n\r\n")
	if err == nil {
		_, err = http.ReadResponse(bufio.NewReader(conn), nil)
	}
	if err != nil {
		t.Errorf("%s: %v", path, err)
	}
}

// pipes is a listener without a network. Its context is done when it is closed.
type pipes struct {
	context.Context
	end   func()
	conns chan net.Conn
}

func (p pipes) dial() net.Conn {
	client, server := net.Pipe()
	p.conns <- server
	return client
}

func (p pipes) Accept() (net.Conn, error) {
	select {
	case conn := <-p.conns:
		return conn, nil
	case <-p.Done():
		return nil, net.ErrClosed
	}
}

func (p pipes) Close() error   { p.end(); return nil }
func (p pipes) Addr() net.Addr { return nil }
