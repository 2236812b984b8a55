package policy

import (
	"slices"
	"strings"
)

// suppliedKeys are the keys of the table that a request can have here. A condition on any other key gets a warning.
var suppliedKeys = []Key{
	CurrentTime, EpochTime, SecureTransport, SourceIP, UserAgent, Referer, RequestedRegion, ViaAWSService, ResourceAccount, TagKeys,

	UserID, Username, PrincipalTypeKey, PrincipalARN, PrincipalAccount, PrincipalIsAWSService, TokenIssueTime, MultiFactorAuthPresent,
	FederatedProvider, SourceIdentity, RoleSessionName, HomeFolder,

	S3AuthType, S3SignatureVersion, S3SignatureAge, S3TLSVersion, S3ContentSHA256, S3ResourceAccount, S3Prefix, S3Delimiter, S3MaxKeys,
	S3VersionID, S3LocationConstraint, S3ACL, S3GrantFullControl, S3GrantRead, S3GrantReadACP, S3GrantWrite, S3GrantWriteACP, S3CopySource,
	S3MetadataDirective, S3AnnotationDirective, S3ServerSideEncryption, S3ServerSideEncryptionKMSKeyID, S3ServerSideEncryptionCustomerAlgorithm,
	S3StorageClass, S3WebsiteRedirectLocation, S3ObjectOwnership, S3BucketNamespace, S3ObjectLockMode, S3ObjectLockRetainUntilDate,
	S3ObjectLockRemainingRetentionDays, S3ObjectLockLegalHold, S3ObjectLockEventHold, S3ObjectLockEventHoldDurationDays, S3IfMatch,
	S3IfNoneMatch, S3ObjectCreationOperation, S3RequestObjectTagKeys, S3InventoryAccessibleOptionalFields,

	STSExternalID, STSRoleSessionName, STSTransitiveTagKeys,
}

// suppliedTags are the tag families that a request can have here. ResourceTag has a value only for users, roles and policies.
var suppliedTags = []TagFamily{PrincipalTag, RequestTag, ResourceTag, S3ExistingObjectTag, S3RequestObjectTag}

// indirectKeys exist only in requests that AWS services make or that pass through an access point. A client's direct request
// lacks them in AWS too.
var indirectKeys = []Key{
	PrincipalServiceName, PrincipalServiceNamesList, CalledVia, CalledViaFirst, CalledViaLast, SourceARN, SourceAccount, SourceOrgID,
	SourceOrgPaths, S3DestinationRegion, S3DeliverySourceARN, S3LogType, S3ResourceARNBeingAuthorized, S3DataAccessPointARN,
	S3DataAccessPointAccount, S3AccessPointNetworkOrigin, S3AccessGrantsInstanceARN,
}

// OnlyInAWS reports whether requests have a condition key of that name in AWS and never here.
func OnlyInAWS(name string) bool {
	if key, known := KeyOf(name); known {
		return !slices.Contains(suppliedKeys, key)
	}
	if family, _, isTag := TagOf(name); isTag {
		return !slices.Contains(suppliedTags, family)
	}
	return strings.HasPrefix(strings.ToLower(name), "aws:")
}

// IsIndirect reports whether a condition key is missing from a client's direct request in AWS too, so that a condition on it
// decides such a request here as it does there.
func IsIndirect(name string) bool {
	key, known := KeyOf(name)
	return known && slices.Contains(indirectKeys, key)
}

// isIdentityKey reports whether only IAM and STS calls have a condition key.
func isIdentityKey(name string) bool {
	service, _, _ := strings.Cut(strings.ToLower(name), ":")
	return service == "iam" || service == "sts"
}

// NeedsBucketTags reports whether a condition of the statement depends on the tags of a bucket, which no request has here.
func (st *Statement) NeedsBucketTags(c *Condition) bool {
	_, _, isTag := TagOf(c.Key.Value)
	return isTag && st.matchActions().needsBucketTags(c)
}

func (set actionSet) needsBucketTags(c *Condition) bool {
	family, _, isTag := TagOf(c.Key.Value)
	return isTag && (family == S3BucketTag || family == ResourceTag && set.coversS3())
}
