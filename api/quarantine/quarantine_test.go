package quarantine_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/store/storetest"
)

const everything = `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"*","Resource":"*"}}`

// caller signs calls with one access key.
type caller struct {
	*client.Client
	t   *testing.T
	key iam.AccessKeyID
}

func newOperator(t *testing.T) caller {
	s := storetest.New(t, storetest.Config{})
	return caller{s.Admin, t, s.Root.AccessKeyID}
}

func (c caller) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c caller) withKey(id iam.AccessKeyID, secret string) caller {
	return caller{c.As(client.Credentials{AccessKeyID: string(id), SecretAccessKey: secret}), c.t, id}
}

// createTenant returns the root user of a new account.
func (c caller) createTenant(id iam.AccountID) caller {
	account, _, err := client.Do(c.t.Context(), c.Client, v1.CreateAccount, v1.AccountChange{ID: id, Name: new("tenant-" + string(id))})
	c.check(err)
	return c.withKey(account.Key, account.Secret)
}

func (c caller) createPolicy(name string) iam.ARN {
	policy, _, err := c.CreatePolicy(c.t.Context(), name, "/", "", everything)
	c.check(err)
	return policy.ARN
}

// createUser returns a new user who has every permission.
func (c caller) createUser(name string) caller {
	_, err := client.Change(c.t.Context(), c.Client, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: name}, Policies: []iam.ARN{c.createPolicy(name)}})
	c.check(err)
	return c.createKey(name)
}

func (c caller) createKey(user string) caller {
	key, _, err := c.CreateAccessKey(c.t.Context(), user)
	c.check(err)
	return c.withKey(key.ID, key.Secret)
}

// admit returns a session with every permission in the caller's account, for a user of another account.
func (c caller) admit(guest caller, from iam.AccountID) caller {
	trust := fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":%q}}}`, from)
	role, _, err := c.CreateRole(c.t.Context(), client.NewRole{Name: "guests", Trust: trust})
	c.check(err)
	_, err = c.AttachPolicy(c.t.Context(), client.RoleNamed("guests"), c.createPolicy("guests"))
	c.check(err)
	session, _, err := guest.AssumeRole(c.t.Context(), client.AssumeRole{Role: role.ARN, Name: "guest"})
	c.check(err)
	return caller{c.As(session.Credentials("")), c.t, iam.AccessKeyID(session.AccessKeyID)}
}

func (c caller) quarantine(key iam.AccessKeyID, options v1.KeyToQuarantine) (v1.Quarantine, error) {
	result, _, err := client.Do(c.t.Context(), c.Client, v1.QuarantineKey, options, v1.AccessKeyID.Is(string(key)))
	return result, err
}

func (c caller) isAccepted() bool {
	_, err := c.CallerIdentity(c.t.Context())
	return err == nil
}

func TestTheOptionsDecideWhichKeysAreDisabled(t *testing.T) {
	for name, row := range map[string]struct {
		options                 v1.KeyToQuarantine
		ownRemain, othersRemain bool
	}{
		"a dry run changes nothing":          {v1.KeyToQuarantine{DryRun: true, OtherUsers: true}, true, true},
		"other users need a confirmation":    {v1.KeyToQuarantine{}, false, true},
		"a confirmation reaches other users": {v1.KeyToQuarantine{OtherUsers: true}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			operator := newOperator(t)
			leaked, unrelated := operator.createUser("ann"), operator.createUser("bob")
			own, others := leaked.createKey("ann"), leaked.createKey("bob")
			_, err := operator.quarantine(leaked.key, row.options)
			operator.check(err)
			got := [...]bool{leaked.isAccepted(), own.isAccepted(), others.isAccepted(), unrelated.isAccepted()}
			if want := [...]bool{row.ownRemain, row.ownRemain, row.othersRemain, true}; got != want {
				t.Errorf("the leaked key, its keys for ann and bob, and an unrelated key are accepted: %v, want %v", got, want)
			}
		})
	}
}

func TestOnlyTheOperatorSeesTheKeysOfAnotherAccount(t *testing.T) {
	operator := newOperator(t)
	tenant, neighbor := operator.createTenant("111111111111"), operator.createTenant("222222222222")
	leaked := tenant.createUser("ann")
	foreign := neighbor.admit(leaked, "111111111111").createUser("foreign-user")
	for _, by := range []caller{tenant, operator} {
		result, err := by.quarantine(leaked.key, v1.KeyToQuarantine{OtherUsers: true})
		by.check(err)
		text, err := json.Marshal(result)
		by.check(err)
		for _, detail := range []string{string(foreign.key), "foreign-user"} {
			if result.Left != 1 || strings.Contains(string(text), detail) != (by == operator) {
				t.Errorf("want one key left, and %s only for the operator (the caller: %t): %s", detail, by == operator, text)
			}
		}
	}
	if leaked.isAccepted() || !foreign.isAccepted() {
		t.Error("the quarantine must disable the leaked key, and no key of another account")
	}
}

func TestAKeyOfAnotherTenantLooksLikeAnUnknownKey(t *testing.T) {
	operator := newOperator(t)
	tenant, foreign := operator.createTenant("111111111111"), operator.createTenant("222222222222").createUser("bob")
	describe := func(key iam.AccessKeyID) string {
		_, err := tenant.quarantine(key, v1.KeyToQuarantine{OtherUsers: true})
		return strings.ReplaceAll(fmt.Sprint(err), string(key), "KEY")
	}
	if got, want := describe(foreign.key), describe("AKIAIOSFODNN7EXAMPLE"); got != want || !foreign.isAccepted() {
		t.Errorf("got %s, want %s; the key is accepted: %t", got, want, foreign.isAccepted())
	}
}

func TestListOnlyRejectsSignIns(t *testing.T) {
	operator := newOperator(t)
	_, err := operator.quarantine(operator.key, v1.KeyToQuarantine{DryRun: true, ListOnly: true, SignIns: true})
	if err == nil || !strings.Contains(err.Error(), "list_only applies only to keys") {
		t.Errorf("got %v, want an error about list_only", err)
	}
}

func TestAQuarantinedKeyThatTheCallerCannotChangeIsReported(t *testing.T) {
	const exceptBob = `{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"*","Resource":"arn:aws:iam::*:user/bob"}}`
	operator := newOperator(t)
	leaked, restricted := operator.createUser("ann"), operator.createUser("helpdesk")
	operator.createUser("bob")
	policy, _, err := operator.CreatePolicy(t.Context(), "except-bob", "/", "", exceptBob)
	operator.check(err)
	_, err = operator.AttachPolicy(t.Context(), client.UserNamed("helpdesk"), policy.ARN)
	operator.check(err)
	issued := leaked.createKey("bob")
	_, err = operator.quarantine(issued.key, v1.KeyToQuarantine{})
	operator.check(err)

	for _, c := range []caller{restricted, operator} {
		result, err := c.quarantine(leaked.key, v1.KeyToQuarantine{OtherUsers: true})
		c.check(err)
		isReported := strings.Contains(strings.Join(result.Notes, " "), "only an earlier quarantine covers: 1, such as "+string(issued.key))
		if want := c == restricted; isReported != want {
			t.Errorf("the key is reported: %v, want %v; the notes are %q", isReported, want, result.Notes)
		}
	}
}
