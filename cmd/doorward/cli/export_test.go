package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
)

func TestAnExportDropsNoFieldOfANewerStore(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Amzn-Requestid", "1")
		_, _ = io.WriteString(w, `{"format":"doorward/1","roles":[{"name":"sso","from_the_future":true}]}`)
	}))
	defer node.Close()
	c, err := client.New(client.Config{Endpoint: node.URL})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := fetchExport(t.Context(), c); err == nil || !strings.Contains(err.Error(), "from_the_future") {
		t.Errorf("got %v, want an error that names the field", err)
	}
}
