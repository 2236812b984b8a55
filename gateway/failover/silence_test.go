package failover

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// dialByName connects to nodes whose host names describe them. Those that accept a call respond after a minute.
func dialByName() func(context.Context, string, string) (net.Conn, error) {
	began := time.Now()
	return func(_ context.Context, _, address string) (net.Conn, error) {
		switch {
		case strings.HasPrefix(address, "unreachable"):
			time.Sleep(5 * time.Second)
			return nil, syscall.ETIMEDOUT
		case strings.HasPrefix(address, "stopping") && time.Since(began) > 0:
			return nil, syscall.ECONNREFUSED
		}
		near, far := net.Pipe()
		go func() {
			defer far.Close()
			r, err := http.ReadRequest(bufio.NewReader(far))
			if err != nil { // the check was canceled
				return
			}
			io.Copy(io.Discard, r.Body)
			if r.URL.Path != "/livez" || strings.HasPrefix(address, "silent") {
				time.Sleep(time.Minute)
			}
			io.WriteString(far, "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n")
		}()
		return near, nil
	}
}

func TestOnlyASilentNodeAbortsACall(t *testing.T) {
	for _, row := range []struct {
		nodes, method, path      string
		isAborted, isUnconfirmed bool
	}{
		{"silent", "GET", "/bucket?policy", true, true},
		{"silent slow", "POST", "/", true, true},
		{"unreachable1 unreachable2 unreachable3", "GET", "/v1/users", true, false},
		{"unreachable1 unreachable2 slow", "POST", "/", false, false},
		{"slow", "GET", "/v1/export", false, false},
		{"stopping", "POST", "/", false, false},
		{"silent", "GET", "/?Action=CreateAccessKey", false, false},
		{"silent", "POST", "/ Version=2010-05-08&Action=CreateAccessKey", false, false},
		{"silent", "POST", "/ Action=GetUser&UserName=CreateAccessKey", true, true},
		{"unreachable1 silent", "POST", "/ Action=CreateAccessKey", false, false},
		{"unreachable1 unreachable2 unreachable3", "POST", "/ Action=CreateAccessKey", true, false},
		{"silent", "POST", "/v1/import", false, false},
		{"silent", "PUT", "/minio/admin/v3/import-iam", false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			config := storeConfig(nil, "", strings.Fields(strings.ReplaceAll(" "+row.nodes, " ", " http://"))...)
			config.Transport.DialContext = dialByName()
			defer config.Transport.CloseIdleConnections()
			path, form, _ := strings.Cut(row.path, " ")
			r, _ := http.NewRequestWithContext(t.Context(), row.method, "http://store"+path, strings.NewReader(form))
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded; charset=utf-8")
			began := time.Now() // on the virtual clock
			response, err := New(config).RoundTrip(r)
			if err == nil {
				response.Body.Close()
			}
			if (err != nil) != row.isAborted || errors.Is(err, ErrUnconfirmed) != row.isUnconfirmed || row.isAborted && time.Since(began) > 7*time.Second {
				t.Errorf("%+v: after %v: %v", row, time.Since(began), err)
			}
			time.Sleep(2 * time.Minute) // the nodes finish
		})
	}
}

func TestANodeThatRespondsToOtherCallsIsNotSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := storeConfig(nil, "", "http://silent")
		config.Transport.DialContext = dialByName()
		defer config.Transport.CloseIdleConnections()
		transport := New(config)
		call := func(path string) error {
			r, _ := http.NewRequestWithContext(t.Context(), "POST", "http://store"+path, nil)
			response, err := transport.RoundTrip(r)
			if err == nil {
				response.Body.Close()
			}
			return err
		}
		for range 60 { // so one call ends in each second of the next minute
			go call("/v1/import")
			time.Sleep(time.Second)
		}
		if err := call("/"); err != nil {
			t.Errorf("at a busy node: %v", err)
		}
		if err := call("/"); err == nil {
			t.Error("a call waits although the node no longer responds")
		}
		time.Sleep(2 * time.Minute) // the node finishes
	})
}
