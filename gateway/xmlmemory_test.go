package gateway

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/subprocess"
	"github.com/doorward/doorward/internal/xmlbomb"
)

func TestTheMemoryForADocumentFollowsItsSize(t *testing.T) {
	t.Parallel()
	if subprocess.Delegate(t) {
		return
	}
	var forwarded int
	url := front(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { io.Copy(io.Discard, r.Body) }))
	xmlbomb.Check(t, 1<<20, func(method, target, document string) {
		response, err := http.DefaultClient.Do(request(t, worldOf(t).root, method, url, target, sigv4.UnsignedPayload, strings.NewReader(document)))
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode == http.StatusOK {
			forwarded++
		}
	})
	if forwarded == 0 {
		t.Error("no request has reached the server")
	}
}
