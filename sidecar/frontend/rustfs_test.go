package frontend

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/internal/memstore"
)

// TestRustFSWebhook sends what RustFS 1.0.0-rc.3 does.
func TestRustFSWebhook(t *testing.T) {
	h, _ := handler(t, Config{MinIOToken: "Bearer secret"})
	question := func(account, action, claims string) string {
		return `{"input":{"identity":{"account":"` + account + `","groups":[],"is_owner":false,"claims":` + claims + `},` +
			`"resource":{"bucket":"b","object":"k","arn":"arn:aws:s3:::b/k"},"action":"` + action + `",` +
			`"context":{"conditions":{"SourceIp":["192.0.2.1"]},"deny_only":false,"timestamp":"2026-12-20T08:00:00Z"}}}`
	}
	for _, row := range []struct {
		name, token, body string
		status            int
		allowed           bool
	}{
		{"what is allowed", "Bearer secret", question("alice", "s3:GetObject", "{}"), 200, true},
		{"what is not", "Bearer secret", question("alice", "s3:PutObject", "{}"), 200, false},
		{"a session of a user", "Bearer secret", question("TEMPORARY", "s3:GetObject", `{"parent":"alice"}`), 200, true},
		{"one with a policy of its own", "Bearer secret", question("TEMPORARY", "s3:GetObject", `{"parent":"alice","sessionPolicy":"e30="}`), 403, false},
		{"the question at the start", "Bearer secret", "", 200, false},
		{"a wrong token", "Bearer wrong", question("alice", "s3:GetObject", "{}"), 403, false},
		{"MinIO's question", "Bearer secret", `{"input":{"account":"alice","action":"s3:GetObject","bucket":"b","object":"k"}}`, 403, false},
		{"claims of another kind", "Bearer secret", question("alice", "s3:GetObject", "[]"), 400, false},
	} {
		r := httptest.NewRequest(http.MethodPost, "/rustfs/authz", strings.NewReader(row.body))
		r.Header.Set("Authorization", row.token)
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if w.Code != row.status || (w.Body.String() == `{"result":true}`) != row.allowed {
			t.Errorf("%s: %d %s", row.name, w.Code, w.Body)
		}
	}
}

// TestUploadWithACLAtRustFSNeedsACLPermission: RustFS keeps the ACL of an upload, and asks for s3:PutObject alone.
func TestUploadWithACLAtRustFSNeedsACLPermission(t *testing.T) {
	store := memstore.New()
	for name, actions := range map[string]string{"all": `"s3:*"`, "writer": `"s3:PutObject","s3:CreateBucket"`} {
		u := &iam.User{Account: iam.FirstAccount, Name: name, Path: "/", ID: iam.UniqueID("AIDA" + name), Status: iam.Active, Inline: []iam.InlinePolicy{
			{Name: "p", Document: `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Resource":"*","Action":[` + actions + `]}]}`},
		}}
		store.Write(iam.Change{User: u}, iam.Change{AccessKey: &iam.AccessKey{ID: iam.AccessKeyID(name), Owner: u.Ref(), Status: iam.Active}})
	}
	h := New(Config{MinIOToken: "Bearer secret"}, follow(t, store, store.View().Index()))
	for conditions, shares := range map[string]bool{
		``: false, `"x-amz-acl":["private"]`: false, `"x-amz-acl":["public-read"]`: true, `"X-Amz-Acl":["private","public-read"]`: true, `"x-amz-grant-read":["id=eve"]`: true,
	} {
		for _, what := range []string{`"s3:PutObject","resource":{"bucket":"b","object":"k"}`, `"s3:CreateBucket","resource":{"bucket":"b"}`} {
			for who, want := range map[string]bool{"all": true, "writer": !shares} {
				r := httptest.NewRequest(http.MethodPost, "/rustfs/authz", strings.NewReader(`{"input":{"identity":{"account":"`+who+`"},"action":`+what+`,"context":{"conditions":{`+conditions+`}}}}`))
				r.Header.Set("Authorization", "Bearer secret")
				w := httptest.NewRecorder()
				h.ServeHTTP(w, r)
				if (w.Body.String() == `{"result":true}`) != want {
					t.Errorf("%s, %s with %s: %s", who, what, conditions, w.Body)
				}
			}
		}
	}
}

func FuzzRustFSQuestion(f *testing.F) {
	f.Add(`{"input":{"identity":{"account":"alice","claims":{"parent":"bob"}},"resource":{"bucket":"b"},"action":"s3:GetObject"}}`)
	f.Fuzz(func(t *testing.T, body string) {
		var q webhook
		if readRustFS([]byte(body), &q) != nil {
			return
		}
		if q.Input.Account != "" && !strings.Contains(strings.ToLower(body), "account") && !strings.Contains(body, `\u`) {
			t.Errorf("%q gives the account %q", body, q.Input.Account)
		}
	})
}
