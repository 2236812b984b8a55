package api

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"
)

// TestPolicyExpirationCannotBeExtended has an administrator whose policy says until when it holds try to stay one, and to
// begin a session of a role that lasts longer.
func TestPolicyExpirationCannotBeExtended(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	w.must(w.root, "CreateRole", "RoleName", "deploy", "AssumeRolePolicyDocument", trustRoot)
	end := w.now().Add(2 * time.Hour)
	only := func(effect, condition string) string {
		return fmt.Sprintf(`{"Effect":%q,"Action":"*","Resource":"*","Condition":{%s}}`, effect, condition)
	}
	all := `{"Effect":"Allow","Action":"*","Resource":"*"}`
	for name, statements := range map[string]string{
		"until":         only("Allow", `"DateLessThan":{"aws:CurrentTime":"`+at(2)+`"}`),
		"until-zone":    only("Allow", `"DateLessThan":{"AWS:currenttime":"`+end.In(time.FixedZone("", 3600)).Format(time.RFC3339)+`"}`),
		"until-epoch":   only("Allow", `"NumericLessThan":{"aws:EpochTime":"`+strconv.FormatInt(end.Unix(), 10)+`"}`),
		"denied-from":   all + "," + only("Deny", `"DateGreaterThanEquals":{"aws:CurrentTime":"`+at(2)+`"}`),
		"beside-others": `{"Effect":"Allow","Action":"s3:*","Resource":"*"},` + only("Allow", `"DateLessThan":{"aws:CurrentTime":"`+at(2)+`"}`),
	} {
		by := w.user(name, `{"Version":"2012-10-17","Statement":[`+statements+`]}`)
		for _, a := range []answer{
			w.call(by, "AttachUserPolicy", "UserName", name, "PolicyArn", administratorARN),
			w.call(by, "AttachUserPolicy", "UserName", name, "PolicyArn", administratorARN, "Expires", at(3)),
			w.call(by, "PutUserPolicy", "UserName", name, "PolicyName", "p", "PolicyDocument", allow("*", "*")),
		} {
			if a.status != 403 || !strings.Contains(a.message, "anything that lasts longer") {
				t.Errorf("%s: got %d %s", name, a.status, a.body)
			}
		}
		w.must(by, "AttachUserPolicy", "UserName", name, "PolicyArn", home+"policy/readwrite", "Expires", at(1))
		w.must(by, "CreateUser", "UserName", "made-by-"+name)
	}
	w.pass(90 * time.Minute)
	for _, name := range []string{"until", "denied-from"} {
		session := w.must(w.key(name), "AssumeRole", "RoleArn", home+"role/deploy", "RoleSessionName", "s1")
		if got := session.text("Expiration"); got != at(2) {
			t.Errorf("%s: a session of a role ends at %s, and the permission to begin it at %s", name, got, at(2))
		}
	}
}

// TestATimeThatChangesNothingEndsNothing: another policy allows the same for good.
func TestATimeThatChangesNothingEndsNothing(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	ann := w.user("ann", administrator, strings.Replace(allow("*", "*"), `"Effect"`, fmt.Sprintf(`"Condition":{"DateLessThan":{"aws:CurrentTime":%q}},"Effect"`, at(1)), 1))
	w.must(ann, "AttachUserPolicy", "UserName", "ann", "PolicyArn", home+"policy/readwrite")
}

// TestManyTimesEndWithTheFirst: a policy cannot make a call take for ever.
func TestManyTimesEndWithTheFirst(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	var times []string
	for i := range 60 {
		times = append(times, strconv.Quote(at(i+1)))
	}
	ann := w.user("ann", administrator, strings.Replace(allow("s3:*", "*"), `"Effect"`, `"Condition":{"DateNotEquals":{"aws:CurrentTime":[`+strings.Join(times, ",")+`]}},"Effect"`, 1))
	w.want(w.call(ann, "AttachUserPolicy", "UserName", "ann", "PolicyArn", home+"policy/readwrite"), 403, "AccessDenied")
	w.must(ann, "AttachUserPolicy", "UserName", "ann", "PolicyArn", home+"policy/readwrite", "Expires", at(1))
}
