package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
)

// TestNodesOfAnEarlierReleaseShowPolicies has a node answer as one that has no list of sources.
func TestNodesOfAnEarlierReleaseShowPolicies(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusNotFound)
		io.WriteString(w, `{"error":{"code":"NotFound","message":"There is no call GET `+r.URL.Path+`."}}`)
	}))
	defer node.Close()
	c, err := client.New(client.Config{Endpoint: node.URL})
	if err != nil {
		t.Fatal(err)
	}
	attached := []client.AttachedPolicy{{Name: "readwrite", ARN: "arn:aws:iam::aws:policy/readwrite"}}
	got, err := permissionsOf(t.Context(), c, client.UserNamed("alice"), attached, []string{"own"})
	want := []v1.Permission{{Source: "direct", Policy: "readwrite", ARN: attached[0].ARN}, {Source: "inline", Policy: "own"}}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("%v\n%s", err, diff)
	}
}
