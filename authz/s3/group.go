package s3

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// CoreOperations are routed by every S3 server. A server that does not route an operation may ignore its subresource and execute
// another: to a simple server, PutObjectTagging is an upload.
var CoreOperations = []Operation{
	OpListBuckets, OpCreateBucket, OpHeadBucket, OpDeleteBucket, OpGetBucketLocation, OpCORSPreflight,
	OpListObjects, OpListObjectsV2,
	OpGetObject, OpHeadObject, OpPutObject, OpPostObject, OpCopyObject, OpDeleteObject, OpDeleteObjects,
	OpCreateMultipartUpload, OpUploadPart, OpUploadPartCopy, OpCompleteMultipartUpload, OpAbortMultipartUpload,
	OpListMultipartUploads, OpListParts,
}

// Groups are the operations that servers support together, by their names in the setting backend_supports.
var Groups = map[string][]Operation{
	"acl":               {OpGetBucketAcl, OpPutBucketAcl, OpGetObjectAcl, OpPutObjectAcl},
	"bucket-encryption": {OpGetBucketEncryption, OpPutBucketEncryption, OpDeleteBucketEncryption},
	"cors":              {OpGetBucketCors, OpPutBucketCors, OpDeleteBucketCors},
	"lifecycle":         {OpGetBucketLifecycleConfiguration, OpPutBucketLifecycleConfiguration, OpDeleteBucketLifecycle},
	"logging":           {OpGetBucketLogging, OpPutBucketLogging},
	"notification":      {OpGetBucketNotificationConfiguration, OpPutBucketNotificationConfiguration},
	"object-lock": {
		OpGetObjectLockConfiguration, OpPutObjectLockConfiguration,
		OpGetObjectRetention, OpPutObjectRetention, OpGetObjectLegalHold, OpPutObjectLegalHold,
	},
	"replication": {OpGetBucketReplication, OpPutBucketReplication, OpDeleteBucketReplication},
	"tags": {
		OpGetBucketTagging, OpPutBucketTagging, OpDeleteBucketTagging,
		OpGetObjectTagging, OpPutObjectTagging, OpDeleteObjectTagging,
	},
	"versioning": {OpGetBucketVersioning, OpPutBucketVersioning, OpListObjectVersions},
	"website":    {OpGetBucketWebsite, OpPutBucketWebsite, OpDeleteBucketWebsite},
}

// Supported has the operations that an S3 server distinguishes from others.
type Supported [NumOperations]bool

// ParseSupported returns the core operations, and those that the names of operations and groups add.
func ParseSupported(names []string) (s Supported, err error) {
	operations := slices.Clone(CoreOperations)
	for _, name := range names {
		if operation, ok := ParseOperation(name); ok {
			operations = append(operations, operation)
		} else if group, ok := Groups[name]; ok {
			operations = append(operations, group...)
		} else {
			return s, fmt.Errorf("%q is unknown: want an S3 operation, such as PutBucketWebsite, or one of %s",
				name, strings.Join(slices.Sorted(maps.Keys(Groups)), ", "))
		}
	}
	for _, operation := range operations {
		s[operation] = true
	}
	return s, nil
}
