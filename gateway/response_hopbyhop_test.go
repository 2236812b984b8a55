package gateway

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

func TestResponsesHaveNoGuessedTypeAndNoHopByHopHeaders(t *testing.T) {
	t.Parallel()
	as := user(t, "hopper", everything)
	for _, stored := range [][]string{nil, {"image/png"}} {
		behind := &server{answer: func(w http.ResponseWriter, _ *http.Request) {
			w.Header()["Content-Type"] = stored
			for name, value := range map[string]string{"Connection": "keep-alive, x-pool", "X-Pool": "7", "Keep-Alive": "timeout=5", "Alt-Svc": `h3=":9000"`, "X-Other": "stays"} {
				w.Header().Set(name, value)
			}
			fmt.Fprint(w, "<html><script>alert(1)</script></html>")
		}}
		response, err := http.DefaultClient.Do(request(t, as, "GET", front(t, behind), "/bucket/k", sigv4.UnsignedPayload, nil))
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		got := response.Header
		if fmt.Sprint(got["Content-Type"]) != fmt.Sprint(stored) || got.Get("X-Other") != "stays" ||
			got.Get("Connection")+got.Get("X-Pool")+got.Get("Keep-Alive")+got.Get("Alt-Svc") != "" {
			t.Errorf("stored with the type %q, returned with %v", stored, got)
		}
	}
}

func TestHopByHopRequestHeadersAreNeitherForwardedNorAuthorized(t *testing.T) {
	t.Parallel()
	as := user(t, "no-overwriter", `"Effect":"Allow","Action":"s3:PutObject","Resource":"*","Condition":{"Null":{"s3:if-none-match":"false"}}`)
	for option, want := range map[string]int{"cache-control": http.StatusOK, "if-none-match": http.StatusForbidden} {
		behind := &server{}
		r := request(t, as, "PUT", front(t, behind), "/bucket/k", sigv4.UnsignedPayload, nil)
		for name, value := range map[string]string{"If-None-Match": "*", "Cache-Control": "no-store", "Connection": option, "Keep-Alive": "1", "Proxy-Authorization": "secret"} {
			r.Header.Set(name, value) // after signing, as a proxy does
		}
		if status, text := send(t, r); status != want || (behind.forwarded() == 1) != (want == http.StatusOK) {
			t.Errorf("Connection: %s: %d %s", option, status, text)
		}
		for _, got := range behind.got {
			if h := got.header; h.Get("Cache-Control")+h.Get("Connection")+h.Get("Keep-Alive")+h.Get("Proxy-Authorization") != "" || h.Get("Content-Type") != "" {
				t.Errorf("Connection: %s: the backend gets %v", option, h)
			}
		}
	}
}
