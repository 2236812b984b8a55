package policy

import (
	"slices"
	"strings"
)

// knownActions are the actions of the services that Doorward decides on, by
// service. An action of one of them that is not here matches no request.
var knownActions = map[string][]string{
	"s3": func() (names []string) {
		for _, a := range S3Actions {
			names = append(names, strings.TrimPrefix(a.Name, "s3:"))
		}
		return names
	}(),
	"iam":      strings.Fields(iamActions),
	"sts":      strings.Fields(stsActions),
	"doorward": doorwardActions(),
	"s3api":    {}, // the AWS CLI's name for S3, which has no actions
}

// foldedKnown is knownActions in lower case.
var foldedKnown = func() map[string][]string {
	folded := map[string][]string{}
	for service, names := range knownActions {
		folded[service] = strings.Fields(strings.ToLower(strings.Join(names, " ")))
	}
	return folded
}()

// iamActions and stsActions are the operations of the two APIs and the actions
// that are permissions only (service authorization reference).
const iamActions = `
AcceptDelegationRequest AddClientIDToOpenIDConnectProvider AddRoleToInstanceProfile AddUserToGroup
AssociateDelegationRequest AttachGroupPolicy AttachRolePolicy AttachUserPolicy ChangePassword CreateAccessKey
CreateAccountAlias CreateDelegationRequest CreateGroup CreateInstanceProfile CreateLoginProfile
CreateOpenIDConnectProvider CreatePolicy CreatePolicyVersion CreateRole CreateSAMLProvider CreateServiceLinkedRole
CreateServiceSpecificCredential CreateUser CreateVirtualMFADevice DeactivateMFADevice DeleteAccessKey
DeleteAccountAlias DeleteAccountPasswordPolicy DeleteGroup DeleteGroupPolicy DeleteInstanceProfile DeleteLoginProfile
DeleteOpenIDConnectProvider DeletePolicy DeletePolicyVersion DeleteRole DeleteRolePermissionsBoundary DeleteRolePolicy
DeleteSAMLProvider DeleteSSHPublicKey DeleteServerCertificate DeleteServiceLinkedRole DeleteServiceSpecificCredential
DeleteSigningCertificate DeleteUser DeleteUserPermissionsBoundary DeleteUserPolicy DeleteVirtualMFADevice
DetachGroupPolicy DetachRolePolicy DetachUserPolicy DisableOrganizationsRootCredentialsManagement
DisableOrganizationsRootSessions DisableOutboundWebIdentityFederation EnableMFADevice
EnableOrganizationsRootCredentialsManagement EnableOrganizationsRootSessions EnableOutboundWebIdentityFederation
GenerateCredentialReport GenerateOrganizationsAccessReport GenerateServiceLastAccessedDetails GetAccessKeyLastUsed
GetAccountAuthorizationDetails GetAccountPasswordPolicy GetAccountProperties GetAccountSummary
GetContextKeysForCustomPolicy GetContextKeysForPrincipalPolicy GetCredentialReport GetDelegationRequest GetGroup
GetGroupPolicy GetHumanReadableSummary GetInstanceProfile GetLoginProfile GetMFADevice GetOpenIDConnectProvider
GetOrganizationsAccessReport GetOutboundWebIdentityFederationInfo GetPolicy GetPolicyVersion GetRole GetRolePolicy
GetSAMLProvider GetSSHPublicKey GetServerCertificate GetServiceLastAccessedDetails
GetServiceLastAccessedDetailsWithEntities GetServiceLinkedRoleDeletionStatus GetUser GetUserPolicy ListAccessKeys
ListAccountAliases ListAttachedGroupPolicies ListAttachedRolePolicies ListAttachedUserPolicies ListDelegationRequests
ListEntitiesForPolicy ListGroupPolicies ListGroups ListGroupsForUser ListInstanceProfileTags ListInstanceProfiles
ListInstanceProfilesForRole ListMFADeviceTags ListMFADevices ListOpenIDConnectProviderTags ListOpenIDConnectProviders
ListOrganizationsFeatures ListPolicies ListPoliciesGrantingServiceAccess ListPolicyTags ListPolicyVersions
ListRolePolicies ListRoleTags ListRoles ListSAMLProviderTags ListSAMLProviders ListSSHPublicKeys
ListServerCertificateTags ListServerCertificates ListServiceSpecificCredentials ListSigningCertificates
ListUserPolicies ListUserTags ListUsers ListVirtualMFADevices PassRole PutAccountProperties PutGroupPolicy
PutRolePermissionsBoundary PutRolePolicy PutUserPermissionsBoundary PutUserPolicy RejectDelegationRequest
RemoveClientIDFromOpenIDConnectProvider RemoveRoleFromInstanceProfile RemoveUserFromGroup
ResetServiceSpecificCredential ResyncMFADevice SendDelegationToken SetDefaultPolicyVersion
SetSecurityTokenServicePreferences SimulateCustomPolicy SimulatePrincipalPolicy TagInstanceProfile TagMFADevice
TagOpenIDConnectProvider TagPolicy TagRole TagSAMLProvider TagServerCertificate TagUser UntagInstanceProfile
UntagMFADevice UntagOpenIDConnectProvider UntagPolicy UntagRole UntagSAMLProvider UntagServerCertificate UntagUser
UpdateAccessKey UpdateAccountPasswordPolicy UpdateAssumeRolePolicy UpdateDelegationRequest UpdateGroup
UpdateLoginProfile UpdateOpenIDConnectProviderThumbprint UpdateRole UpdateRoleDescription UpdateSAMLProvider
UpdateSSHPublicKey UpdateServerCertificate UpdateServiceSpecificCredential UpdateSigningCertificate UpdateUser
UploadSSHPublicKey UploadServerCertificate UploadSigningCertificate
DeleteCloudFrontPublicKey GetAccountEmailAddress GetAccountName GetCloudFrontPublicKey GetRoleTemplateVersion
ListCloudFrontPublicKeys ListSTSRegionalEndpointsStatus SetSTSRegionalEndpointStatus UpdateAccountEmailAddress
UpdateAccountName UpdateCloudFrontPublicKey UploadCloudFrontPublicKey`

const stsActions = `
AssumeRole AssumeRoleWithSAML AssumeRoleWithWebIdentity AssumeRoot DecodeAuthorizationMessage GetAccessKeyInfo
GetCallerIdentity GetDelegatedAccessToken GetFederationToken GetServiceBearerToken GetSessionToken GetWebIdentityToken
SetContext SetSourceIdentity TagGetWebIdentityToken TagSession`

// s3Operations has, for each action, the operations of S3 that need it under another name. A test compares it with the table of
// operations in authz/s3.
var s3Operations = map[string][]string{
	"CreateBucketMetadataTableConfiguration": {"CreateBucketMetadataConfiguration"},
	"DeleteBucketMetadataTableConfiguration": {"DeleteBucketMetadataConfiguration"},
	"DeleteObject":                           {"DeleteObjects"},
	"GetAccelerateConfiguration":             {"GetBucketAccelerateConfiguration"},
	"GetAnalyticsConfiguration":              {"GetBucketAnalyticsConfiguration", "ListBucketAnalyticsConfigurations"},
	"GetBucketMetadataTableConfiguration":    {"GetBucketMetadataConfiguration"},
	"GetBucketNotification":                  {"GetBucketNotificationConfiguration"},
	"GetBucketObjectLockConfiguration":       {"GetObjectLockConfiguration"},
	"GetBucketPublicAccessBlock":             {"GetPublicAccessBlock"},
	"GetEncryptionConfiguration":             {"GetBucketEncryption"},
	"GetIntelligentTieringConfiguration":     {"GetBucketIntelligentTieringConfiguration", "ListBucketIntelligentTieringConfigurations"},
	"GetInventoryConfiguration":              {"GetBucketInventoryConfiguration", "ListBucketInventoryConfigurations"},
	"GetLifecycleConfiguration":              {"GetBucketLifecycleConfiguration", "GetBucketLifecycle"},
	"GetMetricsConfiguration":                {"GetBucketMetricsConfiguration", "ListBucketMetricsConfigurations"},
	"GetObject":                              {"HeadObject", "SelectObjectContent"},
	"GetReplicationConfiguration":            {"GetBucketReplication"},
	"ListAllMyBuckets":                       {"ListBuckets"},
	"ListBucket":                             {"HeadBucket", "ListObjectsV2", "ListObjects"},
	"ListBucketMultipartUploads":             {"ListMultipartUploads"},
	"ListBucketVersions":                     {"ListObjectVersions"},
	"ListMultipartUploadParts":               {"ListParts"},
	"PutAccelerateConfiguration":             {"PutBucketAccelerateConfiguration"},
	"PutAnalyticsConfiguration":              {"PutBucketAnalyticsConfiguration", "DeleteBucketAnalyticsConfiguration"},
	"PutBucketCORS":                          {"DeleteBucketCors"},
	"PutBucketNotification":                  {"PutBucketNotificationConfiguration"},
	"PutBucketObjectLockConfiguration":       {"PutObjectLockConfiguration"},
	"PutBucketOwnershipControls":             {"DeleteBucketOwnershipControls"},
	"PutBucketPublicAccessBlock":             {"PutPublicAccessBlock", "DeletePublicAccessBlock"},
	"PutBucketTagging":                       {"DeleteBucketTagging"},
	"PutEncryptionConfiguration":             {"PutBucketEncryption", "DeleteBucketEncryption"},
	"PutIntelligentTieringConfiguration":     {"PutBucketIntelligentTieringConfiguration", "DeleteBucketIntelligentTieringConfiguration"},
	"PutInventoryConfiguration":              {"PutBucketInventoryConfiguration", "DeleteBucketInventoryConfiguration"},
	"PutLifecycleConfiguration":              {"PutBucketLifecycleConfiguration", "DeleteBucketLifecycle", "PutBucketLifecycle"},
	"PutMetricsConfiguration":                {"PutBucketMetricsConfiguration", "DeleteBucketMetricsConfiguration"},
	"PutObject":                              {"PostObject", "CopyObject", "CreateMultipartUpload", "UploadPartCopy", "UploadPart", "CompleteMultipartUpload"},
	"PutReplicationConfiguration":            {"PutBucketReplication", "DeleteBucketReplication"},
}

// findOperationAction returns the action that an operation of S3 needs, or "".
func findOperationAction(operation string) string {
	for action, names := range s3Operations {
		if slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, operation) }) {
			return "s3:" + action
		}
	}
	return ""
}

// Actions lists every action that Doorward decides on, as policies write it.
func Actions() []string { return slices.Clone(sortedActions) }

var sortedActions = func() (all []string) {
	for service, names := range knownActions {
		for _, name := range names {
			all = append(all, service+":"+name)
		}
	}
	slices.Sort(all)
	return all
}()

// foldedActions are the same, in lower case.
var foldedActions = strings.Split(strings.ToLower(strings.Join(sortedActions, " ")), " ")
