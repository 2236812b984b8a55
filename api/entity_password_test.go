package api

import (
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/history"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/tier"
)

// town is a store in which the operator and a tenant both have users who sign with a secret key
// of their choice.
type town struct {
	*world
	tenant credentials
}

func newSharedTown(t *testing.T) town {
	w := newWorld(t)
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"id":"111111111111","name":"physics"}`)
	return town{w, credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}}
}

const anySecret = "Correct-Horse-7"

// signsAs fails unless somebody can sign, and is the given user.
func (w *world) signsAs(id, user string) {
	w.t.Helper()
	if a := w.call(credentials{id, anySecret, ""}, "GetCallerIdentity"); !strings.HasSuffix(a.text("Arn"), user) {
		w.t.Errorf("%s signs as %s, want %s: %s", id, a.text("Arn"), user, a.body)
	}
}

// TestASecondUserOfANameGetsAGeneratedID follows the access key ids of users of one name in two
// accounts, through every call that sets a secret key or a name.
func TestASecondUserOfANameGetsAGeneratedID(t *testing.T) {
	t.Parallel()
	w := newSharedTown(t)
	create := func(c credentials, name string) string {
		t.Helper()
		id := w.mustJSON(c, "POST", "/v1/users", `{"name":"`+name+`","secret_key":"`+anySecret+`"}`)["access_key_id"].(string)
		w.signsAs(id, ":user/"+name)
		return id
	}
	generated := func(id any) string {
		t.Helper()
		if text, _ := id.(string); iam.AccessKeyID(text).Generated() {
			return text
		}
		t.Fatalf("the access key id is %v, want a generated one", id)
		return ""
	}
	for _, name := range []string{"alice", "bob", "carol"} {
		if id := create(w.root, name); id != name {
			t.Errorf("the first user %s signs with %s", name, id)
		}
	}
	alice := generated(create(w.tenant, "ALICE"))

	// A changed secret and another name leave the id as it is.
	if set := w.mustJSON(w.tenant, "PUT", "/v1/users/alice/secret-key", `{"secret_key":"`+anySecret+`"}`)["access_key_id"]; set != alice {
		t.Errorf("with a new secret the id is %v, was %s", set, alice)
	}
	w.must(w.tenant, "AttachUserPolicy", "UserName", "alice", "PolicyArn", "arn:aws:iam::aws:policy/IAMUserChangePassword")
	w.must(credentials{alice, anySecret, ""}, "ChangePassword", "OldPassword", anySecret, "NewPassword", anySecret)
	if moved := w.mustJSON(w.tenant, "PATCH", "/v1/users/alice", `{"new_name":"eve"}`)["access_key_id"]; moved != alice {
		t.Errorf("with a new name the id is %v, was %s", moved, alice)
	}
	w.signsAs(alice, "111111111111:user/eve")

	// A name that is another one's access key id elsewhere is no obstacle either.
	create(w.tenant, "dave")
	bob := generated(w.mustJSON(w.tenant, "PATCH", "/v1/users/dave", `{"new_name":"bob"}`)["access_key_id"])
	w.signsAs(bob, "111111111111:user/bob")
	w.must(w.tenant, "CreateUser", "UserName", "carol")
	generated(w.mustJSON(w.tenant, "PUT", "/v1/users/carol/secret-key", `{"secret_key":"`+anySecret+`"}`)["access_key_id"])

	// Without the secret key, the id is gone; the first users have noticed nothing.
	w.mustJSON(w.tenant, "DELETE", "/v1/users/bob/secret-key", "")
	w.want(w.call(credentials{bob, anySecret, ""}, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	for _, name := range []string{"alice", "bob", "carol"} {
		w.signsAs(name, "000000000000:user/"+name)
	}
}

// TestUsersOfOneNameKeepTheirOwnSecrets changes the secret of one account's user ann in every way, while another account's ann has
// the name as her access key ID. The first ann had that ID earlier, so her history and her backup refer to it.
func TestUsersOfOneNameKeepTheirOwnSecrets(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for _, acting := range []iam.AccountID{account, tenantID} {
		w := newSharedTown(t)
		admin, other, otherID := w.root, w.tenant, tenantID
		if acting == tenantID {
			admin, other, otherID = w.tenant, w.root, account
		}
		const holdersSecret = "Holders-Secret-1"
		secrets := []string{"Earlier-Secret-1"}
		w.mustJSON(admin, "POST", "/v1/users", `{"name":"ann","secret_key":"`+secrets[0]+`"}`)
		records, err := history.BackupOf(&wire.Snapshot{View: w.store.View()}, acting, "user/ann")
		if err != nil {
			t.Fatal(err)
		}
		deletion := w.noting(func() { w.mustJSON(admin, "DELETE", "/v1/users/ann?cascade=true", "") })
		w.mustJSON(other, "POST", "/v1/users", `{"name":"ann","secret_key":"`+holdersSecret+`"}`)
		before := w.account(otherID)

		checkHolder := func(step string) {
			t.Helper()
			arn := w.call(credentials{"ann", holdersSecret, ""}, "GetCallerIdentity").text("Arn")
			if after := w.account(otherID); after != before || iam.ARN(arn).Account() != otherID {
				t.Fatalf("%s in account %s: the other ann signs as %q\nbefore %s\nafter %s", step, acting, arn, before, after)
			}
			for _, secret := range secrets {
				if w.authenticates(credentials{"ann", secret, ""}) {
					t.Fatalf("%s in account %s: the key ID ann accepts %s", step, acting, secret)
				}
			}
		}
		w.want(w.json(admin, "POST", "/v1/undo", `{"changes":["`+deletion[0]+`"],"enable_secrets":true}`), 409, "DeleteConflict")
		checkHolder("undo")
		w.forget() // a backup is restored only if the deletion cannot be undone
		if acting == tenantID {
			w.sent = map[string][]string{call.AccountHeader: {"physics"}}
		}
		w.mustRestore(w.root, v1.BackupRecords{ClusterID: "test", Of: "user/ann", Records: records})
		w.sent = nil
		checkHolder("restore")

		var own credentials
		for _, step := range []struct {
			name string
			set  func(secret string)
		}{
			{"first secret", func(s string) { w.mustJSON(admin, "PUT", "/v1/users/ann/secret-key", `{"secret_key":"`+s+`"}`) }},
			{"next secret", func(s string) { w.mustJSON(admin, "PUT", "/v1/users/ann/secret-key", `{"secret_key":"`+s+`"}`) }},
			{"ChangePassword", func(s string) {
				w.must(admin, "AttachUserPolicy", "UserName", "ann", "PolicyArn", "arn:aws:iam::aws:policy/IAMUserChangePassword")
				w.must(own, "ChangePassword", "OldPassword", own.secret, "NewPassword", s)
			}},
			{"MinIO's add-user", func(s string) { w.admins(admin, "PUT", "add-user?accessKey=ann", object{"secretKey": s}) }},
			{"creation", func(s string) {
				w.mustJSON(admin, "DELETE", "/v1/users/ann?cascade=true", "")
				w.mustJSON(admin, "POST", "/v1/users", `{"name":"ann","secret_key":"`+s+`"}`)
			}},
			{"rename", func(s string) {
				w.mustJSON(admin, "DELETE", "/v1/users/ann?cascade=true", "")
				w.mustJSON(admin, "POST", "/v1/users", `{"name":"eve","secret_key":"`+s+`"}`)
				w.mustJSON(admin, "PATCH", "/v1/users/eve", `{"new_name":"ann"}`)
			}},
			{"import", func(s string) {
				w.mustJSON(admin, "DELETE", "/v1/users/ann?cascade=true", "")
				w.mustJSON(admin, "POST", "/v1/import", `{"format":"doorward/1","source":"csv:x","users":[{"name":"ann","secret_key":"`+s+`"}]}`)
			}},
		} {
			secret := "Own-Secret-" + strconv.Itoa(len(secrets))
			secrets = append(secrets, secret)
			step.set(secret)
			checkHolder(step.name)
			own = credentials{w.mustJSON(admin, "GET", "/v1/users/ann", "")["access_key_id"].(string), secret, ""}
			if arn := w.call(own, "GetCallerIdentity").text("Arn"); iam.ARN(arn).Account() != acting {
				t.Fatalf("%s in account %s: its own ann signs as %q", step.name, acting, arn)
			}
			if w.authenticates(credentials{own.id, holdersSecret, ""}) {
				t.Fatalf("%s in account %s: its own ann has the secret of the other", step.name, acting)
			}
		}
	}
}

// TestAnImportGivesGeneratedIDs imports a user with a secret whose name signs elsewhere, twice.
func TestAnImportGivesGeneratedIDs(t *testing.T) {
	t.Parallel()
	w := newSharedTown(t)
	w.mustJSON(w.root, "POST", "/v1/users", `{"name":"alice","secret_key":"`+anySecret+`"}`)
	w.sent = map[string][]string{call.AccountHeader: {url.PathEscape("physics")}}
	item := func(more string) map[string]any {
		t.Helper()
		plan := w.mustJSON(w.root, "POST", "/v1/import", `{"format":"doorward/1","source":"csv:x"`+more+`,"users":[{"name":"alice","secret_key":"`+anySecret+`"}]}`)
		return plan["items"].([]any)[0].(map[string]any)
	}
	if planned := item(`,"dry_run":true`); planned["action"] != "create" {
		t.Errorf("the plan is %v", planned)
	}
	id, _ := item("")["access_key_id"].(string)
	w.sent = nil
	w.signsAs(id, "111111111111:user/alice")
	w.sent = map[string][]string{call.AccountHeader: {"physics"}}
	if again := item(""); again["action"] != "same" || again["access_key_id"] != id {
		t.Errorf("a second import does %v", again)
	}
}

// TestChosenIDsDoNotTellOfOtherAccounts asks about access key ids that another account has.
func TestChosenIDsDoNotTellOfOtherAccounts(t *testing.T) {
	t.Parallel()
	w := newSharedTown(t)
	w.mustJSON(w.root, "POST", "/v1/users", `{"name":"alice","secret_key":"`+anySecret+`"}`)
	w.must(w.tenant, "CreateUser", "UserName", "alice")
	w.must(w.tenant, "CreateUser", "UserName", "bob")
	same := func(what string, ask func(id string) answer) {
		t.Helper()
		taken, free := ask("alice"), ask("nobody")
		if taken.status != free.status || taken.code != free.code || strings.ReplaceAll(taken.message, "alice", "nobody") != free.message {
			t.Errorf("%s: %d %s\nof no key: %d %s", what, taken.status, taken.body, free.status, free.body)
		}
	}
	for call, pairs := range map[string][]string{
		"DeleteAccessKey": {"UserName", "bob"}, "UpdateAccessKey": {"UserName", "bob", "Status", "Inactive"}, "GetAccessKeyLastUsed": nil,
	} {
		same(call, func(id string) answer { return w.call(w.tenant, call, append(pairs, "AccessKeyId", id)...) })
	}
	refused := w.json(w.tenant, "POST", "/v1/users/alice/access-keys", `{"access_key_id":"alice","secret_access_key":"`+anySecret+`"}`)
	w.want(refused, 400, "ValidationError")
	if strings.Contains(refused.message, "taken") || strings.Contains(refused.message, "exists") {
		t.Errorf("the refusal tells that another account has the id: %s", refused.message)
	}
}
