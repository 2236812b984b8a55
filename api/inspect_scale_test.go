package api

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/subprocess"
	"github.com/doorward/doorward/internal/tier"
)

// The tests in this file guard the cost of pages in a large store. They count allocations, which follow the work.

// getAs decodes the response to a GET request by the root user.
func getAs[T any](w *world, path string) (answer T) {
	w.t.Helper()
	if a := w.json(w.root, "GET", path, ""); a.status != 200 || json.Unmarshal([]byte(a.body), &answer) != nil {
		w.t.Fatalf("%s: %d %s", path, a.status, a.body)
	}
	return answer
}

func (w *world) allocationsOf(path string) float64 {
	return testing.AllocsPerRun(1, func() { getAs[struct{}](w, path) })
}

func inlinePolicies(documents ...string) (all []iam.InlinePolicy) {
	for n, document := range documents {
		all = append(all, iam.InlinePolicy{Name: fmt.Sprint("p", n), Document: document})
	}
	return all
}

func (w *world) putGroup(name string, documents ...string) {
	w.propose(iam.CreateGroup{Group: iam.Group{Account: account, Name: name, Path: "/", ID: iam.UniqueID("AGPA" + name), Inline: inlinePolicies(documents...)}})
}

func (w *world) putUser(name string, groups []string, documents ...string) {
	u := iam.User{Account: account, Name: name, Path: "/", ID: iam.UniqueID("AIDA" + name), Status: iam.Active, Inline: inlinePolicies(documents...)}
	w.propose(iam.CreateUser{User: u})
	for _, g := range groups {
		w.propose(iam.AddUserToGroup{User: u.Ref(), Group: iam.Ref{Account: account, Kind: iam.KindGroup, Name: g}})
	}
}

// withElement adds an element to the only statement of a document.
func withElement(document, element string) string {
	return strings.Replace(document, `"Action"`, element+`,"Action"`, 1)
}

func principalOf(user string) string {
	return fmt.Sprintf(`"Principal":{"AWS":"arn:aws:iam::%s:user/%s"}`, account, user)
}

func (w *world) putBucket(name, document string) {
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: name, Account: account, Policy: document}})
}

func TestAPageOfUsersReadsEachBucketPolicyOnce(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	w := newWorld(t)
	for n := range 50 {
		w.putUser(fmt.Sprint("user-", n), nil, allow("s3:GetObject", "arn:aws:s3:::photos/*"))
	}
	w.putUser("zoe", nil)
	const path, buckets = "/v1/users?reach=true&MaxItems=50", 40
	before := w.allocationsOf(path)
	for n := range buckets {
		w.putBucket(fmt.Sprint("b", n), withElement(allow("s3:GetObject", fmt.Sprintf("arn:aws:s3:::b%d/*", n)), principalOf("zoe")))
	}
	if each := (w.allocationsOf(path) - before) / buckets; each > 100 {
		t.Errorf("%.0f allocations for each bucket policy that concerns no user of the page", each)
	}
	if got := getAs[v1.Users](w, "/v1/users?reach=true&max_buckets=2&search=zoe").Users[0].Buckets; !slices.Equal(got, []string{"b0", "b1"}) {
		t.Errorf("the first buckets of zoe: %v", got)
	}
	first := getAs[v1.OwnBuckets](w, "/v1/users/zoe/buckets?MaxItems=30")
	if rest := getAs[v1.OwnBuckets](w, "/v1/users/zoe/buckets?Marker="+first.Marker); len(first.Buckets) != 30 || len(rest.Buckets) != buckets-30 {
		t.Errorf("pages of %d and %d buckets", len(first.Buckets), len(rest.Buckets))
	}
}

func TestUsersWithTheSameGroupsAreEvaluatedOnce(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	w := newWorld(t)
	w.putGroup("staff", allow("s3:GetObject", "arn:aws:s3:::photos/public/*"))
	for n := range 10 {
		w.putGroup(fmt.Sprint("team-", n), allow("s3:*", fmt.Sprintf("arn:aws:s3:::team-%d-*", n)))
	}
	w.putBucket("website", withElement(allow("s3:GetObject", "arn:aws:s3:::website/*"), `"Principal":"*"`))
	request := w.ask(w.user("zoe"), `{"resource":"s3://photos","access":["read"]}`)
	add := func(from, to int) {
		for n := from; n < to; n++ {
			w.putUser(fmt.Sprintf("user-%03d", n), []string{"staff", fmt.Sprint("team-", n%10)})
		}
	}
	paths := []string{"/v1/access?resource=photos&show=direct", "/v1/access?resource=website&show=direct", "/v1/access?resource=private", "/v1/access-requests/" + request}
	add(0, 10)
	var before []float64
	for _, path := range paths {
		before = append(before, w.allocationsOf(path))
	}
	add(10, 210)
	for i, path := range paths {
		if each := (w.allocationsOf(path) - before[i]) / 200; each > 5 {
			t.Errorf("%s: %.1f allocations for each further user", path, each)
		}
	}
	got := getAs[v1.Access](w, paths[0]).Principals
	if len(got) != 2 || got[1].Name != "staff" || got[1].MemberCount != 210 || len(got[1].Members) != v1.MembersShown {
		t.Errorf("want the root user, and the group in place of its members: %+v", got)
	}
}

// TestSkippingChangesNoAccess compares the lists with an evaluation of every policy of every user for every bucket.
func TestSkippingChangesNoAccess(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	buckets := []string{"photos", "photos-u1", "videos"}
	for seed := range uint64(30) {
		w, random := newWorld(t), rand.New(rand.NewPCG(seed, 0))
		pick := func(from ...string) string { return from[random.IntN(len(from))] }
		document := func() string {
			effect := []func(string, string) string{allow, allow, allow, deny}[random.IntN(4)]
			d := effect(pick("s3:*", "s3:GetObject", "s3:ListBucket s3:PutObject", "iam:GetUser"), pick("*", "arn:aws:s3:::photos/*", "arn:aws:s3:::videos", "arn:aws:s3:::pho*",
				"arn:aws:s3:::photos/${aws:username}/*", "arn:aws:s3:::photos-${aws:username}/*", "arn:aws:s3:::?ideos/*"))
			if condition := pick("", "", "", `{"StringEquals":{"aws:username":"u2"}}`, `{"Bool":{"aws:SecureTransport":"true"}}`); condition != "" {
				d = withElement(d, `"Condition":`+condition)
			}
			return strings.Replace(d, `"Resource"`, pick(`"Resource"`, `"Resource"`, `"Resource"`, `"NotResource"`), 1)
		}
		for n := range 3 {
			w.putGroup(fmt.Sprint("g", n), document())
		}
		for n := range 8 {
			w.putUser(fmt.Sprint("u", n), strings.Fields(pick("", "g0", "g0", "g1", "g0 g1", "g1 g2")), []string{document()}[:random.IntN(4)/3]...)
		}
		for _, name := range buckets[:2] {
			w.putBucket(name, withElement(document(), pick(`"Principal":"*"`, principalOf("u3"), `"Principal":{"AWS":"`+string(account)+`"}`, `"Not`+principalOf("u4")[1:])))
		}
		view, reach := w.store.View(), getAs[v1.Users](w, "/v1/users?reach=true").Users
		for _, bucket := range buckets {
			listed, _ := w.accessTo(bucket, 1000)
			direct := getAs[v1.Access](w, "/v1/access?show=direct&resource="+bucket).Principals
			record, _ := view.Bucket(bucket)
			for _, u := range reach {
				question, _ := access.New("arn:aws:s3:::"+bucket, record)
				who, _ := authz.ResolveRef(view, iam.Ref{Account: account, Kind: iam.KindUser, Name: u.Name})
				var want []string
				public, some, more := question.OfEveryone(), false, false
				for kind, a := range question.Of(who) {
					if a.Action != "" {
						want = append(want, access.Kind(kind).String()+" "+a.Reach.String())
					}
					some, more = some || a.Reach != access.No, more || a.Reach > public[kind].Reach
				}
				if got := listed["user "+u.Name]; got != strings.Join(want, ", ") {
					t.Errorf("seed %d: %s in %s: %q, want %q", seed, u.Name, bucket, got, want)
				}
				if named := slices.Contains(u.Buckets, bucket); named && !some || !named && some && *u.Policies == 0 {
					t.Errorf("seed %d: the buckets of %s are %v, but the access to %s is %q", seed, u.Name, u.Buckets, bucket, want)
				}
				if more && len(u.Groups) == 0 && !slices.ContainsFunc(direct, func(p v1.Accessor) bool { return p.Name == u.Name }) {
					t.Errorf("seed %d: %s has direct access to %s, but is not listed", seed, u.Name, bucket)
				}
			}
		}
	}
}

func TestMembersThatTheCallerCannotSeeAreNotCounted(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.putGroup("staff", allow("s3:GetObject", "*"))
	w.putGroup("board", allow("s3:PutObject", "*"))
	w.putUser("ceo", []string{"staff"})
	w.putUser("dan", []string{"staff"})
	w.putUser("eve", []string{"board"})
	const permission = "iam:SimulatePrincipalPolicy"
	auditor := w.user("auditor", allow(permission, "*"), deny(permission, "arn:aws:iam::*:user/ceo"), deny(permission, "arn:aws:iam::*:group/board"))
	got := w.json(auditor, "GET", "/v1/access?resource=photos&show=direct", "").body
	if !strings.Contains(got, `"members":["dan"],"member_count":1`) || strings.Contains(got, "ceo") || !strings.Contains(got, `"name":"eve"`) {
		t.Error(got)
	}
}

func TestListsAreCountedAndSummedAtTheServer(t *testing.T) {
	t.Parallel()
	sizes := map[string]uint64{"small": 1, "large": 100, "medium": 10, "foreign": 1000}
	w := newWorldAs(t, call.Config{Stored: func(name string) (iam.Stored, bool) {
		return iam.Stored{Bucket: name, Account: account, Bytes: sizes[name], Objects: 1}, sizes[name] > 0
	}})
	for _, name := range []string{"small", "large", "medium", "new"} {
		w.putBucket(name, "")
		w.putUser(name, nil)
	}
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "foreign", Account: "111111111111"}})
	if got := getAs[v1.Users](w, "/v1/users?show=no-permissions&count=true&MaxItems=1"); len(got.Users) > 0 || got.Count == nil || *got.Count != 4 || got.Marker != "" {
		t.Errorf("the count of users: %+v", got)
	}
	for _, list := range []string{"access-keys", "buckets", "accounts", "policies"} {
		if got := getAs[v1.Page](w, "/v1/"+list+"?count=true"); got.Count == nil {
			t.Errorf("%s has no count", list)
		}
	}
	got := getAs[v1.Buckets](w, "/v1/buckets?show=largest&MaxItems=2")
	if len(got.Buckets) != 2 || got.Buckets[0].Name != "large" || got.Buckets[1].Name != "medium" || *got.Total != (v1.BucketTotals{Buckets: 4, Measured: 3, Storage: 111, Objects: 3}) {
		t.Errorf("the largest buckets: %+v of %+v", got.Buckets, got.Total)
	}
}

// TestUsageIsGroupedAndPaged has a node that ignores the grouping, as older nodes do.
func TestUsageIsGroupedAndPaged(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Usage: func(_ context.Context, q iam.UsageOf) ([]iam.Usage, []string, error) {
		return []iam.Usage{
			{Hour: q.From, Account: account, Bucket: "a", Principal: "x", Kind: iam.UsageRead, Requests: 2, Successes: 1, Sent: 5},
			{Hour: q.From, Account: account, Bucket: "b", Principal: "x", Kind: iam.UsageRead, Requests: 1, Successes: 1, Sent: 4},
			{Hour: q.From, Account: account, Bucket: "b", Principal: "y", Kind: iam.UsageWrite, Requests: 1, Successes: 1, Received: 4},
			{Hour: q.From, Account: account, Principal: "y", Kind: iam.UsageOther, Requests: 7, Successes: 4},
		}, nil, nil
	}})
	for query, want := range map[string]string{
		"by=account":           ":11/3 ",
		"by=account&bucket=b":  "b:2/0 ",
		"bucket=b":             "b:1/0 b:1/0 ",
		"by=bucket":            "b:2/0 a:2/0 :7/3 ",
		"by=bucket&MaxItems=2": "b:2/0 a:2/0 | :7/3 ",
		"by=bucket&search=A":   "a:2/0 ",
	} {
		got := ""
		for marker := ""; ; got += "| " {
			page := getAs[v1.UsageList](w, "/v1/usage?"+query+marker)
			for _, u := range page.Usage {
				got += fmt.Sprintf("%s:%d/%d ", u.Bucket, u.Requests, u.Refused)
			}
			marker = "&Marker=" + page.Marker
			if page.Marker == "" {
				break
			}
		}
		if got != want {
			t.Errorf("%s: %q, want %q", query, got, want)
		}
	}
}

func TestASCIMFilterBuildsOnlyTheUsersThatMatch(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	p := newPushed(t)
	id := p.push("ann", "first")
	work := func(filter string) float64 {
		return testing.AllocsPerRun(1, func() {
			if found := p.must("GET", "/Users?filter="+url.QueryEscape(filter), "", 200); found["totalResults"] != 1.0 {
				t.Fatalf("%s: %v", filter, found)
			}
		})
	}
	before := map[string]float64{`externalId eq "first"`: 0, `id eq "` + id + `"`: 0, `userName eq "ANN" and active eq true`: 0}
	for filter := range before {
		before[filter] = work(filter)
	}
	for n := range 100 {
		p.push(fmt.Sprint("user-", n), fmt.Sprint("external-", n))
	}
	for filter, was := range before {
		if now := work(filter); now > was+100 {
			t.Errorf("%s: %.0f allocations, and %.0f among 100 more users", filter, was, now)
		}
	}
}

func TestUndoSearchesAllIDsAtOnce(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	w := newWorld(t)
	undo := func(ids int) answer {
		var in v1.ChangesToUndo
		for n := range ids {
			in.Changes = append(in.Changes, fmt.Sprint("request-", n))
		}
		body, _ := json.Marshal(in)
		return w.json(w.root, "POST", "/v1/undo", string(body))
	}
	work := func() float64 { return testing.AllocsPerRun(1, func() { w.want(undo(500), 404, "NoSuchEntity") }) }
	before := work()
	for n := range 100 {
		w.putUser(fmt.Sprint("user-", n), nil)
	}
	if each := (work() - before) / 100; each > 50 {
		t.Errorf("%.0f allocations for each entry of the history", each)
	}
	w.want(undo(10_001), 409, "LimitExceeded")
}

func TestABriefHistoryAbridgesAnImport(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var d portable.Document
	for n := range 100 {
		d.Users = append(d.Users, portable.User{Name: fmt.Sprint("user-", n)})
	}
	w.imported(w.root, false, d)
	for query, want := range map[string][2]int{"": {100, 0}, "brief=true": {5, 95}, "brief=true&about=user/user-77": {1, 99}, "about=user/user-77": {1, 99}} {
		x := getAs[v1.History](w, "/v1/history?"+query).Changes[0]
		if [2]int{len(x.Effects), x.More} != want || want[0] == 1 && x.Effects[0].Of != "user/user-77" {
			t.Errorf("%s: %d effects and %d more, want %v", query, len(x.Effects), x.More, want)
		}
	}
}

func TestTheBucketsOfEveryKindOfPrincipalArePaged(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.putUser("ann", nil)
	w.putGroup("staff")
	w.must(w.root, "CreateRole", "RoleName", "backup", "AssumeRolePolicyDocument", trustRoot)
	for _, of := range []string{"users/ann", "groups/staff", "roles/backup", "caller"} {
		getAs[v1.OwnBuckets](w, "/v1/"+of+"/buckets?MaxItems=1")
	}
}

func TestHomeDoesNotParseEveryPolicyAgain(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	w := newWorld(t)
	const policies = 600
	for n := range policies {
		w.putBucket(fmt.Sprint("b", n), withElement(allow("s3:GetObject", fmt.Sprintf("arn:aws:s3:::b%d/*", n)), `"Principal":"*"`))
	}
	if each := w.allocationsOf("/v1/buckets?show=public&count=true") / policies; each > 10 {
		t.Errorf("%.0f allocations for each bucket policy", each)
	}
}
