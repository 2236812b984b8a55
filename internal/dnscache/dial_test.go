package dnscache

import (
	"context"
	"errors"
	"net"
	"strings"
	"syscall"
	"testing"
)

var errNotDialed = errors.New("the test opens no connection")

// listAttempts returns the addresses that a dialer tries for a name whose cached addresses are the given ones. DNS fails.
func listAttempts(t *testing.T, name string, security Security, cached string) (attempts []string) {
	h := &host{name: name, query: &query{answered: make(chan struct{})}}
	for ip := range strings.FieldsSeq(cached) {
		h.addresses = append(h.addresses, net.IPAddr{IP: net.ParseIP(ip)})
	}
	hosts.Store(name, h)
	defer hosts.Delete(name)
	tried := make(chan string, len(h.addresses))
	d := Dialer{Security: security, Net: net.Dialer{
		Resolver: &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) { return nil, errNotDialed }},
		Control: func(_, address string, _ syscall.RawConn) error {
			ip, _, _ := net.SplitHostPort(address)
			tried <- ip
			return errNotDialed
		},
	}}
	if _, err := d.DialContext(t.Context(), "tcp", name+":9000"); err == nil {
		t.Fatal("a connection was opened")
	}
	for len(tried) > 0 {
		attempts = append(attempts, <-tried)
	}
	return attempts
}

func TestTheSecondAddressIsOfTheOtherIPVersion(t *testing.T) {
	for addresses, want := range map[string]string{
		"::1 ::2 ::3 127.0.0.1 127.0.0.2": "::1 127.0.0.1 ::2 127.0.0.2 ::3",
		"127.0.0.1 127.0.0.2 ::1 ::2 ::3": "127.0.0.1 ::1 127.0.0.2 ::2 ::3",
		"127.0.0.1 127.0.0.2":             "127.0.0.1 127.0.0.2",
	} {
		var all []net.IPAddr
		for ip := range strings.FieldsSeq(addresses) {
			all = append(all, net.IPAddr{IP: net.ParseIP(ip)})
		}
		var got []string
		for _, address := range interleaveFamilies(all) {
			got = append(got, address.String())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", addresses, got, want)
		}
	}
}
