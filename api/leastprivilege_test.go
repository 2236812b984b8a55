package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/summary"
	"github.com/doorward/doorward/iam"
)

// trafficWorld is a store with the recorder of one sidecar.
type trafficWorld struct {
	*world
	recorder summary.Recorder
	cursor   uint64
	table    *summary.Table
	missing  nodeapi.Traffic // the members that do not report
	selected func()          // if set, called during each query of the summary
	// serverPolicy, if set, is the policy of the bucket "two", which only its S3 server has.
	serverPolicy string
}

func newTrafficWorld(t *testing.T) *trafficWorld {
	w := &trafficWorld{table: summary.NewTable(1)}
	w.world = newWorldAs(t, call.Config{AccessSummary: w, Activity: &lately{uses: map[string]map[string]iam.Day{}}})
	return w
}

func (w *trafficWorld) today() iam.Day                { return iam.At(w.now()).Day() }
func (w *trafficWorld) Record(part iam.AccessSummary) { w.table.Merge(part, w.today()) }

func (w *trafficWorld) Select(_ context.Context, from iam.Day, wanted func(*iam.AccessPrincipal) bool) nodeapi.Traffic {
	if w.selected != nil {
		w.selected()
	}
	traffic := w.missing
	traffic.AccessSummary = w.table.Select(from, wanted)
	return traffic
}

// s3Request is a request to an S3 server. For s3:ListBucket, the path is s3:prefix, or "-" for none.
type s3Request struct {
	key                  string // the access key; empty: anonymous
	action, bucket, path string
	address, class       string // aws:SourceIp and s3:x-amz-storage-class
	isSecure             bool
}

func (q s3Request) row() iam.AccessRow {
	row := iam.AccessRow{Action: q.action, Target: iam.TargetObject, Bucket: q.bucket, Path: q.path}
	if q.action == "s3:ListBucket" && q.path == "-" {
		row.Target, row.Path = iam.TargetBucket, ""
	} else if q.action == "s3:ListBucket" {
		row.Target = iam.TargetListing
	}
	return row
}

// decide evaluates a request with all its condition keys. edit may change the policies first.
func (w *trafficWorld) decide(q s3Request, edit func(*authz.Policies)) (who *authz.Identity, owner iam.AccountID, allowed bool) {
	v, ctx := w.store.View(), new(authz.Context)
	request, policies := authz.Request{Action: q.action, Resource: "arn:aws:s3:::" + q.bucket, ResourceAccount: account, Context: ctx}, authz.Policies{}
	if who, _ = authz.Resolve(v, iam.AccessKeyID(q.key)); who != nil {
		who.Describe(ctx)
		request.Principal, policies = who.Principal, who.Policies
	}
	if b, ok := v.Bucket(q.bucket); ok {
		request.ResourceAccount = b.Account
		if b.Policy != "" {
			policies.Resource = &authz.Policy{Document: b.Policy}
		}
	}
	if w.hasServerPolicy(q) {
		policies.Resource = &authz.Policy{Document: w.serverPolicy}
	}
	ctx.SetMoment(iam.At(w.now()))
	ctx.Set(policy.SourceIP, q.address)
	ctx.Set(policy.SecureTransport, fmt.Sprint(q.isSecure))
	if q.class != "" && q.action == "s3:PutObject" {
		ctx.Set(policy.S3StorageClass, q.class)
	}
	if row := q.row(); row.Target == iam.TargetObject {
		request.Resource += "/" + q.path
	} else if row.Target == iam.TargetListing {
		ctx.Set(policy.S3Prefix, q.path)
	}
	if edit != nil {
		edit(&policies)
	}
	return who, request.ResourceAccount, authz.ReferenceBy(w.server.node.Document, policies, &request).Allowed()
}

func (w *trafficWorld) hasServerPolicy(q s3Request) bool {
	return q.bucket == "two" && w.serverPolicy != ""
}

func (w *trafficWorld) isAllowed(q s3Request) bool { _, _, allowed := w.decide(q, nil); return allowed }

// serve decides a request, and records and reports it if it is allowed.
func (w *trafficWorld) serve(q s3Request) bool {
	who, owner, allowed := w.decide(q, nil)
	if !allowed {
		return false
	}
	principal, row := iam.AccessPrincipal{Ref: iam.Ref{Account: owner}}, q.row()
	if who != nil {
		principal = summary.PrincipalOf(who)
	}
	if row.ServerPolicy = w.hasServerPolicy(q); row.ServerPolicy {
		if _, _, allowed := w.decide(q, func(p *authz.Policies) { p.Resource = nil }); !allowed {
			principal.Traits |= iam.TraitDeferred
		}
	}
	row.Owner, row.Last = owner, w.today()
	w.recorder.Record(principal, &row, summary.SourceOf(netip.MustParseAddr(q.address), q.isSecure))
	var part iam.AccessSummary
	part, w.cursor = w.recorder.Report(w.cursor, iam.At(w.now()))
	w.Record(part)
	return true
}

func (w *trafficWorld) mustServe(by credentials, action, bucket, path string) {
	w.t.Helper()
	if !w.serve(s3Request{key: by.id, action: action, bucket: bucket, path: path, address: "10.0.0.1"}) {
		w.t.Fatalf("%s on %s/%s is denied", action, bucket, path)
	}
}

func proposedChange(action string, pairs ...string) v1.ProposedChange {
	c := v1.ProposedChange{Action: action, Parameters: map[string]string{}}
	for pair := range slices.Chunk(pairs, 2) {
		c.Parameters[pair[0]] = pair[1]
	}
	return c
}

func (w *trafficWorld) tryReplay(by credentials, changes ...v1.ProposedChange) answer {
	body, _ := json.Marshal(v1.ProposedChanges{Changes: changes})
	return w.json(by, "POST", "/v1/replay", string(body))
}

func decodeAnswer[T any](t testing.TB, a answer) (out T) {
	t.Helper()
	if err := json.Unmarshal([]byte(a.body), &out); err != nil || a.status != 200 {
		t.Fatalf("%d %s", a.status, a.body)
	}
	return out
}

// replay also checks that nothing is committed.
func (w *trafficWorld) replay(by credentials, changes ...v1.ProposedChange) v1.ReplayReport {
	w.t.Helper()
	before := w.store.View().Index()
	report := decodeAnswer[v1.ReplayReport](w.t, w.tryReplay(by, changes...))
	if w.store.View().Index() != before {
		w.t.Fatalf("the replay of %v has committed something", changes)
	}
	return report
}

func (w *trafficWorld) wantReplay(by credentials, change v1.ProposedChange, verdict string, findings ...string) v1.ReplayReport {
	w.t.Helper()
	report, got := w.replay(by, change), []string(nil)
	for _, f := range report.Findings {
		got = append(got, fmt.Sprintf("%s: %s %s %s %s: %s", f.Verdict, f.Kind, f.Name, f.Action, f.Resource, f.Reason))
	}
	if report.Verdict != verdict || !slices.Equal(got, findings) {
		w.t.Errorf("%v:\n got %s %q %q\nwant %s %q", change, report.Verdict, got, report.Gaps, verdict, findings)
	}
	return report
}

func (w *trafficWorld) suggest(by credentials, path string) v1.Suggestion {
	w.t.Helper()
	return decodeAnswer[v1.Suggestion](w.t, w.json(by, "GET", "/v1/"+path+"/suggested-policy", ""))
}

func policyWith(list ...string) string {
	return `{"Version":"2012-10-17","Statement":[` + strings.Join(list, ",") + `]}`
}

func compactJSON(text string) string { return strings.Join(strings.Fields(text), "") }

func TestASuggestionRetainsConditionsVariablesAndDenies(t *testing.T) {
	t.Parallel()
	w := newTrafficWorld(t)
	const denial = `{"Effect":"Deny","Action":"s3:DeleteBucket","Resource":"*"}`
	backup := w.user("backup", policyWith(denial, `{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::backups*"}`,
		`{"Effect":"Allow","Action":"s3:Get*","Resource":"arn:aws:s3:::home/${aws:username}/*.txt","Condition":{"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}}}`))
	w.mustServe(backup, "s3:PutObject", "backups", "host*/data/3f/3fa94c1d77")
	w.mustServe(backup, "s3:PutObject", "backups", "host*/data/07/07a94c1d77")
	w.mustServe(backup, "s3:GetObject", "backups", "host*/config")
	w.mustServe(backup, "s3:ListBucket", "backups", "host*/data/")
	w.mustServe(backup, "s3:GetObject", "home", "backup/a.txt")
	w.mustServe(backup, "s3:GetObject", "home", "backup/b.txt")
	want := policyWith(
		`{"Effect":"Allow","Action":"s3:ListBucket","Resource":"arn:aws:s3:::backups","Condition":{"StringLike":{"s3:prefix":"host${*}/data/*"}}}`,
		`{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::backups/host${*}/config"}`,
		`{"Effect":"Allow","Action":["s3:AbortMultipartUpload","s3:ListMultipartUploadParts","s3:PutObject"],"Resource":"arn:aws:s3:::backups/host${*}/data/*"}`,
		`{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::home/${aws:username}/*.txt","Condition":{"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}}}`, denial)
	if s := w.suggest(w.root, "users/backup"); len(s.Documents) != 1 || compactJSON(s.Documents[0]) != want || len(s.Gaps) > 0 || s.Since != iam.At(w.now()).ISO() {
		t.Errorf("since %s, gaps %q:\n got %s\nwant %s", s.Since, s.Gaps, compactJSON(strings.Join(s.Documents, "")), want)
	}

	// The rows follow a renamed user, and are not those of a new user with the name.
	w.must(w.root, "UpdateUser", "UserName", "backup", "NewUserName", "renamed")
	w.user("backup", allow("s3:*", "*"))
	if len(w.suggest(w.root, "users/renamed").Documents) != 1 || len(w.suggest(w.root, "users/backup").Access) != 0 {
		t.Error("the rows belong to the name, not to the user")
	}
	if r := w.replay(w.root, proposedChange("DeleteUserPolicy", "UserName", "renamed", "PolicyName", "p0")); r.Verdict != v1.VerdictDenied || r.Findings[0].Name != "renamed" {
		t.Errorf("after a rename: %+v", r)
	}
	w.pass(31 * 24 * time.Hour)
	if len(w.suggest(w.root, "users/renamed").Access) != 0 {
		t.Error("rows before the period are used")
	}
}

func TestALargeSuggestionIsSplitAndThenShortened(t *testing.T) {
	t.Parallel()
	for buckets, wantsFolders := range map[int]bool{30: true, 120: false} {
		w := newTrafficWorld(t)
		etl := w.user("etl", allow("s3:*", "*"), deny("s3:DeleteBucket", "*"))
		folder := strings.Repeat("long-folder-name/", 4)
		for n := range buckets {
			w.mustServe(etl, "s3:DeleteObject", fmt.Sprint("bucket-", n), folder+"x")
		}
		s := w.suggest(w.root, "users/etl")
		all := strings.Join(s.Documents, "")
		if len(s.Documents) < 2 || len(s.Documents) > 5 || strings.Contains(all, folder) != wantsFolders || strings.Count(all, ":::bucket-") != buckets {
			t.Errorf("%d buckets: %s", buckets, all)
		}
		for n, document := range s.Documents {
			w.must(w.root, "CreatePolicy", "PolicyName", fmt.Sprint("part", n), "PolicyDocument", document)
			if !strings.Contains(document, "Deny") {
				t.Errorf("part %d lacks the Deny", n)
			}
		}
	}
}

func TestReplayVerdicts(t *testing.T) {
	t.Parallel()
	w := newTrafficWorld(t)
	const all = `{"Effect":"Allow","Action":"s3:*","Resource":"*"}`
	backup := w.user("backup", policyWith(all))
	w.mustServe(backup, "s3:PutObject", "backups", "host1/20261123.tar")
	w.mustServe(backup, "s3:PutObject", "backups", "host1/20261124.tar")
	put := func(list ...string) v1.ProposedChange {
		return proposedChange("PutUserPolicy", "UserName", "backup", "PolicyName", "p0", "PolicyDocument", policyWith(list...))
	}
	const row = "user backup s3:PutObject backups/host1/: "
	w.wantReplay(w.root, put(`{"Effect":"Allow","Action":"s3:PutObject","Resource":"arn:aws:s3:::backups/host1/*","Condition":{"IpAddress":{"aws:SourceIp":"10.0.0.0/8"}}}`), "unaffected")
	w.wantReplay(w.root, put(`{"Effect":"Allow","Action":"s3:Get*","Resource":"*"}`), "denied", "denied: "+row+"no policy allows it")
	w.wantReplay(w.root, put(all, `{"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{"Bool":{"aws:SecureTransport":"false"}}}`), "denied", "denied: "+row+"denied by p0")
	w.wantReplay(w.root, put(`{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::backups/*.tar"}`), "cannot tell",
		"cannot tell: "+row+"part of the prefix would be denied, and not every key is recorded")
	const cold = `{"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{"StringEquals":{"s3:x-amz-storage-class":"GLACIER"}}}`
	w.wantReplay(w.root, put(all, cold), "cannot tell", "cannot tell: "+row+"s3:x-amz-storage-class is not recorded")

	// A condition that cannot be evaluated does not matter if it does not change.
	w.must(w.root, "PutUserPolicy", "UserName", "backup", "PolicyName", "p0", "PolicyDocument", policyWith(all, cold))
	harmless := proposedChange("AttachUserPolicy", "UserName", "backup", "PolicyArn", "arn:aws:iam::000000000000:policy/readonly")
	w.wantReplay(w.root, harmless, "unaffected")

	// Missing data is never "unaffected", and the response names its source.
	w.missing = nodeapi.Traffic{DisconnectedSidecars: []string{"old-host"}, SilentNodes: []string{"node-3"}}
	if r := w.wantReplay(w.root, harmless, "cannot tell"); len(r.Gaps) != 2 || !strings.Contains(r.Gaps[1], "old-host") || !slices.Equal(w.suggest(w.root, "users/backup").SilentSidecars, []string{"old-host"}) {
		t.Errorf("gaps: %q", r.Gaps)
	}
	now := iam.At(w.now())
	w.pass(time.Minute)
	crashed := iam.AccessReporter{Kind: iam.ReporterSidecar, Name: "s3-2", Reported: now + 1000, Limit: now + 9000}
	w.missing = nodeapi.Traffic{Unreported: []iam.AccessReporter{crashed, {Name: "before-the-period", Limit: now - 1}}}
	gaps := []string{"The sidecar s3-2 crashed or was disconnected, and has not reported its requests between " + crashed.Reported.ISO() + " and " + crashed.Limit.ISO() + "."}
	if r, s := w.wantReplay(w.root, harmless, "cannot tell"), w.suggest(w.root, "users/backup"); !slices.Equal(r.Gaps, gaps) || !slices.Equal(s.Gaps, gaps) {
		t.Errorf("gaps: %q and %q", r.Gaps, s.Gaps)
	}
	w.missing = nodeapi.Traffic{}
	w.table.Merge(iam.AccessSummary{Principals: []iam.PrincipalAccess{{Principal: iam.AccessPrincipal{Traits: iam.TraitAll}, Dropped: w.today()}}}, w.today())
	w.wantReplay(w.root, harmless, "cannot tell")
	w.pass(time.Hour)
	w.table = summary.NewTable(iam.At(w.now()))
	w.wantReplay(w.root, harmless, "cannot tell")
}

func TestADenyMayOverrideABucketPolicyInTheS3Server(t *testing.T) {
	t.Parallel()
	w := newTrafficWorld(t)
	w.serverPolicy = policyWith(`{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"*"}`)
	w.mustServe(w.user("guest", allow("s3:PutObject", "*")), "s3:GetObject", "two", "a")
	put := func(document string) v1.ProposedChange {
		return proposedChange("PutUserPolicy", "UserName", "guest", "PolicyName", "p0", "PolicyDocument", document)
	}
	w.wantReplay(w.root, put(deny("s3:Put*", "*")), "unaffected")
	w.wantReplay(w.root, put(deny("s3:Get*", "*")), "cannot tell", "cannot tell: user guest s3:GetObject two/a: a bucket policy in the S3 server may have allowed the request")
	w.must(w.root, "PutUserPolicy", "UserName", "guest", "PolicyName", "p0", "PolicyDocument", allow("s3:*", "*"))
	if s := w.suggest(w.root, "users/guest"); len(s.Documents) > 0 {
		t.Errorf("a request that may have been denied is suggested: %q", s.Documents)
	}
}

func TestIAMAndSTSActionsAreCoveredWithoutResources(t *testing.T) {
	t.Parallel()
	w := newTrafficWorld(t)
	w.user("ci", allow("sts:* iam:ListUsers", "arn:aws:iam::000000000000:role/deploy"))
	w.server.node.LastUses(t.Context(), account) // fills the cache
	w.server.node.Activity = &lately{uses: map[string]map[string]iam.Day{}}
	w.server.node.Activity.(*lately).uses["ci"] = map[string]iam.Day{"sts:AssumeRole": w.today(), "sts:GetCallerIdentity": w.today()}
	w.wantReplay(w.root, proposedChange("DeleteUserPolicy", "UserName", "ci", "PolicyName", "p0"), "cannot tell",
		"cannot tell: user ci sts:AssumeRole : the resources of IAM and STS calls are not recorded")
	want := policyWith(`{"Effect":"Allow","Action":"sts:AssumeRole","Resource":"arn:aws:iam::000000000000:role/deploy"}`)
	if s := w.suggest(w.root, "users/ci"); compactJSON(strings.Join(s.Documents, "")) != want {
		t.Errorf("got %q", s.Documents)
	}
}

func TestReplayNeedsThePermissionsOfTheChangeAndAcceptsOnlyListedActions(t *testing.T) {
	t.Parallel()
	w := newTrafficWorld(t)
	w.user("backup", allow("s3:*", "*"))
	reader := w.user("reader", allow("doorward:AnalyzeTraffic", "*"))
	for _, change := range []v1.ProposedChange{
		proposedChange("DeleteUserPolicy", "UserName", "backup", "PolicyName", "p0"),
		proposedChange("DeleteUserPolicy", "UserName", "nosuch", "PolicyName", "p0"),
		proposedChange("PutBucketPolicy", "Bucket", "photos", "Policy", "{}"),
		proposedChange(v1.EmptyGroup.Pattern, "GroupName", "staff"),
	} {
		w.want(w.tryReplay(reader, change), 403, "AccessDenied")
	}
	for _, action := range []string{"DeleteUser", "UpdateAccessKey", "DeleteUserPermissionsBoundary", v1.DeleteUser.Pattern, v1.Replay.Pattern, ""} {
		w.want(w.tryReplay(w.root, proposedChange(action, "UserName", "backup")), 400, "ValidationError")
	}
	for _, action := range replayedActions {
		if actions[action] == nil {
			t.Errorf("there is no action %s", action)
		}
	}
}

func TestARevocationDoesNotWaitForAReplay(t *testing.T) {
	t.Parallel()
	w := newTrafficWorld(t)
	w.user("backup", allow("s3:*", "*"))
	revoked := answer{}
	w.selected = func() { revoked = w.call(w.root, "DeleteUserPolicy", "UserName", "backup", "PolicyName", "p0") }
	w.want(w.tryReplay(w.root, proposedChange("DeleteUserPolicy", "UserName", "backup", "PolicyName", "p0")), 200, "")
	w.want(revoked, 200, "")
}

func TestTenantsSeeOnlyTheirOwnTraffic(t *testing.T) {
	t.Parallel()
	w := newTrafficWorld(t)
	acme := w.withAccount("acme")
	id := w.accountOf(acme)
	w.must(acme, "CreateUser", "UserName", "alice")
	w.must(acme, "PutUserPolicy", "UserName", "alice", "PolicyName", "p0", "PolicyDocument", allow("s3:*", "*"))
	theirs, ours := sessionOf(w.must(acme, "CreateAccessKey", "UserName", "alice")), w.user("alice", allow("s3:*", "*"))
	shared := policyWith(fmt.Sprintf(`{"Effect":"Allow","Principal":{"AWS":"%s"},"Action":"s3:*","Resource":"arn:aws:s3:::shared/*"}`, id.Root()))
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "shared", Account: account, Policy: shared}})
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "vault", Account: id}})
	w.mustServe(theirs, "s3:GetObject", "shared", "from-acme")
	w.mustServe(theirs, "s3:GetObject", "vault", "acme-secret")
	w.mustServe(ours, "s3:GetObject", "shared", "our-secret")

	revoke := proposedChange("DeleteUserPolicy", "UserName", "alice", "PolicyName", "p0")
	const denied = "denied: user alice s3:GetObject "
	w.wantReplay(w.root, revoke, "denied", denied+"shared/our-secret: no policy allows it")
	w.wantReplay(acme, revoke, "denied", denied+"shared/from-acme: no policy allows it", denied+"vault/acme-secret: no policy allows it")
	if s := w.suggest(acme, "users/alice"); len(s.Access) != 2 || strings.Contains(fmt.Sprint(s), "our-secret") {
		t.Errorf("the tenant's suggestion: %+v", s)
	}

	// The owner of a bucket sees other accounts' requests to it, and learns nothing about their policies.
	unshare := proposedChange("DeleteBucketPolicy", "Bucket", "shared")
	w.want(w.tryReplay(acme, unshare), 403, "AccessDenied")
	w.must(acme, "DeleteUserPolicy", "UserName", "alice", "PolicyName", "p0")
	if r := w.wantReplay(w.root, unshare, "denied", denied+"shared/from-acme: no policy allows it"); len(r.Findings) == 1 && r.Findings[0].Account != id {
		t.Errorf("the account is %q", r.Findings[0].Account)
	}

	// A new owner does not see the requests from before.
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "vault", Account: account, Policy: strings.ReplaceAll(shared, "shared", "vault")}})
	w.wantReplay(w.root, proposedChange("DeleteBucketPolicy", "Bucket", "vault"), "cannot tell")
}
