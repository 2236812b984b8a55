package gateway

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"runtime"
	"strconv"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/race"
	"github.com/doorward/doorward/internal/subprocess"
	"github.com/doorward/doorward/internal/tier"
)

// zeros are the content of a large object.
type zeros struct{}

func (zeros) Read(b []byte) (int, error) { clear(b); return len(b), nil }

// TestMemoryDoesNotGrowWithTheObject counts what client, gateway and server allocate for an
// object that is many times as large.
func TestMemoryDoesNotGrowWithTheObject(t *testing.T) {
	tier.CI(t)
	if subprocess.Delegate(t) {
		return
	}
	const size, most = 256 << 20, 16 << 20
	as := user(t, "hauler", everything)
	behind := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			w.Header().Set("Content-Length", strconv.Itoa(size))
			io.CopyN(w, zeros{}, size)
		} else if n, err := io.Copy(io.Discard, r.Body); n < size || err != nil {
			t.Errorf("the server got %d bytes, %v", n, err)
		}
	})
	for _, row := range []struct {
		name, method string
		framed       bool // with a checksum behind the body
		trailers     bool // that the server takes
	}{
		{"download", "GET", false, false}, {"upload", "PUT", false, false},
		{"framed upload", "PUT", true, false}, {"framed upload that is framed again", "PUT", true, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			front := front(t, behind, func(c *Config) { c.Trailers = &row.trailers })
			payload, fields := sigv4.UnsignedPayload, []string(nil)
			if row.framed {
				payload = unsignedTrailer
				fields = []string{"X-Amz-Decoded-Content-Length", strconv.Itoa(size), "Content-Encoding", "aws-chunked", "X-Amz-Trailer", "x-amz-checksum-crc32"}
			}
			r := request(t, as, row.method, front, "/bucket/k", payload, nil, fields...)
			if row.method == http.MethodPut {
				r.Body, r.ContentLength = io.NopCloser(io.LimitReader(zeros{}, size)), size
			}
			if row.framed {
				r.Body, r.ContentLength = framedZeros(size), framedLength(size, "x-amz-checksum-crc32")
			}
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			response, err := http.DefaultClient.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			n, err := io.Copy(io.Discard, response.Body)
			runtime.ReadMemStats(&after)
			if response.StatusCode != http.StatusOK || err != nil || row.method == http.MethodGet && n != size {
				t.Fatalf("%s with %d bytes, %v", response.Status, n, err)
			}
			if took := after.TotalAlloc - before.TotalAlloc; took > most && !race.Enabled {
				t.Errorf("%d MiB took %d MiB of memory, want %d at most", size>>20, took>>20, most>>20)
			}
		})
	}
}

// framedZeros is an object in aws-chunked framing, with its checksum behind it.
func framedZeros(size int) io.ReadCloser {
	from, to := io.Pipe()
	// Ends with the object, or when the request is over, which closes the pipe.
	go func() {
		sum := crc32.NewIEEE()
		chunk := fmt.Appendf(nil, "%x\r\n%s\r\n", chunkSize, make([]byte, chunkSize))
		for range size / chunkSize {
			sum.Write(chunk[len(chunk)-2-chunkSize : len(chunk)-2])
			if _, err := to.Write(chunk); err != nil {
				return
			}
		}
		digest := base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, sum.Sum32()))
		fmt.Fprintf(to, "0\r\nx-amz-checksum-crc32:%s\r\n\r\n", digest)
		to.Close()
	}()
	return from
}
