package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
)

func trustInARN(arn string) string {
	return `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"` + arn + `"},"Action":"sts:AssumeRole"}]}`
}

// holdSession has tim assume the role mine for three hours. That role then trusts only bob, and tim is an administrator for two hours.
func holdSession(t *testing.T) (w *world, tim, held credentials) {
	w, at := newTemporary(t)
	tim = w.user("tim")
	w.user("bob")
	w.must(w.root, "CreateRole", "RoleName", "mine", "AssumeRolePolicyDocument", trustInARN(home+"user/tim"), "MaxSessionDuration", "43200")
	w.must(w.root, "CreateRole", "RoleName", "theirs", "AssumeRolePolicyDocument", trustInARN(home+"user/bob"))
	held = sessionOf(w.must(tim, "AssumeRole", "RoleArn", home+"role/mine", "RoleSessionName", "job", "DurationSeconds", "10800"))
	w.must(w.root, "AttachUserPolicy", "UserName", "tim", "PolicyArn", administratorARN, "Expires", at(2))
	w.must(tim, "UpdateAssumeRolePolicy", "RoleName", "mine", "PolicyDocument", trustInARN(home+"user/bob"))
	return w, tim, held
}

func TestAHeldSessionDoesNotExtendATemporaryPermission(t *testing.T) {
	t.Parallel()
	w, tim, held := holdSession(t)
	const jobARN = "arn:aws:sts::000000000000:assumed-role/mine/job"
	w.must(w.root, "CreateRole", "RoleName", "next", "AssumeRolePolicyDocument", trustInARN(home+"role/mine"))
	w.must(w.root, "CreateRole", "RoleName", "last", "AssumeRolePolicyDocument", trustInARN(home+"role/next"))
	w.must(w.root, "CreateRole", "RoleName", "named", "AssumeRolePolicyDocument", trustInARN(jobARN))
	w.must(w.root, "PutRolePolicy", "RoleName", "mine", "PolicyName", "frozen", "PolicyDocument", deny("s3:Put*", "*"))
	w.must(w.root, "AttachRolePolicy", "RoleName", "mine", "PolicyArn", administratorARN)
	w.must(w.root, "DetachRolePolicy", "RoleName", "mine", "PolicyArn", administratorARN)
	undo := fmt.Sprintf(`{"changes":["%d"]}`, w.store.View().Index())
	attach := func(role string) answer {
		return w.call(tim, "AttachRolePolicy", "RoleName", role, "PolicyArn", administratorARN)
	}
	for name, a := range map[string]answer{
		"a policy of the role":         attach("mine"),
		"a role that it can assume":    attach("next"),
		"the end of a chain":           attach("last"),
		"a role that trusts a session": attach("named"),
		"an undo":                      w.json(tim, "POST", "/v1/undo", undo),
		"the removal of a Deny":        w.call(tim, "DeleteRolePolicy", "RoleName", "mine", "PolicyName", "frozen"),
		"a new trust in the role":      w.call(tim, "UpdateAssumeRolePolicy", "RoleName", "theirs", "PolicyDocument", trustInARN(home+"role/mine")),
		"the role as an approver":      w.json(tim, "PUT", "/v1/approvers", `{"bucket":"photos","roles":["mine"]}`),
	} {
		if a.status != 403 || !strings.Contains(a.message, "doorward session revoke "+held.id) {
			t.Errorf("%s: got %d %s", name, a.status, a.body)
		}
	}
	w.want(w.call(held, "ListUsers"), 403, "AccessDenied")
	w.want(w.call(tim, "UpdateAssumeRolePolicy", "RoleName", "mine", "PolicyDocument", trustInARN(home+"user/tim")), 403, "AccessDenied")
	w.want(attach("theirs"), 200, "")
	w.mustJSON(tim, "DELETE", "/v1/sessions/"+held.id, "")
	w.want(attach("mine"), 200, "")
}

func TestOnlyALongerSessionOfTheCallerRestrictsIt(t *testing.T) {
	t.Parallel()
	w, tim, _ := holdSession(t)
	until := func(d time.Duration) string { return w.now().Add(d).Format(time.RFC3339) }
	ann := w.user("ann")
	w.must(w.root, "AttachUserPolicy", "UserName", "ann", "PolicyArn", administratorARN, "Expires", until(time.Hour))
	w.must(ann, "AttachRolePolicy", "RoleName", "mine", "PolicyArn", home+"policy/readonly")

	w.must(w.root, "UpdateUser", "UserName", "tim", "NewUserName", "timothy")
	w.want(w.call(tim, "AttachRolePolicy", "RoleName", "mine", "PolicyArn", administratorARN), 403, "AccessDenied")
	w.must(w.root, "AttachUserPolicy", "UserName", "timothy", "PolicyArn", administratorARN, "Expires", until(3*time.Hour))
	w.must(tim, "AttachRolePolicy", "RoleName", "mine", "PolicyArn", administratorARN)
}

func TestAnLDAPUserHoldsTheSessionsOfAnEarlierSignIn(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Directories: inFirst(people{"tim": {DN: "uid=tim", Name: "tim", Policies: []string{"brief"}}})})
	brief := strings.Replace(allow("iam:*", "*"), `"Effect"`, `"Condition":{"DateLessThan":{"aws:CurrentTime":"`+w.now().Add(time.Minute).Format(time.RFC3339)+`"}},"Effect"`, 1)
	w.must(w.root, "CreatePolicy", "PolicyName", "brief", "PolicyDocument", brief)
	w.must(w.root, "CreateRole", "RoleName", "mine", "AssumeRolePolicyDocument", trustInARN("arn:aws:sts::000000000000:federated-user/tim"))
	held := sessionOf(w.must(w.signIn("tim"), "AssumeRole", "RoleArn", home+"role/mine", "RoleSessionName", "job"))
	w.user("bob")
	w.must(w.root, "UpdateAssumeRolePolicy", "RoleName", "mine", "PolicyDocument", trustInARN(home+"user/bob"))
	if a := w.call(w.signIn("tim"), "AttachRolePolicy", "RoleName", "mine", "PolicyArn", administratorARN); !strings.Contains(a.message, held.id) {
		t.Errorf("got %d %s", a.status, a.body)
	}
}
