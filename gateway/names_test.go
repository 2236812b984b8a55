package gateway

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/internal/fileprotocol"
)

func TestAmazonsNameAloneEarnsNoTrust(t *testing.T) {
	t.Parallel()
	as := user(t, "uploader", everything)
	var stored atomic.Value
	url, _ := at(t, "imitation", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Server", "AmazonS3")
		if r.Method == http.MethodPut || r.Method == http.MethodDelete {
			body, _ := io.ReadAll(r.Body)
			stored.Store(string(body))
		} else if r.URL.Path == "/bucket/k/" {
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	framed := strings.NewReader("5\r\nhello\r\n0\r\nx-amz-checksum-crc32:NhCmhg==\r\n\r\n")
	if status, text := send(t, request(t, as, "PUT", url, "/bucket/k", "STREAMING-UNSIGNED-PAYLOAD-TRAILER", framed,
		"Content-Encoding", "aws-chunked", "X-Amz-Decoded-Content-Length", "5", "X-Amz-Trailer", "x-amz-checksum-crc32")); status != http.StatusOK {
		t.Fatalf("the upload: %d %s", status, text)
	}
	status, text := send(t, request(t, as, "DELETE", url, "/bucket/k?tagging", sigv4.UnsignedPayload, nil))
	if status != http.StatusNotImplemented || stored.Load() != "hello" {
		t.Errorf("deleting the tags: %d %s, and the object is %q", status, text, stored.Load())
	}
}

func TestExactKeysAllowsALeadingSlashUnlessATestHasShownItUnsafe(t *testing.T) {
	t.Parallel()
	for product, isAllowed := range map[compat.Product]bool{compat.Garage: false, compat.Unknown: true, compat.BackblazeB2: true} {
		s := &backendServer{config: Config{Backend: backend("server"), ExactKeys: new(true)}}
		if err := s.newDialect(product, 0).CheckKey("/a"); (err == nil) != isAllowed {
			t.Errorf("%s: %v", product, err)
		}
	}
}

// imitateGarage responds as Garage 2.2 does for a bucket without configurations. e2e/backends runs the real server.
func imitateGarage(region string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		switch signature := r.Header.Get("Authorization"); {
		case signature == "":
			http.Error(w, garageDenial, http.StatusForbidden)
		case !strings.Contains(signature, "/"+region+"/"):
			http.Error(w, "<Error><Code>AuthorizationHeaderMalformed</Code><Region>"+region+"</Region></Error>", http.StatusBadRequest)
		case r.URL.Path == "/bucket/spaces":
			http.Error(w, "<Error><Code>AccessDenied</Code><Message>"+garageMismatch+"</Message></Error>", http.StatusForbidden)
		case r.URL.RawQuery == "website":
			w.WriteHeader(http.StatusNoContent)
		case r.URL.RawQuery != "":
			w.WriteHeader(http.StatusNotFound)
		}
	}
}

func TestGaragesErrorsNameTheirCause(t *testing.T) {
	t.Parallel()
	as := user(t, "reader", everything)
	for _, row := range []struct{ region, target, want string }{
		{"us-east-1", "/bucket?cors", "<Code>NoSuchCORSConfiguration</Code>"},
		{"us-east-1", "/bucket?lifecycle", "<Code>NoSuchLifecycleConfiguration</Code>"},
		{"us-east-1", "/bucket?website", "<Code>NoSuchWebsiteConfiguration</Code>"},
		{"us-east-1", "/bucket/spaces", "repeated spaces"},
		{"garage", "/bucket/k", "set region (--region) to garage"},
	} {
		url, _ := at(t, "own", imitateGarage(row.region))
		if status, text := send(t, request(t, as, "GET", url, row.target, sigv4.UnsignedPayload, nil)); !strings.Contains(text, row.want) {
			t.Errorf("%s: %d %s, want %s", row.target, status, text, row.want)
		}
	}
}

func TestOnlyTheBuiltInServerLosesTheGuardForFolders(t *testing.T) {
	t.Parallel()
	as := user(t, "uploader", everything)
	for _, row := range []struct {
		declared []string
		status   int
	}{{nil, http.StatusConflict}, {[]string{fileprotocol.LengthHeader}, http.StatusOK}} {
		url, _ := at(t, "own", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Server", "VERSITYGW")
			for _, name := range row.declared {
				w.Header().Set(name, "true")
			}
		}))
		if status, text := send(t, request(t, as, "PUT", url, "/bucket/a/", sigv4.UnsignedPayload, nil)); status != row.status {
			t.Errorf("a folder beside an object, with %q: %d %s", row.declared, status, text)
		}
	}
}
