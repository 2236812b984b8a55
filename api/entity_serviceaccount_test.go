package api

import (
	"fmt"
	"strings"
	"testing"
)

// TestServiceAccountsOfOthers holds what administrators see and do without and with the
// setting manage_service_accounts.
func TestServiceAccountsOfOthers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice")
	of := func(actions, user string) string { return allow(actions, "arn:aws:iam::*:user/"+user) }
	admin := w.user("admin", of("doorward:* iam:CreateAccessKey", "*"))
	foreign := w.user("foreign", of("doorward:* iam:CreateAccessKey", "bob"))
	viewer := w.user("viewer", of("doorward:ListServiceAccounts doorward:GetServiceAccount", "*"))
	auditor := w.user("auditor", allow("doorward:ListServiceAccounts", "*"))
	made := w.mustJSON(alice, "POST", "/v1/service-accounts", `{"description":"backup","policy":`+quote(allow("s3:*", "*"))+`}`)
	account := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	path := "/v1/service-accounts/" + account.id
	shown := func(by credentials, path string) string { return w.json(by, "GET", path, "").body }
	changes := []struct{ method, path, body string }{
		{"POST", "/v1/service-accounts", `{"user":"alice"}`},
		{"PATCH", path, `{"status":"Inactive"}`},
		{"POST", path + "/rotate", ""},
		{"DELETE", path, ""},
	}

	for name, by := range map[string]credentials{"an administrator": admin, "the root user": w.root, "a viewer": viewer} {
		for _, path := range []string{path, "/v1/service-accounts?user=alice"} {
			if text := shown(by, path); !strings.Contains(text, account.id) || strings.Contains(text, "backup") || strings.Contains(text, "s3:*") {
				t.Errorf("without the setting, %s sees %s", name, text)
			}
		}
		for _, c := range changes {
			a := w.json(by, c.method, c.path, c.body)
			if a.status < 400 || name != "a viewer" && !strings.Contains(a.message, "manage_service_accounts") {
				t.Errorf("without the setting, %s: %s %s: %d %s", name, c.method, c.path, a.status, a.message)
			}
		}
	}
	if text := shown(admin, "/v1/service-accounts?user=alice"); !strings.Contains(text, `"manageable":false`) {
		t.Errorf("without the setting, an administrator is told %s", text)
	}
	if text := shown(auditor, "/v1/service-accounts?all=true"); !strings.Contains(text, account.id) {
		t.Errorf("everybody's: %s", text)
	}
	w.want(w.json(admin, "GET", "/v1/service-accounts?all=true", ""), 403, "AccessDenied") // on users, not on everything

	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"manage_service_accounts":true}`)
	if text := shown(admin, path); !strings.Contains(text, "backup") {
		t.Errorf("with the setting, an administrator sees %s", text)
	}
	for by, manages := range map[credentials]string{admin: "true", viewer: "false", alice: "true"} {
		if text := shown(by, "/v1/service-accounts?user=alice"); !strings.Contains(text, `"manageable":`+manages) {
			t.Errorf("with the setting, %s is told %s", by.id, text)
		}
	}
	for _, c := range changes {
		for name, by := range map[string]credentials{"a viewer": viewer, "an administrator of another user": foreign} {
			if a := w.json(by, c.method, c.path, c.body); a.status < 400 {
				t.Errorf("with the setting, %s: %s %s: %d", name, c.method, c.path, a.status)
			}
		}
		w.mustJSON(admin, c.method, c.path, c.body)
	}
	w.want(w.json(alice, "GET", path, ""), 404, "NoSuchEntity")
	w.want(w.json(admin, "POST", "/v1/service-accounts", `{"user":"nobody"}`), 404, "NoSuchEntity")
	w.want(w.json(w.user("eve", allow("s3:*", "*")), "POST", "/v1/service-accounts", `{"user":"alice"}`), 403, "AccessDenied")
}

// TestServiceAccountsOfOthersAreWorthAnAccessKey has somebody turn the setting on who may do all
// that is Doorward's own, and not make access keys of others.
func TestServiceAccountsOfOthersAreWorthAnAccessKey(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	chief, staff := w.user("chief", allow("iam:* sts:*", "*")), w.user("staff", allow("doorward:*", "*"))
	made := w.mustJSON(chief, "POST", "/v1/service-accounts", `{}`)
	path := "/v1/service-accounts/" + made["access_key_id"].(string)
	w.mustJSON(staff, "PATCH", "/v1/settings", `{"manage_service_accounts":true}`)
	for _, gives := range [][3]string{
		{"POST", "/v1/service-accounts", `{"user":"chief"}`},
		{"POST", "/v1/service-accounts", `{"user":"CHIEF"}`},
		{"POST", path + "/rotate", ""},
		{"PATCH", path, `{"secret_access_key":"Battery-Staple"}`},
		{"PATCH", path, `{"policy":""}`},
		{"PATCH", path, `{"expires":null}`},
		{"PATCH", path, `{"status":"Active"}`},
	} {
		a := w.json(staff, gives[0], gives[1], gives[2])
		w.want(a, 403, "AccessDenied")
		if !strings.Contains(a.message, "iam:CreateAccessKey") {
			t.Errorf("%v: the refusal does not name the permission: %s", gives, a.message)
		}
	}
	if shown := w.json(staff, "GET", "/v1/service-accounts?user=chief", "").body; !strings.Contains(shown, `"manageable":false`) {
		t.Errorf("told that they are manageable: %s", shown)
	}
	w.mustJSON(staff, "PATCH", path, `{"status":"Inactive"}`)
	w.mustJSON(staff, "DELETE", path, "")
}

// TestEveryLevelAllowsWhatNeedsNoPermission limits an account to S3, by its own policy or by one of
// the store.
func TestEveryLevelAllowsWhatNeedsNoPermission(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	mia := w.tenant("mia", allow("*", "*"))
	free := func(allowed bool) {
		t.Helper()
		for name, a := range map[string]answer{
			"service account": w.json(mia, "POST", "/v1/service-accounts", `{}`),
			"own session":     w.call(mia, "AssumeRole", "RoleArn", "arn:xxx:xxx:xxx:xxxx", "RoleSessionName", "s1"),
			"session token":   w.call(mia, "GetSessionToken"),
		} {
			if allowed != (a.status == 200) || !allowed && (a.code != "AccessDenied" || !strings.Contains(a.message, "service control policy")) {
				t.Errorf("%s, allowed %v: %d %s", name, allowed, a.status, a.message)
			}
		}
		for path, field := range map[string]string{"/v1/caller": "service_accounts", "/v1/service-accounts": "manageable"} {
			if told := w.json(mia, "GET", path, ""); told.status == 200 && !strings.Contains(told.body, fmt.Sprintf("%q:%v", field, allowed)) {
				t.Errorf("%s says otherwise, allowed %v: %s", path, allowed, told.body)
			}
		}
	}
	free(true)
	w.mustJSON(w.root, "PATCH", "/v1/accounts/other", `{"service_control_policies":[`+quote(allow("s3:*", "*"))+`]}`)
	free(false)
	w.mustJSON(w.root, "PATCH", "/v1/accounts/other", `{"service_control_policies":[]}`)
	free(true)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"guard_rails":[[`+quote(allow("*", "*"))+`],[`+quote(allow("s3:*", "*"))+`]]}`)
	free(false)
}

// TestSelfServiceIsForOneself holds the built-in policy to the service accounts of its holder
// while administrators may manage those of others.
func TestSelfServiceIsForOneself(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"manage_service_accounts":true}`)
	w.user("alice")
	bob := w.user("bob")
	w.must(w.root, "AttachUserPolicy", "UserName", "bob", "PolicyArn", "arn:aws:iam::aws:policy/self-service")
	w.want(w.json(bob, "POST", "/v1/service-accounts", `{"user":"alice"}`), 403, "AccessDenied")
	w.want(w.json(bob, "GET", "/v1/service-accounts?user=alice", ""), 403, "AccessDenied")
	w.mustJSON(bob, "POST", "/v1/service-accounts", `{"user":"bob"}`)
}

// TestServiceAccountsFromElsewhere takes over ids and secrets, and the same again after a
// lost answer.
func TestServiceAccountsFromElsewhere(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice, bob := w.user("alice"), w.user("bob")
	const body = `{"access_key_id":"FROMELSEWHERE1","secret_access_key":"from-elsewhere"}`
	for range 2 {
		if made := w.mustJSON(alice, "POST", "/v1/service-accounts", body); made["secret_access_key"] != "from-elsewhere" {
			t.Errorf("made %v", made)
		}
	}
	w.must(credentials{"FROMELSEWHERE1", "from-elsewhere", ""}, "GetCallerIdentity")
	for name, row := range map[string]struct {
		by     credentials
		body   string
		status int
		code   string
	}{
		"of another user":       {bob, body, 409, "EntityAlreadyExists"},
		"with another secret":   {alice, strings.Replace(body, "from-", "with-", 1), 409, "EntityAlreadyExists"},
		"named like a user":     {alice, strings.Replace(body, "FROMELSEWHERE1", "bob", 1), 409, "EntityAlreadyExists"},
		"with a short secret":   {alice, `{"access_key_id":"FROMELSEWHERE2","secret_access_key":"short"}`, 400, "ValidationError"},
		"that looks temporary":  {alice, `{"access_key_id":"ASIAFROMELSEWHERE","secret_access_key":"from-elsewhere"}`, 400, "ValidationError"},
		"with a bad access key": {alice, `{"access_key_id":"a/b/c","secret_access_key":"from-elsewhere"}`, 400, "ValidationError"},
	} {
		t.Run(name, func(t *testing.T) {
			w.want(w.json(row.by, "POST", "/v1/service-accounts", row.body), row.status, row.code)
		})
	}
}
