package backends

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// No second signature protects a body in one process, so the gateway and the server must check it between them.
func TestOneProcessStoresNoAlteredBody(t *testing.T) {
	t.Parallel()
	s := startSite(t, "--s3")
	s.gateway.do(t, request{method: "PUT", bucket: "lab"})
	want := func(name string, status int, body string) {
		t.Helper()
		stored, err := os.ReadFile(filepath.Join(s.dev.Data, "s3", "lab", "a"))
		if status != http.StatusBadRequest || string(stored) != "old" || err != nil {
			t.Errorf("%s: %d %s; the file has %d bytes: %v", name, status, body, len(stored), err)
		}
	}
	s.gateway.do(t, request{method: "PUT", bucket: "lab", key: "a", body: "old"})
	for _, size := range []int{5, 3 << 20} {
		text := strings.Repeat("x", size)
		put := request{method: "PUT", bucket: "lab", key: "a", body: text}
		altered := s.gateway.sign(t, put)
		altered.Header.Del("Content-Md5")
		must(t, resign(altered, s.gateway.key, sigv4.HexBody([]byte("other"))))
		status, body := sendUpTo(t, altered, 0)
		want("another SHA-256", status, body)

		must(t, resign(altered, s.gateway.key, sigv4.UnsignedPayload))
		status, body = sendUpTo(t, altered, 1)
		want("a missing byte", status, body)

		for name, row := range map[string]struct {
			length int
			sum    string
		}{"another trailer": {size, "AAAAAA=="}, "another length": {size + 1, crc32Of(text)}} {
			put.body = fmt.Sprintf("%x\r\n%s\r\n0\r\nx-amz-checksum-crc32:%s\r\n\r\n", size, text, row.sum)
			put.header = pairs("Content-Encoding", "aws-chunked", "X-Amz-Trailer", "x-amz-checksum-crc32", "X-Amz-Decoded-Content-Length", fmt.Sprint(row.length))
			chunked := s.gateway.sign(t, put)
			chunked.Header.Del("Content-Md5")
			must(t, resign(chunked, s.gateway.key, "STREAMING-UNSIGNED-PAYLOAD-TRAILER"))
			status, body = sendUpTo(t, chunked, 0)
			want(name, status, body)
		}
	}
}

// The server knows only the gateway's key as an owner.
func TestTheExpectedOwnerStaysAtTheGateway(t *testing.T) {
	t.Parallel()
	s := startSite(t, "--s3")
	owner := pairs("x-amz-expected-bucket-owner", "000000000000")
	s.gateway.do(t, request{method: "PUT", bucket: "lab"})
	s.gateway.do(t, request{method: "PUT", bucket: "lab", key: "a", header: owner})
	s.gateway.do(t, request{method: "GET", bucket: "lab", key: "a", query: owner})
	s.gateway.do(t, request{method: "PUT", bucket: "lab", key: "b", header: pairs("X-Amz-Copy-Source", "lab/a", "X-Amz-Source-Expected-Bucket-Owner", "000000000000")})
}

func crc32Of(text string) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE([]byte(text))))
}

func resign(r *http.Request, key sigv4.Credentials, payload string) (err error) {
	if r.Body, err = r.GetBody(); err != nil {
		return err
	}
	r.Header.Del("Authorization")
	return sigv4.Sign(r, key, "us-east-1", sigv4.S3, payload, iam.At(time.Now()))
}

// sendUpTo sends a request without its last bytes, and returns the response.
func sendUpTo(t *testing.T, r *http.Request, missing int) (status int, body string) {
	var wire bytes.Buffer
	must(t, r.Write(&wire))
	conn, err := net.Dial("tcp", r.URL.Host)
	must(t, err)
	defer conn.Close()
	_, err = conn.Write(wire.Bytes()[:wire.Len()-missing])
	must(t, err)
	if missing > 0 {
		must(t, conn.(*net.TCPConn).CloseWrite())
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), r)
	if missing > 0 && errors.Is(err, io.ErrUnexpectedEOF) { // the gateway takes the client for gone
		return http.StatusBadRequest, "no response"
	}
	must(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(t, err)
	return response.StatusCode, string(text)
}
