package gateway

import (
	"bytes"
	"cmp"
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
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/transfer"
)

// dataPath is a gateway with one combination of TLS and limits, in front of a server that the test scripts.
type dataPath struct {
	*httptest.Server
	as      sigv4.Credentials
	limited bool
	turns   *asking
	records chan Record
	spliced atomic.Int64
}

// onEveryDataPath runs a test with and without TLS, and with and without a limit that is never reached.
func onEveryDataPath(t *testing.T, behind http.HandlerFunc, test func(*testing.T, *dataPath), change ...func(*Config)) {
	free, limited := user(t, t.Name()+"-free", everything), user(t, t.Name(), everything)
	if _, err := client.Change(t.Context(), operator(t), v1.LimitUser, portable.Limits{Upload: 1e12, Download: 1e12}, v1.UserName.Is(t.Name())); err != nil {
		t.Fatal(err)
	}
	settle(t)
	for _, secure := range []bool{false, true} {
		for _, as := range []sigv4.Credentials{free, limited} {
			p := &dataPath{as: as, limited: as == limited, turns: &asking{Sidecar: Inside{worldOf(t).authorizer}}, records: make(chan Record, 1)}
			t.Run(fmt.Sprintf("TLS %t, limit %t", secure, p.limited), func(t *testing.T) {
				p.Server = newFront(t, behind, func(c *Config) {
					c.Sidecar, c.Observe = p.turns, func(r *Record) { p.records <- *r }
					for _, apply := range change {
						apply(c)
					}
				})
				gateway := p.Config.Handler
				p.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { gateway.ServeHTTP(spliceCounter{w, &p.spliced}, r) })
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

// takeCharged returns the bytes that were charged to the limits since the last call. It checks that the limits could
// have stopped the body early, and then at short intervals.
func (p *dataPath) takeCharged(t *testing.T) (total int) {
	t.Helper()
	p.turns.mu.Lock()
	defer p.turns.mu.Unlock()
	most := firstPiece + chunkSize
	for _, turn := range p.turns.turns {
		if turn.Requests > 0 {
			continue
		}
		piece := int(turn.Upload + turn.Download)
		if piece > most {
			t.Errorf("after %d bytes, %d more passed before the limits were checked; want at most %d", total, piece, most)
		}
		total, most = total+piece, maxPiece+transfer.LargeBuffer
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
var bulkSizes = []int{2 << 10, 2<<10 + 1, transfer.SmallBuffer, transfer.SmallBuffer + 1, maxSmallUpload - 100, maxSmallUpload + 1, transfer.LargeBuffer - 1, transfer.LargeBuffer, transfer.LargeBuffer + 1, len(bulkContent)}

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
	t.Parallel()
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
			record, charged, want := <-p.records, p.takeCharged(t), min(length, sent)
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
	t.Parallel()
	stored := make(chan []byte, 1)
	onEveryDataPath(t, storeInto(stored), func(t *testing.T, p *dataPath) {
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
					payload, fields = unsignedTrailer, trailerFields(size)
				}
				response := p.do(t, "PUT", "/b/k", payload, bytes.NewReader(row.body), fields...)
				_, _ = io.Copy(io.Discard, response.Body)
				got, record, charged := takeStored(stored, row.want, size), <-p.records, p.takeCharged(t)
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

// trailerFields are the headers of an upload of size bytes with a CRC32 trailer.
func trailerFields(size int) []string {
	return []string{"X-Amz-Decoded-Content-Length", strconv.Itoa(size), "Content-Encoding", "aws-chunked", "X-Amz-Trailer", "x-amz-checksum-crc32"}
}

// takeStored returns what the server stored. A small upload that is rejected never reaches the server, or the next call would get it.
func takeStored(stored <-chan []byte, status, size int) []byte {
	if status != http.StatusOK && size < maxSmallUpload {
		return nil
	}
	return <-stored
}

// storeInto is a server that sends each body to stored, or nil if the body is incomplete.
func storeInto(stored chan<- []byte) http.HandlerFunc {
	return func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			body = nil
		}
		stored <- body
	}
}

// TestTrailersAreVerifiedBeforeTheyAreForwarded has a server that accepts trailers, so the gateway frames the body again.
func TestTrailersAreVerifiedBeforeTheyAreForwarded(t *testing.T) {
	t.Parallel()
	stored := make(chan []byte, 1)
	onEveryDataPath(t, storeInto(stored), func(t *testing.T, p *dataPath) {
		for _, size := range bulkSizes {
			sum := crc32.ChecksumIEEE(bulkContent[:size])
			for declared, want := range map[uint32]int{sum: 200, sum + 1: 400} {
				body := frameWithCRC32(bulkContent[:size], declared)
				response := p.do(t, "PUT", "/b/k", unsignedTrailer, bytes.NewReader(body), trailerFields(size)...)
				_, _ = io.Copy(io.Discard, response.Body)
				if want != 200 {
					body = nil
				}
				if got, record := takeStored(stored, want, size), <-p.records; record.Status != want || !bytes.Equal(got, body) {
					t.Errorf("%d bytes: status %d, and the server stored %d bytes; want %d and %d", size, record.Status, len(got), want, len(body))
				}
			}
		}
	}, func(c *Config) { c.Trailers = new(true) })
}

// TestAStalledUploadIsForwardedButNotStored has a client that stalls in a body and then leaves.
func TestAStalledUploadIsForwardedButNotStored(t *testing.T) {
	t.Parallel()
	const sent, framing = 5 << 20, 2 * chunkSize // the client's transport and the framing hold back less than this
	progress := make(chan error)
	behind := func(_ http.ResponseWriter, r *http.Request) {
		_, err := io.CopyN(io.Discard, r.Body, sent-framing)
		progress <- err
		_, err = io.Copy(io.Discard, r.Body)
		progress <- err
	}
	framed := frameWithCRC32(bulkContent, crc32.ChecksumIEEE(bulkContent))
	onEveryDataPath(t, behind, func(t *testing.T, p *dataPath) {
		for payload, body := range map[string][]byte{sigv4.UnsignedPayload: bulkContent, unsignedTrailer: framed} {
			var fields []string
			if payload == unsignedTrailer {
				fields = trailerFields(len(bulkContent))
			}
			stalled, leave := io.Pipe()
			r := request(t, p.as, "PUT", p.URL, "/b/k", payload, io.MultiReader(bytes.NewReader(body[:sent]), stalled), fields...)
			r.ContentLength = int64(len(body))
			go p.Client().Do(r) // fails when the client leaves
			if err := <-progress; err != nil {
				t.Errorf("%s: the server did not receive the start of the body: %v", payload, err)
			}
			leave.Close()
			if err, record := <-progress, <-p.records; err == nil || record.Status == 200 || record.Received < sent-framing || record.Received > sent {
				t.Errorf("%s: the server's read ended with %v; recorded status %d and %d of %d bytes", payload, err, record.Status, record.Received, sent)
			}
		}
	})
}

// TestADownloadSurvivesAReload closes the idle connections during a download, as a reload does.
func TestADownloadSurvivesAReload(t *testing.T) {
	t.Parallel()
	reloaded := make(chan struct{})
	behind := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", strconv.Itoa(len(bulkContent)))
		_, _ = w.Write(bulkContent[:1<<20])
		<-reloaded
		_, _ = w.Write(bulkContent[1<<20:])
	}
	onEveryDataPath(t, behind, func(t *testing.T, p *dataPath) {
		response, start := p.do(t, "GET", "/b/k", sigv4.UnsignedPayload, nil), make([]byte, 1<<20-transfer.SmallBuffer)
		_, early := io.ReadFull(response.Body, start) // no batch waits for the stalled server
		p.Config.SetKeepAlivesEnabled(false)
		reloaded <- struct{}{}
		rest, err := io.ReadAll(response.Body)
		if record := <-p.records; cmp.Or(early, err) != nil || record.Broken || !bytes.Equal(append(start, rest...), bulkContent) {
			t.Errorf("received %d bytes after the reload, %v; broken: %t", len(rest), cmp.Or(early, err), record.Broken)
		}
	})
}

// spliceCounter counts the calls of ReadFrom, through which net/http splices.
type spliceCounter struct {
	http.ResponseWriter
	calls *atomic.Int64
}

func (w spliceCounter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w spliceCounter) ReadFrom(from io.Reader) (int64, error) {
	w.calls.Add(1)
	return w.ResponseWriter.(io.ReaderFrom).ReadFrom(from)
}

func TestOnlyPlainDownloadsWithoutLimitsAreSpliced(t *testing.T) {
	t.Parallel()
	onEveryDataPath(t, serveBulk, func(t *testing.T, p *dataPath) {
		response := p.do(t, "GET", fmt.Sprintf("/b/%d/%[1]d", transfer.LargeBuffer), sigv4.UnsignedPayload, nil)
		_, _ = io.Copy(io.Discard, response.Body)
		if got, want := p.spliced.Load() > 0, p.TLS == nil && !p.limited; got != want {
			t.Errorf("spliced: %t, want %t", got, want)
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
	t.Parallel()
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
