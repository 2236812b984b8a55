package frontend

import (
	"io"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/internal/memstore"
)

// TestTheServerWritesNowhereElse for those who may not write everywhere themselves: the buckets are named in a body that proxies do not show.
func TestTheServerWritesNowhereElse(t *testing.T) {
	const everything, own = `"s3:*","Resource":"*"`, `"s3:*","Resource":["arn:aws:s3:::own","arn:aws:s3:::own/*"]`
	for _, row := range []struct {
		account iam.AccountID
		may     string
		status  int
	}{{iam.FirstAccount, everything, 200}, {iam.FirstAccount, own, 403}, {"222222222222", everything, 403}} {
		account, status := row.account, row.status
		store := memstore.New()
		alice := &iam.User{Account: account, Name: "alice", Path: "/", ID: "AIDAALICE", Status: iam.Active, Inline: []iam.InlinePolicy{
			{Name: "all", Document: `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":` + row.may + `}}`}}}
		store.Secret("alice", "secret-alice")
		index := store.Write(iam.Change{User: alice}, iam.Change{AccessKey: &iam.AccessKey{ID: "alice", Owner: alice.Ref(), Status: iam.Active}}, iam.Change{Bucket: &iam.Bucket{Name: "own", Account: account}})
		h := New(Config{Proxy: &Nginx}, follow(t, store, index, func(c *sidecar.Config) {
			c.Supports = []string{"tags", "logging", "replication", "PutBucketInventoryConfiguration", "PutBucketAnalyticsConfiguration", "RestoreObject"}
		}))
		for target, want := range map[string]int{
			"/own?logging": status, "/own?replication": status, "/own?inventory&id=a": status, "/own?analytics&id=a": status,
			"/own?tagging": 200, "/own/key": 200,
		} {
			w := httptest.NewRecorder()
			h.ServeHTTP(w, asked(t, "secret-alice", "PUT", target))
			if w.Code != want {
				t.Errorf("account %s, PUT %s: %d %s, want %d", account, target, w.Code, w.Header().Get("X-Doorward-Message"), want)
			}
		}
		for body, want := range map[string]int{
			"<RestoreRequest><Days>1</Days></RestoreRequest>": 200, "<RestoreRequest><Days>1</Days>": status,
			"<RestoreRequest><OutputLocation><S3><BucketName>vault</BucketName></S3></OutputLocation></RestoreRequest>": status,
		} {
			r := asked(t, "secret-alice", "POST", "/own/key?restore")
			r.Method, r.Body, r.ContentLength = "POST", io.NopCloser(strings.NewReader(body)), int64(len(body))
			w := httptest.NewRecorder()
			h.ServeHTTP(w, r)
			if w.Code != want {
				t.Errorf("account %s, %s: %d %s, want %d", account, body, w.Code, w.Header().Get("X-Doorward-Message"), want)
			}
		}
	}
}
