package gossip

import (
	"errors"
	"net"
	"testing"
)

// findOwnAddress returns an address of this host other than loopback. It is its own source address, and the tests send nothing to it.
func findOwnAddress(t *testing.T) string {
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	for _, address := range addresses {
		if network, ok := address.(*net.IPNet); ok && network.IP.IsGlobalUnicast() {
			return network.IP.String()
		}
	}
	t.Skip("this host has only loopback")
	return ""
}

func TestANodeAdvertisesAnAddressThatItsPeersReach(t *testing.T) {
	own := findOwnAddress(t)
	remote, local, unknown := net.JoinHostPort(own, "8471"), "127.0.0.1:8471", "no port"
	for _, row := range []struct {
		name, bind, host string
		peers            []string
		want             string // empty: an error
	}{
		{"an IP address stays", "", own, nil, own},
		{"a loopback address that is configured stays", "", "127.0.0.1", []string{remote}, "127.0.0.1"},
		{"a loopback name gives way to the route", "", "localhost", []string{remote}, own},
		{"0.0.0.0 is all interfaces", "0.0.0.0", "localhost", []string{remote}, own},
		{":: is all interfaces", "::", "localhost", []string{remote}, own},
		{"a loopback name gives way to the bound address", own, "localhost", nil, own},
		{"the former node at this address does not count", "", "localhost", []string{local, remote, local}, own},
		{"one route suffices", "", "localhost", []string{unknown, remote}, own},
		{"all peers are on this host", "", "localhost", []string{local}, "127.0.0.1"},
		{"a peer without a route may be on another host", "", "localhost", []string{unknown, local}, ""},
	} {
		got, err := Network{Peers: row.peers}.chooseAdvertised(t.Context(), row.bind, row.host)
		if got != row.want || (err != nil) != (row.want == "") || errors.Is(err, ErrNoPeer) {
			t.Errorf("%s: got %q (%v), want %q", row.name, got, err, row.want)
		}
	}
}

func TestANodeWithALoopbackNameWaitsForAPeer(t *testing.T) {
	g, err := Start(t.Context(), Config{ID: "a", Listen: ":0", Host: "localhost", Keys: Keys{Use: key(1)}})
	if err == nil {
		g.Close()
	}
	if !errors.Is(err, ErrNoPeer) {
		t.Errorf("got %v, want ErrNoPeer", err)
	}
}
