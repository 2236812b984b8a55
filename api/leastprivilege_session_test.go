package api

import (
	"fmt"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/summary"
	"github.com/doorward/doorward/iam"
)

func TestReplayOfAGrantToAWebIdentitySession(t *testing.T) {
	t.Parallel()
	idp, w := newIdentityProvider(t), &trafficWorld{table: summary.NewTable(1)}
	w.world = newWorldAs(t, call.Config{Identity: idp.verifier(), AccessSummary: w, Activity: &lately{uses: map[string]map[string]iam.Day{}}})
	provider := w.must(w.root, "CreateOpenIDConnectProvider", "Url", "https://idp.example.com", "ClientIDList.member.1", "app").text("OpenIDConnectProviderArn")
	federated := `"Principal":{"Federated":"` + provider + `"}`
	role := w.must(w.root, "CreateRole", "RoleName", "staff", "AssumeRolePolicyDocument",
		policyWith(`{"Effect":"Allow",`+federated+`,"Action":"sts:AssumeRoleWithWebIdentity"}`)).text("Arn")
	token := idp.token(fmt.Sprintf(`{"iss":"https://idp.example.com","sub":"ann","aud":"app","iat":%d,"exp":%d}`, w.now().Unix(), w.now().Add(time.Hour).Unix()))
	session := sessionOf(w.must(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", role, "RoleSessionName", "ann", "WebIdentityToken", token))
	grant := func(bucket, path, to string) {
		w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: bucket, Account: account,
			Policy: policyWith(`{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::` + bucket + "/" + path + `",` + to + `}`)}})
	}
	const everyone = `"Principal":"*"`
	for bucket, c := range map[string]struct{ path, to string }{
		"provider":     {"*", everyone + `,"Condition":{"StringEquals":{"aws:FederatedProvider":"` + provider + `"}}`},
		"session-name": {"*", everyone + `,"Condition":{"StringEquals":{"aws:RoleSessionName":"ann"}}`},
		"user-id":      {"*", everyone + `,"Condition":{"StringLike":{"aws:userid":"*:ann"}}`},
		"issue-time":   {"*", everyone + `,"Condition":{"Null":{"aws:TokenIssueTime":"false"}}`},
		"variable":     {"${aws:RoleSessionName}/*", everyone},
		"session-arn":  {"*", `"Principal":{"AWS":"arn:aws:sts::000000000000:assumed-role/staff/ann"}`},
	} {
		grant(bucket, c.path, c.to)
		if !w.serve(s3Request{key: session.id, action: "s3:GetObject", bucket: bucket, path: "ann/a", address: "10.0.0.1"}) {
			t.Errorf("%s: the request is denied", bucket)
		} else if r := w.replay(w.root, proposedChange("DeleteBucketPolicy", "Bucket", bucket)); len(r.Findings) != 1 {
			t.Errorf("%s: %+v", bucket, r)
		}
	}

	// A provider as the principal allows no S3 request, so replay cannot reproduce the recorded one.
	grant("photos", "*", everyone)
	w.mustServe(session, "s3:GetObject", "photos", "a")
	grant("photos", "*", federated)
	if w.isAllowed(s3Request{key: session.id, action: "s3:GetObject", bucket: "photos", path: "a", address: "10.0.0.1"}) {
		t.Error("a Federated principal allows an S3 request")
	}
	remove := proposedChange("DeleteBucketPolicy", "Bucket", "photos")
	w.wantReplay(w.root, remove, v1.VerdictCannotTell,
		"cannot tell: role staff s3:GetObject photos/a: the request appears to be denied already, but not every attribute of the session is recorded")

	// The removal of a grant on other keys does not concern the row.
	grant("photos", "other/*", federated)
	w.wantReplay(w.root, remove, v1.VerdictUnaffected)
}

// An Allow with NotResource does not apply to a caller that lacks the variable, and the summary does not record whether a session has it.
func TestReplayDoesNotAssumeThatASessionHasAVariable(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"doorward:HomeFolder", "aws:SourceIdentity"} {
		w := newTrafficWorld(t)
		w.must(w.root, "CreateRole", "RoleName", "ops", "AssumeRolePolicyDocument",
			policyWith(`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:root"},"Action":"sts:*"}`))
		w.must(w.root, "PutRolePolicy", "RoleName", "ops", "PolicyName", "read", "PolicyDocument", allow("s3:GetObject", "*"))
		w.must(w.root, "PutRolePolicy", "RoleName", "ops", "PolicyName", "others", "PolicyDocument",
			policyWith(`{"Effect":"Allow","Action":"s3:GetObject","NotResource":"arn:aws:s3:::homes/${`+key+`}/*"}`))
		session := sessionOf(w.must(w.user("ci", allow("sts:*", "*")), "AssumeRole", "RoleArn", home+"role/ops", "RoleSessionName", "ci"))
		w.mustServe(session, "s3:GetObject", "b", "a")

		report := w.replay(w.root, proposedChange("DeleteRolePolicy", "RoleName", "ops", "PolicyName", "read"))
		w.must(w.root, "DeleteRolePolicy", "RoleName", "ops", "PolicyName", "read")
		if w.isAllowed(s3Request{key: session.id, action: "s3:GetObject", bucket: "b", path: "a"}) || report.Verdict == v1.VerdictUnaffected {
			t.Errorf("%s: the request must be denied after the change, and the verdict is %q", key, report.Verdict)
		}
	}
}

func TestReplayAndSuggestionsStateTheEndOfThePeriod(t *testing.T) {
	t.Parallel()
	w := newTrafficWorld(t)
	w.user("backup", allow("s3:*", "*"))
	if s := w.suggest(w.root, "users/backup"); s.Until != s.Since {
		t.Errorf("a new store has observed from %s until %s", s.Since, s.Until)
	}
	w.pass(time.Minute)
	want := iam.At(w.now()).ISO()
	r := w.replay(w.root, proposedChange("DeleteUserPolicy", "UserName", "backup", "PolicyName", "p0"))
	if s := w.suggest(w.root, "users/backup"); r.Until != want || s.Until != want {
		t.Errorf("got %s and %s, want %s", r.Until, s.Until, want)
	}
}
