package api

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam/state"
)

// remoteStore honors the deadline of a read, as a node does that has to query the leader.
type remoteStore struct{ *memory }

func (remoteStore) Leading(context.Context) (*state.View, uint64) { return nil, 0 }

func (s remoteStore) Consistent(ctx context.Context) (*state.View, error) {
	return s.View(), ctx.Err()
}

// uploadPause is an empty part of a body that takes some time.
type uploadPause time.Duration

func (p uploadPause) Read([]byte) (int, error) {
	time.Sleep(time.Duration(p))
	return 0, io.EOF
}

func TestASlowUploadLeavesAnImportItsTime(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.server.node.Store = remoteStore{w.store}
	for name, row := range map[string]struct {
		before io.Reader
		status int
		text   string
	}{
		"it arrives late":       {uploadPause(2 * w.server.node.Timeout), http.StatusOK, "ann"},
		"the server's deadline": {iotest.ErrReader(os.ErrDeadlineExceeded), http.StatusBadRequest, "did not arrive in time"},
	} {
		synctest.Test(t, func(t *testing.T) {
			request := w.signedRequest(w.root, sigv4.IAM, "POST", "/v1/import", `{"format":"doorward/1","users":[{"name":"ann"}]}`)
			request.Body = io.NopCloser(io.MultiReader(row.before, request.Body))
			response := httptest.NewRecorder()
			w.server.ServeHTTP(response, request)
			if response.Code != row.status || !strings.Contains(response.Body.String(), row.text) {
				t.Errorf("%s: %d %s", name, response.Code, response.Body)
			}
		})
	}
}
