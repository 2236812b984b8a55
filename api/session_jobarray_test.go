package api

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// addChainedSessions copies a role session, as if the session's issuer had called AssumeRole that often.
func (w *world) addChainedSessions(of credentials, count int) {
	original, _ := w.store.View().Session(iam.AccessKeyID(of.id))
	var commands []iam.Command
	for i := range count {
		session := *original
		session.Key = iam.AccessKeyID(fmt.Sprintf("ASIAJOB%013d", i))
		commands = append(commands, iam.CreateSession{Session: session})
		if len(commands) == 500 || i == count-1 {
			w.propose(iam.Batch{Commands: commands})
			commands = nil
		}
	}
}

// TestARevocationOutlastsItsTimeoutAndItsCaller runs on a fake clock. Each commit takes most of the node's timeout, and the caller
// leaves after the first.
func TestARevocationOutlastsItsTimeoutAndItsCaller(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key := w.user("ann", allow("sts:AssumeRole", "*"))
	w.must(w.root, "CreateRole", "RoleName", "job", "AssumeRolePolicyDocument",
		`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":"`+home+`root"},"Action":"sts:AssumeRole"}}`)
	assume := func(by credentials, pairs ...string) credentials {
		a := w.must(by, "AssumeRole", append(pairs, "RoleSessionName", "job")...)
		return credentials{id: a.text("AccessKeyId"), secret: a.text("SecretAccessKey"), token: a.text("SessionToken")}
	}
	launcher := assume(key)
	w.addChainedSessions(assume(launcher, "RoleArn", home+"role/job"), 10_500)
	rollBack, node := w.checkpoint(), w.server.node
	for _, row := range []struct{ method, path, body string }{
		{"PATCH", "/v1/users/ann", `{"status":"Inactive"}`},
		{"DELETE", "/v1/users/ann?cascade=true", ""},
		{"POST", "/v1/access-keys/" + key.id + "/quarantine", "{}"},
		{"POST", "/v1/sessions/revoke", `{"user":"ann"}`},
		{"DELETE", "/v1/sessions/" + launcher.id, ""},
	} {
		rollBack()
		store := &slowStore{memory: w.store, delay: node.Timeout * 2 / 3}
		node.Store = store
		synctest.Test(t, func(t *testing.T) {
			ctx, leave := context.WithTimeout(t.Context(), store.delay+time.Second)
			defer leave()
			response := httptest.NewRecorder()
			w.server.ServeHTTP(response, w.signedRequest(w.root, sigv4.IAM, row.method, row.path, row.body).WithContext(ctx))
			if left := w.store.View().Len(iam.TableSessions); left > 0 || response.Code != http.StatusOK || store.commits < 2 {
				t.Errorf("%s %s: %d sessions are left after %d commits: %d %.300s", row.method, row.path, left, store.commits, response.Code, response.Body)
			}
		})
	}
}

// unreadResponse blocks a successful response until its channel is closed.
type unreadResponse struct {
	*httptest.ResponseRecorder
	read chan struct{}
}

func (r unreadResponse) Write(b []byte) (int, error) {
	if r.Code == http.StatusOK {
		<-r.read
	}
	return r.ResponseRecorder.Write(b)
}

func TestAnUnreadResponseCountsAsAReadButHoldsNoTurn(t *testing.T) {
	t.Parallel()
	const maxReads = 64
	w := newWorld(t)
	w.server.node.Usage = func(context.Context, iam.UsageOf) ([]iam.Usage, []string, error) { return nil, nil, nil }
	greedy := w.user("greedy", administrator)
	for _, row := range []struct {
		service sigv4.Service
		target  string
	}{
		{sigv4.IAM, "/v1/export"},
		{sigv4.IAM, "/?Action=ListUsers&Version=2010-05-08"},
		{sigv4.S3, cephUsage},
		{sigv4.S3, "/minio/admin/v3/list-canned-policies"},
	} {
		synctest.Test(t, func(t *testing.T) {
			request := func(by credentials) *http.Request { return w.signedRequest(by, row.service, "GET", row.target, "") }
			read := make(chan struct{})
			for range maxReads {
				go w.server.ServeHTTP(unreadResponse{httptest.NewRecorder(), read}, request(greedy))
				synctest.Wait()
			}
			further, other := <-w.serveInBubble(request(greedy)), <-w.serveInBubble(request(w.root))
			close(read)
			synctest.Wait()
			later := <-w.serveInBubble(request(greedy))
			if further == http.StatusOK || other != http.StatusOK || later != http.StatusOK {
				t.Errorf("%s: a further read gets %d, another user's %d, and a later one %d", row.target, further, other, later)
			}
		})
	}
}
