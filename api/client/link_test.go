package client

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
)

func TestLinksAreShortOnlyWithAGateway(t *testing.T) {
	for _, row := range []struct {
		name        string
		probeStatus int
		want        string
	}{
		{"a gateway serves short links", http.StatusNoContent, "short"},
		{"another S3 server needs a presigned URL", http.StatusForbidden, "presigned"},
	} {
		t.Run(row.name, func(t *testing.T) {
			s3 := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path != "/-/" || r.Header.Get("Authorization") != "" {
					t.Errorf("the probe is %s with %v", r.URL, r.Header)
				}
				w.WriteHeader(row.probeStatus)
			}))
			defer s3.Close()
			store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body)
				w.Header().Set("Content-Type", "application/json")
				w.Header().Set(requestID, "1")
				switch isShort := strings.Contains(string(body), `"gateway"`); {
				case r.URL.Path == "/v1/caller":
					fmt.Fprintf(w, `{"s3_url":%q}`, s3.URL)
				case isShort:
					fmt.Fprint(w, `{"url":"short"}`)
				default:
					fmt.Fprint(w, `{"url":"presigned"}`)
				}
			}))
			defer store.Close()
			c, err := New(Config{Endpoint: store.URL, Credentials: Credentials{AccessKeyID: "alice", SecretAccessKey: "secret"}})
			if err != nil {
				t.Fatal(err)
			}
			if link, err := c.CreateLink(t.Context(), v1.NewLink{Resource: "s3://photos/a.jpg", Seconds: 60}); err != nil || link.URL != row.want {
				t.Errorf("%q, %v; want %q", link.URL, err, row.want)
			}
		})
	}
}
