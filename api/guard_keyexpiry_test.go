package api

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// TestAKeyGivesNothingThatOutlastsIt has somebody with the policy self-service use a key that an
// administrator gave for two hours, and a session of it.
func TestAKeyGivesNothingThatOutlastsIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateUser", "UserName", "ann")
	w.must(w.root, "AttachUserPolicy", "UserName", "ann", "PolicyArn", "arn:aws:iam::aws:policy/self-service")
	at := func(hours int) string { return w.now().Add(time.Duration(hours) * time.Hour).Format(time.RFC3339) }
	made := w.mustJSON(w.root, "POST", "/v1/users/ann/access-keys", fmt.Sprintf(`{"expires":%q}`, at(2)))
	key := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	session := sessionOf(w.must(key, "AssumeRole", "RoleArn", "arn:xxx:xxx:xxx:xxxx", "RoleSessionName", "s1"))
	path := "/v1/users/ann/access-keys/" + key.id
	for name, by := range map[string]credentials{"the key": key, "its session": session} {
		for _, lasting := range [][3]string{
			{"PATCH", path, `{"expires":null}`},
			{"PATCH", path, fmt.Sprintf(`{"expires":%q}`, at(3))},
			{"POST", "/v1/users/ann/access-keys", `{}`},
			{"PUT", "/v1/users/ann/secret-key", `{"secret_key":"Battery-Staple"}`},
		} {
			if a := w.json(by, lasting[0], lasting[1], lasting[2]); a.status != 403 || !strings.Contains(a.message, "anything that lasts longer") {
				t.Errorf("%s: %v: %d %s", name, lasting, a.status, a.body)
			}
		}
		w.want(w.call(by, "CreateAccessKey", "UserName", "ann"), 403, "AccessDenied")
	}
	w.want(w.json(key, "POST", "/v1/service-accounts", `{}`), 403, "AccessDenied")
	w.mustJSON(key, "POST", "/v1/service-accounts", fmt.Sprintf(`{"expires":%q}`, at(2)))
	w.mustJSON(key, "PATCH", path, fmt.Sprintf(`{"expires":%q}`, at(1)))
	w.mustJSON(w.key("ann"), "PATCH", path, `{"expires":null}`)
}

// TestSelfServiceKnowsPaths: of the caller alone, whose name may be the path of others.
func TestSelfServiceKnowsPaths(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for user, path := range map[string]string{"ci": "/ci/", "bob": "/ci/", "bot": "/ci/bots/"} {
		w.must(w.root, "CreateUser", "UserName", user, "Path", path)
		w.must(w.root, "AttachUserPolicy", "UserName", user, "PolicyArn", "arn:aws:iam::aws:policy/self-service")
	}
	for _, user := range []string{"ci", "bob", "bot"} {
		key := w.key(user)
		w.must(key, "ListAccessKeys")
		w.must(key, "CreateAccessKey", "UserName", user)
		for _, other := range []string{"ci", "bob", "bot"} {
			if other != user {
				w.want(w.call(key, "ListAccessKeys", "UserName", other), 403, "AccessDenied")
			}
		}
	}
}
