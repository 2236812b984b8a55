package entity

import (
	"errors"
	"log/slog"
	"slices"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/settle"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// ErrDirectory does not reveal whether the name or the password was wrong.
var ErrDirectory = iam.Errorf(iam.AccessDenied, "The LDAP user name or password is incorrect, or no policy is mapped to the user or its groups.")

// MappedPolicies returns an LDAP user's policies: those mapped in the ldap.policies file and those attached in
// the store. It fails closed if a mapped policy does not exist, because that policy may have contained a Deny.
// It also fails if an earlier entry with the DN has a Deny, because that entry may be the same person.
func MappedPolicies(n *call.Node, v *state.View, account iam.AccountID, person ldap.Person) (arns []iam.ARN, err error) {
	for _, name := range person.Policies {
		p, ok := mappedPolicy(v, account, name)
		if !ok {
			n.Log.Error("a policy in ldap.policies does not exist", slog.String("policy", name), slog.String("dn", person.DN))
			return nil, ErrDirectory
		}
		arns = append(arns, p.ARN())
	}
	groups := map[string]bool{}
	for _, dn := range person.Groups {
		groups[ldap.Folded(dn)] = true
	}
	own, users := ldap.Folded(person.DN), v.UsersKnownAs(account, person.ID())
	for g := range DirectoryGroups(v, account) {
		switch dn := ldap.Folded(g.DN); {
		case groups[dn], g.UUID == "" && dn == own, g.UUID != "" && slices.Contains(person.IDs, g.UUID), isRelinked(users, g):
			arns = append(arns, g.Attached...)
		case dn == own && settle.MayAllowMore(v, nil, g.Attached):
			n.Log.Error("a policy with a Deny is bound to an earlier LDAP entry with this DN", slog.String("dn", person.DN))
			return nil, ErrDirectory
		}
	}
	slices.Sort(arns)
	return slices.Compact(arns), nil
}

// mappedPolicy resolves a policy name from the ldap.policies file. The account's own policy takes precedence
// over a built-in policy.
func mappedPolicy(v *state.View, account iam.AccountID, name string) (*iam.Policy, bool) {
	p, ok := v.PolicyNamed(account, name)
	if !ok {
		p, ok = v.PolicyNamed(iam.ManagedAccount, name)
	}
	return p, ok
}

// ReportLDAPError logs the cause of an LDAP failure for the operator and returns a generic error for the client.
func ReportLDAPError(c *call.Call, err error) error {
	if errors.Is(err, ldap.ErrRefused) {
		c.Node.Log.Info("the LDAP directory rejected a user", slog.Any("reason", err))
		return ErrDirectory
	}
	c.Node.Log.Warn("LDAP directory is unreachable", slog.String("account", string(c.Caller.Account)), slog.Any("error", err))
	return iam.Errorf(iam.ServiceUnavailable, "The LDAP directory could not be queried. Try again.")
}
