package fileserver

import "github.com/doorward/doorward/authz/s3"

// operations lists all that the server implements.
var operations = [s3.NumOperations]func(*exchange) error{
	s3.OpListBuckets:       (*exchange).listBuckets,
	s3.OpCreateBucket:      (*exchange).createBucket,
	s3.OpHeadBucket:        (*exchange).headBucket,
	s3.OpGetBucketLocation: (*exchange).getBucketLocation,
	s3.OpDeleteBucket:      (*exchange).deleteBucket,

	s3.OpGetBucketAcl:                  (*exchange).getBucketACL,
	s3.OpPutBucketAcl:                  (*exchange).putBucketACL,
	s3.OpGetBucketOwnershipControls:    (*exchange).getOwnership,
	s3.OpPutBucketOwnershipControls:    (*exchange).putOwnership,
	s3.OpDeleteBucketOwnershipControls: (*exchange).deleteOwnership,
	s3.OpGetBucketPolicy:               (*exchange).getPolicy,
	s3.OpGetBucketPolicyStatus:         (*exchange).getPolicyStatus,
	s3.OpPutBucketPolicy:               (*exchange).putPolicy,
	s3.OpDeleteBucketPolicy:            (*exchange).deletePolicy,
	s3.OpGetBucketWebsite:              (*exchange).getWebsite,
	s3.OpDeleteBucketWebsite:           (*exchange).deleteWebsite,

	s3.OpCORSPreflight:    (*exchange).preflight,
	s3.OpGetBucketCors:    (*exchange).getCORS,
	s3.OpPutBucketCors:    (*exchange).putCORS,
	s3.OpDeleteBucketCors: (*exchange).deleteCORS,

	s3.OpGetBucketLifecycleConfiguration: (*exchange).getLifecycle,
	s3.OpPutBucketLifecycleConfiguration: (*exchange).putLifecycle,
	s3.OpDeleteBucketLifecycle:           (*exchange).deleteLifecycle,

	s3.OpGetBucketTagging:    (*exchange).getBucketTags,
	s3.OpPutBucketTagging:    (*exchange).putBucketTags,
	s3.OpDeleteBucketTagging: (*exchange).deleteBucketTags,
	s3.OpGetObjectTagging:    (*exchange).getObjectTags,
	s3.OpPutObjectTagging:    (*exchange).putObjectTags,
	s3.OpDeleteObjectTagging: (*exchange).deleteObjectTags,

	s3.OpGetBucketVersioning:        (*exchange).getVersioning,
	s3.OpPutBucketVersioning:        (*exchange).putVersioning,
	s3.OpGetObjectLockConfiguration: (*exchange).getBucketLock,
	s3.OpPutObjectLockConfiguration: (*exchange).putBucketLock,
	s3.OpGetObjectRetention:         (*exchange).getRetention,
	s3.OpPutObjectRetention:         (*exchange).putRetention,
	s3.OpGetObjectLegalHold:         (*exchange).getHold,
	s3.OpPutObjectLegalHold:         (*exchange).putHold,

	s3.OpListObjects:        (*exchange).listObjects,
	s3.OpListObjectsV2:      (*exchange).listObjectsV2,
	s3.OpListObjectVersions: (*exchange).listVersions,

	s3.OpGetObject:           (*exchange).getObject,
	s3.OpHeadObject:          (*exchange).getObject,
	s3.OpGetObjectAttributes: (*exchange).getAttributes,
	s3.OpPutObject:           (*exchange).putObject,
	s3.OpCopyObject:          (*exchange).copyObject,
	s3.OpDeleteObject:        (*exchange).deleteObject,
	s3.OpDeleteObjects:       (*exchange).deleteObjects,

	s3.OpCreateMultipartUpload:   (*exchange).createUpload,
	s3.OpUploadPart:              (*exchange).putPart,
	s3.OpUploadPartCopy:          (*exchange).copyPart,
	s3.OpCompleteMultipartUpload: (*exchange).completeUpload,
	s3.OpAbortMultipartUpload:    (*exchange).abortUpload,
	s3.OpListMultipartUploads:    (*exchange).listUploads,
	s3.OpListParts:               (*exchange).listParts,
}
