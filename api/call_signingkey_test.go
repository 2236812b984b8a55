package api

import (
	"sync"
	"testing"
)

// TestASigningKeyEndsWithItsSecret signs with a key whose secret is changed between two calls,
// and with one that is deactivated.
func TestASigningKeyEndsWithItsSecret(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	secretOf := func(secret string) credentials {
		w.mustJSON(w.root, "PUT", "/v1/users/alice/secret-key", secretFields("secret_key", secret))
		return credentials{"alice", secret, ""}
	}
	w.mustJSON(w.root, "POST", "/v1/users", secretFields("name", "alice", "secret_key", "Correct-horse-8"))
	before := secretOf("Correct-horse-9")
	w.must(before, "GetCallerIdentity")
	after := secretOf("Correct-horse-10")
	w.must(after, "GetCallerIdentity")
	if a := w.call(before, "GetCallerIdentity"); a.code != "SignatureDoesNotMatch" {
		t.Errorf("the former secret: %d %s", a.status, a.body)
	}
	w.must(w.root, "UpdateAccessKey", "UserName", "alice", "AccessKeyId", "alice", "Status", "Inactive")
	if a := w.call(after, "GetCallerIdentity"); a.status != 403 {
		t.Errorf("an inactive key: %d %s", a.status, a.body)
	}
}

// TestManyCallersAreDecidedAtOnce has users with the same policies and with others ask at the
// same time, so that calls share what is kept of documents and keys.
func TestManyCallersAreDecidedAtOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var callers sync.WaitGroup
	for i, name := range []string{"alice", "bob", "carol", "dave"} {
		who := w.user(name)
		action := []string{"iam:ListUsers", "iam:ListGroups"}[i%2]
		w.must(w.root, "PutUserPolicy", "UserName", name, "PolicyName", "list", "PolicyDocument", allow(action, "*"))
		callers.Go(func() {
			for range 20 {
				users, groups := w.call(who, "ListUsers").status, w.call(who, "ListGroups").status
				if users == groups || (users == 200) != (i%2 == 0) {
					t.Errorf("%s, who may %s, gets %d and %d", name, action, users, groups)
				}
			}
		})
	}
	callers.Wait()
}
