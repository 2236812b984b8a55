package api

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
)

var bucketARNs = []string{"arn:aws:s3:::", "arn:aws:doorward:::bucket/"}

// callOnBucket makes a call for each doorward: permission on a bucket, and returns the permissions that were not denied.
func (w *world) callOnBucket(c credentials, bucket string) (allowed string) {
	for _, row := range [][4]string{
		{"AssignBucket", "PUT", "/v1/buckets/" + bucket, `{"account":"000000000000"}`},
		{"GetBucket", "GET", "/v1/buckets/" + bucket},
		{"SetLimits", "PUT", "/v1/buckets/" + bucket + "/limits", `{"objects":7}`},
		{"SetReadLogging", "PUT", "/v1/buckets/" + bucket + "/read-logging", `{"enabled":false}`},
		{"ListUsage", "GET", "/v1/usage?bucket=" + bucket},
		{"SearchAccessLog", "GET", "/v1/access-log?bucket=" + bucket},
		{"GetApprovers", "GET", "/v1/approvers?bucket=s3://" + bucket},
		{"SetApprovers", "PUT", "/v1/approvers", `{"bucket":"s3://` + bucket + `","prefix":"2026/"}`},
	} {
		if a := w.json(c, row[1], row[2], row[3]); a.status == 200 {
			allowed += " " + row[0]
		} else if a.status != 403 {
			w.t.Errorf("%s: %d %s", row[0], a.status, a.body)
		}
	}
	return strings.TrimSpace(allowed)
}

func denyOutside(actions, resource string) string {
	return strings.Replace(deny(actions, resource), `"Resource"`, `"NotResource"`, 1)
}

func TestOnlyADenyMatchesBothARNsOfABucket(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Usage: func(context.Context, iam.UsageOf) ([]iam.Usage, []string, error) { return nil, nil, nil }})
	const all = "AssignBucket GetBucket SetLimits SetReadLogging ListUsage SearchAccessLog GetApprovers SetApprovers"
	w.callOnBucket(w.root, "payroll")
	w.callOnBucket(w.root, "photos")
	for i, arn := range bucketARNs {
		byAllow := []string{"AssignBucket GetBucket SetLimits SetReadLogging", "ListUsage SearchAccessLog"}[i]
		bounded := w.user(fmt.Sprint("bounded", i), allow("*", "*"))
		boundary := w.must(w.root, "CreatePolicy", "PolicyName", fmt.Sprint("limit", i), "PolicyDocument", allow("*", arn+"photos")).text("Arn")
		w.must(w.root, "PutUserPermissionsBoundary", "UserName", fmt.Sprint("bounded", i), "PermissionsBoundary", boundary)
		for name, row := range map[string]struct {
			caller credentials
			photos string
		}{
			"a Deny":      {w.user(fmt.Sprint("denied", i), allow("*", "*"), deny("*", arn+"pay*")), all},
			"NotResource": {w.user(fmt.Sprint("confined", i), allow("*", "*"), denyOutside("doorward:*", arn+"photos")), all},
			"an Allow":    {w.user(fmt.Sprint("allowed", i), allow("*", arn+"photos")), byAllow},
			"a boundary":  {bounded, byAllow},
		} {
			if payroll, photos := w.callOnBucket(row.caller, "payroll"), w.callOnBucket(row.caller, "photos"); payroll != "" || photos != row.photos {
				t.Errorf("%s on %s allows %q on payroll, and %q on photos", name, arn, payroll, photos)
			}
			for _, path := range []string{"/v1/usage", "/v1/access-log", "/v1/approvers"} {
				if a := w.json(row.caller, "GET", path, ""); a.status != 403 {
					t.Errorf("%s on %s: %s of all buckets has status %d", name, arn, path, a.status)
				}
			}
		}
	}
}

func TestADenyOnTheOperatorsBucketSparesTheReportsOfTenants(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Usage: func(context.Context, iam.UsageOf) ([]iam.Usage, []string, error) { return nil, nil, nil }})
	w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics"}`)
	w.mustJSON(w.root, "PUT", "/v1/buckets/payroll", `{"account":"000000000000"}`)
	w.mustJSON(w.root, "PUT", "/v1/buckets/results", `{"account":"physics"}`)
	for i, row := range []struct {
		bucket string
		status int
	}{{"payroll", 200}, {"results", 403}, {"pay*", 403}, {"unrecorded", 403}} {
		caller := w.user(fmt.Sprint("billing", i), allow("*", "*"), deny("*", "arn:aws:s3:::"+row.bucket))
		w.want(w.json(caller, "GET", "/v1/usage", ""), 403, "AccessDenied")
		w.sent = http.Header{call.AccountHeader: {"physics"}}
		if a := w.json(caller, "GET", "/v1/usage", ""); a.status != row.status {
			t.Errorf("with a Deny on %s, the tenant's usage gets %d", row.bucket, a.status)
		}
		w.sent = nil
	}
}

func TestADenyOnABucketAppliesToItsAccessRequests(t *testing.T) {
	t.Parallel()
	for _, arn := range bucketARNs {
		w, zoe, ann := askingWorld(t)
		w.mustJSON(w.root, "PUT", "/v1/approvers", `{"bucket":"open","users":["ann"]}`)
		closed, open := w.ask(zoe, someReads), w.ask(zoe, strings.Replace(someReads, "photos", "open", 1))
		w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "no", "PolicyDocument", deny("doorward:ApproveAccess", arn+"photos"))
		w.want(w.json(ann, "POST", "/v1/access-requests/"+closed+"/approve", `{}`), 403, "AccessDenied")
		w.mustJSON(ann, "POST", "/v1/access-requests/"+open+"/approve", `{}`)

		w.ask(w.user("cleo", denyOutside("doorward:RequestAccess", arn+"photos")), someReads)

		bob := w.user("bob", deny("doorward:RequestAccess", arn+"photos"))
		w.want(w.json(bob, "POST", "/v1/access-requests", someReads), 403, "AccessDenied")
		request := w.ask(bob, strings.Replace(someReads, "photos", "open", 1))
		w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "no", "PolicyDocument", deny("doorward:ApproveAccess", home+"user/bob"))
		w.want(w.json(ann, "POST", "/v1/access-requests/"+request+"/approve", `{}`), 403, "AccessDenied")
	}
}

func TestADenyOnABucketAppliesToTheUndoOfItsApprovers(t *testing.T) {
	t.Parallel()
	w, _, _ := askingWorld(t)
	undo := fmt.Sprintf(`{"changes":["%d"]}`, w.store.View().Index())
	denied := w.user("denied", allow("*", "*"), deny("doorward:SetApprovers", "arn:aws:s3:::photos"))
	w.want(w.json(denied, "POST", "/v1/undo", undo), 403, "AccessDenied")
	w.mustJSON(w.user("other", allow("*", "*"), deny("doorward:SetApprovers", "arn:aws:s3:::payroll")), "POST", "/v1/undo", undo)
}
