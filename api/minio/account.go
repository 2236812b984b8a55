package minio

import (
	"slices"
	"strings"
	"time"
)

// Bucket is a bucket that is visible to the caller, with the allowed actions. The name "*" represents buckets that do not exist yet.
type Bucket struct {
	Name           string
	Created        string // empty if unknown
	Actions        []string
	Bytes, Objects uint64 // zero if unknown
}

// consoleActions are the actions that MinIO's consoles check to decide what to show, limited to those that Doorward has too.
var consoleActions = strings.Fields(`s3:AbortMultipartUpload s3:BypassGovernanceRetention s3:DeleteBucket s3:DeleteBucketPolicy s3:DeleteObject
	s3:DeleteObjectTagging s3:DeleteObjectVersion s3:GetBucketLocation s3:GetBucketNotification s3:GetBucketObjectLockConfiguration s3:GetBucketPolicy
	s3:GetBucketTagging s3:GetBucketVersioning s3:GetEncryptionConfiguration s3:GetLifecycleConfiguration s3:GetObject s3:GetObjectLegalHold
	s3:GetObjectRetention s3:GetObjectTagging s3:GetObjectVersion s3:GetReplicationConfiguration s3:ListBucket s3:ListBucketMultipartUploads
	s3:ListBucketVersions s3:ListMultipartUploadParts s3:PutBucketNotification s3:PutBucketObjectLockConfiguration s3:PutBucketPolicy
	s3:PutBucketTagging s3:PutBucketVersioning s3:PutEncryptionConfiguration s3:PutLifecycleConfiguration s3:PutObject s3:PutObjectLegalHold
	s3:PutObjectRetention s3:PutObjectTagging s3:PutReplicationConfiguration`)

// adminActions maps MinIO's identity administration actions, which its consoles check to choose their pages, to the
// permissions that each needs in Doorward.
var adminActions = []struct{ action, needs string }{
	{"admin:ListUsers", "iam:GetAccountAuthorizationDetails"},
	{"admin:GetUser", "iam:GetUser iam:ListGroupsForUser iam:ListAttachedUserPolicies"},
	{"admin:CreateUser", "iam:CreateUser iam:CreateAccessKey"},
	{"admin:EnableUser", "iam:UpdateUser"},
	{"admin:DisableUser", "iam:UpdateUser"},
	{"admin:DeleteUser", "iam:DeleteUser"},
	{"admin:ListGroups", "iam:ListGroups"},
	{"admin:GetGroup", "iam:GetGroup iam:ListAttachedGroupPolicies"},
	{"admin:AddUserToGroup", "iam:AddUserToGroup iam:CreateGroup"},
	{"admin:RemoveUserFromGroup", "iam:RemoveUserFromGroup"},
	{"admin:EnableGroup", "iam:DetachGroupPolicy"},
	{"admin:DisableGroup", "iam:AttachGroupPolicy"},
	{"admin:ListUserPolicies", "iam:GetAccountAuthorizationDetails"},
	{"admin:GetPolicy", "iam:GetPolicy iam:GetPolicyVersion"},
	{"admin:CreatePolicy", "iam:CreatePolicy"},
	{"admin:DeletePolicy", "iam:DeletePolicy"},
	{"admin:AttachUserOrGroupPolicy", "iam:AttachUserPolicy iam:AttachGroupPolicy iam:DetachUserPolicy iam:DetachGroupPolicy"},
}

type accountJSON struct {
	Name    string `json:"AccountName"`
	Policy  policyJSON
	Buckets []bucketJSON
}

type policyJSON struct {
	Version   string
	Statement []*statementJSON
}

type statementJSON struct {
	Effect   string
	Action   []string
	Resource []string `json:",omitempty"`
}

type bucketJSON struct {
	Name    string     `json:"name"`
	Size    uint64     `json:"size"`
	Objects uint64     `json:"objects"`
	Created *time.Time `json:"created,omitempty"`
	Access  accessJSON `json:"access"`
}

type accessJSON struct {
	Read  bool `json:"read"`
	Write bool `json:"write"`
}

// accountInfo returns the buckets that are visible to the caller and the caller's permissions. Consoles read the policy to
// decide what to offer. It is not a stored policy, but the combined result of all the caller's policies.
func accountInfo(r *Request) (any, error) {
	buckets, err := r.Buckets(consoleActions)
	if err != nil {
		return nil, err
	}
	administers, err := r.allowedAdminActions()
	if err != nil {
		return nil, err
	}
	caller, _ := r.Caller()
	answer := accountJSON{string(caller[strings.LastIndexAny(string(caller), ":/")+1:]), policyJSON{"2012-10-17", []*statementJSON{}}, []bucketJSON{}}
	alike := map[string]*statementJSON{} // keyed by their actions
	for _, b := range buckets {
		answer.Policy.allow(alike, &b)
		if b.Name != "*" {
			answer.Buckets = append(answer.Buckets, bucketJSON{b.Name, b.Bytes, b.Objects, createdAt(&b), accessTo(&b)})
		}
	}
	if len(administers) > 0 {
		answer.Policy.Statement = append(answer.Policy.Statement, &statementJSON{Effect: "Allow", Action: administers})
	}
	return answer, nil
}

// allowedAdminActions returns the adminActions that the caller is allowed on all users, groups and policies.
func (r *Request) allowedAdminActions() (actions []string, err error) {
	var caller struct{ Permissions []string }
	if err := r.V1("GET /v1/caller", nil, nil, &caller); err != nil {
		return nil, err
	}
	lacks := func(permission string) bool { return !slices.Contains(caller.Permissions, permission) }
	for _, row := range adminActions {
		if !slices.ContainsFunc(strings.Fields(row.needs), lacks) {
			actions = append(actions, row.action)
		}
	}
	return actions, nil
}

// allow adds a bucket to the policy. Buckets with the same actions share a statement.
func (p *policyJSON) allow(alike map[string]*statementJSON, b *Bucket) {
	if len(b.Actions) == 0 {
		return
	}
	name := strings.Join(b.Actions, " ")
	if alike[name] == nil {
		alike[name] = &statementJSON{Effect: "Allow", Action: b.Actions}
		p.Statement = append(p.Statement, alike[name])
	}
	on := "arn:aws:s3:::" + b.Name
	alike[name].Resource = append(alike[name].Resource, on, on+"/*")
}

// createdAt returns nil for a time that is not in RFC 3339 format, because clients would reject the response.
func createdAt(b *Bucket) *time.Time {
	at, err := time.Parse(time.RFC3339, b.Created)
	if err != nil {
		return nil
	}
	return &at
}

func accessTo(b *Bucket) (x accessJSON) {
	for _, action := range b.Actions {
		x.Read = x.Read || action == "s3:GetObject" || action == "s3:ListBucket"
		x.Write = x.Write || action == "s3:PutObject"
	}
	return x
}
