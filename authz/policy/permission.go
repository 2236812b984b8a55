package policy

import (
	"maps"
	"slices"
	"strings"
)

// Scope determines in which accounts a policy can grant a permission.
type Scope uint8

const (
	// Undeclared is the scope of a doorward: permission that is not in the table. No policy grants it.
	Undeclared Scope = iota
	// OperatorScope is for permissions that affect the whole store, or several accounts. They apply only in the store's first account.
	OperatorScope
	// AccountScope is for permissions that affect only the caller's account. They apply in every account.
	AccountScope
)

const doorwardPrefix = "doorward:"

// scopes declares the permissions for which AWS has no equivalent.
var scopes = map[string]Scope{
	"doorward:AssignBucket":                   OperatorScope,
	"doorward:ChangeMembers":                  OperatorScope,
	"doorward:CreateAccount":                  OperatorScope,
	"doorward:CreateJoinToken":                OperatorScope,
	"doorward:DeleteAccount":                  OperatorScope,
	"doorward:DeleteJoinToken":                OperatorScope,
	"doorward:DescribeCluster":                OperatorScope,
	"doorward:EnterAccount":                   OperatorScope,
	"doorward:GetAccount":                     OperatorScope,
	"doorward:GetSettings":                    OperatorScope,
	"doorward:ListAccounts":                   OperatorScope,
	"doorward:ListJoinTokens":                 OperatorScope,
	"doorward:ListSidecars":                   OperatorScope,
	"doorward:ReadAudit":                      OperatorScope,
	"doorward:ReplaceAccountRootKey":          OperatorScope,
	"doorward:ReplaceAuthority":               OperatorScope,
	"doorward:RestoreSnapshot":                OperatorScope,
	"doorward:RestoreUnauthenticatedSnapshot": OperatorScope,
	"doorward:RotateGossipKey":                OperatorScope,
	"doorward:RotateRootKey":                  OperatorScope,
	"doorward:SaveSnapshot":                   OperatorScope,
	"doorward:SetProviderPOSIX":               OperatorScope,
	"doorward:UpdateAccount":                  OperatorScope,
	"doorward:UpdateSettings":                 OperatorScope,

	"doorward:AnalyzeTraffic":       AccountScope,
	"doorward:ApproveAccess":        AccountScope,
	"doorward:CreateSCIMToken":      AccountScope,
	"doorward:CreateServiceAccount": AccountScope,
	"doorward:DeleteSCIMToken":      AccountScope,
	"doorward:DeleteServiceAccount": AccountScope,
	"doorward:Export":               AccountScope,
	"doorward:ForgetHistory":        AccountScope,
	"doorward:GetApprovers":         AccountScope,
	"doorward:GetBucket":            AccountScope,
	"doorward:GetSCIM":              AccountScope,
	"doorward:GetServiceAccount":    AccountScope,
	"doorward:Import":               AccountScope,
	"doorward:ListAccessKeys":       AccountScope,
	"doorward:ListBuckets":          AccountScope,
	"doorward:ListRefusedRequests":  AccountScope,
	"doorward:ListServiceAccounts":  AccountScope,
	"doorward:ListSessions":         AccountScope,
	"doorward:ListUnusedAccess":     AccountScope,
	"doorward:ListUsage":            AccountScope,
	"doorward:ReadAccountAudit":     AccountScope,
	"doorward:RequestAccess":        AccountScope,
	"doorward:RevokeSessions":       AccountScope,
	"doorward:SearchAccessLog":      AccountScope,
	"doorward:SetApprovers":         AccountScope,
	"doorward:SetLimits":            AccountScope,
	"doorward:SetProviderMFA":       AccountScope,
	"doorward:SetUserPOSIX":         AccountScope,
	"doorward:UpdateServiceAccount": AccountScope,
}

// ScopeOf returns the scope of a permission. The permissions of AWS's services apply in every account.
func ScopeOf(permission string) Scope {
	if !strings.HasPrefix(permission, doorwardPrefix) {
		return AccountScope
	}
	return scopes[permission]
}

// IsBucketReport reports whether a permission is for a report that covers one bucket, or all buckets on the resource "*".
func IsBucketReport(permission string) bool {
	return permission == "doorward:SearchAccessLog" || permission == "doorward:ListUsage"
}

// IsReportARN reports whether a resource names the reports of buckets, as arn:aws:doorward:::bucket/NAME does.
func IsReportARN(resource string) bool {
	parts := strings.SplitN(resource, ":", 6)
	if len(parts) < 3 || !Covers(parts[2], "doorward") {
		return false
	}
	kind, _, _ := strings.Cut(parts[len(parts)-1], "/")
	return parts[2] == "doorward" || Covers(kind, "bucket")
}

// doorwardActions returns the declared permissions without their prefix.
func doorwardActions() []string {
	names := slices.Sorted(maps.Keys(scopes))
	for i, name := range names {
		names[i] = strings.TrimPrefix(name, doorwardPrefix)
	}
	return names
}
