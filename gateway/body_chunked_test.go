package gateway

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// TestTrailersGoOnWithBodiesOfEverySize: the server proves framing, length and checksum.
func TestTrailersGoOnWithBodiesOfEverySize(t *testing.T) {
	t.Parallel()
	as := user(t, "framer", everything)
	for _, size := range []int{0, 1, chunkSize - 1, chunkSize, chunkSize + 1, 5*chunkSize + 7} {
		text := strings.Repeat("x", size)
		sum := base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE([]byte(text))))
		body := "0\r\nx-amz-checksum-crc32:" + sum + "\r\n\r\n"
		if size > 0 {
			body = fmt.Sprintf("%x\r\n%s\r\n", size, text) + body
		}
		behind := &server{}
		url := front(t, behind, func(c *Config) { c.Trailers = new(true) })
		status, answer := send(t, request(t, as, "PUT", url, "/bucket/k", unsignedTrailer, strings.NewReader(body),
			"X-Amz-Decoded-Content-Length", fmt.Sprint(size), "X-Amz-Trailer", "x-amz-checksum-crc32", "Content-Encoding", "aws-chunked,gzip"))
		if status != 200 || len(behind.got) != 1 || behind.got[0].body != text || behind.got[0].header.Get("Content-Encoding") != "aws-chunked,gzip" {
			t.Errorf("%d bytes: %d %s", size, status, answer)
		}
	}
}

func TestAServerThatVerifiesTheLengthGetsNoAddedFraming(t *testing.T) {
	t.Parallel()
	as := user(t, "unframed", everything)
	for declared, want := range map[string]string{"": unsignedTrailer, "true": sigv4.UnsignedPayload} {
		behind := &server{answer: func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Server", "VERSITYGW")
			w.Header().Set("X-Doorward-Verifies-Length", declared)
		}}
		f := newFront(t, behind)
		f.Config.Handler.(*Gateway).first.detected.Store(nil)
		f.Start()
		status, _ := send(t, request(t, as, "PUT", f.URL, "/bucket/k", sigv4.UnsignedPayload, strings.NewReader("content")))
		got := behind.got[len(behind.got)-1]
		if status != http.StatusOK || got.body != "content" || got.header.Get(contentSum) != want {
			t.Errorf("declared %q: status %d, and the server got %v", declared, status, got)
		}
	}
}
