package transfer

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync/atomic"
	"testing"
)

// countingSocket counts the calls that reach the socket.
type countingSocket struct {
	socket
	reads, writes atomic.Int64
	writing       chan struct{} // receives a value when a write starts
}

func (s *countingSocket) Read(p []byte) (int, error) { s.reads.Add(1); return s.socket.Read(p) }

func (s *countingSocket) Write(p []byte) (int, error) {
	s.writes.Add(1)
	select {
	case s.writing <- struct{}{}:
	default:
	}
	return s.socket.Write(p)
}

func connect(t *testing.T) (client *net.TCPConn, server *Conn, calls *countingSocket) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if client, err = net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr)); err != nil {
		t.Fatal(err)
	}
	accepted, err := Listen(l).Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close(); accepted.Close() })
	server = accepted.(*Conn)
	calls = &countingSocket{socket: server.socket, writing: make(chan struct{}, 1)}
	server.socket = calls
	return client, server, calls
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{byte(n)}).Read(b)
	return b
}

func always() bool { return true }

// recordReader reads at most size bytes at a time, as TLS does.
type recordReader struct {
	io.Reader
	size int
}

func (r recordReader) Read(p []byte) (int, error) { return r.Reader.Read(p[:min(len(p), r.size)]) }

// recordWriter writes 1 KiB at a time.
type recordWriter struct{ io.Writer }

func (w recordWriter) Write(p []byte) (int, error) {
	for record := range slices.Chunk(p, 1<<10) {
		if _, err := w.Writer.Write(record); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

func TestOnlyABulkUploadIsReadAhead(t *testing.T) {
	sent := randomBytes(32 << 10) // fits the socket's buffer, so all of it arrives before the first read
	for _, row := range []struct {
		name         string
		buffer, want int
	}{{"bulk", LargeBuffer, len(sent)}, {"throttled", SmallBuffer, 1 << 10}} {
		client, server, calls := connect(t)
		if _, err := client.Write(sent); err != nil {
			t.Fatal(err)
		}
		p := make([]byte, row.buffer)
		n, err := server.Gather(recordReader{server, 1 << 10}, p, always)
		if err != nil || !bytes.Equal(p[:n], sent[:row.want]) || calls.reads.Load() != 1 || server.ahead != nil {
			t.Errorf("%s: %d bytes in %d reads, %v, holds a buffer: %t; want %d bytes in one", row.name, n, calls.reads.Load(), err, server.ahead != nil, row.want)
		}
	}
}

func TestBytesAfterABodyStayInOrder(t *testing.T) {
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 0))
		sent := randomBytes(1 + random.IntN(3*LargeBuffer))
		client, server, _ := connect(t)
		go func() { _, _ = client.Write(sent); _ = client.CloseWrite() }()
		in := bufio.NewReader(recordReader{server, 2 + random.IntN(2*SmallBuffer)})
		body, p := io.LimitReader(in, int64(random.IntN(len(sent)))), make([]byte, LargeBuffer)
		var got []byte
		for err := error(nil); err == nil; {
			var n int
			n, err = server.Gather(body, p, func() bool { return random.IntN(20) > 0 })
			got = append(got, p[:n]...)
		}
		rest, err := io.ReadAll(in) // the next request on the connection
		if err != nil || !bytes.Equal(append(got, rest...), sent) {
			t.Fatalf("seed %d: %d and %d bytes differ from the %d that were sent: %v", seed, len(got), len(rest), len(sent), err)
		}
	}
}

func TestABatchIsOneWrite(t *testing.T) {
	client, server, calls := connect(t)
	sent := randomBytes(LargeBuffer)
	go func() { _, _ = server.Batch(recordWriter{server}).Write(sent); server.Close() }()
	got, err := io.ReadAll(client)
	if err != nil || !bytes.Equal(got, sent) || calls.writes.Load() != 1 {
		t.Errorf("%d bytes in %d writes, %v", len(got), calls.writes.Load(), err)
	}
}

func TestAStalledClientDoesNotBlockAShutdown(t *testing.T) {
	_, server, calls := connect(t)
	failed := make(chan error)
	go func() {
		_, err := server.Batch(server).Write(make([]byte, 32<<20)) // more than the sockets buffer
		failed <- err
	}()
	<-calls.writing
	if _, err := server.Write([]byte("the alert of TLS")); err != nil {
		t.Fatal(err)
	}
	server.Close()
	if err := <-failed; !errors.Is(err, net.ErrClosed) {
		t.Errorf("the batch returned %v, want the closed connection", err)
	}
}

func TestSpliceCopiesExactlyTheLength(t *testing.T) {
	sent := randomBytes(LargeBuffer + 7)
	for _, busy := range []int{0, cap(pipes)} {
		for range busy {
			takePipe()
		}
		for length, want := range map[int]error{len(sent) - 1: nil, len(sent): nil, len(sent) + 1: io.ErrUnexpectedEOF} {
			from, backend, _ := connect(t)
			client, to, calls := connect(t)
			go func() { _, _ = backend.Write(sent); backend.Close() }()
			received := make(chan []byte)
			go func() { all, _ := io.ReadAll(client); received <- all }()
			n, err := Splice(to, from, int64(length))
			to.Close()
			if got := <-received; !errors.Is(err, want) || int(n) != len(got) || !bytes.Equal(got, sent[:min(length, len(sent))]) {
				t.Errorf("%d pipes busy, length %d: counted %d, received %d, %v; want %v", busy, length, n, len(got), err, want)
			}
			if copied := calls.writes.Load() > 0; copied != (busy > 0) || len(pipes) != busy {
				t.Errorf("%d pipes busy: copied is %t, and %d are busy afterwards", busy, copied, len(pipes))
			}
		}
		for range busy {
			<-pipes
		}
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

func TestCopyGivesUpItsLargeBufferWhenThrottled(t *testing.T) {
	var sizes []int
	out := writerFunc(func(p []byte) (int, error) { sizes = append(sizes, len(p)); return len(p), nil })
	n, err := Copy(out, bytes.NewReader(make([]byte, LargeBuffer+2*SmallBuffer)), func() bool { return len(sizes) == 0 })
	if want := []int{LargeBuffer, SmallBuffer, SmallBuffer}; err != nil || n != LargeBuffer+2*SmallBuffer || !slices.Equal(sizes, want) {
		t.Errorf("%d bytes in writes of %v, %v; want %v", n, sizes, err, want)
	}
}
