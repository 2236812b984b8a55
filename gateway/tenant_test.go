package gateway

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// operator calls the store's API as the root user of its first account.
func operator(t testing.TB) *client.Client { return as(t, worldOf(t).root) }

func as(t testing.TB, who sigv4.Credentials) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Endpoint: worldOf(t).iam, Credentials: client.Credentials{
		AccessKeyID: string(who.AccessKeyID), SecretAccessKey: who.Secret, SessionToken: who.Token}})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// tenant makes an account and a user in it who may do everything, and returns the root user's
// access key and the user's.
func tenant(t testing.TB, name string) (root, member sigv4.Credentials, id iam.AccountID) {
	t.Helper()
	made, _, err := client.Do(t.Context(), operator(t), v1.CreateAccount, v1.AccountChange{Name: &name})
	if err != nil {
		t.Fatal(err)
	}
	root = sigv4.Credentials{AccessKeyID: made.Key, Secret: made.Secret}
	c := as(t, root)
	if _, _, err = client.Do(t.Context(), c, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: "member"}}); err != nil {
		t.Fatal(err)
	}
	if _, err = c.AttachPolicy(t.Context(), client.UserNamed("member"), "arn:aws:iam::aws:policy/AdministratorAccess"); err != nil {
		t.Fatal(err)
	}
	key, _, err := c.CreateAccessKey(t.Context(), "member")
	if err != nil {
		t.Fatal(err)
	}
	return root, sigv4.Credentials{AccessKeyID: key.ID, Secret: key.Secret}, made.ID
}

// TestBucketsBelongToTheAccountThatMadeThem has two tenants behind a server with one key.
func TestBucketsBelongToTheAccountThatMadeThem(t *testing.T) {
	t.Parallel()
	_, physicist, physics := tenant(t, "physics")
	_, chemist, chemistry := tenant(t, "chemistry")
	s := &shelf{buckets: map[string]bool{"old": true}}
	front := front(t, &server{answer: s.answer}, withStore(t))
	share := fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"%s"},"Action":"s3:GetObject","Resource":"arn:aws:s3:::quarks/*"}]}`, chemistry)
	ask := func(step string, who sigv4.Credentials, method, path, body string, status int, want string) {
		t.Helper()
		got, text := send(t, request(t, who, method, front, path, sigv4.HexBody([]byte(body)), strings.NewReader(body)))
		if got != status || !strings.Contains(text, want) {
			t.Errorf("%s: %d %s, want %d %s", step, got, text, status, want)
		}
	}
	ask("a new bucket", physicist, "PUT", "/quarks", "", 200, "")
	ask("a foreign name", chemist, "PUT", "/quarks", "", 409, "BucketAlreadyExists")
	ask("an own name", physicist, "PUT", "/quarks", "", 200, "")
	ask("another bucket", chemist, "PUT", "/acids", "", 200, "")
	ask("a list", chemist, "GET", "/", "", 200, "<Buckets><Bucket><Name>acids</Name><CreationDate>2026-01-02T03:04:05Z</CreationDate></Bucket></Buckets>")
	ask("an own object", physicist, "GET", "/quarks/up", "", 404, "")
	ask("a foreign object", chemist, "GET", "/quarks/up", "", 403, "AccessDenied")
	ask("a bucket that nobody has", chemist, "GET", "/nowhere/up", "", 404, "NoSuchBucket")
	ask("the deletion of a foreign bucket", chemist, "DELETE", "/quarks", "", 403, "AccessDenied")
	ask("the policy of a foreign bucket", chemist, "PUT", "/quarks?policy", share, 403, "AccessDenied")
	ask("a policy for the other account", physicist, "PUT", "/quarks?policy", share, 204, "")
	ask("a foreign object that is shared", chemist, "GET", "/quarks/up", "", 404, "")
	ask("what is not shared", chemist, "PUT", "/quarks/up", "x", 403, "AccessDenied")
	ask("a list with a shared bucket elsewhere", chemist, "GET", "/", "", 200, "<Buckets><Bucket><Name>acids</Name><CreationDate>2026-01-02T03:04:05Z</CreationDate></Bucket></Buckets>")

	limited := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:PutObject","Resource":"*"}]}`
	limit := func(policies ...string) {
		t.Helper()
		if _, err := client.Change(t.Context(), operator(t), v1.UpdateAccount, v1.AccountChange{ServiceControl: &policies}, v1.AccountName.Is("chemistry")); err != nil {
			t.Fatal(err)
		}
		settle(t)
	}
	limit(limited)
	ask("a shared object with one side's leave", chemist, "GET", "/quarks/up", "", 403, "AccessDenied")
	limit()

	ask("a bucket from before", physicist, "GET", "/old/up", "", 403, "AccessDenied")
	if _, err := client.Change(t.Context(), operator(t), v1.AssignBucket, v1.Owner{Account: physics}, v1.BucketName.Is("old")); err != nil {
		t.Fatal(err)
	}
	settle(t)
	ask("the same once it is assigned", physicist, "GET", "/old/up", "", 404, "")

	if _, err := client.Change(t.Context(), operator(t), v1.UpdateAccount, v1.AccountChange{Status: "Inactive"}, v1.AccountName.Is("physics")); err != nil {
		t.Fatal(err)
	}
	settle(t)
	ask("a key of a disabled account", physicist, "GET", "/quarks/up", "", http.StatusForbidden, "InvalidAccessKeyId")
}

// settle waits until the sidecar has all that the store has.
func settle(t testing.TB) {
	t.Helper()
	if err := worldOf(t).authorizer.Wait(t.Context(), worldOf(t).node.View().Index()); err != nil {
		t.Fatal(err)
	}
}

// TestRolesAreAssumedAcrossAccounts needs the trust of the role, with its external id, and the
// caller's own policies.
func TestRolesAreAssumedAcrossAccounts(t *testing.T) {
	t.Parallel()
	root, _, id := tenant(t, "hospital")
	_, auditor, auditors := tenant(t, "auditors")
	trust := fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::%s:root"},"Action":"sts:AssumeRole","Condition":{"StringEquals":{"sts:ExternalId":"contract-7"}}}]}`, auditors)
	if _, _, err := as(t, root).CreateRole(t.Context(), client.NewRole{Name: "audit", Trust: trust}); err != nil {
		t.Fatal(err)
	}
	role := iam.ARN("arn:aws:iam::" + string(id) + ":role/audit")
	assume := func(who sigv4.Credentials, external string) error {
		session, _, err := as(t, who).AssumeRole(t.Context(), client.AssumeRole{Role: role, Name: "s1", ExternalID: external})
		if err != nil {
			return err
		}
		me, err := as(t, sigv4.Credentials{AccessKeyID: iam.AccessKeyID(session.AccessKeyID), Secret: session.SecretAccessKey, Token: session.SessionToken}).CallerIdentity(t.Context())
		if err != nil || me.Account != id {
			t.Errorf("the session is of account %s, want %s: %v", me.Account, id, err)
		}
		return nil
	}
	if err := assume(auditor, "contract-7"); err != nil {
		t.Errorf("with the external id: %v", err)
	}
	for name, err := range map[string]error{"without the external id": assume(auditor, ""), "from the operator's account": assume(user(t, "stranger", everything), "contract-7")} {
		if err == nil || !strings.Contains(err.Error(), "AccessDenied") {
			t.Errorf("%s: %v, want AccessDenied", name, err)
		}
	}
}
