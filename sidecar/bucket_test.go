package sidecar

import (
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/protocol"
)

// copying makes the request that copies source to target, signed with all its fields.
func (w *world) copying(c sigv4.Credentials, target, source string) *Request {
	return w.signed(c, "PUT", target, "x-amz-copy-source", source, "x-amz-tagging-directive", "REPLACE")
}

func decide(t *testing.T, a *Authorizer, q *Request) (d Decision) {
	t.Helper()
	a.Authorize(t.Context(), q, &d)
	return d
}

const (
	everybody = `"Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::vault/*"`
	openVault = `{"Effect":"Allow",` + everybody + `}`
	shutVault = `{"Sid":"Shut","Effect":"Deny",` + everybody + `}`
)

func TestEachBucketsPolicyDecidesAboutItsOwnObjects(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	writer := w.user("writer", document(writeAll))
	w.key(writer.Ref(), "AKIAWRITER")
	both := w.user("both", document(writeAll, readAll))
	w.key(both.Ref(), "AKIABOTH")
	w.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "vault", Account: iam.FirstAccount, Policy: document(shutVault)}})
	w.caughtUp(w.auth)
	vault := func(account, policy string) []protocol.Bucket {
		return []protocol.Bucket{{Name: "vault", Account: account, Policy: policy}}
	}
	const need = iam.Code("NEED bucket:vault")
	for _, row := range []struct {
		name, key, account, policy string
		buckets                    []protocol.Bucket
		want                       iam.Code
	}{
		{"where the S3 server never says anything, the store's policy counts", "AKIABOTH", "", "", nil, iam.AccessDenied},
		{"the destination's policy does not open the source", "AKIAWRITER", "", document(openVault), vault("", ""), iam.AccessDenied},
		{"the source's own does", "AKIAWRITER", "", document(openVault), vault("", document(openVault)), ""},
		{"the source's policy denies", "AKIABOTH", "", document(openVault), vault("", document(shutVault)), iam.AccessDenied},
		{"a source without policy leaves it to the caller's own", "AKIABOTH", "", "", vault("", ""), ""},
		{"a source of another account has to allow", "AKIABOTH", "000000000000", "", vault("111111111111", ""), iam.AccessDenied},
		{"a policy for the destination alone leaves it open", "AKIABOTH", "", document(openVault), nil, need},
		{"and so does an owner", "AKIABOTH", "000000000000", "", nil, need},
		{"and so does another bucket's policy", "AKIABOTH", "", "", []protocol.Bucket{{Name: "inbox"}}, need},
		{"and so does a policy of an earlier question", "AKIABOTH", "", "", nil, need},
	} {
		for _, target := range []string{"/inbox/b", "/inbox/b?partNumber=1&uploadId=x"} {
			q := w.copying(cred(row.key), target, "/vault/a")
			q.BucketAccount, q.BucketPolicy, q.Buckets = iam.AccountID(row.account), row.policy, row.buckets
			d := decide(t, w.auth, q)
			got := d.Code()
			if d.Effect == authz.Need {
				got = iam.Code("NEED " + strings.Join(d.Missing, ","))
			}
			if got != row.want || d.Allowed() != (row.want == "") {
				t.Errorf("%s, %s: got %q, want %q", row.name, target, got, row.want)
			}
		}
	}
}

func TestADenialDecidesWhateverElseIsOpen(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	reader := w.user("reader", document(readAll, noSecret))
	w.key(reader.Ref(), "AKIAREADER")
	w.caughtUp(w.auth)
	q := w.copying(cred("AKIAREADER"), "/inbox/b", "vault/a")
	q.BucketPolicy = document(openVault)
	d := decide(t, w.auth, q)
	if w.want(d, iam.AccessDenied); d.Action != "s3:PutObject" || len(d.Missing) != 0 {
		t.Errorf("decided by %s, missing %q", d.Action, d.Missing)
	}
}

func TestACopySourceWithAPlusSign(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", document(readAll, writeAll, `{"Effect":"Deny","Action":"s3:GetObject","Resource":"arn:aws:s3:::b/annual plan.pdf"}`))
	w.key(alice.Ref(), "AKIAALICE")
	w.caughtUp(w.auth)
	for _, row := range []struct {
		source    string
		rewritten bool
		want      iam.Code
		sentOn    string
	}{
		{"/b/annual+plan.pdf", false, iam.AccessDenied, "b/annual%2Bplan.pdf"},
		{"/b/annual%2Bplan.pdf", false, "", "b/annual%2Bplan.pdf"},
		{"/b/other+plan.pdf", false, "", "b/other%2Bplan.pdf"},
		{"/b/annual+plan.pdf", true, iam.AccessDenied, "b/annual%20plan.pdf"},
		{"/b/annual%2Bplan.pdf", true, "", "b/annual%2Bplan.pdf"},
	} {
		q := w.copying(cred("AKIAALICE"), "/inbox/b", row.source)
		q.SourceRewritten = row.rewritten
		d := decide(t, w.auth, q)
		if w.want(d, row.want); d.CopySource != row.sentOn {
			t.Errorf("%s is sent on as %q, want %q", row.source, d.CopySource, row.sentOn)
		}
	}
}

// TestContextsOfSeveralBuckets is the same for servers that name the contexts themselves.
func TestContextsOfSeveralBuckets(t *testing.T) {
	t.Parallel()
	s := serve(t)
	s.key(s.user("both", document(writeAll, readAll)).Ref(), "AKIABOTH")
	s.caughtUp(s.auth)
	q := s.attested(cred("AKIABOTH"))
	q.Contexts = []protocol.Context{{Action: "s3:PutObject", Resource: "arn:aws:s3:::inbox/b"}, {Action: "s3:GetObject", Resource: "arn:aws:s3:::vault/a"}}
	for _, row := range []struct {
		name, policy string
		buckets      []protocol.Bucket
		want         []protocol.Decision
	}{
		{"no policies", "", nil, []protocol.Decision{protocol.Allow, protocol.Allow}},
		{"the first one's alone", document(openVault), nil, []protocol.Decision{protocol.Allow, protocol.Need}},
		{"both", document(openVault), []protocol.Bucket{{Name: "vault", Policy: document(shutVault)}}, []protocol.Decision{protocol.Allow, protocol.Deny}},
	} {
		q.BucketPolicy, q.Buckets = row.policy, row.buckets
		answers, err := s.client.Verify(t.Context(), &q)
		if err != nil || !slices.EqualFunc(answers, row.want, func(a protocol.Answer, d protocol.Decision) bool { return a.Decision == d }) {
			t.Errorf("%s: %+v, %v; want %v", row.name, answers, err, row.want)
		}
	}
}

func TestTheRightRegionIsToldOverTheSocket(t *testing.T) {
	t.Parallel()
	s := serve(t)
	a := s.sidecar(func(c *Config) { c.AnyRegion = false })
	q := s.question(cred("AKIAALICE"), "GET", "/bucket/x")
	for i, h := range q.Headers {
		q.Headers[i].Value = strings.Replace(h.Value, "/us-east-1/", "/moon-1/", 1)
	}
	var d Decision
	a.Authorize(t.Context(), &Request{Method: q.Method, Target: q.Target, Headers: q.Headers}, &d)
	var w frameWork
	w.append(&d)
	items := protocol.ReadItems(string(w.out), 1)
	var answer protocol.Answer
	if _, err := items.NextAnswer(&answer); err != nil || answer.Code != "AuthorizationHeaderMalformed" || answer.Region != "us-east-1" {
		t.Errorf("%+v, %v", answer, err)
	}
}

func TestACopyWhoseTagsAreNotKnownSaysWhatToDo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.key(w.user("both", document(writeAll, readAll)).Ref(), "AKIABOTH")
	w.caughtUp(w.auth)
	d := decide(t, w.auth, w.signed(cred("AKIABOTH"), "PUT", "/inbox/b", "x-amz-copy-source", "vault/a"))
	if d.Effect != authz.Need || !strings.Contains(d.Message(), `Allow s3:GetObjectTagging on "arn:aws:s3:::vault/a" and s3:PutObjectTagging on the copy, or copy with x-amz-tagging-directive: REPLACE`) {
		t.Errorf("%v: %s", d.Effect, d.Message())
	}
}

// TestAClientThatKeepsPoliciesHasToDescribeTheSource has a client of before the buckets of a
// question: it describes the bucket of the target alone, and only if that has a policy.
func TestAClientThatKeepsPoliciesHasToDescribeTheSource(t *testing.T) {
	t.Parallel()
	s := serve(t)
	s.key(s.user("both", document(writeAll, readAll)).Ref(), "AKIABOTH")
	s.caughtUp(s.auth)
	check := func(c *client.Client, q *Request, policy string) protocol.Answer {
		t.Helper()
		answer, err := c.Check(t.Context(), &protocol.Check{Method: q.Method, Target: q.Target, Headers: q.Headers, BucketPolicy: policy})
		if err != nil {
			t.Fatal(err)
		}
		return answer
	}
	copied, read := s.copying(cred("AKIABOTH"), "/inbox/b", "/vault/a"), s.signed(cred("AKIABOTH"), "GET", "/shared/a")
	if a := check(s.client, copied, ""); a.Decision != protocol.Allow {
		t.Errorf("a server that keeps no policies: %+v", a)
	}
	if a := check(s.client, read, document(openVault)); a.Decision != protocol.Allow {
		t.Errorf("another bucket: %+v", a)
	}
	for name, c := range map[string]*client.Client{"the same connection": s.client, "another one": s.connect(t, client.Config{})} {
		if a := check(c, copied, ""); a.Decision != protocol.Need || a.Needs != "bucket:vault" {
			t.Errorf("%s of a server that keeps policies: %+v", name, a)
		}
	}
}

// TestACopyIsTheFirstQuestionAfterARestart has the same client, and one that keeps no policies.
func TestACopyIsTheFirstQuestionAfterARestart(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.key(w.user("both", document(writeAll, readAll)).Ref(), "AKIABOTH")
	w.caughtUp(w.auth)
	state := t.TempDir()
	// ask starts a sidecar and has a server ask it about a read, and then about a copy.
	ask := func(uid int, policy string) authz.Effect {
		t.Helper()
		a := w.sidecar(func(c *Config) { c.State = state })
		client := (&work{a: a}).NewWork(Peer{UID: uid}).(*frameWork).client
		if policy != "" {
			q := w.signed(cred("AKIABOTH"), "GET", "/shared/a")
			q.BucketPolicy, q.client = policy, client
			w.want(decide(t, a, q), "")
		}
		q := w.copying(cred("AKIABOTH"), "/inbox/b", "/vault/a")
		q.client = client
		return decide(t, a, q).Effect
	}
	const keeps, keepsNone = 1001, 1002
	for _, row := range []struct {
		name   string
		uid    int
		policy string
		want   authz.Effect
	}{
		{"a server that has described a bucket", keeps, document(openVault), authz.Need},
		{"the same one after a restart", keeps, "", authz.Need},
		{"a server that has described none", keepsNone, "", authz.Allow},
		{"the same one after a restart", keepsNone, "", authz.Allow},
	} {
		if got := ask(row.uid, row.policy); got != row.want {
			t.Errorf("%s: %v, want %v", row.name, got, row.want)
		}
	}
}

// TestTheStoresRecordSaysWhoseABucketIs has two accounts behind an S3 server that knows neither.
func TestTheStoresRecordSaysWhoseABucketIs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const all = `{"Effect":"Allow","Action":"s3:*","Resource":"*"}`
	w.key(w.user("alice", document(all)).Ref(), "AKIAALICE")
	bob := &iam.User{Account: "111111111111", Name: "bob", Path: "/", ID: "AIDABOB", Status: iam.Active, Inline: []iam.InlinePolicy{{Name: "p", Document: document(all)}}}
	w.store.Write(iam.Change{User: bob})
	w.key(bob.Ref(), "AKIABOB")
	w.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "bobs", Account: bob.Account}})
	w.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "vault", Account: bob.Account, Policy: document(openVault)}})
	w.caughtUp(w.auth)
	for _, row := range []struct {
		method, target string
		alice, bob     iam.Code
	}{
		{"GET", "/old/a", "", iam.AccessDenied},
		{"GET", "/bobs/a", iam.AccessDenied, ""},
		{"GET", "/vault/a", "", ""},
		{"PUT", "/vault/a", iam.AccessDenied, ""},
		{"GET", "/", "", ""},
		{"PUT", "/fresh", "", ""},
		{"PUT", "/bobs", "", ""}, // the store says that the name is taken
	} {
		for key, want := range map[string]iam.Code{"AKIAALICE": row.alice, "AKIABOB": row.bob} {
			if d := decide(t, w.auth, w.signed(cred(key), row.method, row.target)); d.Code() != want {
				t.Errorf("%s %s by %s: %q, want %q", row.method, row.target, key, d.Code(), want)
			}
		}
	}
	for name, want := range map[string]iam.AccountID{"old": iam.FirstAccount, "bobs": bob.Account} {
		if got, err := w.auth.BucketAccount(name); got != want || err != nil {
			t.Errorf("the account of %s is %s, %v; want %s", name, got, err, want)
		}
	}
}

// TestACopyNeedsNoMoreForTagsThatItsSourceDoesNotHave has the server state the tags of the source, or
// of the object that is overwritten, which say nothing about the copy.
func TestACopyNeedsNoMoreForTagsThatItsSourceDoesNotHave(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	versions := `{"Effect":"Allow","Action":["s3:GetObject","s3:GetObjectVersion"],"Resource":"*"}`
	tagging := `{"Effect":"Allow","Action":["s3:GetObjectTagging","s3:PutObjectTagging"],"Resource":"*"}`
	w.key(w.user("plain", document(writeAll, versions)).Ref(), "AKIAPLAIN")
	w.key(w.user("tagger", document(writeAll, versions, tagging)).Ref(), "AKIATAGGER")
	w.key(w.user("careful", document(writeAll, `{"Effect":"Allow","Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/class":"open"}}}`, tagging)).Ref(), "AKIACAREFUL")
	w.caughtUp(w.auth)
	all := func(of string) protocol.Pair { return protocol.Pair{Name: storedTags + "*", Value: of} }
	class := func(value string) protocol.Pair { return protocol.Pair{Name: storedTags + "class", Value: value} }
	const need = iam.Code("NEED s3:ExistingObjectTag/*")
	for _, row := range []struct {
		name, key, source string
		facts             []protocol.Pair
		want              iam.Code
	}{
		{"no tags", "AKIAPLAIN", "vault/a b", []protocol.Pair{all("vault/a%20b")}, ""},
		{"a version without tags", "AKIAPLAIN", "vault/a?versionId=v1", []protocol.Pair{all("vault/a?versionId=v1")}, ""},
		{"tags that may not be copied", "AKIAPLAIN", "vault/a", []protocol.Pair{all("vault/a"), class("open")}, iam.AccessDenied},
		{"tags that may", "AKIATAGGER", "vault/a", []protocol.Pair{all("vault/a"), class("open")}, ""},
		{"tags that open the source", "AKIACAREFUL", "vault/a", []protocol.Pair{all("vault/a"), class("open")}, ""},
		{"tags that do not", "AKIACAREFUL", "vault/a", []protocol.Pair{all("vault/a"), class("secret")}, iam.AccessDenied},
		{"nothing is known", "AKIAPLAIN", "vault/a", nil, need},
		{"another object has none", "AKIAPLAIN", "vault/a", []protocol.Pair{all("inbox/b")}, need},
		{"another version has none", "AKIAPLAIN", "vault/a?versionId=v1", []protocol.Pair{all("vault/a")}, need},
		{"nobody says whose tags there are none", "AKIAPLAIN", "vault/a", []protocol.Pair{all("")}, need},
	} {
		q := w.signed(cred(row.key), "PUT", "/inbox/b", "x-amz-copy-source", row.source)
		q.SourceRewritten, q.Facts = true, row.facts
		d := decide(t, w.auth, q)
		got := d.Code()
		if d.Effect == authz.Need {
			got = iam.Code("NEED " + strings.Join(d.Missing, " "))
		}
		if got != row.want {
			t.Errorf("%s: %s, want %q: %s", row.name, got, row.want, d.Message())
		}
	}
}
