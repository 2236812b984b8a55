package access

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/tier"
)

const home iam.AccountID = "000000000000"

// user is alice with the policies that are given, as statements without braces around the document.
func user(t rapid.TB, statements ...string) *authz.Identity {
	t.Helper()
	return named(t, "alice", statements...)
}

func named(t rapid.TB, name string, statements ...string) *authz.Identity {
	t.Helper()
	u := &iam.User{Account: home, Name: name, Path: "/", ID: iam.UniqueID("AIDA" + name), Status: iam.Active}
	for i, s := range statements {
		u.Inline = append(u.Inline, iam.InlinePolicy{Name: fmt.Sprint("p", i), Document: document(s)})
	}
	who, ok := authz.ResolveRef(state.Empty().Apply(1, []iam.Change{{User: u}}), u.Ref())
	if !ok {
		t.Fatal("there is no ", name)
	}
	return who
}

func document(statements string) string {
	return `{"Version":"2012-10-17","Statement":[` + strings.ReplaceAll(statements, "'", `"`) + `]}`
}

func allow(action, resource, rest string) string {
	return fmt.Sprintf(`{'Effect':'Allow','Action':'%s','Resource':'%s'%s}`, action, resource, rest)
}

func TestReach(t *testing.T) {
	const office = `,'Condition':{'IpAddress':{'aws:SourceIp':'10.0.0.0/8'}}`
	deny := func(action, resource, rest string) string {
		return strings.Replace(allow(action, resource, rest), "Allow", "Deny", 1)
	}
	for _, row := range []struct {
		name, ask, statements string
		kind                  Kind
		reach                 Reach
		conditions            string
	}{
		{"nothing is allowed", "photos", allow("s3:GetObject", "arn:aws:s3:::other/*", ""), Read, No, ""},
		{"all objects", "photos", allow("s3:GetObject", "arn:aws:s3:::photos/*", ""), Read, All, ""},
		{"all buckets", "photos/2026/", allow("s3:*", "*", ""), Delete, All, ""},
		{"objects are not the bucket", "photos", allow("s3:*", "arn:aws:s3:::photos/*", ""), List, No, ""},
		{"a prefix is a part of the bucket", "photos", allow("s3:GetObject", "arn:aws:s3:::photos/2026/*", ""), Read, Part, ""},
		{"and is the whole of what is under it", "photos/2026/05/", allow("s3:GetObject", "arn:aws:s3:::photos/2026/*", ""), Read, All, ""},
		{"a name that only begins alike is another", "photos/2026/", allow("s3:GetObject", "arn:aws:s3:::photos/2026", ""), Read, No, ""},
		{"the user's own folder", "home", allow("s3:PutObject", "arn:aws:s3:::home/${aws:username}/*", ""), Write, Part, ""},
		{"another's folder", "home/bob/", allow("s3:PutObject", "arn:aws:s3:::home/${aws:username}/*", ""), Write, No, ""},
		{"a Deny of all of it", "photos", allow("s3:*", "*", "") + "," + deny("s3:DeleteObject*", "*", ""), Delete, No, ""},
		{"a Deny of some of it", "photos", allow("s3:*", "*", "") + "," + deny("s3:GetObject*", "arn:aws:s3:::photos/private/*", ""), Read, Part, ""},
		{"an Allow within a Deny", "photos", allow("s3:GetObject", "arn:aws:s3:::photos/a/b/*", "") + "," + deny("s3:GetObject", "arn:aws:s3:::photos/a/*", ""), Read, No, ""},
		{"two halves are not one action's whole", "photos", allow("s3:GetObject", "arn:aws:s3:::photos/?*", ""), Read, All, ""},
		{"old versions alone are access", "photos", allow("s3:GetObjectVersion", "*", ""), Read, All, ""},
		{"from the office", "photos", allow("s3:GetObject", "*", office), Read, Conditional, "aws:SourceIp"},
		{"not over plain HTTP", "photos", allow("s3:*", "*", "") + "," + deny("s3:*", "*", `,'Condition':{'Bool':{'aws:SecureTransport':'false'}}`), Write, Conditional, "aws:SecureTransport"},
		{"a condition on the user is decided", "photos", allow("s3:GetObject", "*", `,'Condition':{'StringEquals':{'aws:username':'alice'}}`), Read, All, ""},
		{"a key that the action never has", "photos", allow("s3:GetObject", "*", `,'Condition':{'StringEquals':{'s3:prefix':'a'}}`), Read, No, ""},
		{"lists of a prefix, of the bucket", "photos", allow("s3:ListBucket", "*", `,'Condition':{'StringLike':{'s3:prefix':'a/*'}}`), List, Conditional, "s3:prefix"},
		{"lists of a prefix, of that", "photos/a/", allow("s3:ListBucket", "*", `,'Condition':{'StringLike':{'s3:prefix':'a/*'}}`), List, All, ""},
		{"one of many settings", "photos", allow("s3:PutLifecycleConfiguration", "arn:aws:s3:::photos", ""), Administer, All, ""},
		{"one object", "photos/a.jpg", allow("s3:GetObject", "arn:aws:s3:::photos/a.jpg", ""), Read, All, ""},
	} {
		q, err := New(bucketARN+row.ask, nil)
		if err != nil {
			t.Fatal(err)
		}
		a := q.Of(user(t, row.statements))[row.kind]
		if got := strings.Join(a.Conditions, " "); a.Reach != row.reach || got != row.conditions {
			t.Errorf("%s: %s %v %q, want %v %q (%+v)", row.name, row.kind, a.Reach, got, row.reach, row.conditions, a)
		}
		if a.Reach != No && (a.Gives == nil || !strings.HasPrefix(a.Action, "s3:")) || (a.Reach == Part) != (a.Example != "") {
			t.Errorf("%s: no reason: %+v", row.name, a)
		}
	}
}

func TestBothSidesAreNamed(t *testing.T) {
	q, _ := New(bucketARN+"photos", nil)
	who := user(t, allow("s3:*", "*", ""), `{'Effect':'Deny','Sid':'Keep','Action':'s3:DeleteObject*','Resource':'*'}`)
	a := q.Of(who)[Delete]
	if a.Gives == nil || a.Gives.Policy != "p0" || a.Takes == nil || a.Takes.Sid != "Keep" {
		t.Errorf("a Deny: %+v", a)
	}
	who.Policies.Boundary = &authz.Policy{Name: "limit", Document: document(allow("s3:GetObject", "*", ""))}
	if a := q.Of(who)[Write]; a.Reach != No || a.Gives == nil || a.Takes != nil || a.Layer != "boundary" {
		t.Errorf("a boundary: %+v", a)
	}
}

func TestBucketPoliciesCount(t *testing.T) {
	open := &iam.Bucket{Name: "photos", Account: home, Policy: document(`{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::photos/*'}`)}
	q, _ := New(bucketARN+"photos", open)
	for name, answers := range map[string][Kinds]Answer{"everyone": q.OfEveryone(), "a user": q.Of(user(t)), "a group": q.OfGroup(home, authz.Policies{})} {
		if a := answers[Read]; a.Reach != All || a.Gives == nil || a.Gives.Policy != "policy of bucket photos" || answers[Write].Reach != No {
			t.Errorf("%s: %+v", name, answers)
		}
	}
}

func TestEachDocumentIsReadOnce(t *testing.T) {
	q, _ := New(bucketARN+"photos", nil)
	who := user(t, allow("s3:*", "*", ""), allow("s3:GetObject", "arn:aws:s3:::photos/${aws:username}/*", ""))
	for range 1000 {
		q.Of(who)
	}
	if q.Documents() != 2 {
		t.Errorf("%d documents were read, want 2", q.Documents())
	}
}

// A user may ask for this without any permission.
func TestTheWorkGrowsWithTheBucketsAndNotWithTheirSquare(t *testing.T) {
	tier.CI(t)
	work := func(buckets int) float64 {
		who := manyBuckets(t, buckets)
		return testing.AllocsPerRun(1, func() {
			reader := authz.NewReader()
			for n := range buckets {
				q, err := With(reader, fmt.Sprint(bucketARN, "b", n), nil)
				if err != nil || q.Of(who)[Read].Reach != All || q.Of(who)[Write].Reach != No {
					t.Fatal(n, err)
				}
			}
		})
	}
	if usual, tenfold := work(100), work(1000); tenfold > 12*usual {
		t.Errorf("%.0f allocations for 100 buckets, %.0f for 1000", usual, tenfold)
	}
}

// TestAnswersAgreeWithDecisions holds answers to what the decision engine says about random objects and
// requests.
func TestAnswersAgreeWithDecisions(t *testing.T) {
	tier.CI(t)
	seen := map[Reach]int{}
	rapid.Check(t, func(t *rapid.T) {
		g := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		pick := func(texts ...string) string { return texts[g.IntN(len(texts))] }
		statement := func() string {
			rest := ""
			if g.IntN(3) == 0 {
				rest = pick(`,'Condition':{'IpAddress':{'aws:SourceIp':'10.0.0.0/8'}}`, `,'Condition':{'StringEquals':{'aws:username':'alice'}}`,
					`,'Condition':{'Bool':{'aws:SecureTransport':'false'}}`, `,'Condition':{'StringNotLike':{'aws:UserAgent':'aws*'},'IpAddress':{'aws:SourceIp':'10.0.0.0/8'}}`)
			}
			s := allow(pick("s3:*", "s3:Get*", "s3:GetObject", "s3:PutObject", "s3:*Object*"), "arn:aws:s3:::"+pick("*", "pho*", "photos/*", "photos/a/*", "photos/a*", "photos/*b", "photos/?", "photos/${aws:username}/*", "photos/a/b", "other/*"), rest)
			if g.IntN(3) == 0 {
				s = strings.Replace(s, "Allow", "Deny", 1)
			}
			if g.IntN(8) == 0 {
				s = strings.Replace(s, "Resource", "NotResource", 1)
			}
			return s
		}
		statements := []string{statement() + "," + statement(), statement()}
		who, other := user(t, statements...), named(t, "bob", statements...)
		if g.IntN(3) == 0 {
			who.Policies.Boundary = &authz.Policy{Name: "boundary", Document: document(statement() + "," + statement())}
		}
		if g.IntN(4) == 0 {
			who.Policies.ServiceControl = []authz.PolicySet{{{Name: "rail", Document: document(allow("s3:*", "*", "") + "," + statement())}}}
		}
		var bucket *iam.Bucket
		if g.IntN(3) == 0 {
			principal := pick("'*'", "{'AWS':'arn:aws:iam::000000000000:user/alice'}", "{'AWS':'arn:aws:iam::000000000000:user/bob'}")
			bucket = &iam.Bucket{Name: "photos", Account: home, Policy: document(strings.Replace(statement(), "'Action'", "'Principal':"+principal+",'Action'", 1))}
		}
		prefix := pick("", "a/", "alice/", "b/")
		q, err := New(bucketARN+"photos/"+prefix, bucket)
		if err != nil {
			t.Fatal(err)
		}
		other.Policies.ServiceControl = who.Policies.ServiceControl
		if g.IntN(2) == 0 {
			other.Policies.Boundary = who.Policies.Boundary
		}
		q.Of(other) // whose answer serves for who only if they are alike
		for kind, a := range q.Of(who) {
			if kind := Kind(kind); kind.isOnObjects() {
				seen[a.Reach]++
				agree(t, g, who, bucket, kind, prefix, a)
			}
		}
	})
	for reach := No; reach <= All; reach++ {
		if seen[reach] == 0 {
			t.Errorf("no answer was %v", reach)
		}
	}
}

func agree(t *rapid.T, g *rand.Rand, who *authz.Identity, bucket *iam.Bucket, kind Kind, prefix string, a Answer) {
	decide := func(action, resource string, context map[string]string) authz.Effect {
		p, c := who.Policies, &authz.Context{}
		if bucket != nil {
			p.Resource = &authz.Policy{Name: "bucket", Document: bucket.Policy}
		}
		who.Describe(c)
		for key, value := range context {
			c.SetNamed(key, value)
		}
		return authz.Reference(p, &authz.Request{Principal: who.Principal, Action: action, Resource: resource, Context: c}).Effect
	}
	request := func() map[string]string {
		return map[string]string{
			"aws:SourceIp": []string{"10.1.2.3", "192.0.2.1"}[g.IntN(2)], "aws:SecureTransport": []string{"true", "false"}[g.IntN(2)],
			"aws:UserAgent": []string{"aws-cli", "curl"}[g.IntN(2)],
		}
	}
	for range 60 {
		resource := bucketARN + "photos/" + prefix
		for range 1 + g.IntN(4) {
			resource += []string{"a", "b", "/", "alice", "x"}[g.IntN(5)]
		}
		context := request()
		for _, action := range actions[kind] {
			if a.Reach == No && decide(action, resource, context) == authz.Allow {
				t.Fatalf("%v is refused, yet allowed on %s %v: %+v\n%+v", kind, resource, context, who.Policies, a)
			}
		}
		switch other := request(); {
		case a.Reach == All && decide(a.Action, resource, context) != authz.Allow:
			t.Fatalf("%s is allowed, yet refused on %s %v: %+v", a.Action, resource, context, who.Policies)
		case a.Reach == Part && decide(a.Action, a.Example, context) != authz.Allow:
			t.Fatalf("the example %s is refused with %v: %+v", a.Example, context, who.Policies)
		case a.Reach == Conditional:
			for _, key := range a.Conditions {
				other[key] = context[key]
			}
			if decide(a.Action, resource, context) != decide(a.Action, resource, other) {
				t.Fatalf("other keys than %v decide about %s: %v and %v: %+v", a.Conditions, resource, context, other, who.Policies)
			}
		}
	}
}

func TestAccessQueryNeedsABucket(t *testing.T) {
	for _, resource := range []string{"*", "arn:aws:s3:::*", "arn:aws:iam::000000000000:user/alice"} {
		if _, err := New(resource, nil); err == nil {
			t.Errorf("%s is asked about", resource)
		}
	}
	if !slices.Contains(actions[Administer], "s3:PutBucketPolicy") || len(actions[Administer]) < 20 {
		t.Errorf("to administer is %v", actions[Administer])
	}
}

// TestObjectsStandForAll compares the decision about each object that is returned with what is known of the bucket.
func TestObjectsStandForAll(t *testing.T) {
	for _, row := range []struct {
		resource, statements string
		samples              int
		complete             bool
	}{
		{"photos", allow("s3:*", "*", ""), 1, true},
		{"photos", allow("s3:*", "*", "") + "," + allow("s3:PutObject", "arn:aws:s3:::photos/a/*", ""), 2, true},
		{"photos", allow("s3:*", "*", "") + "," + allow("s3:GetObject", "arn:aws:s3:::photos/a/*", ""), 1, true},
		{"photos/b/", allow("s3:*", "*", "") + "," + allow("s3:PutObject", "arn:aws:s3:::photos/a/*", ""), 1, true},
		{"photos", allow("s3:*", "arn:aws:s3:::photos/${aws:username}/*", ""), 2, true},
		{"photos", allow("s3:*", "arn:aws:s3:::photos/${aws:Referer}/*", ""), 2, false},
	} {
		q, err := New(bucketARN+row.resource, nil)
		if err != nil {
			t.Fatal(err)
		}
		objects, complete := q.Objects(user(t, row.statements), "s3:PutObject")
		if len(objects) != row.samples || complete != row.complete {
			t.Errorf("%s, %s: %q, %t", row.resource, row.statements, objects, complete)
		}
	}
}

func TestABoundaryThatNamesOnlyOtherBucketsTellsCallersApart(t *testing.T) {
	free, bounded := user(t, allow("s3:*", "*", "")), named(t, "bob", allow("s3:*", "*", ""))
	bounded.Policies.Boundary = &authz.Policy{Name: "boundary", Document: document(allow("s3:*", bucketARN+"other/*", ""))}
	want := map[*authz.Identity]Reach{free: All, bounded: No}
	for _, order := range [][]*authz.Identity{{free, bounded}, {bounded, free}} {
		q, err := New(bucketARN+"photos", nil)
		if err != nil {
			t.Fatal(err)
		}
		for i, who := range order {
			if got := q.Of(who)[Read].Reach; got != want[who] {
				t.Errorf("%s, asked as number %d: %v, want %v", who.Principal.ARN, i+1, got, want[who])
			}
		}
	}
}
