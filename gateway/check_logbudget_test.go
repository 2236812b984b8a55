package gateway

import (
	"crypto/rand"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/internal/wait"
)

func TestChangesBeyondTheLogsBudgetAreThrottled(t *testing.T) {
	t.Parallel()
	_, member, id := tenant(t, "flooding")
	if _, err := client.Change(t.Context(), operator(t), v1.AssignBucket, v1.Owner{Account: id}, v1.BucketName.Is("flooding")); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Change(t.Context(), operator(t), v1.UpdateAccount, v1.AccountChange{Limits: &portable.Limits{Storage: 1e6}}, v1.AccountName.Is("flooding")); err != nil {
		t.Fatal(err)
	}
	settle(t)
	list := "<Delete>" + strings.Repeat("<Object><Key>"+strings.Repeat(rand.Text(), 35)+"</Key></Object>", 1000) + "</Delete>"
	for name, decider := range map[string]Sidecar{"inside": Inside{worldOf(t).authorizer}, "socket": overSocket(t)} {
		var log linkLog
		var deletions atomic.Int64
		behind := &server{answer: func(_ http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost {
				deletions.Add(1)
			}
		}}
		front := newFront(t, behind, func(c *Config) { // its log does not run, so all lines count uncompressed
			c.Sidecar, c.AccessLog.Bucket, c.AccessLog.RequestLog = decider, "budget-log", &log
		})
		g := front.Config.Handler.(*Gateway)
		front.Start()
		admitted := 0
		for ; admitted < 15; admitted++ {
			status, text := send(t, request(t, member, "POST", front.URL, "/flooding?delete", sigv4.HexBody([]byte(list)), strings.NewReader(list)))
			wait.Until(t, "the request is logged", func() bool { return strings.Count(log.String(), "\n") == 1000*(admitted+1) })
			if status == http.StatusServiceUnavailable && strings.Contains(text, "<Code>SlowDown<") {
				break
			}
		}
		if logged := strings.Count(log.String(), `"type":"delete"`); admitted < 3 || admitted == 15 || int(deletions.Load()) != admitted || logged != 1000*admitted {
			t.Errorf("%s: %d requests were admitted and %d forwarded, and %d deletions were logged", name, admitted, deletions.Load(), logged)
		}
		for _, row := range []struct {
			who            sigv4.Credentials
			method, target string
			isThrottled    bool
		}{
			{member, "DELETE", "/flooding/a", true},
			{member, "PUT", "/flooding-new", true},
			{member, "DELETE", "/flooding/a/../b", true}, // a later check rejects it
			{member, "DELETE", "/flooding/a?tagging", true},
			{member, "DELETE", "/flooding", true},
			{member, "DELETE", "/flooding?lifecycle", false},
			{member, "DELETE", "/flooding?policy", false},
			{member, "GET", "/flooding/a", false},
			{worldOf(t).root, "DELETE", "/bucket/a", false},
		} {
			if _, text := send(t, request(t, row.who, row.method, front.URL, row.target, sigv4.UnsignedPayload, nil)); strings.Contains(text, "SlowDown") != row.isThrottled {
				t.Errorf("%s: %s %s: %s", name, row.method, row.target, text)
			}
		}
		wait.Until(t, "the deletion of the rules is logged", func() bool { return strings.Contains(log.String(), "DeleteBucketLifecycle") })
		if all := g.Findings(); !health.Has(all, health.AccessLogBudgetUsed) || !strings.Contains(strings.Join(health.Lines(all), ""), string(id)) {
			t.Errorf("%s: the findings are %q", name, health.Lines(all))
		}
	}
}
