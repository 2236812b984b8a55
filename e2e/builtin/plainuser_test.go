package builtin

import (
	"regexp"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// suggestedCommands returns the commands that a message suggests, without the program's name.
func suggestedCommands(t *testing.T, message string) (lines []string) {
	t.Helper()
	for _, match := range regexp.MustCompile("`doorward ([^`]+)`").FindAllStringSubmatch(message, -1) {
		lines = append(lines, match[1])
	}
	if len(lines) == 0 {
		t.Fatalf("no command is suggested in: %s", message)
	}
	return lines
}

// wantUpload waits until the gateway accepts or rejects an upload to the bucket notes.
func (u terminal) wantUpload(t *testing.T, succeeds bool) {
	t.Helper()
	wait.Until(t, "the gateway's decision on "+u.ID, func() bool { return (u.upload(t, "notes", "a") == nil) == succeeds })
}

func TestAPlainUserFollowsEachHint(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	admin := startTrial(t)
	admin.run(t, "bucket create notes")

	t.Run("the 101st service account", func(t *testing.T) {
		ann := admin.addUser(t, "ann", "--policy readwrite")
		var last terminal
		for range 100 {
			last = ann.issue(t, "service-account create")
		}
		for _, line := range suggestedCommands(t, ann.fail(t, "service-account create", "LimitExceeded")) {
			ann.run(t, strings.Replace(line, "ACCESS-KEY-ID", last.ID, 1), last.ID)
		}
		ann.issue(t, "service-account create").wantUpload(t, true)
	})
	bob := admin.addUser(t, "bob", "--policy readwrite")
	t.Run("a session creates a service account", func(t *testing.T) {
		hint := bob.issue(t, "sts assume-role").fail(t, "service-account create", "the user bob", "Unset AWS_SESSION_TOKEN")
		if strings.Contains(hint, "Specify a user") || strings.Contains(hint, "settings set") {
			t.Errorf("the hint is for administrators: %s", hint)
		}
		bob.issue(t, "service-account create").wantUpload(t, true)
	})
	t.Run("an expiring service account", func(t *testing.T) {
		app := bob.issue(t, "service-account create --expires 8d")
		bob.run(t, suggestedCommands(t, app.run(t, "whoami", "As the user bob"))[0])
		if out := app.run(t, "whoami"); strings.Contains(out, "expires") {
			t.Errorf("the key still expires soon: %s", out)
		}
	})
	t.Run("only an administrator extends an access key", func(t *testing.T) {
		admin.addUser(t, "dana", "--policy self-service")
		key := admin.issue(t, "access-key create dana --expires 8d")
		key.run(t, "whoami", "Ask an administrator for a new key.")
		key.fail(t, "access-key rotate --expires never", "AccessDenied")
	})
	t.Run("a replacement has only the fixed expiration", func(t *testing.T) {
		for _, flags := range []string{"", "--expires 5d", "--expires 90d"} {
			var old, next v1.ServiceAccount
			bob.decode(t, "service-account create "+flags, &old)
			admin.run(t, "settings set key_max_age=10d")
			app := bob.issue(t, "service-account rotate --overlap 1h "+string(old.ID))
			admin.run(t, "settings set key_max_age=0")
			bob.decode(t, "service-account show "+app.ID, &next)
			if next.Expires != old.Expires {
				t.Errorf("with %q, the replacement expires at %q, want %q", flags, next.Expires, old.Expires)
			}
		}
	})
	t.Run("an expired service account is rotated", func(t *testing.T) {
		app := bob.issue(t, "service-account create --expires 5s")
		app.wantUpload(t, false)
		lines := suggestedCommands(t, bob.fail(t, "service-account rotate --overlap 1h "+app.ID, "has expired"))
		renewed := bob.issue(t, lines[0])
		bob.run(t, lines[1])
		renewed.wantUpload(t, true)
		app.wantUpload(t, false)
	})
	t.Run("secrets that reach the maximum age", func(t *testing.T) {
		cleo := admin.addUser(t, "cleo", "--policy readwrite --policy IAMUserChangePassword")
		app := cleo.issue(t, "service-account create")
		admin.run(t, "settings set key_max_age=864000")
		for _, old := range []terminal{app, cleo} {
			cleo.issue(t, suggestedCommands(t, old.run(t, "whoami", "its secret"))[0]).wantUpload(t, true)
			old.wantUpload(t, false)
		}
		bob.run(t, "whoami", "Ask an administrator", "self-service")
		admin.run(t, "user attach bob self-service")
		key := admin.issue(t, "access-key create bob")
		key.issue(t, suggestedCommands(t, key.run(t, "whoami"))[0]).wantUpload(t, true)
		if out := admin.run(t, "settings set key_max_age=0"); strings.Contains(out, "expires") {
			t.Errorf("the warning is out of date: %s", out)
		}
	})
}

func TestAPlainUserActsOnlyOnHerself(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	admin := startTrial(t)
	admin.run(t, "bucket create notes")
	ann := admin.addUser(t, "ann", "--bucket notes --access write")
	bob := admin.addUser(t, "bob", "--policy IAMUserChangePassword")
	narrowed := ann.issue(t, "sts assume-role --policy "+ann.writePolicy(t, "read", `{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}`))

	t.Run("denied", func(t *testing.T) {
		for _, bucket := range []string{"older", "older", "newer"} {
			admin.try("bucket create " + bucket)
			if ann.upload(t, bucket, "of-ann") == nil || bob.upload(t, bucket, "of-bob") == nil {
				t.Fatal("an upload is allowed")
			}
		}
		var own, others v1.Refused
		ann.decode(t, "denied --user ANN --bucket older --limit 1", &own)
		if len(own.Requests) != 1 || own.Requests[0].Resource != "arn:aws:s3:::older/of-ann" {
			t.Fatalf("ann's requests: %+v", own)
		}
		ann.run(t, "denied --output json", `"only_own": true`, `"complete": true`)
		ann.run(t, "denied --explain "+own.Requests[0].ID, "DENY")
		narrowed.fail(t, "denied --explain "+own.Requests[0].ID, "no denied request")
		ann.fail(t, "denied --allow "+own.Requests[0].ID, "AccessDenied")
		ann.fail(t, "denied --user bob", "AccessDenied")
		bob.decode(t, "denied", &others)
		ann.fail(t, "denied --explain "+others.Requests[0].ID, "no denied request")

		admin.run(t, "policy create denials "+admin.writePolicy(t, "denials", `{"Effect":"Allow","Action":"doorward:ListRefusedRequests","Resource":"*"}`))
		auditor := admin.addUser(t, "cleo", "--policy denials")
		auditor.decode(t, "denied", &others)
		if hint := auditor.fail(t, "denied --explain "+others.Requests[0].ID, "The recorded reason"); strings.Contains(hint, "omit --user") {
			t.Errorf("the hint names flags of another command: %s", hint)
		}
	})
	t.Run("explain", func(t *testing.T) {
		const explain = "explain --action s3:PutObject --resource notes/a "
		for _, flags := range []string{"", "--user ann", "--access-key ann"} {
			ann.run(t, explain+flags, "ALLOW")
		}
		for _, flags := range []string{"--user bob", "--access-key bob", "--role r", "--user bob --expect allowed"} {
			ann.fail(t, explain+flags, "AccessDenied")
		}
		admin.run(t, "bucket policy put notes "+admin.writePolicy(t, "public", `{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::notes/*"}`))
		bob.run(t, explain, "resource: does not allow\n")
		ann.run(t, explain+"--expect allowed", "the key that signs")
		ann.fail(t, explain+"--user ann --expect denied", "1 of 1 decisions")
		narrowed.run(t, explain, "DENY", "session policy")
		narrowed.fail(t, explain+"--user ann", "cannot decide for the user ann", "omit --user")
		narrowed.fail(t, explain+"--user ann --expect denied", "cannot decide for the user ann")
		narrowed.run(t, explain+"--expect denied", "the key that signs")
		narrowed.fail(t, "explain --action s3:GetObject --resource notes/a --user ann --expect allowed", "cannot decide for the user ann")
		ann.run(t, explain+"--principal anonymous", "ignores the store's policies")
		ann.fail(t, explain+"--principal anonymous --expect allowed", "no user")
	})
	t.Run("session revoke", func(t *testing.T) {
		first, second := ann.issue(t, "sts assume-role"), ann.issue(t, "sts assume-role")
		ann.fail(t, "session revoke", "name one")
		first.fail(t, "session revoke "+second.ID, "AccessDenied")
		hint := first.fail(t, "session revoke --user ann", "AccessDenied")
		first.run(t, suggestedCommands(t, hint)[0], first.ID)
		first.wantUpload(t, false)
		second.wantUpload(t, true)
		second.run(t, "session revoke "+second.ID)
		second.wantUpload(t, false)
	})
	t.Run("user secret", func(t *testing.T) {
		const change = "user secret ann --generate"
		ann.fail(t, change, "IAMUserChangePassword")
		admin.run(t, "user attach ann IAMUserChangePassword")
		for _, other := range []terminal{bob, ann.issue(t, "sts assume-role"), ann.issue(t, "service-account create"), admin.issue(t, "access-key create ann")} {
			other.fail(t, change, "AccessDenied")
		}
		bob.run(t, "whoami")
		ann.issue(t, change).wantUpload(t, true)
		ann.wantUpload(t, false)
	})
}
