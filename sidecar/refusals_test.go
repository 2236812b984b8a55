package sidecar

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

func TestRefusedRequestsAreRemembered(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", document(readAll, noSecret))
	w.key(alice.Ref(), "AKIAALICE")
	w.caughtUp(w.auth)
	wrong := cred("AKIAALICE")
	wrong.Secret = "something else"

	w.want(w.ask(w.auth, cred("AKIAALICE"), "GET", "/bucket/report"), "")
	if all := w.auth.Refusals(10); len(all) != 0 {
		t.Fatalf("an allowed request is listed: %+v", all)
	}
	var d Decision
	w.auth.Authorize(t.Context(), w.signed(cred("AKIAALICE"), "PUT", "/bucket/a%20b", "X-Request-Id", "r-1"), &d)
	w.ask(w.auth, cred("AKIAALICE"), "GET", "/bucket/secret/x")
	w.ask(w.auth, wrong, "GET", "/bucket/report?versionId=1234")
	w.ask(w.auth, cred("AKIANOBODY"), "GET", "/bucket/report")
	w.ask(w.auth, sigv4.Credentials{}, "GET", "/bucket/report")

	now, arn := iam.At(noon), alice.ARN()
	want := []iam.RefusedRequest{
		{Number: 5, Time: now, Action: "s3:GetObject", Resource: "arn:aws:s3:::bucket/report", Reason: "no resource policy allows", Code: iam.AccessDenied},
		{Number: 4, Time: now, AccessKey: "AKI...", Resource: "GET /bucket/report", Bucket: "bucket", Code: sigv4.InvalidAccessKeyID},
		{Number: 3, Time: now, Account: iam.FirstAccount, Principal: arn, AccessKey: "AKIAALICE", Resource: "GET /bucket/report", Bucket: "bucket", Code: iam.SignatureDoesNotMatch},
		{Number: 2, Time: now, Account: iam.FirstAccount, Principal: arn, AccessKey: "AKIAALICE", Action: "s3:GetObject", Resource: "arn:aws:s3:::bucket/secret/x",
			Code: iam.AccessDenied, Reason: "explicit deny", Policy: "p1", Statement: "NoSecret"},
		{Number: 1, Time: now, Account: iam.FirstAccount, Principal: arn, AccessKey: "AKIAALICE", Action: "s3:PutObject", Resource: "arn:aws:s3:::bucket/a b",
			RequestID: "r-1", Code: iam.AccessDenied, Reason: "no identity policy allows", NoAllow: true},
	}
	got := w.auth.Refusals(10)
	if len(got) != len(want) {
		t.Fatalf("%d refusals, want %d: %+v", len(got), len(want), got)
	}
	for i := range want {
		want[i].Client = "192.0.2.1"
		if want[i].Action != "" {
			want[i].Conditions = "s3:prefix\naws:SecureTransport\tfalse\n"
			want[i].IsCounted = true
		}
		if want[i].Reason == "" { // the client's message
			want[i].Reason = got[i].Reason
		}
		if got[i] != want[i] || got[i].Reason == "" {
			t.Errorf("got  %+v\nwant %+v", got[i], want[i])
		}
	}
}

// TestARefusalNamesThePolicyThatRefuses: what a service account's own policy does not allow, no policy of its user lets pass.
func TestARefusalNamesThePolicyThatRefuses(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", document(`{"Effect":"Allow","Action":["s3:GetObject","s3:PutObject"],"Resource":"*"}`))
	program := &iam.ServiceAccount{Account: iam.FirstAccount, Parent: alice.Name, Key: "AKIAPROGRAM", Status: iam.Active,
		Policy: document(`{"Effect":"Allow","Action":["s3:GetObject","s3:DeleteObject"],"Resource":"*"}`)}
	w.store.Write(iam.Change{ServiceAccount: program})
	w.key(program.Ref(), "AKIAPROGRAM")
	w.caughtUp(w.auth)
	w.want(w.ask(w.auth, cred("AKIAPROGRAM"), "GET", "/bucket/a"), "")
	for method, want := range map[string]struct {
		reason, message string
		helps           bool // a policy that allows it to the user
	}{
		"PUT":    {"no policy of the service account allows", "because no policy of the service account allows the s3:PutObject action", false},
		"DELETE": {"no identity policy of the user allows", "because no identity-based policy allows the s3:DeleteObject action", true},
	} {
		d := w.ask(w.auth, cred("AKIAPROGRAM"), method, "/bucket/a")
		r := w.auth.Refusals(1)[0]
		if r.Reason != want.reason || r.NoAllow != want.helps || r.ByOwnPolicy == want.helps || !strings.HasSuffix(d.Message(), want.message) {
			t.Errorf("%s: %q, a policy for the user helps: %v; the client is told %q", method, r.Reason, r.NoAllow, d.Message())
		}
	}
}

func TestTheNewestRefusalsAreKept(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const asked = firstShare / maxDenialText
	for i := range asked {
		w.ask(w.auth, sigv4.Credentials{}, "GET", fmt.Sprintf("/bucket/%d%s", i, strings.Repeat("x", 2*maxDenialText)))
	}
	all, size := w.auth.Refusals(asked), 0
	for i, r := range all {
		size += sizeOf(&r)
		if r.Number != uint64(asked-i) || !strings.HasPrefix(r.Resource, fmt.Sprintf("GET /bucket/%dx", asked-i-1)) || len(r.Resource) > maxDenialText {
			t.Fatalf("at %d: refusal %d of %d bytes, %.30s", i, r.Number, len(r.Resource), r.Resource)
		}
	}
	if size > firstShare || size < firstShare*9/10 {
		t.Errorf("%d refusals are remembered, in %d bytes", len(all), size)
	}
	if few := w.auth.Refusals(3); !slices.Equal(few, all[:3]) {
		t.Errorf("the newest three are %+v", few)
	}
}

// TestAccountSeesOnlyItsOwnDeniedRequests: whoever is refused often neither pushes out what others look for nor lets them
// see how often, and 5,000 accounts do not fill the memory.
func TestAccountSeesOnlyItsOwnDeniedRequests(t *testing.T) {
	t.Parallel()
	const quiet, busy = iam.AccountID("111111111111"), iam.AccountID("222222222222")
	read := func(flood int) string {
		w := newWorld(t)
		refuse := func(account iam.AccountID, bucket string, owner iam.AccountID, times int) {
			for range times {
				d := Decision{Effect: authz.Deny, Action: "s3:GetObject", Resource: "arn:aws:s3:::" + bucket + "/a", Account: account}
				(&inquiry{authorizer: w.auth, decision: &d, owner: owner}).recordDenial()
			}
		}
		refuse(quiet, "calm", quiet, 3)
		refuse(quiet, "loud", busy, 2) // both accounts read these
		refuse("", "calm", quiet, 1)
		refuse(busy, "loud", busy, flood)
		refuse("", "loud", busy, flood)
		refuse(iam.FirstAccount, "first", iam.FirstAccount, flood)
		if all, _ := w.auth.RefusalsOf(busy, 1<<20); flood > 0 && (len(all) < 20 || len(all) > 2*eachShare/denialRowSize) {
			t.Errorf("%d refusals are remembered of the busy account", len(all))
		}
		refuse(busy, "calm", quiet, 1)
		var rows strings.Builder
		all, _ := w.auth.RefusalsOf(quiet, 1<<20)
		for _, r := range all {
			fmt.Fprintln(&rows, r.Account, r.Resource)
		}
		return rows.String()
	}
	alone, beside := read(0), read(3000)
	if strings.Count(alone, "\n") != 7 || alone != beside {
		t.Errorf("the quiet account reads\n%s\nand beside busy ones\n%s", alone, beside)
	}
}

// TestOthersDoNotPushOutWhatAnAccountWasRefused with requests for its buckets.
func TestOthersDoNotPushOutWhatAnAccountWasRefused(t *testing.T) {
	t.Parallel()
	var l refusals
	l.add(iam.RefusedRequest{Resource: "own"}, share{"111111111111", false})
	for range 1000 {
		l.add(iam.RefusedRequest{}, share{"", true}, share{"111111111111", true})
	}
	all := l.newest(1<<20, share{"111111111111", false}, share{"111111111111", true})
	if len(all) != 1+eachShare/denialRowSize || all[len(all)-1].Resource != "own" {
		t.Errorf("%d refusals are left, the oldest of %q", len(all), all[len(all)-1].Resource)
	}
	if every := l.newest(1 << 20); len(every) != 1001 {
		t.Errorf("%d refusals in all, want 1001: each once", len(every))
	}
}

// TestHiddenBucketIsNoDeniedRequest: the gateway asks about every bucket of its server when somebody
// lists buckets. The names of those that are not shown are not the client's to learn.
func TestHiddenBucketIsNoDeniedRequest(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", document(readAll))
	w.key(alice.Ref(), "AKIAALICE")
	w.caughtUp(w.auth)
	ask := func(secret string, contexts ...protocol.Context) (answers []authz.Effect) {
		who := cred("AKIAALICE")
		who.Secret = cmp.Or(secret, who.Secret)
		list := w.signed(who, "GET", "/")
		claim, err := w.auth.rules.Parse(&sigv4.Request{Method: list.Method, Target: list.Target, Headers: list.Headers}, iam.At(noon))
		if err != nil {
			t.Fatal(err)
		}
		w.auth.AuthorizeEach(t.Context(), &Attested{Claim: claim.Attest(0), Remote: list.Remote, Contexts: contexts}, new(Decision), func(d *Decision) { answers = append(answers, d.Effect) })
		return answers
	}
	show := protocol.Context{Action: "s3:ListAllMyBuckets", Resource: "arn:aws:s3:::theirs"}
	write := protocol.Context{Action: "s3:PutObject", Resource: "arn:aws:s3:::theirs/*"}
	if got := ask("", show, write); !slices.Contains(got, authz.Deny) || len(w.auth.Refusals(10)) != 0 {
		t.Errorf("answers %v, refusals %+v", got, w.auth.Refusals(10))
	}
	ask("", write)
	if len(w.auth.Refusals(10)) != 1 {
		t.Errorf("a request for the bucket itself: %+v", w.auth.Refusals(10))
	}
	ask("something else", show, write)
	if len(w.auth.Refusals(10)) != 2 {
		t.Errorf("a list with a wrong signature: %+v", w.auth.Refusals(10))
	}
}

// TestAnAccountIsToldSinceWhenNoneOfItsRefusalsIsMissing: since the start, since its newest row was dropped, or since the
// end of a list that is cut. What others are refused, also in its buckets, does not change that.
func TestAnAccountIsToldSinceWhenNoneOfItsRefusalsIsMissing(t *testing.T) {
	t.Parallel()
	const account = iam.AccountID("111111111111")
	w := newWorld(t)
	at := w.auth.refusals.began
	if at != iam.At(noon) {
		t.Errorf("it began at %v", at)
	}
	refuse := func(times int, to ...share) {
		for range times {
			at++
			w.auth.refusals.add(iam.RefusedRequest{Time: at}, to...)
		}
	}
	told := func(most int) iam.Time {
		_, since := w.auth.RefusalsOf(account, most)
		return since
	}
	refuse(2, share{account, false})
	refuse(1000, share{"222222222222", false}, share{account, true})
	refuse(5000, share{"", false}, share{"", true})
	if since := told(1 << 20); since != iam.At(noon) {
		t.Errorf("beside others that were refused often, since %v after the start", since-iam.At(noon))
	}
	refuse(eachShare/denialRowSize-1, share{account, false})
	if since := told(1 << 20); since != iam.At(noon)+1 {
		t.Errorf("after the first row was dropped, since %v after the start", since-iam.At(noon))
	}
	if since := told(3); since != at-3 {
		t.Errorf("of the newest three, since %v before the last", at-since)
	}
}

// TestRefusedRequestsOutlastARestart, and a sidecar that ended without warning says that some may be missing.
func TestRefusedRequestsOutlastARestart(t *testing.T) {
	t.Parallel()
	k := newKept(t)
	where := func(c *Config) { c.Refused = &KeepConfig{Path: k.path + "-refused", Key: fixedKey("key")} }
	a, stop := k.start(where)
	k.caughtUp(a)
	began := iam.At(k.world.now())
	k.pass(time.Minute)
	k.ask(a, cred("AKIAALICE"), "PUT", "/bucket/x")
	before := a.Refusals(10)
	stop()
	k.pass(time.Minute)
	a, stop = k.start(where)
	file, err := os.ReadFile(k.path + "-refused") // as it is when the sidecar begins to answer
	if err != nil || bytes.Contains(file, []byte("bucket")) {
		t.Fatalf("the file is readable, or not there: %v", err)
	}
	k.caughtUp(a)
	after, since := a.RefusalsOf("", 10)
	if len(before) != 1 || !slices.Equal(before, after) || since != began {
		t.Errorf("after a restart: %+v since %v, want %+v since %v", after, since, before, began)
	}
	k.ask(a, cred("AKIAALICE"), "PUT", "/bucket/y")
	if all := a.Refusals(10); len(all) != 2 || all[0].Number != 2 {
		t.Errorf("the next one is not the second: %+v", all)
	}
	stop()
	if err := os.WriteFile(k.path+"-refused", file, 0o600); err != nil {
		t.Fatal(err)
	}
	k.pass(time.Minute)
	a, _ = k.start(where)
	if all, since := a.RefusalsOf("", 10); len(all) != 1 || since != iam.At(k.world.now()) {
		t.Errorf("after a crash: %d since %v, want 1 since the start at %v", len(all), since, iam.At(k.world.now()))
	}
}

func TestARejectedRequestRecordsTheBucketInItsHost(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.sidecar(func(c *Config) { c.Endpoints = []string{"s3.example.org"} })
	headers := []protocol.Pair{{Name: "Host", Value: "photos.s3.example.org"}, {Name: "Authorization", Value: "AWS4-HMAC-SHA256 wrong"}}
	a.Authorize(t.Context(), &Request{Method: "GET", Target: "/2026/a", Headers: headers}, new(Decision))
	if all := a.Refusals(10); len(all) != 1 || all[0].Bucket != "photos" {
		t.Errorf("the records are %+v", all)
	}
}
