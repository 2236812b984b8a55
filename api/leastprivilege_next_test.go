package api

import (
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/summary"
	"github.com/doorward/doorward/iam"
)

// Requests are written as ACTION:PATH. A semicolon separates the days on which a job ran.
func TestASuggestionAllowsTheNextRunAndNoNeighbor(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct{ runs, next, denied, warning string }{
		"a number in the job's folder": {"PutObject:srv0042/config PutObject:srv0042/data/one DeleteObject:srv0042/locks/one",
			"PutObject:srv0042/data/two DeleteObject:srv0042/locks/two", "DeleteObject:mail/config PutObject:srv0043/config DeleteObject:srv0042/config", "srv0042 in the bucket b looks generated"},
		"one key in a folder": {"PutObject:m/state DeleteObject:m/lock", "PutObject:m/state DeleteObject:m/lock",
			"PutObject:m/other DeleteObject:m/state", ""},
		"one key in the home folder": {"PutObject:home/job/a GetObject:home/job/x/a GetObject:home/job/y/a", "GetObject:home/job/b", "PutObject:home/job/b", ""},
		"a folder for each day":      {"PutObject:logs/2026/11/24/a;PutObject:logs/2026/11/25/a", "PutObject:logs/2027/01/01/b", "PutObject:other/a", ""},
		"a sync to the top level": {"PutObject:readme PutObject:letters/a ListBucket: ListBucket:letters/",
			"PutObject:photos/c ListBucket:photos/", "DeleteObject:readme", "s3:PutObject on the whole bucket b"},
		"a sync to a folder":           {"PutObject:m/a PutObject:m/x/a ListBucket:m/x/", "ListBucket:m/y/", "ListBucket:n/ ListBucket:-", ""},
		"a sync that has deleted once": {"PutObject:m/a PutObject:m/x/a DeleteObject:m/x/a", "DeleteObject:m/x/b", "DeleteObject:m/a", "writes b/m/*, but has deleted only in a part"},
		"a listing without a prefix":   {"PutObject:m/a ListBucket:-", "ListBucket:m/y/", "PutObject:n/a", ""},
		"a read of another host":       {"DeleteObject:srv0042/a GetObject:srv0043/a GetObject:srv0042/a", "GetObject:srv0044/a", "DeleteObject:srv0043/a", "srv0042"},
	} {
		w := newTrafficWorld(t)
		job := w.user("job", allow("s3:*", "*"))
		for run := range strings.SplitSeq(row.runs, ";") {
			w.pass(24 * time.Hour)
			for request := range strings.FieldsSeq(run) {
				action, path, _ := strings.Cut(request, ":")
				w.mustServe(job, "s3:"+action, "b", path)
			}
		}
		s := w.suggest(w.root, "users/job")
		for requests, want := range map[string]bool{row.next: true, row.denied: false} {
			for request := range strings.FieldsSeq(requests) {
				action, path, _ := strings.Cut(request, ":")
				q := s3Request{key: job.id, action: "s3:" + action, bucket: "b", path: path}
				if _, _, got := w.decide(q, func(p *authz.Policies) { p.Identity = authz.PolicySet{{Document: s.Documents[0]}} }); got != want {
					t.Errorf("%s: %s is allowed: %v\n%s", name, request, got, s.Documents[0])
				}
			}
		}
		if warnings := strings.Join(s.Warnings, " "); !strings.Contains(warnings, row.warning) || row.warning == "" && warnings != "" {
			t.Errorf("%s: the warnings are %q", name, s.Warnings)
		}
		for _, access := range s.Access {
			if access.IsPrefix && access.Action != "s3:ListBucket" && access.Widened == "" {
				t.Errorf("%s: no reason is given for %+v", name, access)
			}
		}
		wantNoLint(t, s.Documents[0])
	}
}

func wantNoLint(t *testing.T, document string) {
	t.Helper()
	if warnings := policy.Lint(policy.ParseStored([]byte(document), policy.Identity), s3.Carries); len(warnings) > 0 {
		t.Errorf("%v in\n%s", warnings, document)
	}
}

func TestTheSuggestionForAGrantPassesLint(t *testing.T) {
	t.Parallel()
	w := newTrafficWorld(t)
	lab := w.user("lab", policy.Grant{Bucket: "data", Access: []string{"read"}}.Document())
	who, _ := authz.Resolve(w.store.View(), iam.AccessKeyID(lab.id))
	w.recorder.Record(summary.PrincipalOf(who), &iam.AccessRow{Action: "s3:ListAllMyBuckets", Target: iam.TargetVisibleBuckets, Last: w.today()}, iam.AccessSource{})
	w.mustServe(lab, "s3:ListBucket", "data", "-")
	s := w.suggest(w.root, "users/lab")
	wantNoLint(t, s.Documents[0])
	if !strings.Contains(s.Documents[0], "ListAllMyBuckets") {
		t.Error(s.Documents[0])
	}
}

func TestReplayCoversTheIAMCallsOfASessionPolicy(t *testing.T) {
	t.Parallel()
	w, used := newTrafficWorld(t), &noted{uses: map[iam.Ref]map[string]iam.Day{}}
	w.server.node.Activity = used
	limit := w.must(w.root, "CreatePolicy", "PolicyName", "limit", "PolicyDocument", allow("iam:ListUsers", "*")).text("Arn")
	w.must(w.root, "CreateRole", "RoleName", "ops", "AssumeRolePolicyDocument", policyWith(`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:root"},"Action":"sts:*"}`))
	w.must(w.root, "PutRolePolicy", "RoleName", "ops", "PolicyName", "all", "PolicyDocument", allow("*", "*"))
	w.must(sessionOf(w.must(w.user("ci", allow("sts:*", "*")), "AssumeRole", "RoleArn", home+"role/ops", "RoleSessionName", "ci", "PolicyArns.member.1.arn", limit)), "ListUsers")
	w.wantReplay(w.root, proposedChange("CreatePolicyVersion", "PolicyArn", limit, "PolicyDocument", allow("s3:*", "*"), "SetAsDefault", "true"), "cannot tell",
		"cannot tell: policy limit iam:ListUsers : sessions with this policy made the call, and the resources of IAM and STS calls are not recorded")
}
