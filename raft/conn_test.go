package raft

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAPauseWithinARequestEndsAConnection(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		isVoter      bool
		idle, pause  time.Duration // before each request, and in its middle
		wantResponse bool
	}{
		"a pooled connection is idle": {true, time.Hour, 0, true},
		"a short pause at a voter":    {true, 0, 9 * time.Second, true},
		"a long pause at a voter":     {true, 0, 11 * time.Second, false},
		"a short pause at a reader":   {false, 0, 119 * time.Second, true},
		"a long pause at a reader":    {false, 0, 121 * time.Second, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				sender, receiver := net.Pipe()
				defer sender.Close()
				go respondToPairs(&acceptedConn{Conn: receiver, isVoter: func() bool { return row.isVoter }}) // ends with the connection
				for range 2 {
					for _, wait := range []time.Duration{row.idle, row.pause} {
						time.Sleep(wait)
						sender.Write([]byte{1})
					}
					if _, err := sender.Read(make([]byte, 1)); (err == nil) != row.wantResponse {
						t.Errorf("the response: %v", err)
					}
				}
			})
		})
	}
}

// respondToPairs responds to each two bytes.
func respondToPairs(c net.Conn) {
	for {
		if _, err := io.ReadFull(c, make([]byte, 2)); err != nil {
			return
		}
		c.Write([]byte{1})
	}
}
