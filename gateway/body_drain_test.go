package gateway

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"golang.org/x/time/rate"

	"github.com/doorward/doorward/authz/sigv4"
)

// TestRejectedUploadGetsErrorAfterWholeBody: an upload may be refused as soon as it begins.
func TestRejectedUploadGetsErrorAfterWholeBody(t *testing.T) {
	t.Parallel()
	behind, _ := hasty(t)
	backend, err := url.Parse(behind)
	if err != nil {
		t.Fatal(err)
	}
	front := front(t, http.NotFoundHandler(), func(c *Config) { c.Backend = backend })
	const size = 64 << 20 // more than buffers on the way hold
	for _, row := range []struct {
		name, expect string
		as           sigv4.Credentials
		want         int
	}{
		{"refused by the server", "", user(t, "hasty", everything), http.StatusBadRequest},
		{"refused by the server, and waited for a word", "100-continue", user(t, "polite", everything), http.StatusBadRequest},
		{"refused here", "", user(t, "barred", `"Effect":"Allow","Action":"s3:GetObject","Resource":"*"`), http.StatusForbidden},
	} {
		put := request(t, row.as, "PUT", front, "/bucket/k", sigv4.UnsignedPayload, nil)
		conn, err := net.Dial("tcp", strings.TrimPrefix(front, "http://"))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		head := "PUT /bucket/k HTTP/1.1\r\nHost: " + put.URL.Host + "\r\nContent-Length: 67108864\r\n"
		for name := range put.Header {
			head += name + ": " + put.Header.Get(name) + "\r\n"
		}
		answer := bufio.NewReader(conn)
		if row.expect != "" {
			head += "Expect: " + row.expect + "\r\n"
		}
		if _, err := io.WriteString(conn, head+"\r\n"); err != nil {
			t.Fatal(err)
		}
		if row.expect != "" {
			if line, err := answer.ReadString('\n'); err != nil || !strings.Contains(line, " 100 ") {
				t.Fatalf("%s: %q, %v", row.name, line, err)
			}
			if _, err := answer.ReadString('\n'); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := io.CopyN(conn, zeros{}, size); err != nil {
			t.Errorf("%s: %v", row.name, err)
			continue
		}
		response, err := http.ReadResponse(answer, put)
		if err != nil {
			t.Errorf("%s: %v", row.name, err)
			continue
		}
		if text, err := io.ReadAll(response.Body); err != nil || response.StatusCode != row.want || !strings.Contains(string(text), "<Error") {
			t.Errorf("%s: %d %s, %v; want %d", row.name, response.StatusCode, text, err, row.want)
		}
		response.Body.Close()
	}
}

// Without a length, the response ends with a last chunk, which net/http sends only on a connection that it still owns.
func TestAnEarlyResponseWithoutALengthIsComplete(t *testing.T) {
	t.Parallel()
	g := &Gateway{drainLimiter: newDrainLimiter()}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		x := &exchange{gateway: g, in: r, out: w, record: Record{Status: http.StatusForbidden}}
		w.WriteHeader(x.record.Status)
		io.WriteString(w, "denied")
		x.linger(&upload{from: r.Body})
	}))
	defer s.Close()
	conn, err := net.Dial("tcp", s.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	io.WriteString(conn, "PUT /bucket/k HTTP/1.1\r\nHost: s3\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\nx")
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(response.Body); err != nil || string(text) != "denied" {
		t.Errorf("the response is %q, %v", text, err)
	}
}

// TestRefusedUploadsAreReadNoFasterThanAllTogetherMay, or a flood of them would keep the processors from others.
func TestRefusedUploadsAreReadNoFasterThanAllTogetherMay(t *testing.T) {
	t.Parallel()
	g := &Gateway{drainLimiter: rate.NewLimiter(0, 3*lingerPart)} // three parts, and then none
	discarded := func(size int64) int64 {
		body := &io.LimitedReader{R: zeros{}, N: size}
		g.discard(t.Context(), body)
		return size - body.N
	}
	if n := discarded(2*lingerPart + 1); n != 2*lingerPart+1 {
		t.Errorf("%d bytes of the first are read, want all", n)
	}
	for range 2 { // each has one part read before it waits
		discarded(1 << 30)
	}
	if n := discarded(1 << 30); n != lingerPart {
		t.Errorf("%d bytes are read once others have used what there is, want %d", n, lingerPart)
	}
}

func TestDeniedUploadsWithExpectReadTheirResponse(t *testing.T) {
	t.Parallel()
	front := front(t, &server{})
	for name, sent := range map[string]int64{"a client that waits": 0, "the CRT, which does not wait": 32 << 20} {
		conn, err := net.Dial("tcp", strings.TrimPrefix(front, "http://"))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		head := strings.NewReader("PUT /bucket/k HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 33554432\r\nExpect: 100-continue\r\n\r\n")
		if _, err := io.Copy(conn, io.MultiReader(head, io.LimitReader(zeros{}, sent))); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		// Without a length, a client would wait for the end of the draining. On an open connection, its next request would be drained.
		if response.StatusCode != http.StatusForbidden || response.ContentLength <= 0 || !response.Close {
			t.Errorf("%s: %+v, want 403 with a length and Connection: close", name, response)
		}
		response.Body.Close()
	}
}
