package private

import (
	"crypto/md5"
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/internal/fileprotocol"
	"github.com/doorward/doorward/internal/subprocess"
	"github.com/doorward/doorward/internal/xmlbomb"
)

func TestTheMemoryForADocumentFollowsItsSize(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	s := startLocked(t, newLayout(t, withXattrs))
	s.putAll("k")
	h := fileserver.NewHandler(s.files, fileserver.Config{})
	for _, size := range []int{60 << 10, 250 << 10, 1 << 20} { // below each limit on bytes
		xmlbomb.Check(t, size, func(method, target, document string) {
			r := httptest.NewRequest(method, target, strings.NewReader(document))
			sum := md5.Sum([]byte(document))
			r.Header = http.Header{"Content-Md5": {base64.StdEncoding.EncodeToString(sum[:])}, fileprotocol.AuthorizedHeader: {"true"}}
			if _, err := h.RoundTrip(r); err != nil {
				t.Fatal(err)
			}
		})
	}
}
