package forward

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/api/audit"
	_ "github.com/doorward/doorward/internal/testtransport"
	"github.com/doorward/doorward/internal/wait"
)

// entriesTo are records 1 to n.
func entriesTo(n int) (all []audit.Entry) {
	for i := range n {
		all = append(all, audit.Entry{Hash: "ab", Record: json.RawMessage(fmt.Sprintf(`{"sequence":%d,"time":"2026-12-20T12:00:00.123456789Z","node":"n1","action":"A<%d>"}`, i+1, i+1))})
	}
	return all
}

func receiver(t *testing.T, c Config) Receiver {
	t.Helper()
	r, err := c.Receiver()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	return r
}

func TestAWebhookGetsRecordsAndTheToken(t *testing.T) {
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte("s3cret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	status, got := http.StatusNoContent, ""
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got = r.Header.Get("Authorization") + " " + r.URL.Path + "\n" + string(body)
		w.WriteHeader(status)
	}))
	defer server.Close()
	r := receiver(t, Config{URL: server.URL + "/audit", TokenFile: token, Authorities: writeAuthority(t, server)})
	if err := r.Send(t.Context(), entriesTo(2)); err != nil {
		t.Fatal(err)
	}
	want := "Bearer s3cret /audit\n" + `{"hash":"ab","record":{"sequence":1,"time":"2026-12-20T12:00:00.123456789Z","node":"n1","action":"A<1>"}}`
	if !strings.HasPrefix(got, want+"\n{") || strings.Count(got, "\n") != 3 {
		t.Errorf("%s\nwant %s", got, want)
	}
	status = http.StatusInternalServerError
	if err := r.Send(t.Context(), entriesTo(1)); err == nil || !strings.Contains(err.Error(), "500") {
		t.Error(err)
	}
}

// TestARedirectedRecordIsNotDelivered has a webhook at another place: net/http asks there with GET
// and without the records.
func TestARedirectedRecordIsNotDelivered(t *testing.T) {
	for status, delivered := range map[int]bool{http.StatusMovedPermanently: false, http.StatusFound: false, http.StatusSeeOther: false, http.StatusPermanentRedirect: true} {
		got := ""
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/audit" {
				http.Redirect(w, r, "/audit/", status)
				return
			}
			body, _ := io.ReadAll(r.Body)
			got = string(body)
		}))
		err := receiver(t, Config{URL: server.URL + "/audit"}).Send(t.Context(), entriesTo(1))
		if (err == nil) != delivered || (got != "") != delivered {
			t.Errorf("%d: %v, and the webhook has %q", status, err, got)
		}
		server.Close()
	}
}

// writeAuthority returns a file with the certificate of a server.
func writeAuthority(t *testing.T, server *httptest.Server) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAWebhookFollowsNoRedirectFromHTTPSToHTTP(t *testing.T) {
	var delivered atomic.Int32
	collector := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if to := r.URL.Query().Get("to"); to != "" {
			http.Redirect(w, r, to, http.StatusTemporaryRedirect)
			return
		}
		delivered.Add(1)
	})
	secure, plain := httptest.NewTLSServer(collector), httptest.NewServer(collector)
	defer secure.Close()
	defer plain.Close()
	via := func(from, to string) string { return from + "/?to=" + url.QueryEscape(to) }
	for _, row := range []struct {
		name, url  string
		isFollowed bool
	}{
		{"within HTTPS", via(secure.URL, secure.URL), true},
		{"from HTTP to HTTPS", via(plain.URL, secure.URL), true},
		{"from HTTPS to HTTP", via(secure.URL, plain.URL), false},
		{"back to HTTP", via(plain.URL, via(secure.URL, plain.URL)), false},
	} {
		err := receiver(t, Config{URL: row.url, Authorities: writeAuthority(t, secure)}).Send(t.Context(), entriesTo(1))
		if got := delivered.Swap(0); (got == 1) != row.isFollowed || (err == nil) != row.isFollowed {
			t.Errorf("%s: %d deliveries, %v", row.name, got, err)
		}
		if err != nil && (!strings.Contains(err.Error(), "from HTTPS to HTTP") || errors.Is(err, errRejected)) {
			t.Errorf("%s: the error must name the cause, and must not skip records: %v", row.name, err)
		}
	}
}

// TestAFileThatWasFullHasEveryRecordOnALine lets a file have no more than a part of a record.
func TestAFileThatWasFullHasEveryRecordOnALine(t *testing.T) {
	signal.Ignore(syscall.SIGXFSZ)
	defer signal.Reset(syscall.SIGXFSZ)
	path := filepath.Join(t.TempDir(), "audit.jsonl")
	r := receiver(t, Config{URL: "file://" + path})
	var before syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &before); err != nil {
		t.Fatal(err)
	}
	limit := before
	limit.Cur = 20
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit); err != nil {
		t.Fatal(err)
	}
	full := r.Send(t.Context(), entriesTo(1))
	if err := errors.Join(syscall.Setrlimit(syscall.RLIMIT_FSIZE, &before), r.Send(t.Context(), entriesTo(1))); err != nil || full == nil {
		t.Fatal(full, err)
	}
	text, _ := os.ReadFile(path)
	if _, last, _ := strings.Cut(string(text), "\n"); !json.Valid([]byte(last)) {
		t.Errorf("%s", text)
	}
}

func TestAFileIsAppendedTo(t *testing.T) {
	path := filepath.Join(t.TempDir(), "audit.jsonl")
	r := receiver(t, Config{URL: "file://" + path})
	for range 2 {
		if err := r.Send(t.Context(), entriesTo(2)); err != nil {
			t.Fatal(err)
		}
	}
	if text, err := os.ReadFile(path); err != nil || strings.Count(string(text), "\n") != 4 {
		t.Errorf("%s, %v", text, err)
	}
}

var rfc5424 = regexp.MustCompile(`^<110>1 2026-12-20T12:00:00\.123456Z n1 doorward - audit - \{"hash":"ab","record":\{"sequence":\d+,.*\}\}$`)

// local is what glibc's syslog(3) writes.
var local = regexp.MustCompile(`^<110>Dec 2\d \d\d:00:00 doorward: \{"hash":"ab","record":\{"sequence":\d+,.*\}\}$`)

// TestSyslogGetsAMessageForEachRecord also ends the connection between two batches.
func TestSyslogGetsAMessageForEachRecord(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	r := receiver(t, Config{URL: "syslog://" + l.Addr().String()})
	for range 2 {
		sent := make(chan error, 1)
		go func() { sent <- r.Send(t.Context(), entriesTo(3)) }()
		conn, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		in := bufio.NewReader(conn)
		for range 3 {
			var size int
			if _, err := fmt.Fscanf(in, "%d ", &size); err != nil {
				t.Fatal(err)
			}
			text := make([]byte, size)
			if _, err := io.ReadFull(in, text); err != nil || !rfc5424.Match(text) {
				t.Errorf("%s, %v", text, err)
			}
		}
		if err := errors.Join(<-sent, conn.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

// The kernel accepts writes to a connection that the server is about to close. With TLS 1.3, even the handshake succeeds.
func TestRecordsWaitWhileSyslogRejectsConnections(t *testing.T) {
	certificates := httptest.NewTLSServer(nil)
	t.Cleanup(certificates.Close)
	for _, scheme := range []string{"syslog", "syslog+tls"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			accept := func(auth tls.ClientAuthType) (net.Conn, error) {
				conn, err := l.Accept()
				if err != nil || scheme == "syslog" {
					return conn, err
				}
				secure := tls.Server(conn, &tls.Config{Certificates: certificates.TLS.Certificates, ClientAuth: auth})
				return secure, secure.Handshake()
			}
			m := &memory{log: entriesTo(1), done: func() {}}
			to := receiver(t, Config{URL: scheme + "://" + l.Addr().String(), Authorities: writeAuthority(t, certificates)})
			f := &Forwarder{Log: m, Receiver: to, IsLeader: func() bool { return true }, Position: func() uint64 { return m.position }, Advance: m.advance, Logger: slog.New(slog.DiscardHandler)}
			go func() {
				if conn, _ := accept(tls.RequireAnyClientCert); conn != nil {
					conn.Close()
				}
			}()
			_, err = f.forwardBatch(t.Context())
			if err == nil || m.position != 0 || scheme == "syslog+tls" && !strings.Contains(err.Error(), "certificate required") {
				t.Fatalf("at record %d after a rejected connection: %v", m.position, err)
			}

			received := make(chan []byte, 1)
			go func() {
				defer close(received)
				if conn, err := accept(tls.NoClientCert); err == nil {
					defer conn.Close()
					fmt.Fprintln(conn, "a greeting is no rejection")
					text, _ := io.ReadAll(conn)
					received <- text
				}
			}()
			_, err = f.forwardBatch(t.Context())
			to.Close()
			if text := <-received; err != nil || m.position != 1 || !strings.Contains(string(text), `"sequence":1,`) {
				t.Errorf("at record %d after the repair, the server has %q: %v", m.position, text, err)
			}
		})
	}
}

// lateConn is the connection of a process that does not run again until its first read deadline has passed.
type lateConn struct {
	*net.TCPConn
	missed bool
}

func (c *lateConn) SetReadDeadline(at time.Time) error {
	if !c.missed {
		c.missed, at = true, time.Unix(1, 0)
	}
	return c.TCPConn.SetReadDeadline(at)
}

// TestSyslogKeepsAConnectionUntilTheServerClosesIt also on a busy machine: records written to a closed one are lost.
func TestSyslogKeepsAConnectionUntilTheServerClosesIt(t *testing.T) {
	certificates := httptest.NewTLSServer(nil)
	defer certificates.Close()
	trust := certificates.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	trust.ServerName, trust.ClientSessionCache = "127.0.0.1", tls.NewLRUClientSessionCache(1) // a ticket follows the handshake
	for _, scheme := range []string{"syslog", "syslog+tls"} {
		t.Run(scheme, func(t *testing.T) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			s := newSyslogReceiver(&url.URL{Scheme: scheme, Host: l.Addr().String()}, trust)
			defer s.Close()
			near, err := net.Dial("tcp", s.address)
			if err != nil {
				t.Fatal(err)
			}
			far, err := l.Accept()
			if err != nil {
				t.Fatal(err)
			}
			late := &lateConn{TCPConn: near.(*net.TCPConn)}
			s.conn = late
			if s.secure != nil {
				client, server := tls.Client(late, trust), tls.Server(far, &tls.Config{Certificates: certificates.TLS.Certificates, ClientAuth: tls.RequestClientCert})
				accepted := make(chan error, 1)
				go func() { accepted <- server.Handshake() }()
				if err := errors.Join(client.Handshake(), <-accepted); err != nil {
					t.Fatal(err)
				}
				s.conn, far = client, server
			}
			if !s.isOpen() {
				t.Error("an open connection is not used again")
			}
			far.Close()
			wait.Until(t, "the end of the connection arrives", func() bool { return hasInput(s.conn) })
			late.missed = false
			if s.isOpen() {
				t.Error("a closed connection is used again")
			}
		})
	}
}

func TestSyslogGetsDatagrams(t *testing.T) {
	unix := filepath.Join(t.TempDir(), "log")
	for network, address := range map[string]string{"udp": "127.0.0.1:0", "unixgram": unix} {
		l, err := net.ListenPacket(network, address)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		to := "syslog+unix://" + unix
		if network == "udp" {
			to = "syslog+udp://" + l.LocalAddr().String()
		}
		if err := receiver(t, Config{URL: to}).Send(t.Context(), entriesTo(1)); err != nil {
			t.Fatal(err)
		}
		text := make([]byte, 1<<16)
		form := rfc5424
		if network == "unixgram" {
			form = local
		}
		if n, _, err := l.ReadFrom(text); err != nil || !form.Match(text[:n]) {
			t.Errorf("%s: %s, %v", network, text[:n], err)
		}
	}
}

func TestInvalidForwardingIsRejectedAtStart(t *testing.T) {
	for _, c := range []Config{
		{URL: ""}, {URL: "localhost:514"}, {URL: "syslog:///dev/log"}, {URL: "ftp://h/x"}, {URL: "file://host/x"}, {URL: "https:///x"}, {URL: "syslog://h/x"},
		{URL: "syslog://h", TokenFile: "token"}, {URL: "https://h/x", Authorities: "nowhere"}, {URL: "https://u:secret@h:port/"},
	} {
		if _, err := c.Receiver(); err == nil || !strings.Contains(err.Error(), "audit.forward.") || strings.Contains(err.Error(), "secret") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// TestRefusedRecordsStopNothing has a webhook behind a proxy that takes a mebibyte, and that refuses
// one record for what it says.
func TestRefusedRecordsStopNothing(t *testing.T) {
	log := entriesTo(2500)
	for i := range log { // more than a mebibyte in a thousand
		log[i].Record = json.RawMessage(fmt.Sprintf(`{"sequence":%d,"text":"%s"}`, i+1, strings.Repeat("x", 2000)))
	}
	took := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch {
		case len(body) > 1<<20:
			w.WriteHeader(http.StatusRequestEntityTooLarge)
		case strings.Contains(string(body), `"sequence":1234,`):
			w.WriteHeader(http.StatusBadRequest)
		default:
			took += strings.Count(string(body), "\n")
		}
	}))
	defer server.Close()
	m := &memory{log: log}
	ctx, cancel := context.WithCancel(t.Context())
	m.done = cancel
	f := &Forwarder{Log: m, Receiver: receiver(t, Config{URL: server.URL}), IsLeader: func() bool { return true }, Position: func() uint64 { return m.position }, Advance: m.advance, Logger: slog.New(slog.DiscardHandler)}
	if err := f.Run(ctx); err != nil || took != 2499 {
		t.Errorf("%d records arrived, want all but one; %v", took, err)
	}

	// One that refuses everything loses nothing.
	m.position, m.done = 0, func() {}
	refuses := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadRequest) }))
	defer refuses.Close()
	f.Receiver = receiver(t, Config{URL: refuses.URL})
	if _, err := f.forwardBatch(t.Context()); err == nil || m.position != 0 {
		t.Errorf("at %d after a receiver that refuses everything: %v", m.position, err)
	}
}

// memory is a log, a receiver that is away at times, and the position that nodes share.
type memory struct {
	log      []audit.Entry
	away     int // attempts that fail
	got      []audit.Entry
	position uint64
	done     context.CancelFunc
}

func (m *memory) Read(after uint64, limit int) ([]audit.Entry, error) {
	return m.log[min(int(after), len(m.log)):min(int(after)+limit, len(m.log))], nil
}

func (m *memory) Send(_ context.Context, entries []audit.Entry) error {
	if m.away--; m.away >= 0 {
		return errors.New("away")
	}
	m.got = append(m.got, entries...)
	return nil
}

func (m *memory) Close() {}

func (m *memory) advance(_ context.Context, sequence uint64) error {
	m.position = sequence
	if int(sequence) == len(m.log) {
		m.done()
	}
	return nil
}

// TestTheNextLeaderGoesOnWhereTheLastOneWas has a receiver that is away first.
func TestTheNextLeaderGoesOnWhereTheLastOneWas(t *testing.T) {
	m := &memory{log: entriesTo(2500), away: 1, position: 300}
	forwarder := func(leads bool) *Forwarder {
		return &Forwarder{Log: m, Receiver: m, IsLeader: func() bool { return leads }, Position: func() uint64 { return m.position }, Advance: m.advance, Logger: slog.New(slog.DiscardHandler)}
	}
	if _, err := forwarder(false).forwardBatch(t.Context()); err != nil || len(m.got) > 0 {
		t.Fatal("a node that does not lead forwards", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	m.done = cancel
	if err := forwarder(true).Run(ctx); err != nil {
		t.Fatal(err)
	}
	first, last, err := sequenceRange(m.got)
	if err != nil || first != 301 || last != 2500 || len(m.got) != 2200 {
		t.Errorf("%d records, %d to %d, %v", len(m.got), first, last, err)
	}
}

// retried is a receiver that looks at its forwarder when it is asked again.
type retried struct {
	*memory
	by      *Forwarder
	failing bool // while it was asked for the second time
}

func (r *retried) Send(ctx context.Context, entries []audit.Entry) error {
	r.failing = r.by.Failing()
	return r.memory.Send(ctx, entries)
}

func TestAForwarderSaysThatItsReceiverIsAway(t *testing.T) {
	r := &retried{memory: &memory{log: entriesTo(3), away: 1}}
	r.by = &Forwarder{Log: r, Receiver: r, IsLeader: func() bool { return true }, Position: func() uint64 { return r.position }, Advance: r.advance, Logger: slog.New(slog.DiscardHandler)}
	if r.by.Failing() {
		t.Error("failing before the first attempt")
	}
	ctx, cancel := context.WithCancel(t.Context())
	r.done = cancel
	if err := r.by.Run(ctx); err != nil || len(r.got) != 3 || !r.failing {
		t.Errorf("%v, %d records, failing before the second attempt: %v", err, len(r.got), r.failing)
	}
}
