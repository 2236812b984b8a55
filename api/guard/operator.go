package guard

import (
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// ForOperator lists the permissions that apply only in the store's first account, regardless of policies in other accounts. They
// concern the whole store, or more than one account.
var ForOperator = map[string]bool{
	"doorward:GetSettings": true, "doorward:UpdateSettings": true, "doorward:ReadAudit": true, "doorward:ListSidecars": true,
	"doorward:AssignBucket": true, "doorward:SetProviderPOSIX": true,
	"doorward:CreateAccount": true, "doorward:ListAccounts": true, "doorward:GetAccount": true, "doorward:UpdateAccount": true,
	"doorward:DeleteAccount": true, "doorward:EnterAccount": true,
	"doorward:DescribeCluster": true, "doorward:CreateJoinToken": true, "doorward:ListJoinTokens": true, "doorward:DeleteJoinToken": true,
	"doorward:ChangeMembers": true, "doorward:SaveSnapshot": true, "doorward:RestoreSnapshot": true, "doorward:RotateRootKey": true, "doorward:RotateGossipKey": true,
	"doorward:ReplaceAuthority": true, "doorward:RestoreUnauthenticatedSnapshot": true,
}

// IsOperator reports whether the caller belongs to the store's first account.
func (c *Caller) IsOperator(v *state.View) bool { return c.Principal.Account == v.Store().Account }

// CheckReserved denies an operator-only permission to the callers of other accounts.
func (c *Caller) CheckReserved(v *state.View, permission string) error {
	if !ForOperator[permission] || c.IsOperator(v) {
		return nil
	}
	return iam.Errorf(iam.AccessDenied, "User: %s is not authorized to perform: %s, which only the operator of the store can", c.ARN, permission)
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
