package gateway

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"testing"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/transfer"
)

// dataPath is a gateway with one combination of TLS and limits, in front of a server that the test scripts.
type dataPath struct {
	*httptest.Server
	as      sigv4.Credentials
	limited bool
	turns   *asking
	records chan Record
}

// onEveryDataPath runs a test with and without TLS, and with and without a limit that is never reached.
func onEveryDataPath(t *testing.T, behind http.HandlerFunc, test func(*testing.T, *dataPath)) {
	free, limited := user(t, t.Name()+"-free", everything), user(t, t.Name(), everything)
	if _, err := client.Change(t.Context(), operator(t), v1.LimitUser, portable.Limits{Upload: 1e12, Download: 1e12}, v1.UserName.Is(t.Name())); err != nil {
		t.Fatal(err)
	}
	settle(t)
	for _, secure := range []bool{false, true} {
		for _, as := range []sigv4.Credentials{free, limited} {
			p := &dataPath{as: as, limited: as == limited, turns: &asking{Sidecar: Inside{shared.authorizer}}, records: make(chan Record, 1)}
			t.Run(fmt.Sprintf("TLS %t, limit %t", secure, p.limited), func(t *testing.T) {
				p.Server = newFront(t, behind, func(c *Config) {
					c.Sidecar, c.Observe = p.turns, func(r *Record) { p.records <- *r }
				})
				if secure {
					p.StartTLS()
				} else {
					p.Start()
				}
				test(t, p)
			})
		}
	}
}

func (p *dataPath) do(t *testing.T, method, target, payload string, body io.Reader, fields ...string) *http.Response {
	t.Helper()
	response, err := p.Client().Do(request(t, p.as, method, p.URL, target, payload, body, fields...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { response.Body.Close() })
	return response
}

// takeCharged returns the bytes that were charged to the limits since the last call.
func (p *dataPath) takeCharged() (total int) {
	p.turns.mu.Lock()
	defer p.turns.mu.Unlock()
	for _, turn := range p.turns.turns {
		if turn.Requests == 0 {
			total += int(turn.Upload + turn.Download)
		}
	}
	p.turns.turns = nil
	return total
}

var bulkContent = func() []byte {
	b := make([]byte, 6<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
}()

// bulkSizes lie around the sizes at which the gateway changes its method.
var bulkSizes = []int{transfer.SmallBuffer, transfer.SmallBuffer + 1, transfer.LargeBuffer - 1, transfer.LargeBuffer, transfer.LargeBuffer + 1, len(bulkContent)}

// serveBulk responds to /b/LENGTH/SENT with that Content-Length and that many bytes.
func serveBulk(w http.ResponseWriter, r *http.Request) {
	var length, sent int
	_, _ = fmt.Sscanf(r.URL.Path, "/b/%d/%d", &length, &sent)
	if length == sent {
		w.Header().Set("Content-Length", strconv.Itoa(length))
		_, _ = w.Write(bulkContent[:sent])
		return
	}
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(err)
	}
	defer conn.Close()
	fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", length, bulkContent[:sent])
}

func TestDownloadsAreExactAndCounted(t *testing.T) {
	onEveryDataPath(t, serveBulk, func(t *testing.T, p *dataPath) {
		rows := [][2]int{{3 << 20, 3<<20 - 1}, {3 << 20, 100}, {3 << 20, 3<<20 + 100}} // truncated twice, and too long
		for _, size := range bulkSizes {
			rows = append(rows, [2]int{size, size})
		}
		for _, row := range rows {
			length, sent := row[0], row[1]
			response, err := p.Client().Do(request(t, p.as, "GET", p.URL, fmt.Sprintf("/b/%d/%d", length, sent), sigv4.UnsignedPayload, nil, "Connection", closeIf(sent < length)))
			var got []byte
			if err == nil {
				got, err = io.ReadAll(response.Body)
				response.Body.Close()
			}
			record, charged, want := <-p.records, p.takeCharged(), min(length, sent)
			if truncated := sent < length; (err != nil) != truncated || record.Broken != truncated || !truncated && !bytes.Equal(got, bulkContent[:length]) {
				t.Errorf("%d of %d bytes: received %d, %v; recorded as broken: %t", sent, length, len(got), err, record.Broken)
			}
			if int(record.Sent) != want || p.limited && charged != want {
				t.Errorf("%d of %d bytes: recorded %d and charged %d, want %d", sent, length, record.Sent, charged, want)
			}
		}
	})
}

// closeIf returns a Connection header. The client would repeat a request that fails on a reused connection.
func closeIf(fails bool) string {
	if fails {
		return "close"
	}
	return "keep-alive"
}

func TestUploadsAreVerifiedAndCounted(t *testing.T) {
	stored := make(chan []byte, 1) // nil: the body was incomplete
	behind := func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			body = nil
		}
		stored <- body
	}
	onEveryDataPath(t, behind, func(t *testing.T, p *dataPath) {
		for _, size := range bulkSizes {
			content := bulkContent[:size]
			sum := crc32.ChecksumIEEE(content)
			for _, row := range []struct {
				name string
				body []byte
				want int
			}{{"plain", content, 200}, {"trailer", frameWithCRC32(content, sum), 200}, {"wrong trailer", frameWithCRC32(content, sum+1), 400}} {
				payload, fields := sigv4.UnsignedPayload, []string(nil)
				if row.name != "plain" {
					payload = unsignedTrailer
					fields = []string{"X-Amz-Decoded-Content-Length", strconv.Itoa(size), "Content-Encoding", "aws-chunked", "X-Amz-Trailer", "x-amz-checksum-crc32"}
				}
				response := p.do(t, "PUT", "/b/k", payload, bytes.NewReader(row.body), fields...)
				_, _ = io.Copy(io.Discard, response.Body)
				got, record, charged := <-stored, <-p.records, p.takeCharged()
				if response.StatusCode != row.want || bytes.Equal(got, content) != (row.want == 200) || row.want != 200 && got != nil {
					t.Errorf("%s, %d bytes: status %d, and the server stored %d", row.name, size, response.StatusCode, len(got))
				}
				if row.want == 200 && (int(record.Received) != len(row.body) || p.limited && charged != len(row.body)) {
					t.Errorf("%s, %d bytes in a body of %d: recorded %d and charged %d", row.name, size, len(row.body), record.Received, charged)
				}
			}
		}
	})
}

func frameWithCRC32(content []byte, sum uint32) (body []byte) {
	for chunk := range slices.Chunk(content, 64<<10) {
		body = fmt.Appendf(body, "%x\r\n%s\r\n", len(chunk), chunk)
	}
	return fmt.Appendf(body, "0\r\nx-amz-checksum-crc32:%s\r\n\r\n", base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, sum)))
}

func TestAStalledDownloadEndsWithItsConnection(t *testing.T) {
	const size = 1 << 30
	released := make(chan error, 1)
	behind := func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Length", strconv.Itoa(size))
		_, err := io.CopyN(w, zeros{}, size)
		released <- err
	}
	onEveryDataPath(t, behind, func(t *testing.T, p *dataPath) {
		for name, disconnect := range map[string]func(*http.Response){
			"the client leaves": func(r *http.Response) { r.Body.Close() },
			"the gateway stops": func(*http.Response) { p.CloseClientConnections() },
		} {
			response := p.do(t, "GET", "/b/k", sigv4.UnsignedPayload, nil)
			if _, err := io.CopyN(io.Discard, response.Body, 4<<20); err != nil {
				t.Fatal(err)
			}
			disconnect(response)
			if err, record := <-released, <-p.records; err == nil || !record.Broken || record.Sent < 3<<20 || record.Sent > size/4 {
				t.Errorf("%s: the server ended with %v; recorded %d bytes, broken: %t", name, err, record.Sent, record.Broken)
			}
		}
	})
}
