package client

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/internal/tier"
)

// The export of some 190,000 users has more than 64 MiB.
func TestALongExportArrivesWhole(t *testing.T) {
	tier.CI(t)
	const size = 65 << 20
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(requestID, "r")
		_, _ = io.WriteString(w, `{"format":"doorward/1","users":[{"name":"`+strings.Repeat("a", size)+`"}]}`)
	}))
	defer server.Close()
	c, err := New(Config{Endpoint: server.URL, Credentials: Credentials{AccessKeyID: "AKIA", SecretAccessKey: "s"}})
	if err != nil {
		t.Fatal(err)
	}
	d, err := Get(t.Context(), c, v1.Export)
	if err != nil || len(d.Users) != 1 || len(d.Users[0].Name) != size {
		t.Errorf("%d users, %v", len(d.Users), err)
	}
}
