package middleware

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
)

const content, contentSum = "hello world", "x-amz-checksum-crc32:DUoRhQ=="

func signText(as sigv4.Credentials, date, text string) string {
	key := sigv4.DeriveDayKey(as.Secret, sigv4.Scope{Date: date[:8], Region: "us-east-1", Service: sigv4.S3})
	mac := hmac.New(sha256.New, key[:])
	io.WriteString(mac, text)
	return fmt.Sprintf("%x", mac.Sum(nil))
}

// frameSigned returns the content as signed chunks.
func frameSigned(r *http.Request, as sigv4.Credentials) (framed string) {
	date := r.Header.Get("X-Amz-Date")
	_, previous, _ := strings.Cut(r.Header.Get("Authorization"), "Signature=")
	for _, chunk := range []string{content, ""} {
		previous = signText(as, date, fmt.Sprintf("AWS4-HMAC-SHA256-PAYLOAD\n%s\n%s/us-east-1/s3/aws4_request\n%s\n%s\n%s",
			date, date[:8], previous, sigv4.HexBody(nil), sigv4.HexBody([]byte(chunk))))
		framed += fmt.Sprintf("%x;chunk-signature=%s\r\n%s\r\n", len(chunk), previous, chunk)
	}
	return framed
}

// newUploads returns an upload of the content with each kind of proof. change alters what was signed.
func (s *site) newUploads(change func(string) string) map[string]*http.Request {
	framed := func(payload string, header ...string) *http.Request {
		return s.newRequest(s.Root, "PUT /docs/a", "", append(header, "X-Amz-Content-Sha256", payload, "Content-Encoding", "aws-chunked", "X-Amz-Decoded-Content-Length", "11")...)
	}
	withBody := func(r *http.Request, body string) *http.Request {
		r.Body, r.GetBody, r.ContentLength = io.NopCloser(strings.NewReader(change(body))), nil, int64(len(body))
		return r
	}
	chunks := framed("STREAMING-AWS4-HMAC-SHA256-PAYLOAD")
	return map[string]*http.Request{
		"a hash":        withBody(s.newRequest(s.Root, "PUT /docs/a", content), content),
		"a checksum":    withBody(s.newRequest(s.Root, "PUT /docs/a", content, "X-Amz-Content-Sha256", sigv4.UnsignedPayload, "X-Amz-Checksum-Crc32", "DUoRhQ=="), content),
		"signed chunks": withBody(chunks, frameSigned(chunks, s.Root)),
		"a trailer":     withBody(framed("STREAMING-UNSIGNED-PAYLOAD-TRAILER", "X-Amz-Trailer", "x-amz-checksum-crc32"), "b\r\n"+content+"\r\n0\r\n"+contentSum+"\r\n\r\n"),
	}
}

func TestBodiesArriveDecoded(t *testing.T) {
	forEachDecider(t, func(t *testing.T, s *site) {
		for name, r := range s.newUploads(strings.Clone) {
			s.expect(r, http.StatusOK)
			got := s.objects.lastWrite()
			if got.body != content || got.Header.Get("Content-Length") != "11" || got.Header.Get("Content-Encoding")+got.Header.Get("Authorization") != "" {
				t.Errorf("%s: the handler got %q with %v", name, got.body, got.Header)
			}
		}
	})
}

func alter(body string) string { return strings.Replace(body, "world", "w0rld", 1) }

func TestAnAlteredBodyNeverArrivesWhole(t *testing.T) {
	forEachDecider(t, func(t *testing.T, s *site) {
		read := make(chan received, 1)
		s.serveObjectsWith(func(_ http.ResponseWriter, r *http.Request) {
			body, err := io.ReadAll(r.Body)
			read <- received{body: string(body), err: err}
		})
		for name, r := range s.newUploads(alter) {
			status, text, err := send(http.DefaultClient, r)
			if got := <-read; err != nil || status/100 != 4 || !strings.Contains(text, "<Code>") || got.err == nil || len(got.body) == len(content) {
				t.Errorf("%s: the client got %d %s %v, and the handler %q %v", name, status, text, err, got.body, got.err)
			}
		}
	})
}

func TestACompletionOfUnknownLengthIsVerified(t *testing.T) {
	forEachDecider(t, func(t *testing.T, s *site) {
		r := s.newRequest(s.Root, "POST /docs/a?uploadId=u", "<CompleteMultipartUpload/>")
		r.Body, r.GetBody, r.ContentLength = io.NopCloser(strings.NewReader("<CompleteMultipartUpload><Part/></CompleteMultipartUpload>")), nil, -1
		s.expect(r, http.StatusBadRequest, "XAmzContentSHA256Mismatch")
	})
}

// newForm returns a browser upload whose policy allows up to 11 bytes.
func (s *site) newForm(file string) *http.Request {
	now := time.Now().UTC()
	date := now.Format("20060102T150405Z")
	fields := []string{"key", "form", "x-amz-algorithm", "AWS4-HMAC-SHA256", "x-amz-date", date,
		"x-amz-credential", string(s.Root.AccessKeyID) + "/" + date[:8] + "/us-east-1/s3/aws4_request"}
	conditions := `{"bucket":"docs"},["content-length-range",0,11]`
	for pair := range slices.Chunk(fields, 2) {
		conditions += fmt.Sprintf(",{%q:%q}", pair[0], pair[1])
	}
	policy := base64.StdEncoding.EncodeToString(fmt.Appendf(nil, `{"expiration":%q,"conditions":[%s]}`, now.Add(time.Hour).Format(time.RFC3339), conditions))
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for pair := range slices.Chunk(append(fields, "policy", policy, "x-amz-signature", signText(s.Root, date, policy), "file", file), 2) {
		must(s.t, form.WriteField(pair[0], pair[1]))
	}
	must(s.t, form.Close())
	r := s.newRequest(sigv4.Credentials{}, "POST /docs", body.String(), "Content-Type", form.FormDataContentType())
	r.Header.Del("X-Amz-Content-Sha256")
	return r
}

func TestAFormArrivesAsPutObject(t *testing.T) {
	forEachDecider(t, func(t *testing.T, s *site) {
		s.expect(s.newForm(content), http.StatusNoContent)
		if got := s.objects.lastWrite(); got.Method != http.MethodPut || got.caller.Principal == "" {
			t.Errorf("the handler got %s from %+v", got.Method, got.caller)
		}
		s.expect(s.newForm(content+"!"), http.StatusBadRequest, "EntityTooLarge")
		s.expectContent("docs/form", content)
	})
}

// A loop of io.ReadFull takes both io.EOF and io.ErrUnexpectedEOF for the end of the body.
func TestAnInterruptedBodyDoesNotLookLikeItsLastBlock(t *testing.T) {
	t.Parallel()
	s := startSite(t, true)
	read := make(chan error, 1)
	s.serveObjectsWith(func(_ http.ResponseWriter, r *http.Request) {
		var err error
		for err == nil {
			_, err = io.ReadFull(r.Body, make([]byte, 4))
		}
		if r.Method == http.MethodPut {
			read <- err
		}
	})
	for _, received := range []string{"hello wo", "hello worl"} {
		uploads := s.newUploads(strings.Clone)
		uploads["no hash"] = s.newRequest(s.Root, "PUT /docs/a", strings.Repeat(".", 1<<20)+content, "X-Amz-Content-Sha256", sigv4.UnsignedPayload)
		for name, r := range uploads {
			var whole strings.Builder
			must(t, r.Write(&whole))
			before, _, _ := strings.Cut(whole.String(), content)
			conn, err := net.Dial("tcp", r.URL.Host)
			must(t, err)
			_, err = io.WriteString(conn, before+received)
			must(t, err)
			must(t, conn.(*net.TCPConn).CloseWrite())
			if err := <-read; errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("%s: after %q, the handler gets %v", name, received, err)
			}
			must(t, conn.Close())
		}
	}
}
