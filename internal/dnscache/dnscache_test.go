package dnscache

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// response is how a name server responds. e2e/fleet has the real resolver.
type response struct {
	delay time.Duration
	ip    string
	err   error
}

var (
	old      = response{ip: "127.0.0.1"}
	moved    = response{ip: "127.0.0.2"}
	servfail = response{err: &net.DNSError{IsTemporary: true}}
	silence  = response{delay: 10 * time.Second, err: &net.DNSError{IsTimeout: true}}
	nxdomain = response{err: &net.DNSError{IsNotFound: true}}
	refused  = response{err: &net.DNSError{}}
)

func slowly(r response) response {
	r.delay = 3 * time.Second
	return r
}

func TestWhenTheLastAddressIsUsed(t *testing.T) {
	type phase struct {
		response
		lasts  time.Duration
		isIdle bool // no connection is opened at its start
	}
	briefly := func(r response) phase { return phase{response: r, lasts: time.Minute} }
	long := func(r response) phase { return phase{response: r, lasts: 61 * time.Minute} }
	for name, row := range map[string]struct {
		phases []phase
		want   [2]string // by Security
	}{
		"a name moves":                      {[]phase{briefly(old), {moved, 0, true}}, [2]string{moved.ip, moved.ip}},
		"a slow server moves it":            {[]phase{briefly(old), briefly(slowly(moved))}, [2]string{moved.ip, moved.ip}},
		"SERVFAIL":                          {[]phase{briefly(old), briefly(servfail)}, [2]string{old.ip, old.ip}},
		"the first timeout":                 {[]phase{long(old), {silence, 0, true}}, [2]string{old.ip, old.ip}},
		"an hour of SERVFAIL":               {[]phase{briefly(old), long(servfail)}, [2]string{old.ip, old.ip}},
		"an hour of timeouts":               {[]phase{briefly(old), long(silence)}, [2]string{old.ip, old.ip}},
		"a second outage after an idle day": {[]phase{briefly(old), briefly(servfail), {moved, 24 * time.Hour, true}, briefly(servfail)}, [2]string{moved.ip, moved.ip}},
		"a deleted name":                    {[]phase{briefly(old), briefly(nxdomain)}, [2]string{"", old.ip}},
		"a slow server deletes it":          {[]phase{briefly(old), briefly(slowly(nxdomain))}, [2]string{"", old.ip}},
		"an outage after its deletion":      {[]phase{briefly(old), briefly(nxdomain), briefly(servfail)}, [2]string{"", old.ip}},
		"it is created again":               {[]phase{briefly(nxdomain), briefly(old)}, [2]string{old.ip, old.ip}},
		"a refused query":                   {[]phase{briefly(old), briefly(refused)}, [2]string{"", old.ip}},
		"an outage at the start":            {[]phase{{silence, 0, true}}, [2]string{}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var current atomic.Pointer[response]
				h := &host{resolve: func(context.Context, string) ([]net.IPAddr, error) {
					r := current.Load()
					time.Sleep(r.delay)
					return []net.IPAddr{{IP: net.ParseIP(r.ip)}}, r.err
				}}
				for _, p := range row.phases {
					current.Store(&p.response)
					if !p.isIdle {
						h.startQuery()
					}
					time.Sleep(p.lasts)
				}
				for security, want := range row.want {
					ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
					got, err := h.lookUp(ctx, Security(security))
					cancel()
					if (err != nil) != (want == "") || err == nil && got[0].String() != want {
						t.Errorf("with security %d: %v, %v, want %q", security, got, err, want)
					}
				}
				time.Sleep(2 * maxOutage) // synctest fails if the retries continue
			})
		})
	}
}

func TestAnAddressThatHangsOrRefusesIsSkipped(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	d := Dialer{Net: net.Dialer{ControlContext: func(ctx context.Context, _, address string, _ syscall.RawConn) error {
		if strings.HasPrefix(address, "127.0.0.2") {
			return syscall.ECONNREFUSED
		}
		if strings.HasPrefix(address, "127.0.0.3") {
			<-ctx.Done()
		}
		return ctx.Err()
	}}}
	works, refuses, hangs := net.IPAddr{IP: net.IP{127, 0, 0, 1}}, net.IPAddr{IP: net.IP{127, 0, 0, 2}}, net.IPAddr{IP: net.IP{127, 0, 0, 3}}
	conn, err := d.dialFastest(t.Context(), []net.IPAddr{hangs, refuses, works}, port)
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
	if _, err := d.dialFastest(t.Context(), []net.IPAddr{refuses, refuses}, port); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("without a server: %v", err)
	}
}
