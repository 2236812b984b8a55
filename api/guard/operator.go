package guard

import (
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// IsOperator reports whether the caller belongs to the store's first account.
func (c *Caller) IsOperator(v *state.View) bool { return c.Principal.Account == v.Store().Account }

// CheckReserved denies an undeclared permission to every caller, and an operator's permission to the callers of other accounts.
func (c *Caller) CheckReserved(v *state.View, permission string) error {
	switch scope := policy.ScopeOf(permission); {
	case scope == policy.AccountScope, scope == policy.OperatorScope && c.IsOperator(v):
		return nil
	case scope == policy.OperatorScope:
		return iam.Errorf(iam.AccessDenied, "User: %s is not authorized to perform: %s, which only the operator of the store can", c.ARN, permission).WithReason(iam.ReasonOperatorOnly)
	}
	return iam.Errorf(iam.AccessDenied, "User: %s is not authorized to perform: %s, because that permission does not exist", c.ARN, permission)
}

// IsExemptForSettings reports whether the root user of the store's first account reads or changes the settings. Service control
// policies do not apply then; otherwise one that denies everything could never be removed.
func (c *Caller) IsExemptForSettings(v *state.View, permission string) bool {
	return c.Session == nil && c.Principal.Type == authz.Root && c.Account == v.Store().Account &&
		(permission == "doorward:GetSettings" || permission == "doorward:UpdateSettings")
}

// EvaluatedAs returns the owner of a resource as policies see it: the resources of an account that the operator has entered count as
// the operator's own.
func (c *Caller) EvaluatedAs(owner iam.AccountID) iam.AccountID {
	if c.Inside && owner == c.Account {
		return c.Principal.Account
	}
	return owner
}

// AccountTarget returns an account as policies name it: a resource of the operator's account.
func AccountTarget(v *state.View, id iam.AccountID) Target {
	return Target{ARN: iam.ARN("arn:aws:organizations::" + v.Store().Account + ":account/" + id)}
}
