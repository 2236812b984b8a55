package session

import (
	"log/slog"
	"strings"
	"unicode"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
)

var (
	LDAPName     = form.Param{Name: "LDAPUsername", Presence: form.Needed, Min: 1, Max: 64, Chars: isLDAPName, Wrong: "The specified value for %s is invalid. It must contain only letters and digits of any language, spaces, and these: _+=,.@-"}
	LDAPPassword = form.Param{Name: "LDAPPassword", Presence: form.Needed, Min: 1, Max: 1024}
	LDAPConfig   = form.Param{Name: "ConfigName", Max: 128}
)

// isLDAPName reports whether s is a valid LDAP user name. Any script is allowed, but no character that is
// special in an ARN or an HTTP header.
func isLDAPName(s string) bool {
	for _, r := range s {
		if !unicode.In(r, unicode.L, unicode.M, unicode.Nd) && !strings.ContainsRune("_+=,.@- ", r) {
			return false
		}
	}
	return strings.TrimSpace(s) == s
}

// signInAccount resolves the account for a sign-in without an access key, by name or ID. An empty name selects
// the store's first account.
func signInAccount(c *call.Call, name string) (iam.AccountID, bool) {
	if name == "" {
		return c.View.Store().Account, true
	}
	a, err := c.AccountNamed(name)
	if err != nil {
		return "", false
	}
	return a.ID, true
}

// AssumeRoleWithLDAPIdentity issues a session to a caller who authenticates with an LDAP name and password, as
// MinIO's clients do. ConfigName, which selects a directory in MinIO, names the account. The request is not
// signed. The session is a federated user of the account's root, so it has only the permissions of the mapped
// policies, which are evaluated at each use. Session policies are not accepted: in such a session they would
// extend the mapped policies instead of restricting them.
func AssumeRoleWithLDAPIdentity(c *call.Call) (any, error) {
	account, _ := signInAccount(c, c.Form["ConfigName"])
	directory := c.Node.Directory(account)
	switch name := c.Form["ConfigName"]; {
	case directory == nil && name != "": // same error for an unknown account, to prevent enumeration
		return nil, iam.Errorf(iam.InvalidAction, "The account %s has no directory. The operator of the store can configure one with the settings ldap.*.", name)
	case directory == nil:
		return nil, iam.Errorf(iam.InvalidAction, "This store has no directory: AssumeRoleWithLDAPIdentity must be configured with the settings ldap.*.")
	}
	c.Caller.Account = account
	lasts, err := duration(c, call.DefaultSession, entity.MaxSelfSession)
	if err != nil {
		return nil, err
	}
	person, err := directory.Authenticate(c.Context, c.Form["LDAPUsername"], c.Form["LDAPPassword"])
	if err != nil {
		return nil, entity.ReportLDAPError(c, err)
	}
	arns, err := entity.MappedPolicies(c.Node, c.View, account, person)
	if err != nil {
		return nil, err
	}
	if len(arns) == 0 || form.Check(LDAPName, person.Name) != nil {
		c.Node.Log.Info("no session was issued to an LDAP user", slog.String("dn", person.DN), slog.Any("policies", arns))
		return nil, entity.ErrDirectory
	}
	root := iam.Ref{Account: c.Caller.Account, Kind: iam.KindRoot}
	c.Caller.ARN = federatedARN(root.Account, person.Name)
	s, err := newSession(c, iam.SessionFederated, root, iam.UniqueID(root.Account), lasts)
	if err != nil {
		return nil, err
	}
	s.Name, s.PolicyARNs = person.Name, arns
	if c.View.Level() >= entity.EntryLevel {
		s.Person.Subject = person.DN
	}
	if c.View.Level() >= entity.FederationLevel {
		s.Tags = append(released.WithPOSIX(nil, entity.SignInPOSIX(c, person.DN, person.POSIX, person.POSIXProblem)), released.EntryTag(person.Digest()))
	}
	given, err := begin(c, s)
	answer := assumedXML{Credentials: given}
	answer.AssumedRoleUser.ARN = c.Caller.ARN
	answer.AssumedRoleUser.AssumedRoleID = string(root.Account) + ":" + s.Name
	return answer, err
}
