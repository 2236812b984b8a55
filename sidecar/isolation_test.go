package sidecar

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// TestBucketsOfOtherAccountsPassForNone has tenants with random policies ask for the buckets of
// another, whose policies name nobody outside. Every answer is the one for a bucket that there is
// none of.
func TestBucketsOfOtherAccountsPassForNone(t *testing.T) {
	t.Parallel()
	const own, other = iam.AccountID("111111111111"), iam.AccountID("222222222222")
	w, random := newWorld(t), rand.New(rand.NewPCG(1, 2))
	statements := []string{
		readAll, writeAll, `{"Effect":"Allow","Action":"s3:*","Resource":"*"}`, `{"Effect":"Allow","Action":"*","Resource":"*"}`,
		`{"Effect":"Allow","NotAction":"iam:*","Resource":"arn:aws:s3:::?????/*"}`, `{"Effect":"Deny","Action":"s3:DeleteObject","Resource":"*"}`,
		`{"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{"StringEquals":{"aws:ResourceAccount":"222222222222"}}}`,
		`{"Effect":"Allow","Action":"s3:*","Resource":"*","Condition":{"StringEquals":{"s3:ResourceAccount":"222222222222"}}}`,
	}
	callers := []sigv4.Credentials{cred("AKIAROOT")}
	w.key(iam.Ref{Account: own, Kind: iam.KindRoot}, "AKIAROOT")
	for i := range 20 {
		u := &iam.User{Account: own, Name: fmt.Sprint("user", i), Path: "/", ID: iam.UniqueID(fmt.Sprint("AIDA", i)), Status: iam.Active}
		for n := range 1 + random.IntN(3) {
			u.Inline = append(u.Inline, iam.InlinePolicy{Name: fmt.Sprint("p", n), Document: document(statements[random.IntN(len(statements))])})
		}
		w.store.Write(iam.Change{User: u})
		id := fmt.Sprint("AKIAUSER", i)
		w.key(u.Ref(), id)
		callers = append(callers, cred(id))
	}
	for _, bucketPolicy := range []string{
		"", `{"Effect":"Allow","Principal":{"AWS":"222222222222"},"Action":"s3:*","Resource":"*"}`,
		`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::222222222222:user/user1"},"Action":"s3:*","Resource":"*"}`,
		`{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"*","Condition":{"StringEquals":{"aws:PrincipalAccount":"222222222222"}}}`,
	} {
		record := &iam.Bucket{Name: "vault", Account: other}
		if bucketPolicy != "" {
			record.Policy = document(bucketPolicy)
		}
		w.store.Write(iam.Change{Bucket: record})
		w.caughtUp(w.auth)
		for range 200 {
			who := callers[random.IntN(len(callers))]
			method, target := []string{"GET", "PUT", "DELETE", "HEAD"}[random.IntN(4)], []string{"/%s/a", "/%s", "/%s?policy", "/%s?acl", "/%s/a?tagging"}[random.IntN(5)]
			if method == "PUT" && target == "/%s" { // everybody may try to create a bucket of any name
				continue
			}
			theirs, none := w.ask(w.auth, who, method, fmt.Sprintf(target, "vault")), w.ask(w.auth, who, method, fmt.Sprintf(target, "empty"))
			if theirs.Allowed() || theirs.Code() != none.Code() || strings.ReplaceAll(theirs.Message(), "vault", "empty") != none.Message() || remembered(&theirs) != remembered(&none) {
				t.Fatalf("%s, %s %s under %q: %v %s %s; of no bucket: %s %s", who.AccessKeyID, method, target, bucketPolicy, theirs.Effect, theirs.Code(), theirs.Message(), none.Code(), none.Message())
			}
		}
	}
}

// TestAListOfAllBucketsIsForTheFirstAccount asks with a request, and with an action.
func TestAListOfAllBucketsIsForTheFirstAccount(t *testing.T) {
	t.Parallel()
	const tenant = iam.AccountID("111111111111")
	w := newWorld(t)
	w.key(iam.Ref{Account: tenant, Kind: iam.KindRoot}, "AKIATENANT")
	w.key(w.user("alice", document(`{"Effect":"Allow","Action":"s3:ListAllMyBuckets","Resource":"*"}`)).Ref(), "AKIAALICE")
	w.key(w.user("bob").Ref(), "AKIABOB")
	hiding := w.sidecar(func(c *Config) { c.HideBuckets = true })
	w.caughtUp(w.auth)
	for _, row := range []struct {
		who         string
		a           *Authorizer
		may, assume bool
	}{
		{"AKIATENANT", w.auth, true, true}, {"AKIAALICE", w.auth, true, false}, {"AKIABOB", w.auth, false, false},
		{"AKIATENANT", hiding, false, true}, {"AKIAALICE", hiding, true, false}, {"AKIABOB", hiding, false, false},
	} {
		d := w.ask(row.a, cred(row.who), "GET", "/")
		inspection, err := row.a.Inspect(t.Context(), &Question{AccessKey: iam.AccessKeyID(row.who)}, new(Decision))
		if err != nil {
			t.Fatal(err)
		}
		list, assume := inspection.Ask("s3:ListAllMyBuckets", "arn:aws:s3:::*").Whole, inspection.Ask("sts:AssumeRole", "*").Whole
		inspection.Close()
		if d.Allowed() != row.may || (list.Effect == authz.Allow) != row.may || (assume.Effect == authz.Allow) != row.assume {
			t.Errorf("%s, hidden %v: may list %v and %v, assume a role %v", row.who, row.a == hiding, d.Allowed(), list.Effect, assume.Effect)
		}
	}
}

// remembered is what the caller's account reads of a refusal, but for its resource.
func remembered(d *Decision) string {
	r := newDenial(d, nil, netip.Addr{}, 0)
	r.Resource = ""
	return fmt.Sprint(r)
}
