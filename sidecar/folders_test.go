package sidecar

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// askToExpire decides about lifecycle rules that delete the objects of a folder.
func (w *world) askToExpire(c sigv4.Credentials, bucket, prefix string, change ...func(*Request)) (d Decision) {
	q := w.signed(c, "PUT", "/"+bucket+"?lifecycle")
	q.Folders = []protocol.Folder{{Action: "s3:DeleteObject", Bucket: bucket, Prefix: prefix}}
	for _, c := range change {
		c(q)
	}
	w.auth.Authorize(w.t.Context(), q, &d)
	return d
}

func TestADenyOnAFolderCountsInEveryLayer(t *testing.T) {
	t.Parallel()
	const allowAll = `{"Effect":"Allow","Action":"*","Resource":"*"}`
	limited := document(allowAll, noSecret)
	for name, limit := range map[string]func(*world, *iam.User) sigv4.Credentials{
		"a session policy": func(w *world, u *iam.User) sigv4.Credentials {
			return w.session(u, "ASIAALICE", func(s *iam.Session) { s.Policies = []string{limited} })
		},
		"a service account's policy": func(w *world, u *iam.User) sigv4.Credentials {
			program := &iam.ServiceAccount{Account: u.Account, Parent: u.Name, Key: "AKIAPROGRAM", Status: iam.Active, Policy: limited}
			w.store.Write(iam.Change{ServiceAccount: program})
			w.key(program.Ref(), "AKIAPROGRAM")
			return cred("AKIAPROGRAM")
		},
		"a boundary": func(w *world, u *iam.User) sigv4.Credentials {
			boundary := &iam.Policy{Account: u.Account, Name: "staff", Path: "/", Default: 1, Versions: []iam.PolicyVersion{{Number: 1, Document: limited}}}
			w.store.Write(iam.Change{Policy: boundary})
			bounded := *u
			bounded.Boundary = boundary.ARN()
			w.store.Write(iam.Change{User: &bounded})
			return cred("AKIAALICE")
		},
		"a service control policy": func(w *world, u *iam.User) sigv4.Credentials {
			const account = "111111111111"
			w.store.Write(iam.Change{Controls: &iam.Controls{Account: account, ServiceControl: []string{limited}}})
			w.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "bucket", Account: account}})
			member := *u
			member.Account, member.ID = account, "AIDAMEMBER"
			w.store.Write(iam.Change{User: &member})
			w.key(member.Ref(), "AKIAMEMBER")
			return cred("AKIAMEMBER")
		},
		"a bucket policy": func(w *world, u *iam.User) sigv4.Credentials {
			w.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "bucket", Account: u.Account, Policy: document(strings.Replace(noSecret, "{", `{"Principal":"*",`, 1))}})
			return cred("AKIAALICE")
		},
		"an inherited policy": func(w *world, u *iam.User) sigv4.Credentials {
			heir := *u
			heir.DenyUsers = []string{w.user("provisioned", document(noSecret)).Name}
			w.store.Write(iam.Change{User: &heir})
			return cred("AKIAALICE")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			alice := w.user("alice", document(allowAll))
			w.key(alice.Ref(), "AKIAALICE")
			c := limit(w, alice)
			w.caughtUp(w.auth)
			w.want(w.askToExpire(c, "bucket", "tmp/"), "")
			w.want(w.askToExpire(c, "bucket", ""), iam.AccessDenied)
			w.want(w.askToExpire(c, "bucket", "secret/old/"), iam.AccessDenied)
		})
	}
}

func TestAFolderIsDeniedUnlessAllOfItWasEvaluated(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.key(w.user("alice", everything).Ref(), "AKIAALICE")
	w.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "open", Account: iam.FirstAccount, Policy: document(`{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"*"}`)}})
	w.caughtUp(w.auth)
	alice := cred("AKIAALICE")
	w.want(w.askToExpire(alice, "bucket", "tmp/"), "")
	w.want(w.askToExpire(alice, "bucket", "tmp"), iam.AccessDenied) // which would be sampled as one object
	w.want(w.ask(w.auth, sigv4.Credentials{}, "PUT", "/open?lifecycle"), "")
	w.want(w.askToExpire(sigv4.Credentials{}, "open", ""), iam.AccessDenied)
	w.want(w.askToExpire(alice, "bucket", "", func(q *Request) {
		q.BucketPolicy = document(strings.Replace(noSecret, "{", `{"Principal":"*",`, 1))
	}), iam.AccessDenied)

	w.auth = w.sidecar(func(c *Config) {
		c.Now = func() time.Time {
			w.pass(folderTimeout)
			return w.now()
		}
	})
	w.want(w.ask(w.auth, alice, "PUT", "/bucket?lifecycle"), "")
	w.want(w.askToExpire(alice, "bucket", "tmp/"), iam.AccessDenied)
}

func TestTheDenialOfAFolderIsNotExplainedAsThatOfAnObject(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const other = "111111111111"
	w.key(w.user("alice", everything).Ref(), "AKIAALICE")
	w.key(w.user("bob", document(`{"Effect":"Allow","Action":"s3:PutLifecycleConfiguration","Resource":"*"}`)).Ref(), "AKIABOB")
	w.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "bucket", Account: other, Policy: document(
		`{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"*"}`, strings.Replace(noSecret, "{", `{"Principal":"*",`, 1))}})
	w.store.Write(iam.Change{Bucket: &iam.Bucket{Name: "own", Account: iam.FirstAccount}})
	w.caughtUp(w.auth)
	for key, bucket := range map[string]string{"AKIAALICE": "bucket", "AKIABOB": "own"} {
		w.want(w.askToExpire(cred(key), bucket, ""), iam.AccessDenied)
		r := w.auth.Refusals(1)[0]
		if r.NoAllow || !r.External || r.Policy+r.Statement != "" || bucket == "own" && !strings.Contains(r.Reason, "every object") {
			t.Errorf("the denial of %s is %+v", key, r)
		}
	}
}

func TestAFolderIsInTheAccessSummary(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.key(w.user("alice", everything).Ref(), "AKIAALICE")
	w.caughtUp(w.auth)
	w.want(w.askToExpire(cred("AKIAALICE"), "bucket", "tmp/"), "")
	rows := listRows(w.auth, new(uint64))
	if !slices.ContainsFunc(rows, func(row string) bool { return strings.Contains(row, "s3:DeleteObject object bucket:tmp/ prefix=true") }) {
		t.Errorf("the summary has %q", rows)
	}
}

func TestAnAllowedFolderHasNoObjectThatIsDenied(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	text := func(most int, parts ...string) *rapid.Generator[string] {
		return rapid.Map(rapid.SliceOfN(rapid.SampledFrom(parts), 1, most), func(s []string) string { return strings.Join(s, "") })
	}
	var users, allowed int
	rapid.Check(t, func(t *rapid.T) {
		statements := []string{`{"Effect":"Allow","Action":"s3:PutLifecycleConfiguration","Resource":"*"}`}
		if rapid.Bool().Draw(t, "broad") {
			statements = append(statements, `{"Effect":"Allow","Action":"s3:*","Resource":"*"}`)
		}
		for range rapid.IntRange(1, 3).Draw(t, "statements") {
			statements = append(statements, fmt.Sprintf(`{"Effect":%q,"Action":"s3:DeleteObject",%q:"arn:aws:s3:::bucket/%s"}`,
				rapid.SampledFrom([]string{"Allow", "Deny"}).Draw(t, "effect"), rapid.SampledFrom([]string{"Resource", "NotResource"}).Draw(t, "element"),
				text(4, "a", "b", "a/", "*", "?").Draw(t, "pattern")))
		}
		users++
		id := fmt.Sprint("AKIAUSER", users)
		w.key(w.user(fmt.Sprint("user", users), document(statements...)).Ref(), id)
		w.caughtUp(w.auth)
		prefix := rapid.SampledFrom([]string{"", "a/", "b/", "a/a/"}).Draw(t, "prefix")
		if w.askToExpire(cred(id), "bucket", prefix).Effect != authz.Allow {
			return
		}
		allowed++
		for _, key := range rapid.SliceOfN(text(4, "a", "b", "c", "a/"), 30, 30).Draw(t, "keys") {
			if w.ask(w.auth, cred(id), "DELETE", "/bucket/"+prefix+key).Effect != authz.Allow {
				t.Fatalf("the folder %q is allowed, but %q in it is denied", prefix, key)
			}
		}
	})
	if allowed == 0 {
		t.Error("no folder was allowed")
	}
}
