package gateway

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// TestEveryAnswerHasAnID, which the request log has too: the server's where it gives one.
func TestEveryAnswerHasAnID(t *testing.T) {
	t.Parallel()
	as := user(t, "finder", everything)
	answer := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/bucket/named" {
			w.Header().Set("x-amz-request-id", "tx-of-the-server")
		}
		if r.URL.Path == "/" {
			fmt.Fprint(w, `<ListAllMyBucketsResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"></ListAllMyBucketsResult>`)
		}
	}
	for _, row := range []struct {
		name, target string
		as           sigv4.Credentials
		id           string // empty: any
		document     bool   // has it too
	}{
		{"the server gives one", "/bucket/named", as, "tx-of-the-server", false},
		{"the server gives none", "/bucket/k", as, "", false},
		{"an answer of the gateway", "/", as, "", false},
		{"a refusal", "/bucket/k", sigv4.Credentials{}, "", true},
	} {
		told := make(chan string, 1)
		front := front(t, &server{answer: answer}, func(c *Config) { c.Observe = func(r *Record) { told <- r.ID } })
		response, err := http.DefaultClient.Do(request(t, row.as, "GET", front, row.target, sigv4.UnsignedPayload, nil))
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		response.Body.Close()
		id := response.Header.Get("x-amz-request-id")
		if logged := <-told; err != nil || id == "" || logged != id || row.id != "" && id != row.id {
			t.Errorf("%s: the client hears the id %q, the log %q, want %q: %v", row.name, id, logged, row.id, err)
		}
		if row.document && !strings.Contains(string(body), "<RequestId>"+id+"</RequestId>") {
			t.Errorf("%s: %s has not the id %s", row.name, body, id)
		}
	}
}
