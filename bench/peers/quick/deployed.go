package quick

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/workload"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/gateway/metrics"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/transfer"
)

// These works are requests for 4 KiB through a gateway with TLS, the access log and metrics. The PUT has a CRC32 trailer.
const deployedGET, deployedPUT = "deployed/GET", "deployed/PUT"

const deployedSize = 4 << 10

// isDeployed reports whether a work uses sockets. Scheduling makes its instructions vary, so only its allocations are counted.
func isDeployed(name string) bool { return name == deployedGET || name == deployedPUT }

// newDeployedWork returns an operation that sends one such request. The client and the S3 server replay bytes, so that
// the allocations are those of the gateway and its net/http.
func newDeployedWork(method string) (work measure.Work, end func() error, err error) {
	backend, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return work, nil, err
	}
	go serveReplies(backend) // returns on Close
	settings := gateway.Config{Backend: &url.URL{Scheme: "http", Host: backend.Addr().String()}, Observe: metrics.New(true).Observe}
	settings.AccessLog.Reads = []string{"*"}
	g, as, closeHost, err := newGateway("logged", settings)
	if err != nil {
		return work, backend.Close, err
	}
	server := httptest.NewUnstartedServer(g)
	server.Listener, server.Config.ConnContext = transfer.Listen(server.Listener), transfer.ConnContext
	server.Config.ReadHeaderTimeout, server.Config.IdleTimeout = time.Minute, time.Minute
	server.StartTLS()
	end = func() error {
		server.Close()
		return errors.Join(backend.Close(), closeHost())
	}
	request, err := encodeRequest(method, server.URL, as)
	if err != nil {
		return work, end, err
	}
	conn, err := tls.Dial("tcp", server.Listener.Addr().String(), server.Client().Transport.(*http.Transport).TLSClientConfig)
	if err != nil {
		return work, end, err
	}
	responses := bufio.NewReader(conn)
	work.Do = func(n int) {
		for range n {
			_, _ = conn.Write(request) // the read reports a failure
			if line, err := responses.Peek(len(statusOK)); string(line) != statusOK {
				panic(fmt.Sprintf("the gateway returned %q: %v", line, err))
			}
			if err := skipMessage(responses); err != nil {
				panic(err)
			}
		}
		flushLog(g)
	}
	return work, end, nil
}

const statusOK = "HTTP/1.1 200 OK\r\n"

// encodeRequest returns a signed request as it is on the wire.
func encodeRequest(method, endpoint string, as sigv4.Credentials) ([]byte, error) {
	var body []byte
	header, payload := http.Header{}, sigv4.HexBody(nil)
	if method == http.MethodPut {
		content, sum := make([]byte, deployedSize), crc32.NewIEEE()
		sum.Write(content)
		body = fmt.Appendf(nil, "%x\r\n%s\r\n0\r\nx-amz-checksum-crc32:%s\r\n\r\n", len(content), content, base64.StdEncoding.EncodeToString(sum.Sum(nil)))
		payload = "STREAMING-UNSIGNED-PAYLOAD-TRAILER"
		header = http.Header{
			"Content-Encoding":             {"aws-chunked"},
			"X-Amz-Decoded-Content-Length": {strconv.Itoa(len(content))},
			"X-Amz-Sdk-Checksum-Algorithm": {"CRC32"},
			"X-Amz-Trailer":                {"x-amz-checksum-crc32"},
		}
	}
	r, err := http.NewRequest(method, endpoint+object, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header = header
	if err := sigv4.Sign(r, as, workload.Region, sigv4.S3, payload, iam.At(time.Now())); err != nil {
		return nil, err
	}
	var encoded bytes.Buffer
	err = r.Write(&encoded)
	return encoded.Bytes(), err
}

// serveReplies is an S3 server that has one object and an empty access log, and accepts every upload.
func serveReplies(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go reply(conn) // returns when the gateway closes its idle connection
	}
}

func reply(conn net.Conn) {
	defer conn.Close()
	encode := func(body string) []byte {
		return fmt.Appendf(nil, "%sServer: MinIO\r\nDate: %s\r\nContent-Type: application/octet-stream\r\nContent-Length: %d\r\n\r\n%s",
			statusOK, time.Now().UTC().Format(http.TimeFormat), len(body), body)
	}
	stored, download, listing := encode(""), encode(string(make([]byte, deployedSize))), encode("<ListBucketResult/>")
	const getObject = "GET " + object
	for requests := bufio.NewReader(conn); ; {
		response := listing
		switch line, _ := requests.Peek(len(getObject)); { // skipMessage reports a failure
		case string(line) == getObject:
			response = download
		case bytes.HasPrefix(line, []byte(http.MethodPut)):
			response = stored
		}
		if skipMessage(requests) != nil {
			return
		}
		_, _ = conn.Write(response) // the next read reports a failure
	}
}

// skipMessage reads a request or a response without allocating.
func skipMessage(from *bufio.Reader) error {
	length := 0
	for {
		line, err := from.ReadSlice('\n')
		if value, ok := bytes.CutPrefix(line, []byte("Content-Length: ")); ok && err == nil {
			length, err = strconv.Atoi(string(bytes.TrimSpace(value)))
		}
		if err != nil {
			return err
		}
		if string(line) == "\r\n" {
			_, err = from.Discard(length)
			return err
		}
	}
}
