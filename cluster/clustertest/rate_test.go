package clustertest

import (
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestConnectionsShareTheRateOfALink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n.LimitRate("far", Megabit)
		l, _ := carrier{n, "far"}.Listen("")
		var receiving sync.WaitGroup
		began := time.Now()
		for _, host := range []string{"a", "b"} {
			receiving.Go(func() {
				c, _ := l.Accept()
				size, err := io.Copy(io.Discard, c)
				if took := time.Since(began).Round(time.Second); size != 5*Megabit || err != nil || took != 10*time.Second {
					t.Errorf("%d bytes arrive after %v of virtual time: %v", size, took, err)
				}
			})
			c, err := carrier{n, host}.Dial(t.Context(), "far")
			if err != nil {
				t.Fatal(err)
			}
			if _, err := c.Write(make([]byte, 5*Megabit)); err != nil {
				t.Fatal(err)
			}
			c.Close()
		}
		receiving.Wait()
	})
}
