// Package transfer moves the bodies of large objects with few system calls: through large buffers, by splicing
// between sockets, and by batching the reads and writes of a client's connection. `make bench PARTS=datapath`
// measures the result. Each file states what its mechanism saves: the median of 21 alternating rounds of that
// benchmark against a gateway without the mechanism.
package transfer

import (
	"io"
	"net"
	"sync"
)

// Splicing saves 27% of the gateway's CPU time for plain downloads of 64 MiB.

// The buffer sizes. Copying through the 32 KiB of [io.Copy] costs 50% more CPU time than through LargeBuffer.
const (
	SmallBuffer = 16 << 10
	LargeBuffer = 512 << 10
)

var small, large = newPool(SmallBuffer), newPool(LargeBuffer)

func newPool(size int) *sync.Pool {
	return &sync.Pool{New: func() any { return new(make([]byte, size)) }}
}

// Copy copies from until EOF, and returns the number of bytes written. It uses a large buffer only while
// isBulk returns true, because thousands of throttled transfers may be open at once.
func Copy(to io.Writer, from io.Reader, isBulk func() bool) (total int64, err error) {
	for err == nil {
		pool := small
		if isBulk() {
			pool = large
		}
		buffer := pool.Get().(*[]byte)
		var n int
		if n, err = from.Read(*buffer); n > 0 {
			written, failed := to.Write((*buffer)[:n])
			total += int64(written)
			if failed != nil {
				pool.Put(buffer)
				return total, failed
			}
		}
		pool.Put(buffer)
	}
	if err == io.EOF {
		return total, nil
	}
	return total, err
}

// MaxSplices limits concurrent splices. Each takes a pipe of 1 MiB. Once a user has 64 MiB in pipes
// (fs.pipe-user-pages-soft), Linux creates pipes of 8 KiB, through which splicing costs more than copying.
const MaxSplices = 32

var pipes = make(chan struct{}, MaxSplices)

// Splice copies exactly length bytes. They stay in the kernel if to leads to a plain TCP connection and
// a pipe is free. If from ends early, the error is [io.ErrUnexpectedEOF].
func Splice(to io.Writer, from net.Conn, length int64) (n int64, err error) {
	rest := io.LimitReader(from, length)
	if sink, ok := to.(io.ReaderFrom); ok && takePipe() {
		defer func() { <-pipes }()
		n, err = sink.ReadFrom(rest)
	} else {
		n, err = Copy(to, rest, func() bool { return true })
	}
	if err == nil && n < length {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

func takePipe() bool {
	select {
	case pipes <- struct{}{}:
		return true
	default:
		return false
	}
}
