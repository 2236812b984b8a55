package proxyprotocol

import (
	"bytes"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/pires/go-proxyproto"
	"pgregory.net/rapid"
)

func TestAHeaderIsReadToItsLastByte(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.SampledFrom([]int{4, 16}).Draw(t, "size")
		address, _ := netip.AddrFromSlice(rapid.SliceOfN(rapid.ByteRange(1, 255), size, size).Draw(t, "address"))
		source := net.TCPAddrFromAddrPort(netip.AddrPortFrom(address, rapid.Uint16Min(1).Draw(t, "port")))
		header, err := proxyproto.HeaderProxyFromAddrs(rapid.ByteRange(1, 2).Draw(t, "version"), source, source).Format()
		if err != nil {
			t.Fatal(err)
		}
		request := rapid.SliceOf(rapid.Byte()).Draw(t, "request")
		from := bytes.NewReader(append(header, request...))
		client, err := readHeader(from)
		if err != nil || client.Address != source.AddrPort() || client.TLS || from.Len() != len(request) {
			t.Fatalf("%q: %+v, %v, and %d of %d bytes remain", header, client, err, from.Len(), len(request))
		}
	})
}

func FuzzHeader(f *testing.F) {
	f.Add([]byte("PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\nGET"))
	f.Add([]byte("PROXY UNKNOWN\r\n"))
	f.Add([]byte("\r\n\r\n\x00\r\nQUIT\n\x21\x11\x00\x14\xc0\x00\x02\x01\xc0\x00\x02\x02\x00\x01\x00\x02\x20\x00\x05\x01\x00\x00\x00\x00"))
	f.Fuzz(func(t *testing.T, input []byte) {
		client, err := readHeader(bytes.NewReader(input))
		if (err != nil || !client.Address.IsValid()) && client != (Client{}) {
			t.Errorf("%+v, %v", client, err)
		}
	})
}

func TestOnlyTrustedPeersReportAClient(t *testing.T) {
	const header, request = "PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n", "GET / HTTP/1.1\r\n\r\n"
	for name, row := range map[string]struct{ trusted, sent, remote, read string }{
		"a load balancer":                   {"127.0.0.0/8", header + request, "192.0.2.1:1", request},
		"a load balancer without a client":  {"127.0.0.0/8", "PROXY UNKNOWN\r\n" + request, "", request},
		"a load balancer without a header":  {"127.0.0.0/8", request, "", ""},
		"a header that does not end":        {"127.0.0.0/8", "PROXY TCP4 " + strings.Repeat("1", 200), "", ""},
		"a second header, from the client":  {"127.0.0.0/8", header + "PROXY TCP4 10.0.0.1 10.0.0.2 1 2\r\n", "192.0.2.1:1", "PROXY TCP4 10.0.0.1 10.0.0.2 1 2\r\n"},
		"a client that imitates a balancer": {"10.0.0.0/8", header + request, "peer", header + request},
	} {
		t.Run(name, func(t *testing.T) {
			inner, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer inner.Close()
			peer, err := net.Dial("tcp", inner.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			if _, err := io.WriteString(peer, row.sent); err != nil || peer.Close() != nil {
				t.Fatal(err)
			}
			accepted, err := Listen(inner, []netip.Prefix{netip.MustParsePrefix(row.trusted)}, slog.New(slog.DiscardHandler)).Accept()
			if err != nil {
				t.Fatal(err)
			}
			defer accepted.Close()
			read, _ := io.ReadAll(accepted)
			remote := strings.Replace(accepted.RemoteAddr().String(), peer.LocalAddr().String(), "peer", 1)
			if remote != row.remote || string(read) != row.read {
				t.Errorf("from %q: %q", remote, read)
			}
		})
	}
}
