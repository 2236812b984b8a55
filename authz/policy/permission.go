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
	"doorward:SetReadLogging":       AccountScope,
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

// reportARN is the prefix of Doorward's own ARN of a bucket.
const reportARN = "arn:aws:doorward:::bucket/"

// bucketPermissions declares the permissions that act on a bucket. A Deny matches either ARN of the bucket. An Allow matches only the
// one with this prefix, or neither if it is empty.
var bucketPermissions = map[string]string{
	"doorward:ApproveAccess":   "",
	"doorward:AssignBucket":    bucketARN,
	"doorward:GetApprovers":    "",
	"doorward:GetBucket":       bucketARN,
	"doorward:ListUsage":       reportARN,
	"doorward:RequestAccess":   "",
	"doorward:SearchAccessLog": reportARN,
	"doorward:SetApprovers":    "",
	"doorward:SetLimits":       bucketARN,
	"doorward:SetReadLogging":  bucketARN,
}

// ListDeniableARNs returns both ARNs of the bucket on which a permission acts, or nil if it acts on none. If bucket is empty, the
// resource names the bucket.
func ListDeniableARNs(permission, resource, bucket string) []string {
	prefix, actsOnBucket := bucketPermissions[permission]
	if !actsOnBucket {
		return nil
	}
	if name, isBucket := strings.CutPrefix(resource, prefix); isBucket && prefix != "" {
		bucket = name
	}
	if bucket == "" {
		return nil
	}
	return []string{bucketARN + bucket, reportARN + bucket}
}

// IsBucketReport reports whether a permission is for a report that covers one bucket, or all buckets on the resource "*".
func IsBucketReport(permission string) bool { return bucketPermissions[permission] == reportARN }

// MayNameBucket reports whether a resource of a statement can match either ARN of a bucket.
func MayNameBucket(resource string) bool { return mayNameReport(resource) || mayNameS3Bucket(resource) }

func mayNameReport(resource string) bool {
	parts := strings.SplitN(resource, ":", 6)
	if len(parts) < 3 || !Covers(parts[2], "doorward") {
		return resource == "*"
	}
	kind, _, _ := strings.Cut(parts[len(parts)-1], "/")
	return parts[2] == "doorward" || Covers(kind, "bucket")
}

func mayNameS3Bucket(resource string) bool {
	parts := strings.SplitN(resource, ":", 6)
	for len(parts) < 6 {
		parts = append(parts, "*")
	}
	hasSlash := func(p Part) bool { return p.Kind == Literal && strings.Contains(p.Text, "/") }
	return Covers(parts[2], "s3") && mayBeEmpty(parts[3]) && mayBeEmpty(parts[4]) && !slices.ContainsFunc(ParsePattern(parts[5], true, true), hasSlash)
}

// doorwardActions returns the declared permissions without their prefix.
func doorwardActions() []string {
	names := slices.Sorted(maps.Keys(scopes))
	for i, name := range names {
		names[i] = strings.TrimPrefix(name, doorwardPrefix)
	}
	return names
}
