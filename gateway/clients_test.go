package gateway

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// sendAs sends a request in a version of HTTP on a connection of its own, and returns what comes back.
func sendAs(t *testing.T, version string, r *http.Request) *bufio.Reader {
	t.Helper()
	var text bytes.Buffer
	if err := r.Write(&text); err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", r.URL.Host)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	if _, err := io.WriteString(conn, strings.Replace(text.String(), "HTTP/1.1", version, 1)); err != nil {
		t.Fatal(err)
	}
	return bufio.NewReader(conn)
}

// TestAnEmptyUploadIsToldToContinue: botocore otherwise takes its answer for that of the next upload too, and waits for a minute.
func TestAnEmptyUploadIsToldToContinue(t *testing.T) {
	t.Parallel()
	as, front := user(t, "expecter", everything), front(t, new(server))
	for _, row := range []struct {
		name, version string
		as            sigv4.Credentials
		want          []int
	}{
		{"allowed", "HTTP/1.1", as, []int{100, 200}},
		{"refused", "HTTP/1.1", sigv4.Credentials{}, []int{100, 403}},
		{"a client that knows no such answer", "HTTP/1.0", as, []int{200}},
	} {
		answers := sendAs(t, row.version, request(t, row.as, "PUT", front, "/bucket/k", sigv4.UnsignedPayload, nil, "Expect", "100-continue"))
		for _, want := range row.want {
			if answer, err := http.ReadResponse(answers, nil); err != nil || answer.StatusCode != want {
				t.Fatalf("%s: %v, %v; want %d", row.name, answer, err, want)
			}
		}
	}
}

// TestAnAnswerThatBreaksOffIsNotWholeInAnyVersion: in HTTP/1.0, which nginx speaks by default, an orderly close ends a body.
func TestAnAnswerThatBreaksOffIsNotWholeInAnyVersion(t *testing.T) {
	t.Parallel()
	as := user(t, "old-fashioned", everything)
	front := front(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, "half")
		w.(http.Flusher).Flush()
		panic(http.ErrAbortHandler)
	}))
	for _, version := range []string{"HTTP/1.0", "HTTP/1.1"} {
		answer, err := http.ReadResponse(sendAs(t, version, request(t, as, "GET", front, "/bucket/k", sigv4.UnsignedPayload, nil)), nil)
		if err != nil {
			continue
		}
		if text, err := io.ReadAll(answer.Body); err == nil {
			t.Errorf("%s: %q looks whole", version, text)
		}
	}
}
