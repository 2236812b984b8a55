package download

import (
	"cmp"
	"io"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// Verify checks the block of a file that has an offset, and returns the offset at which the checked content ends.
type Verify func(offset int64) (end int64, _ error)

// NewSection returns a range of a file, which is checked before it is read. verify can be nil. The first block is checked at once,
// so that a response can still report its damage. Close closes the file.
func NewSection(file *os.File, start, length int64, verify Verify) (io.ReadCloser, error) {
	s := &section{file: file, offset: start, left: length, verify: verify}
	_, err := s.verifyNext()
	return s, err
}

// section is the body of a response. It has a fixed length, even if the file grows meanwhile.
type section struct {
	file         *os.File
	offset, left int64
	verify       Verify
	verified     int64 // the offset at which the checked content ends
}

func (s *section) Close() error { return s.file.Close() }

// verifyNext returns the number of bytes that can be sent now. They are read again for that, so a slow client holds no buffer.
func (s *section) verifyNext() (ready int64, err error) {
	if s.verify == nil || s.left == 0 {
		return s.left, nil
	}
	if s.offset >= s.verified {
		end, err := s.verify(s.offset)
		if err != nil {
			return 0, err
		}
		s.verified = end
	}
	return min(s.left, s.verified-s.offset), nil
}

func (s *section) Read(p []byte) (int, error) {
	if s.left == 0 {
		return 0, io.EOF
	}
	ready, err := s.verifyNext()
	if err != nil {
		return 0, err
	}
	n, err := s.file.ReadAt(p[:min(int64(len(p)), ready)], s.offset)
	s.offset, s.left = s.offset+int64(n), s.left-int64(n)
	return n, err
}

// Socket is a TCP or Unix connection.
type Socket interface {
	io.Writer
	syscall.Conn
}

// Send copies a body to a socket. A result of [NewSection] goes straight from its file to the socket, if the system supports that.
func Send(socket Socket, body io.Reader) (sent int64, _ error) {
	if s := findSection(body); s != nil && runtime.GOOS == "linux" { // elsewhere, sendfile does not advance the offset
		length := s.left
		err := s.sendfile(socket)
		sent = length - s.left
		if err != unix.EINVAL { // the file system does not support it
			return sent, err
		}
	}
	n, err := io.Copy(struct{ io.Writer }{socket}, body)
	return sent + n, err
}

// findSection returns nil unless a body is a whole section. net/http limits a body to its Content-Length.
func findSection(body io.Reader) *section {
	if limited, ok := body.(*io.LimitedReader); ok {
		if s, ok := limited.R.(*section); ok && s.left == limited.N {
			return s
		}
	}
	return nil
}

func (s *section) sendfile(socket syscall.Conn) error {
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	var failed error
	err = raw.Write(func(fd uintptr) (done bool) {
		for s.left > 0 && failed == nil {
			var ready int64
			if ready, failed = s.verifyNext(); failed != nil {
				break
			}
			switch n, err := unix.Sendfile(int(fd), int(s.file.Fd()), &s.offset, int(min(ready, 1<<30))); {
			case err == unix.EAGAIN:
				return false
			case err == unix.EINTR:
			case n <= 0:
				failed = cmp.Or(err, io.ErrUnexpectedEOF) // the file has shrunk
			default:
				s.left -= int64(n)
			}
		}
		return true
	})
	return cmp.Or(err, failed)
}
