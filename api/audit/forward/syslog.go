package forward

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/internal/platform"
)

type transport struct{ network, port string }

// syslogTransports maps URL schemes to syslog transports. Sources: RFC 5426 (UDP), RFC 6587 (TCP), RFC 5425 (TLS).
var syslogTransports = map[string]transport{
	"syslog": {"tcp", "514"}, "syslog+udp": {"udp", "514"}, "syslog+tls": {"tcp", "6514"},
}

const (
	// priority is facility 13, log audit, with severity 6, informational.
	priority = 13*8 + 6
	// rejectionWait is how long the server has to reject a new connection before records are written to it.
	rejectionWait = time.Second
	// maxDatagram is the size, in bytes, to which longer datagrams are truncated.
	maxDatagram = 60_000
	// localTime is the timestamp format that local daemons expect, in the local time zone.
	localTime = time.Stamp
	// syslogTime is the timestamp format of RFC 5424, which allows up to six fractional digits.
	syslogTime = "2006-01-02T15:04:05.000000Z07:00"
)

// syslogReceiver sends one message per record, in the format of RFC 5424 or [formatLocal]. Syslog has no
// acknowledgments, so messages in flight are lost when a connection breaks.
type syslogReceiver struct {
	network, address string
	secure           *tls.Config // nil: no TLS
	conn             net.Conn
}

func newSyslogReceiver(to *url.URL, secure *tls.Config) *syslogReceiver {
	by := syslogTransports[to.Scheme]
	port := to.Port()
	if port == "" {
		port = by.port
	}
	s := &syslogReceiver{network: by.network, address: net.JoinHostPort(to.Hostname(), port)}
	if to.Scheme == "syslog+tls" {
		s.secure = secure
	}
	return s
}

func (s *syslogReceiver) Send(ctx context.Context, entries []audit.Entry) error {
	err := s.connect(ctx)
	if err != nil {
		return err
	}
	if until, bounded := ctx.Deadline(); bounded {
		err = s.conn.SetWriteDeadline(until)
	}
	for i := 0; i < len(entries) && err == nil; i++ {
		var text []byte
		form := formatRFC5424
		if s.network == "unixgram" {
			form = formatLocal
		}
		if text, err = form(entries[i]); err != nil {
			return err
		}
		if s.network == "tcp" {
			text = fmt.Appendf(nil, "%d %s", len(text), text)
		} else if len(text) > maxDatagram {
			text = []byte(strings.ToValidUTF8(string(text[:maxDatagram]), ""))
		}
		_, err = s.conn.Write(text)
	}
	if err != nil {
		s.Close()
	}
	return err
}

// connect opens a connection if there is none or the server has closed it.
func (s *syslogReceiver) connect(ctx context.Context) (err error) {
	if s.conn != nil && s.network == "tcp" && !s.isOpen() {
		s.Close()
	}
	if s.conn != nil {
		return nil
	}
	if s.secure != nil {
		s.conn, err = (&tls.Dialer{Config: s.secure}).DialContext(ctx, s.network, s.address)
	} else {
		s.conn, err = new(net.Dialer).DialContext(ctx, s.network, s.address)
	}
	if err != nil {
		s.conn = nil // no typed nil
		return err
	}
	if s.network == "tcp" {
		return s.awaitRejection()
	}
	return nil
}

// awaitRejection returns an error if the server closes a new connection within rejectionWait. Writes to such a connection
// succeed, and so does a TLS 1.3 handshake without a required client certificate.
func (s *syslogReceiver) awaitRejection() error {
	_ = s.conn.SetReadDeadline(time.Now().Add(rejectionWait))
	_, err := io.Copy(io.Discard, s.conn)
	if errors.Is(err, os.ErrDeadlineExceeded) && s.isOpen() {
		return nil
	}
	s.Close()
	return fmt.Errorf("the syslog server at %s closed a new connection; check that it admits this node without a client certificate: %w", s.address, cmp.Or(err, io.EOF))
}

// isOpen reports whether the server has sent nothing but TLS messages, such as session tickets. A timeout alone does
// not show that: Read does not look at the socket if its deadline has already passed.
func (s *syslogReceiver) isOpen() bool {
	for hasInput(s.conn) {
		_ = s.conn.SetReadDeadline(time.Now().Add(time.Millisecond))
		if _, err := s.conn.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			return false
		}
	}
	return true
}

// hasInput reports whether data, the end of the stream or an error is waiting on the socket of conn. It does not block.
func hasInput(conn net.Conn) bool {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	var peeked error
	if raw, err := conn.(syscall.Conn).SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { peeked = platform.Peek(fd) })
	}
	return !errors.Is(peeked, syscall.EAGAIN)
}

func (s *syslogReceiver) Close() {
	if s.conn != nil {
		_ = s.conn.Close()
		s.conn = nil
	}
}

// formatLocal formats a record as syslog(3) does for /dev/log, the only format that journald and rsyslog parse
// on that socket.
func formatLocal(e audit.Entry) ([]byte, error) {
	var r audit.Record
	if err := json.Unmarshal(e.Record, &r); err != nil {
		return nil, err
	}
	at, err := time.Parse(time.RFC3339Nano, r.Time)
	if err != nil {
		at = time.Now()
	}
	text, err := encodeLines([]audit.Entry{e})
	return fmt.Appendf(nil, "<%d>%s doorward: %s", priority, at.Local().Format(localTime), strings.TrimSuffix(string(text), "\n")), err
}

// formatRFC5424 formats a record according to RFC 5424. The hostname field is the node that served the call.
func formatRFC5424(e audit.Entry) ([]byte, error) {
	var r audit.Record
	if err := json.Unmarshal(e.Record, &r); err != nil {
		return nil, err
	}
	at := "-"
	if t, err := time.Parse(time.RFC3339Nano, r.Time); err == nil {
		at = t.Format(syslogTime)
	}
	node := r.Node
	if node == "" {
		node = "-"
	}
	text, err := encodeLines([]audit.Entry{e})
	return fmt.Appendf(nil, "<%d>1 %s %s doorward - audit - %s", priority, at, node, strings.TrimSuffix(string(text), "\n")), err
}
