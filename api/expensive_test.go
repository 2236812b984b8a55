package api

import (
	"bytes"
	"context"
	"fmt"
	"iter"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/subprocess"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/turn"
)

// signedRequest returns a request for a handler that runs in a [synctest] bubble, where the network cannot be used.
func (w *world) signedRequest(c credentials, service sigv4.Service, method, target, body string) *http.Request {
	w.t.Helper()
	r, err := http.NewRequest(method, "http://store.test"+target, bytes.NewReader([]byte(body)))
	if err == nil {
		r.Header.Set("X-Amz-Content-Sha256", sigv4.HexBody([]byte(body)))
		key := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(c.id), Secret: c.secret}
		err = sigv4.Sign(r, key, "us-east-1", service, sigv4.HexBody([]byte(body)), iam.At(w.now()))
	}
	if err != nil {
		w.t.Fatal(err)
	}
	r.RemoteAddr, r.RequestURI = "127.0.0.1:1", target
	return r
}

// serveInBubble starts a request, and waits until it has ended or is blocked. The channel receives its status.
func (w *world) serveInBubble(r *http.Request) chan int {
	status := make(chan int, 1)
	go func() {
		response := httptest.NewRecorder()
		w.server.ServeHTTP(response, r)
		status <- response.Code
	}()
	synctest.Wait()
	return status
}

// TestAnAccountsReadsUseOneOfTwoProcessors has a usage query occupy the account's processor. It sets GOMAXPROCS in a child process.
func TestAnAccountsReadsUseOneOfTwoProcessors(t *testing.T) {
	t.Parallel()
	if subprocess.Delegate(t) {
		return
	}
	runtime.GOMAXPROCS(2)
	w := newPushed(t)
	tenant := w.tenant("ann", allow("*", "*"))
	group := w.must("POST", "/Groups", `{"displayName":"staff"}`, 201)["id"].(string)
	get := func(c credentials, target string) *http.Request {
		return w.signedRequest(c, sigv4.IAM, "GET", target, "")
	}
	query := func(action string) *http.Request { return get(w.root, "/?Action="+action+"&Version="+iamVersion) }
	scim := func(path string) *http.Request {
		r := httptest.NewRequest("GET", "/scim/v2"+path, nil)
		r.Header.Set("Authorization", "Bearer "+w.token)
		return r
	}
	for _, name := range expensiveActions {
		if a := actions[name]; a == nil || a.writes {
			t.Errorf("%s is no read of the Query API", name)
		}
	}
	for _, row := range []struct {
		name          string
		request       *http.Request
		isNodeDown    bool
		waitsForUsage bool
	}{
		{"a list", get(w.root, "/v1/users"), false, true},
		{"the history", get(w.root, "/v1/history"), false, true},
		{"the credential report", query("GetCredentialReport"), false, true},
		{"the authorization details", query("GetAccountAuthorizationDetails"), false, true},
		{"a SCIM search for users", scim("/Users"), false, true},
		{"a SCIM search for groups", scim("/Groups"), false, true},
		{"the members of a SCIM group", scim("/Groups/" + group), false, true},
		{"a list of MinIO's admin API", w.signedRequest(w.root, sigv4.S3, "GET", "/minio/admin/v3/groups", ""), false, true},
		{"one record", get(w.root, "/v1/settings"), false, false},
		{"a list of another account", get(tenant, "/v1/users"), false, false},
		{"a list while the query waits for a node that is down", get(w.root, "/v1/users"), true, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			finish := make(chan struct{})
			w.server.node.Usage = func(ctx context.Context, _ iam.UsageOf) ([]iam.Usage, []string, error) {
				if row.isNodeDown {
					defer turn.Pause(ctx)()
				}
				<-finish
				return nil, nil, nil
			}
			usage, other := w.serveInBubble(get(w.root, "/v1/usage")), w.serveInBubble(row.request)
			if waits := len(other) == 0; waits != row.waitsForUsage {
				t.Errorf("%s waits: %t", row.name, waits)
			}
			close(finish)
			if first, second := <-usage, <-other; first != 200 || second != 200 {
				t.Errorf("%s: statuses %d and %d", row.name, first, second)
			}
		})
	}
}

// slowHistory takes some time to read.
type slowHistory struct {
	nodeapi.History
	delay time.Duration
}

func (h slowHistory) Backward(before iam.Index) iter.Seq2[iam.HistoryEntry, error] {
	<-time.After(h.delay)
	return h.History.Backward(before)
}

// slowStore takes some time for each commit, and honors its deadline.
type slowStore struct {
	*memory
	delay   time.Duration
	commits int
}

func (s *slowStore) Propose(ctx context.Context, e iam.Envelope) (iam.Result, error) {
	select {
	case <-time.After(s.delay):
		s.commits++
		return s.memory.Propose(ctx, e)
	case <-ctx.Done():
		return iam.Result{}, ctx.Err()
	}
}

func (s *slowStore) ProposeIn(ctx context.Context, _ uint64, e iam.Envelope) (iam.Result, error) {
	return s.Propose(ctx, e)
}

type deadlineRecorder struct {
	*httptest.ResponseRecorder
	deadline time.Time
}

func (r *deadlineRecorder) SetWriteDeadline(at time.Time) error { r.deadline = at; return nil }

// TestALongUndoDoesNotTimeOut runs on a fake clock. The plan takes longer than the node's timeout, and so do the commits together.
func TestALongUndoDoesNotTimeOut(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for name, deletions := range map[string]int{"one log entry": 1, "several log entries": 400} {
		w := newWorld(t)
		var changes []string
		for n := range deletions {
			policy := fmt.Sprint("policy", n)
			w.must(w.root, "CreatePolicy", "PolicyName", policy, "PolicyDocument", allow("s3:GetObject", "arn:aws:s3:::"+strings.Repeat("x", 1900)))
			w.must(w.root, "DeletePolicy", "PolicyArn", home+"policy/"+policy)
			changes = append(changes, `"`+w.newest()+`"`)
		}
		node, before := w.server.node, w.store.View().Len(iam.TablePolicies)
		store := &slowStore{memory: w.store, delay: node.Timeout * 2 / 3}
		node.Store, node.History = store, slowHistory{node.History, 2 * node.Timeout}
		synctest.Test(t, func(t *testing.T) {
			response, began := &deadlineRecorder{ResponseRecorder: httptest.NewRecorder()}, time.Now()
			w.server.ServeHTTP(response, w.signedRequest(w.root, sigv4.IAM, "POST", "/v1/undo", `{"changes":[`+strings.Join(changes, ",")+`]}`))
			restored := w.store.View().Len(iam.TablePolicies) - before
			if response.Code != 200 || restored != deletions || (store.commits > 1) != (deletions > 1) {
				t.Errorf("%s: %d policies restored in %d commits: %d %.300s", name, restored, store.commits, response.Code, response.Body)
			}
			if !response.deadline.Equal(began.Add(call.LongCall)) {
				t.Errorf("%s: the response is due after %v", name, response.deadline.Sub(began))
			}
		})
	}
}
