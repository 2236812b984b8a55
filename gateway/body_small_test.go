package gateway

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// uploadThrough returns a function that starts a small upload through a gateway to the scripted server.
func (s *scripted) uploadThrough() func(content string) <-chan string {
	as := user(s.T, "uploader", everything)
	gateway := front(s.T, nil, s.configure)
	return func(content string) <-chan string {
		got, r := make(chan string, 1), request(s.T, as, "PUT", gateway, "/b/k", sigv4.UnsignedPayload, strings.NewReader(content))
		go func() { // ends with the response
			response, err := http.DefaultClient.Do(r)
			if err != nil {
				got <- err.Error()
				return
			}
			response.Body.Close()
			got <- response.Status
		}()
		return got
	}
}

// store reads an upload, and responds with success.
func (p played) store(want string) played {
	p.Helper()
	r, err := http.ReadRequest(p.in)
	if err != nil {
		p.Fatal(err)
	}
	if body, err := io.ReadAll(r.Body); string(body) != want {
		p.Fatalf("the server received %q: %v", body, err)
	}
	_, _ = io.WriteString(p, okWith("")) // the client notices a failure
	return p
}

func TestARejectedSmallUploadIsNotFollowedByAnotherRequest(t *testing.T) {
	overBothSchemes(t, func(t *testing.T, scheme string) {
		s := script(t, scheme)
		upload := s.uploadThrough()
		const smuggled = "DELETE /other HTTP/1.1\r\nHost: a\r\n\r\n"
		for _, status := range []string{"307", "409", "503"} {
			got := upload(smuggled)
			conn := s.accept().answer("HTTP/1.1 " + status + " No\r\nContent-Length: 0\r\n\r\n") // without reading the body
			s.want(got, status)
			if rest, err := io.ReadAll(conn.in); string(rest) != smuggled || err != nil {
				t.Errorf("after a %s, the connection has %q: %v", status, rest, err)
			}
		}
	})
}

func TestASmallUploadIsNeverRepeated(t *testing.T) {
	overBothSchemes(t, func(t *testing.T, scheme string) {
		s := script(t, scheme)
		upload := s.uploadThrough()
		for response, want := range map[string]string{"": "500", "HTTP/1.1 408 Timeout\r\nContent-Length: 0\r\n\r\n": "408"} {
			got := upload("first")
			conn := s.accept().store("first") // a repeated upload would arrive here
			s.want(got, "200")
			got = upload("second")
			conn.answer(response).Close()
			s.want(got, want)
		}
		got := upload("last")
		s.accept().store("last")
		s.want(got, "200")
	})
}

func TestASlowSmallUploadOccupiesNoConnectionAndIsNotStoredInPart(t *testing.T) {
	t.Parallel()
	as, records := user(t, "slow", everything), make(chan Record, 1)
	stored := make(chan []byte, 2)
	gateway := front(t, storeInto(stored), func(c *Config) { c.Observe = func(r *Record) { records <- *r } })
	var encoded bytes.Buffer
	if err := request(t, as, "PUT", gateway, "/b/k", sigv4.UnsignedPayload, strings.NewReader("0123456789")).Write(&encoded); err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", strings.TrimPrefix(gateway, "http://"))
	if err == nil {
		_, err = conn.Write(encoded.Bytes()[:encoded.Len()-4])
	}
	if err != nil {
		t.Fatal(err)
	}
	send(t, request(t, as, "PUT", gateway, "/b/k", sigv4.UnsignedPayload, strings.NewReader("other")))
	<-records
	conn.Close()
	if record, got := <-records, <-stored; record.Status == 200 || record.Received != 6 || string(got) != "other" || len(stored) > 0 {
		t.Errorf("recorded status %d and %d bytes; the server stored %q and %d more", record.Status, record.Received, got, len(stored))
	}
}

// The buffers of uploads and responses are pooled, so a mistake would mix the objects of different clients.
func TestConcurrentSmallObjectsStayApart(t *testing.T) {
	t.Parallel()
	as := user(t, "many", everything)
	var objects sync.Map
	gateway := front(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.Method == http.MethodPut {
			objects.Store(r.URL.Path, body)
		} else if stored, ok := objects.Load(r.URL.Path); ok {
			w.Header().Set("Content-Length", fmt.Sprint(len(stored.([]byte))))
			_, _ = w.Write(stored.([]byte)) // the client notices a failure
		}
	}))
	var clients sync.WaitGroup
	for client := range 16 {
		clients.Go(func() {
			for round := range 20 {
				path, content := fmt.Sprint("/b/", client), string(bulkContent[client<<15:][:1+(client*20+round)*101])
				send(t, request(t, as, "PUT", gateway, path, sigv4.UnsignedPayload, strings.NewReader(content)))
				if _, got := send(t, request(t, as, "GET", gateway, path, sigv4.UnsignedPayload, nil)); got != content {
					t.Errorf("client %d stored %d bytes, and read %d others", client, len(content), len(got))
				}
			}
		})
	}
	clients.Wait()
}
