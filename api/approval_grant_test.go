package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

const (
	readsOf2026 = `{"resource":"s3://photos/2026/","access":["read"]}`
	grantOf2026 = "grant-read@photos+2026+"
	// releasedGrant is the text that the release 1bbb8c3f stored when it approved readsOf2026, without white space.
	releasedGrant = `{"Version":"2012-10-17","Statement":[{"Sid":"Locate","Effect":"Allow","Action":"s3:GetBucketLocation","Resource":"arn:aws:s3:::photos"},{"Sid":"List","Effect":"Allow","Action":"s3:ListBucket","Resource":"arn:aws:s3:::photos","Condition":{"StringLike":{"s3:prefix":"2026/*"}}},{"Sid":"Use","Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/2026/*"}]}`
)

// approved has a user request access and an approver approve it, and returns the request's id.
func (w *world) approved(user, approver credentials, body string) string {
	w.t.Helper()
	id := w.ask(user, body)
	w.mustJSON(approver, "POST", "/v1/access-requests/"+id+"/approve", `{}`)
	return id
}

func (w *world) wantInline(user, want string) {
	w.t.Helper()
	if got := w.inlineOf(user); got != want {
		w.t.Errorf("%s has the inline policies %q, want %q", user, got, want)
	}
}

func TestEndingARequestRestoresNoRevokedAccess(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	revoked := w.approved(zoe, ann, readsOf2026)
	w.must(w.root, "DeleteUserPolicy", "UserName", "zoe", "PolicyName", grantOf2026)
	short := w.approved(zoe, ann, someReads)
	if status := w.mustJSON(zoe, "GET", "/v1/access-requests/"+revoked, "")["status"]; status != "ended" {
		t.Errorf("the revoked request is %v", status)
	}
	w.mustJSON(zoe, "DELETE", "/v1/access-requests/"+short, "")
	w.wantInline("zoe", "p0")
}

func TestEndingARequestKeepsAnAdministratorsGrant(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	w.mustJSON(w.root, "POST", "/v1/grants", `{"user":"zoe","bucket":"photos","prefix":"2026/","access":["read"]}`)
	id := w.approved(zoe, ann, `{"resource":"s3://photos/2026/","access":["read","write"]}`)
	w.mustJSON(ann, "DELETE", "/v1/access-requests/"+id, "")
	w.wantInline("zoe", grantOf2026+" p0")

	// A grant that follows the revocation of a request is not that request's either.
	id = w.approved(zoe, ann, readsOf2026)
	w.mustJSON(w.root, "DELETE", "/v1/grants?user=zoe&bucket=photos", "")
	w.mustJSON(w.root, "POST", "/v1/grants", `{"user":"zoe","bucket":"photos","prefix":"2026/","access":["read"]}`)
	w.mustJSON(ann, "DELETE", "/v1/access-requests/"+id, "")
	w.wantInline("zoe", grantOf2026+" p0")
}

// TestRevokingAGrantRevokesApprovedAccess uses every call that revokes by the grant's name. Released clients send DeleteUserPolicy.
func TestRevokingAGrantRevokesApprovedAccess(t *testing.T) {
	t.Parallel()
	for _, folder := range []string{"2026/", "2026/" + strings.Repeat("x", 100) + "/", "2026/a=b/"} {
		w, zoe, ann := askingWorld(t)
		body := fmt.Sprintf(`{"resource":"s3://photos/%s","access":["read"]}`, folder)
		other := w.approved(zoe, ann, `{"resource":"s3://photos/2026/","access":["write"]}`)
		give := func() string {
			given := w.mustJSON(w.root, "POST", "/v1/grants", fmt.Sprintf(`{"user":"zoe","bucket":"photos","prefix":%q,"access":["read"]}`, folder))
			return given["given"].([]any)[0].(map[string]any)["policy"].(string)
		}
		name := give()
		for _, revoke := range []func(){
			func() { w.must(w.root, "DeleteUserPolicy", "UserName", "zoe", "PolicyName", name) },
			func() {
				w.mustJSON(w.root, "DELETE", "/v1/grants?user=zoe&bucket=photos&access=read&prefix="+folder, "")
			},
		} {
			for _, alsoGranted := range []bool{true, false} {
				if alsoGranted {
					give()
				}
				w.approved(zoe, ann, body)
				w.approved(zoe, ann, body)
				w.want(w.call(ann, "DeleteUserPolicy", "UserName", "zoe", "PolicyName", name), 403, "AccessDenied")
				revoke()
				w.wantInline("zoe", "grant-write@photos+2026+="+other+" p0")
			}
		}
		w.want(w.call(w.root, "DeleteUserPolicy", "UserName", "zoe", "PolicyName", name), 404, "NoSuchEntity")
		give()
		w.approved(zoe, ann, body)
		w.mustJSON(w.root, "DELETE", "/v1/grants?user=zoe&bucket=photos", "")
		w.wantInline("zoe", "p0")
	}
}

// TestARequestDeletesNoEditedPolicy: the user could otherwise remove a Deny that an administrator added.
func TestARequestDeletesNoEditedPolicy(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	id := w.ask(zoe, readsOf2026)
	name := grantOf2026 + "=" + id
	edit := func() {
		w.must(w.root, "PutUserPolicy", "UserName", "zoe", "PolicyName", name, "PolicyDocument", deny("s3:*", "*"))
	}
	edit()
	w.want(w.json(ann, "POST", "/v1/access-requests/"+id+"/approve", `{}`), 400, "UnmodifiableEntity")
	w.must(w.root, "DeleteUserPolicy", "UserName", "zoe", "PolicyName", name)
	w.mustJSON(ann, "POST", "/v1/access-requests/"+id+"/approve", `{}`)
	edit()
	w.want(w.json(zoe, "DELETE", "/v1/access-requests/"+id, ""), 400, "UnmodifiableEntity")
	w.wantInline("zoe", name+" p0")
}

func TestAnApprovalDeletesExpiredPoliciesOfRequests(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	hour := w.now().Add(time.Hour).UTC().Format(time.RFC3339)
	w.approved(zoe, ann, strings.Replace(someReads, "2999-01-31T12:00:00Z", hour, 1))
	lasting := w.approved(zoe, ann, someReads)
	w.mustJSON(w.root, "POST", "/v1/grants", `{"user":"zoe","bucket":"photos","access":["read"],"expires":"`+hour+`"}`)
	w.must(w.root, "PutUserPolicy", "UserName", "zoe", "PolicyName", "grant-delete@photos=edited", "PolicyDocument",
		`{"Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*","Condition":{"DateLessThan":{"aws:CurrentTime":"`+hour+`"}}},{"Effect":"Deny","Action":"s3:DeleteObject","Resource":"*"}]}`)
	w.pass(2 * time.Hour)
	last := w.approved(zoe, ann, `{"resource":"s3://photos/2026/","access":["write"]}`)
	w.wantInline("zoe", "grant-delete@photos=edited grant-read@photos "+grantOf2026+"="+lasting+" grant-write@photos+2026+="+last+" p0")
}

// TestApprovalsOfTheLastReleaseKeepWorking stores an approval as 1bbb8c3f did: under the name of an administrator's grant.
func TestApprovalsOfTheLastReleaseKeepWorking(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	stored := func() string {
		id := w.ask(zoe, readsOf2026)
		r := iam.AccessRequest{Account: account, UserID: w.idOf("zoe"), ID: id, Status: iam.RequestApproved}
		w.propose(iam.PutAccessRequest{Request: r})
		w.propose(iam.PutInlinePolicy{On: iam.Ref{Account: account, Kind: iam.KindUser, Name: "zoe"}, Policy: iam.InlinePolicy{Name: grantOf2026, Document: releasedGrant}})
		return id
	}
	revoked := stored()
	w.must(w.root, "DeleteUserPolicy", "UserName", "zoe", "PolicyName", grantOf2026)
	w.wantInline("zoe", "p0")

	id := stored()
	if status := w.mustJSON(zoe, "GET", "/v1/access-requests/"+id, "")["status"]; status != "approved" {
		t.Errorf("the stored approval is %v", status)
	}
	w.mustJSON(ann, "DELETE", "/v1/access-requests/"+w.approved(zoe, ann, readsOf2026), "")
	w.wantInline("zoe", grantOf2026+" p0")
	w.mustJSON(ann, "DELETE", "/v1/access-requests/"+id, "")
	w.wantInline("zoe", "p0")
	w.mustJSON(zoe, "DELETE", "/v1/access-requests/"+revoked, "")
	w.wantInline("zoe", "p0")
}

func TestAnAccountIsDeletedWithItsRequestsAndApprovers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	tia := w.tenant("tia", allow("*", "*"))
	w.mustJSON(tia, "PUT", "/v1/approvers", `{"bucket":"photos","users":["tia"]}`)
	w.ask(tia, someReads)
	w.mustJSON(w.root, "DELETE", "/v1/accounts/other?cascade=true", "")
	if v := w.store.View(); v.Len(iam.TableAccessRequests)+v.Len(iam.TableApprovers) > 0 {
		t.Errorf("%d requests and %d lists of approvers are left", v.Len(iam.TableAccessRequests), v.Len(iam.TableApprovers))
	}
}

// TestANewApprovalNeverClaimsAnOlderGrant, also after its own policy is gone.
func TestANewApprovalNeverClaimsAnOlderGrant(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	w.must(w.root, "PutUserPolicy", "UserName", "zoe", "PolicyName", grantOf2026, "PolicyDocument", releasedGrant)
	id := w.approved(zoe, ann, readsOf2026)
	if by := w.mustJSON(zoe, "GET", "/v1/access-requests/"+id, "")["by"]; by != home+"user/ann" {
		t.Errorf("the approver is %v", by)
	}
	w.mustUndo(w.root, w.newest())
	w.mustJSON(ann, "DELETE", "/v1/access-requests/"+id, "")
	w.wantInline("zoe", grantOf2026+" p0")
}
