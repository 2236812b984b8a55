package gateway

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// TestAReloadWaitsForLongTransfers, whichever began while it waited, for an hour at most.
func TestAReloadWaitsForLongTransfers(t *testing.T) {
	for _, row := range []struct {
		name      string
		transfers []time.Duration // each begins some time after the one before
		apart     time.Duration
		again     time.Duration // when the operator says so again; zero: never
		want      time.Duration
	}{
		{"nothing is in flight", nil, 0, 0, 0},
		{"a short request", []time.Duration{100 * time.Millisecond}, 0, 0, 100 * time.Millisecond},
		{"a long transfer", []time.Duration{10 * time.Minute}, 0, 0, 10 * time.Minute},
		{"another begins meanwhile", []time.Duration{time.Minute, 10 * time.Minute}, 30 * time.Second, 0, 10*time.Minute + 30*time.Second},
		{"a long one begins in the last second", []time.Duration{500 * time.Millisecond, 10 * time.Minute}, 400 * time.Millisecond, 0, 10*time.Minute + 400*time.Millisecond},
		{"one that does not end", []time.Duration{100 * time.Hour}, 0, 0, settleLimit},
		{"the operator does not want to wait", []time.Duration{time.Hour}, 0, time.Minute, time.Minute},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				requests := inFlight{server: new(http.Server)}
				for i, takes := range row.transfers {
					handler := requests.countRequests(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { time.Sleep(takes) }))
					time.AfterFunc(time.Duration(i)*row.apart, func() { handler.ServeHTTP(httptest.NewRecorder(), nil) })
				}
				synctest.Wait()
				told := make(chan os.Signal, 1)
				if row.again > 0 {
					time.AfterFunc(row.again, func() { told <- syscall.SIGUSR2 })
				}
				began := time.Now()
				if err := requests.settle(t.Context(), told, func() error { return nil }); err != nil {
					t.Error(err)
				}
				if took := time.Since(began); took < row.want || took > row.want+reconnectGrace+3*settlePause {
					t.Errorf("the reload began after %v, want %v", took, row.want)
				}
				time.Sleep(200 * time.Hour) // of virtual time: all have ended
			})
		})
	}
}

// TestNothingBeginsBeforeAReload that would be cut by it: neither on a connection that was idle,
// nor on one that has asked nothing so far.
func TestNothingBeginsBeforeAReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		requests := inFlight{server: new(http.Server)}
		begun := 0
		handler := requests.countRequests(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { begun++ }))
		ask := func() (refused any) {
			defer func() { refused = recover() }()
			handler.ServeHTTP(httptest.NewRecorder(), nil)
			return nil
		}
		if err := requests.settle(t.Context(), nil, func() error { return nil }); err != nil {
			t.Fatal(err)
		}
		if refused := ask(); refused != http.ErrAbortHandler || begun != 0 {
			t.Errorf("a request began after the last check: %v", refused)
		}
		requests.open() // the reload was refused
		if refused := ask(); refused != nil || begun != 1 {
			t.Errorf("no request begins after a reload that was refused: %v", refused)
		}
	})
}

// TestIdleConnectionsEndBeforeAReload, so that their clients connect anew and wait for the new
// program.
func TestIdleConnectionsEndBeforeAReload(t *testing.T) {
	var requests inFlight
	server := httptest.NewUnstartedServer(requests.countRequests(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
	requests.server = server.Config
	server.Start()
	defer server.Close()
	client, err := net.Dial("tcp", server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	answers := bufio.NewReader(client)
	if _, err := io.WriteString(client, "GET / HTTP/1.1\r\nHost: s3\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	if answer, err := http.ReadResponse(answers, nil); err != nil || answer.Close {
		t.Fatalf("the answer is %v, %v, and want a connection that stays", answer, err)
	}
	if err := requests.settle(t.Context(), nil, func() error { return nil }); err != nil {
		t.Fatal(err)
	}
	if _, err := answers.ReadByte(); err != io.EOF {
		t.Errorf("the connection says %v, want its end", err)
	}
}
