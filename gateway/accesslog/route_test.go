package accesslog

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
)

// echoingStore denies each request, and returns its headers.
type echoingStore struct{}

func (echoingStore) RoundTrip(r *http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusForbidden, Header: r.Header}, nil
}

func TestASearchRequestsAnUncompressedResponse(t *testing.T) {
	method, search, _ := strings.Cut(v1.SearchAccessLog.Pattern, " ")
	for _, row := range []struct{ name, path, signed, want string }{
		{"the gateway reads a search", search, "host", ""},
		{"a signed header stays", search, "accept-encoding;host", "gzip"},
		{"other responses are only relayed", "/v1/users", "host", "gzip"},
	} {
		header := http.Header{"Accept-Encoding": {"gzip"}, "Authorization": {"AWS4-HMAC-SHA256 SignedHeaders=" + row.signed}}
		got, err := searchTransport{store: echoingStore{}}.RoundTrip(&http.Request{Method: method, URL: &url.URL{Opaque: row.path}, Header: header})
		if err != nil || got.Header.Get("Accept-Encoding") != row.want {
			t.Errorf("%s: %v, %v", row.name, got, err)
		}
	}
}
