package gateway

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// manyObjects is a list for DeleteObjects that is worth more than a minute of one request a second.
var manyObjects = "<Delete>" + strings.Repeat("<Object><Key>k</Key></Object>", 300) + "</Delete>"

// queueUp has as many requests wait for the limits of a caller, or of a bucket that nobody signed for, as may wait.
func queueUp(t *testing.T, key iam.AccessKeyID, bucket string) {
	t.Helper()
	for range 1000 {
		if worldOf(t).authorizer.Turn(&protocol.Turn{AccessKey: string(key), Bucket: bucket, Requests: 1000}).Refusal != "" {
			return
		}
	}
	t.Fatal("nothing is limited")
}

// waits reports whether the next request of a caller, or to a bucket, would have to wait for what a large one has used. It
// takes nothing.
func waits(t *testing.T, key iam.AccessKeyID, bucket string) bool {
	q := protocol.Turn{AccessKey: string(key), Bucket: bucket, Requests: 1, Upload: 1, Download: 1}
	answer := worldOf(t).authorizer.Turn(&q)
	q.Left, q.From = true, answer.From
	if answer.Refusal == "" {
		if !answer.More {
			q.From = 9
		}
		worldOf(t).authorizer.Turn(&q)
	}
	return answer.Wait > 5000 || answer.Refusal != ""
}

// TestRequestsCountAgainstTheRightAccount has an account that may make one request a second. After 300 at once, the next has to wait.
func TestRequestsCountAgainstTheRightAccount(t *testing.T) {
	t.Parallel()
	worldOf(t) // the subtests share it
	for way, change := range map[string]func(*Config){
		"inside": func(*Config) {}, "socket": func(c *Config) { c.Sidecar = overSocket(t) },
	} {
		t.Run(way, func(t *testing.T) {
			root, member, id := tenant(t, "limited-"+way)
			_, neighbour, _ := tenant(t, "neighbour-"+way)
			forger, nobody := member, sigv4.Credentials{}
			forger.Secret = "guessed"
			bucket := "limited-" + way
			s := &shelf{buckets: map[string]bool{}}
			front := front(t, &server{answer: s.answer}, withStore(t), change)
			ask := func(step string, who sigv4.Credentials, method, path, body string, status int, want string) {
				t.Helper()
				if got, text := send(t, request(t, who, method, front, path, sigv4.HexBody([]byte(body)), strings.NewReader(body))); got != status || !strings.Contains(text, want) {
					t.Errorf("%s: %d %.300s, want %d %s", step, got, text, status, want)
				}
			}
			ask("a new bucket", member, "PUT", "/"+bucket, "", 200, "")
			for name, limits := range map[string]portable.Limits{"limited-" + way: {Requests: 1}, "neighbour-" + way: {Requests: 1000}} {
				if _, err := client.Change(t.Context(), operator(t), v1.UpdateAccount, v1.AccountChange{Limits: &limits}, v1.AccountName.Is(name)); err != nil {
					t.Fatal(err)
				}
			}
			settle(t)

			many := "/" + bucket + "?delete"
			ask("a list of somebody who did not sign", nobody, "POST", many, manyObjects, 200, "AccessDenied")
			ask("a list that was signed with a guessed secret", forger, "POST", many, manyObjects, 403, "SignatureDoesNotMatch")
			ask("a list of another account", neighbour, "POST", many, manyObjects, 200, "AccessDenied")
			ask("the account's own user after them", member, "HEAD", "/"+bucket, "", 200, "")

			public := fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::%s/k"}]}`, bucket)
			if _, err := as(t, root).PutBucketPolicy(t.Context(), bucket, public); err != nil {
				t.Fatal(err)
			}
			settle(t)
			ask("a list that everybody may delete", nobody, "POST", many, manyObjects, 200, "")
			if !waits(t, "", bucket) || waits(t, member.AccessKeyID, "") {
				t.Error("a list that everybody may delete costs the bucket's owner nothing, or the owner's users something")
			}
			queueUp(t, "", bucket)
			ask("the next beyond those that wait", nobody, "POST", many, manyObjects, 503, "SlowDown")
			behind := strings.Replace(manyObjects, "<Key>k", "<Key>closed", 1)
			ask("one that begins with an object that is closed", nobody, "POST", many, behind, 503, "SlowDown")
			if limits, err := client.Get(t.Context(), as(t, root), v1.GetOwnAccount); err != nil || limits.Limits == nil || limits.Limits.Requests != 1 {
				t.Errorf("the account is told %+v, %v", limits.Limits, err)
			}

			before := worldOf(t).refusals()
			ask("a long list of the account's own user", member, "POST", many, manyObjects, 200, "")
			if !waits(t, member.AccessKeyID, "") {
				t.Error("a long list of the account's own user costs it nothing")
			}
			queueUp(t, member.AccessKeyID, "")
			ask("the next request beyond those that wait", member, "GET", "/"+bucket+"/k", "", 503, "the limit of your account is 1 requests per second")
			ask("the same of another account", neighbour, "GET", "/"+bucket+"/k", "", 403, "AccessDenied")
			if n := worldOf(t).refusals() - before; n != 1 {
				t.Errorf("%d refused requests are remembered, want the other account's", n)
			}
			none := portable.Limits{}
			if _, err := client.Change(t.Context(), operator(t), v1.UpdateAccount, v1.AccountChange{Limits: &none}, v1.AccountName.Is(string(id))); err != nil {
				t.Fatal(err)
			}
			settle(t)
			ask("without a limit", member, "HEAD", "/"+bucket, "", 200, "")
		})
	}
}

// TestBytesAreLimited: what was read from a bucket is a debt of its reader and of the bucket, and uploads have
// a limit of their own.
func TestBytesAreLimited(t *testing.T) {
	t.Parallel()
	reader, writer := user(t, "avid-reader", everything), user(t, "avid-writer", everything)
	behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			_, _ = io.WriteString(w, strings.Repeat("x", 1000))
		}
	}}
	var gateway *Gateway
	front := front(t, behind, func(c *Config) { c.Sidecar = overSocket(t) }, func(c *Config) {
		g, err := New(*c)
		if err != nil {
			t.Fatal(err)
		}
		gateway = g
		c.Observe = func(r *Record) { g.traffic.add(r) }
	})
	if _, err := client.Change(t.Context(), operator(t), v1.LimitUser, portable.Limits{Download: 1}, v1.UserName.Is("avid-reader")); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Change(t.Context(), operator(t), v1.LimitBucket, portable.Limits{Upload: 1}, v1.BucketName.Is("narrow")); err != nil {
		t.Fatal(err)
	}
	settle(t)
	ask := func(step string, who sigv4.Credentials, method, path, body string, status int) {
		t.Helper()
		if got, text := send(t, request(t, who, method, front, path, sigv4.HexBody([]byte(body)), strings.NewReader(body))); got != status {
			t.Errorf("%s: %d %.300s, want %d", step, got, text, status)
		}
	}
	ask("a download", reader, "GET", "/wide/k", "", 200)
	gateway.report()
	if !waits(t, reader.AccessKeyID, "") {
		t.Error("a download costs nothing")
	}
	ask("an upload of the same user", reader, "PUT", "/wide/k", "body", 200)
	ask("a download of somebody else", writer, "GET", "/wide/k", "", 200)

	ask("an upload", writer, "PUT", "/narrow/k", strings.Repeat("x", 1000), 200)
	if !waits(t, "", "narrow") {
		t.Error("an upload costs nothing")
	}
	ask("a download from there", writer, "GET", "/narrow/k", "", 200)
}

// TestTrafficIsBounded: alike requests make one row, and a flood of different ones is reported before the second is over.
func TestTrafficIsBounded(t *testing.T) {
	t.Parallel()
	var all traffic
	var rows []protocol.Traffic
	all.add(&Record{Status: 403}) // of nobody
	for n := range maxTraffic + 10 {
		for range 2 {
			if full := all.add(&Record{AccessKey: iam.AccessKeyID(fmt.Sprint(n)), Action: "s3:GetObject", Bucket: "b", Status: 200 + n%2*300, Sent: 5, Received: 3}); full != (n == maxTraffic-1) {
				t.Fatalf("with %d rows, it is time to report: %v", n+1, full)
			}
		}
		if n == maxTraffic-1 {
			rows = all.take()
		}
	}
	if rest := all.take(); len(rows) != maxTraffic || len(rest) != 10 || len(all.take()) != 0 {
		t.Fatalf("%d rows, then %d", len(rows), len(rest))
	}
	want := protocol.Traffic{AccessKey: "1", Action: "s3:GetObject", Bucket: "b", Requests: 2, Failed: 2, Received: 6, Sent: 10}
	for _, row := range rows {
		if row.AccessKey == "1" && row != want {
			t.Errorf("%+v, want %+v", row, want)
		}
	}
}
