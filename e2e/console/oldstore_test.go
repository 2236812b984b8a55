package console

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/embed"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/frontend"
	"github.com/doorward/doorward/store/storetest"
)

const day = 24 * time.Hour

// clockedStore is a store and a sidecar whose clock the test sets.
type clockedStore struct {
	store
	offset     *atomic.Int64
	node       *cluster.Node
	authorizer *sidecar.Authorizer
}

func startClocked(t *testing.T, offset time.Duration) clockedStore {
	t.Parallel()
	s := clockedStore{offset: new(atomic.Int64)}
	s.offset.Store(int64(offset))
	running := storetest.New(t, storetest.Config{Node: func(c *cluster.Config) {
		storetest.WithPeerPort(c)
		c.Now = s.now
	}})
	config := sidecar.DefaultConfig()
	config.Now = s.now
	host, err := embed.Open(t.Context(), embed.Config{Nodes: []string{running.Node}, State: t.TempDir(), Plain: true, Authorizer: &config, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	following := service.Start("sidecar", host.Run)
	t.Cleanup(func() { _ = following.Stop() })
	s.node, s.authorizer = running.Cluster, host.Authorizer()
	proxied := httptest.NewServer(frontend.New(frontend.Config{Proxy: &frontend.Nginx}, s.authorizer))
	t.Cleanup(proxied.Close)
	s.store = store{Endpoint: running.URL, HTTP: proxied.URL, AccessKeyID: string(running.Root.AccessKeyID), SecretAccessKey: running.Root.Secret}
	return s
}

func (s clockedStore) now() time.Time { return time.Now().Add(time.Duration(s.offset.Load())) }

// post calls the API as the root user, at the store's time.
func (s clockedStore) post(t *testing.T, path, body string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.Endpoint+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	key := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(s.AccessKeyID), Secret: s.SecretAccessKey}
	if err := sigv4.Sign(r, key, "us-east-1", "iam", fmt.Sprintf("%x", sha256.Sum256([]byte(body))), iam.At(s.now())); err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	if response.StatusCode >= 300 {
		t.Fatalf("POST %s: %s", path, response.Status)
	}
}

// wantRead waits until the sidecar responds to a download with a status.
func (s clockedStore) wantRead(t *testing.T, want int, user, path string) {
	t.Helper()
	wait.Until(t, user+" gets "+http.StatusText(want)+" for "+path, func() bool {
		return s.askAt(t, s.now(), http.MethodGet, user, password, path) == want
	})
}

// recordReads sets the clock, and records reads of the bucket archive at that time.
func (s clockedStore) recordReads(at time.Time, user string, requests uint64) {
	s.offset.Store(int64(time.Until(at)))
	s.node.RecordUsage([]iam.Usage{{
		Hour: iam.At(at).Hour(), Account: iam.FirstAccount, Bucket: "archive", Principal: iam.ARN("arn:aws:iam::000000000000:user/" + user),
		Kind: "read", Requests: requests, Successes: requests,
	}})
}

// startOldStore returns a store of 100 days, with usage around a midnight. The user idle has used a key only on the first day, and
// busy also today.
func startOldStore(t *testing.T, midnight time.Time) clockedStore {
	s := startClocked(t, -100*day)
	for _, name := range []string{"idle", "busy"} {
		s.post(t, "/v1/users", `{"name":"`+name+`","secret_key":"`+password+`","grants":[{"bucket":"photos","access":["read"]}]}`)
		s.wantRead(t, http.StatusOK, name, "/photos/a")
	}
	first := iam.At(s.now())
	s.recordReads(midnight.Add(-time.Minute), "idle", 700)
	s.recordReads(midnight.Add(time.Minute), "idle", 50)
	s.recordReads(midnight.Add(day+time.Minute), "busy", 9)
	s.offset.Store(0)
	s.wantRead(t, http.StatusOK, "busy", "/photos/a")
	s.node.RecordUses([]iam.Use{{Key: "idle", Time: first}, {Key: "busy", Time: iam.At(s.now())}}) // a sidecar reports them once an hour
	wait.Until(t, "the uses are recorded", func() bool {
		key, _ := s.node.View().AccessKey("busy")
		return key.LastUsed > first
	})
	return s
}

func TestPagesOfAnOldStore(t *testing.T) {
	tier.Long(t, tier.Console)
	year, month, _ := time.Now().UTC().Date()
	midnight := time.Date(year, month-1, 1, 0, 0, 0, 0, time.UTC) // the beginning of the last month
	s := startOldStore(t, midnight)
	b := open(t, s.Endpoint)
	b.ask("Emulation.setTimezoneOverride", map[string]any{"timezoneId": "America/Los_Angeles"})
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")

	b.part("keys that were unused for 90 days", func(*testing.T) {
		b.visit("#/keys?show=unused")
		b.wantListed([]string{"idle", "100 days ago"}, "busy")
		b.visit("#/unused")
		b.wantListed([]string{"of idle", "s3:GetObject"})
	})
	b.part("usage is split at midnight in UTC", func(*testing.T) {
		b.visit("#/usage/" + midnight.Add(-time.Hour).Format("2006-01"))
		b.see("archive\t" + "First account\t700")
		b.visit("#/usage/" + midnight.Format("2006-01"))
		b.fill("Account", "First account")
		b.see("archive\t" + "First account\t59")
		b.fill("Sums", "users")
		b.see("idle\t" + "First account\t50")
		b.see("busy\t" + "First account\t9")
		b.photographAll("usage-by-user")
	})
	b.part("a maximum key age reports its effect first", func(t *testing.T) {
		b.visit("#/settings")
		save := func() {
			b.run(`click((await field("Maximum access key age")).form.querySelector("button"))`)
		}
		b.fill("Maximum access key age", "0")
		save()
		b.see("Maximum access key age must be greater than 0.")
		b.fill("Maximum access key age", "99999")
		save()
		b.see("Maximum access key age must be between 1 second and 3,650 days.")
		b.fill("Maximum access key age", "90")
		save()
		b.see("stops 2 access keys immediately")
		s.wantRead(t, http.StatusOK, "busy", "/photos/a")
		b.press("Expire the keys")
		b.see("Saved.")
		s.wantRead(t, http.StatusForbidden, "busy", "/photos/a")
	})
}

func TestAccessEndsWhenTheDialogSays(t *testing.T) {
	tier.Long(t, tier.Console)
	s := startClocked(t, 0)
	s.doorward(t, "group", "create", "staff")
	s.doorward(t, "group", "grant", "staff", "--bucket", "docs", "--access", "read")
	s.doorward(t, "user", "create", "ida", "--secret-key-file", s.file(t, password))
	s.wantRead(t, http.StatusForbidden, "ida", "/photos/a")
	b := open(t, s.Endpoint)
	b.signIn(s.AccessKeyID, s.SecretAccessKey)
	b.see("Needs attention")
	add := func(name, duration, sentence string) {
		b.visit("#/users")
		b.press("Add a user")
		b.fill("Name", name)
		b.see(name + " will be added without access to any bucket.")
		b.check(duration)
		b.press("More")
		b.fill("Secret key", password)
		b.check("staff")
		b.check("readonly")
		b.see(name + " will have the permissions of the group staff and the policy readonly" + sentence)
		b.photographAll("add-" + name)
		b.press("Add")
		b.press("I have saved it")
	}
	add("guest", "1 day", " until ")
	add("colleague", "No expiration", ", with no expiration.")

	b.visit("#/refused")
	b.press("Allow this")
	b.check("Until…")
	b.fill("Last day", "")
	b.see("Choose the last day.")
	b.press("Allow")
	b.see("Last day is required.")
	b.check("1 day")
	b.see("ida will be able to download photos/a until ")
	b.press("Policy document")
	b.see("aws:CurrentTime")
	b.press("Allow")
	b.see("Allowed until")

	reads := [][2]string{{"guest", "/docs/a"}, {"guest", "/photos/a"}, {"ida", "/photos/a"}}
	for _, read := range reads {
		s.wantRead(t, http.StatusOK, read[0], read[1])
	}
	s.offset.Store(int64(day + time.Minute))
	s.wantRead(t, http.StatusOK, "colleague", "/photos/a")
	for _, read := range reads {
		s.wantRead(t, http.StatusForbidden, read[0], read[1])
	}
}
