package gateway

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

var (
	boundarySizes = []int{0, 1, 2, 511, 512, 513, chunkSize - 1, chunkSize, chunkSize + 1, 2 * chunkSize}
	readSizes     = []int{1, 2, 3, 5, 96, 4 << 10, chunkSize - 1, chunkSize, chunkSize + 1, 512 << 10}
)

// readDespiteErrors returns all that a body yields to a reader that tries again after an error, and whether it has ended with EOF.
func readDespiteErrors(body io.Reader, buffer []byte) (sent []byte, hasEnded bool) {
	for failures := 0; failures < 5; {
		n, err := body.Read(buffer)
		sent = append(sent, buffer[:n]...)
		if err == io.EOF {
			return sent, true
		}
		if err != nil {
			failures++
		}
	}
	return sent, false
}

func newContent(size int) string { return strings.Repeat("abcdefg", size/7+1)[:size] }

func trailerOf(content string) string {
	return ownTrailer + ":" + base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE([]byte(content))))
}

// frameContent returns what the server must get for a correct upload.
func frameContent(content string) (text []byte) {
	for chunk := range slices.Chunk([]byte(content), chunkSize) {
		text = fmt.Appendf(text, "%x\r\n%s\r\n", len(chunk), chunk)
	}
	return fmt.Appendf(text, "0\r\n%s\r\n\r\n", trailerOf(content))
}

// checkFraming reads a new framed body with each size of buffer. A wrong one must fail before its final chunk.
func checkFraming(t *testing.T, content string, isCorrect bool, open func() (*exchange, trailerSource)) {
	t.Helper()
	want, final := frameContent(content), len(frameContent(""))
	for _, size := range readSizes {
		if size < 96 && size != 3 && len(content) > chunkSize+1 { // these take long, and cross no other boundary
			continue
		}
		x, from := open()
		out := &http.Request{Header: http.Header{}, ContentLength: int64(len(content))}
		x.frame(out, from, ownTrailer)
		sent, hasEnded := readDespiteErrors(out.Body, make([]byte, size))
		failure := x.verificationFailure()
		switch {
		case isCorrect && (!hasEnded || failure != nil || !bytes.Equal(sent, want) || out.ContentLength != int64(len(want))):
			t.Errorf("reads of %d: %d of %d bytes were sent, want %d: %v", size, len(sent), out.ContentLength, len(want), failure)
		case !isCorrect && (hasEnded || failure == nil || len(sent) > len(want)-final):
			t.Errorf("reads of %d: the server got %d of %d bytes; EOF: %t; failure: %v", size, len(sent), len(want), hasEnded, failure)
		}
	}
}

func TestAWrongUploadNeverGetsItsFinalChunk(t *testing.T) {
	t.Parallel()
	as := user(t, "withheld", everything)
	g := &Gateway{config: Config{Sidecar: Inside{worldOf(t).authorizer}}}
	for _, size := range boundarySizes {
		content := newContent(size)
		r := request(t, as, "PUT", "http://127.0.0.1", "/bucket/k", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER", nil,
			"X-Amz-Decoded-Content-Length", strconv.Itoa(size), "X-Amz-Trailer", ownTrailer)
		encode := func(content, trailer string) string {
			chunks := slices.DeleteFunc([]string{content[:len(content)/2], content[len(content)/2:]}, func(c string) bool { return c == "" })
			return chunked(r, as, trailer, chunks...)
		}
		correct := encode(content, trailerOf(content))
		spoil := func(at int) string { return correct[:at] + string(correct[at]^1) + correct[at+1:] }
		bodies := map[string]string{
			"correct":                      correct,
			"a wrong checksum":             encode(content, trailerOf(content+"x")),
			"a wrong first signature":      spoil(strings.Index(correct, "=") + 1),
			"a wrong final signature":      spoil(strings.LastIndex(correct, "chunk-signature=") + 20),
			"a wrong signature of trailer": spoil(len(correct) - 10),
			"one byte too many":            encode(content+"x", trailerOf(content+"x")),
			"data after the end":           correct + "x",
			"no last byte":                 correct[:len(correct)-1],
			"only the first half":          correct[:len(correct)/2],
		}
		if size > 0 {
			bodies["one byte too few"] = encode(content[1:], trailerOf(content[1:]))
			bodies["a changed last byte"] = spoil(strings.LastIndex(correct, "\r\n0;") - 1)
		}
		for name, body := range bodies {
			open := func() (*exchange, trailerSource) {
				x := &exchange{gateway: g, in: r, server: &dialect{}, signedRequest: sigv4.FromHTTP(r, nil)}
				r.Body = io.NopCloser(strings.NewReader(body))
				if _, _, err := x.decodeBody(); err != nil {
					t.Fatal(err)
				}
				return x, x.unframed
			}
			t.Run(fmt.Sprintf("%d bytes, %s", size, name), func(t *testing.T) {
				checkFraming(t, content, body == correct, open)
				x, _ := open() // for a server without trailers
				sent, hasEnded := readDespiteErrors(x.verifier, make([]byte, 4<<10))
				if isComplete := hasEnded || size > 0 && len(sent) >= size; isComplete != (body == correct) {
					t.Errorf("without framing, the server got %d bytes; EOF: %t", len(sent), hasEnded)
				}
			})
		}
	}
}

func TestAnUploadOfAnotherLengthGetsNoAddedTrailer(t *testing.T) {
	t.Parallel()
	for _, size := range boundarySizes {
		for _, actual := range []int{0, size / 2, max(0, size-1), size, size + 1} {
			t.Run(fmt.Sprintf("%d of %d bytes", actual, size), func(t *testing.T) {
				checkFraming(t, newContent(size), actual == size, func() (*exchange, trailerSource) {
					return &exchange{server: &dialect{}}, addTrailer(strings.NewReader(newContent(actual)))
				})
			})
		}
	}
}
