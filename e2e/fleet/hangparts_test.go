package fleet

// This file has a disk, a log and a name server that can hang.

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// volume is the mount point of a file system that the test has made.
type volume string

func mountVolume(t *testing.T, path string) volume {
	must(t, os.MkdirAll(path, 0o700))
	const script = `truncate -s 1G "$1" && mkfs.ext4 -q "$1" && mount -o loop "$1" "$2" && rmdir "$2/lost+found" && chmod 700 "$2"`
	if out, err := exec.Command("sh", "-c", script, "-", filepath.Join(t.TempDir(), "image"), path).CombinedOutput(); err != nil {
		t.Fatalf("mounting a volume: %v: %s", err, out)
	}
	t.Cleanup(func() { must(t, syscall.Unmount(path, syscall.MNT_DETACH)) })
	return volume(path)
}

// freeze blocks all writes until the test ends. A separate process thaws the volume, also if the test is killed.
func (v volume) freeze(t *testing.T) {
	freezer := exec.Command("sh", "-c", `trap "" PIPE TERM HUP; mountpoint -q "$1" && fsfreeze -f "$1" || exit; echo; cat; fsfreeze -u "$1"`, "-", string(v))
	freezer.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	hold, err := freezer.StdinPipe()
	must(t, err)
	frozen, err := freezer.StdoutPipe()
	must(t, err)
	must(t, freezer.Start())
	t.Cleanup(func() {
		hold.Close()
		must(t, freezer.Wait())
	})
	_, err = frozen.Read(make([]byte, 1))
	must(t, err)
}

// logPipe is a pipe whose reader copies it to a file, like journald.
type logPipe struct {
	input  *os.File
	file   *os.File
	paused sync.Mutex
}

func newLogPipe(t *testing.T, path string) *logPipe {
	file, err := os.Create(path)
	must(t, err)
	output, input, err := os.Pipe()
	must(t, err)
	t.Cleanup(func() { input.Close() })
	p := &logPipe{input: input, file: file}
	go func() {
		defer file.Close()
		defer output.Close()
		_, _ = io.Copy(p, output)
	}()
	return p
}

func (p *logPipe) Write(b []byte) (int, error) {
	p.paused.Lock()
	defer p.paused.Unlock()
	_, err := p.file.Write(bytes.ReplaceAll(b, []byte{0}, nil))
	return len(b), err
}

// block stops the reader until the test ends, and fills the pipe.
func (p *logPipe) block(t *testing.T) {
	p.paused.Lock()
	t.Cleanup(p.paused.Unlock)
	go p.input.Write(make([]byte, 2<<20))
}

// nameServer resolves every name to 127.0.0.1.
type nameServer struct {
	resolvConf string
	isSilent   atomic.Bool
	failure    atomic.Uint32 // a dnsmessage.RCode
}

func startNameServer(t *testing.T) *nameServer {
	address := fmt.Sprintf("127.53.%d.%d", os.Getpid()/250%250, 1+os.Getpid()%250)
	socket, err := net.ListenPacket("udp", address+":53")
	must(t, err)
	t.Cleanup(func() { socket.Close() })
	s := &nameServer{resolvConf: filepath.Join(t.TempDir(), "resolv.conf")}
	must(t, os.WriteFile(s.resolvConf, []byte("nameserver "+address+"\n"), 0o600))
	go func() {
		for packet := make([]byte, 1500); ; {
			n, client, err := socket.ReadFrom(packet)
			if err != nil {
				return
			}
			if response, err := s.respond(packet[:n]); err == nil && !s.isSilent.Load() {
				_, _ = socket.WriteTo(response, client)
			}
		}
	}()
	return s
}

func (s *nameServer) respond(query []byte) ([]byte, error) {
	var m dnsmessage.Message
	if err := m.Unpack(query); err != nil {
		return nil, err
	}
	m.Header = dnsmessage.Header{ID: m.ID, Response: true, RecursionAvailable: true, RCode: dnsmessage.RCode(s.failure.Load())}
	if q := m.Questions[0]; q.Type == dnsmessage.TypeA && m.RCode == dnsmessage.RCodeSuccess {
		header := dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}
		m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AResource{A: [4]byte{127, 0, 0, 1}}}}
	}
	return m.Pack()
}

func (s *nameServer) hang(t *testing.T) {
	s.isSilent.Store(true)
	t.Cleanup(func() { s.isSilent.Store(false) })
}

func (s *nameServer) fail(t *testing.T, code dnsmessage.RCode) {
	s.failure.Store(uint32(code))
	t.Cleanup(func() { s.failure.Store(0) })
}

// command returns a command that uses only this name server, in a mount namespace of its own.
func (s *nameServer) command(args ...string) *exec.Cmd {
	wrapper := []string{"--mount", "sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec "$@"`, s.resolvConf}
	return exec.Command("unshare", append(wrapper, args...)...)
}
