package compat

import (
	"slices"

	"github.com/doorward/doorward/authz/s3"
)

// Product is an S3 server that the gateway recognizes.
type Product string

const (
	AmazonS3     Product = "Amazon S3"
	AmazonLike   Product = "calls itself Amazon S3" // Amazon S3 behind a proxy, or an imitation such as rclone
	BackblazeB2  Product = "Backblaze B2"
	BuiltIn      Product = "doorward-s3 (built-in)"
	Ceph         Product = "Ceph"
	CloudflareR2 Product = "Cloudflare R2"
	Garage       Product = "Garage"
	GoogleCloud  Product = "Google Cloud Storage"
	Middleware   Product = "a handler behind the middleware"
	MinIO        Product = "MinIO"
	SeaweedFS    Product = "SeaweedFS"
	SharedFiles  Product = "doorward-s3 --shared"
	Versitygw    Product = "versitygw"
	Wasabi       Product = "Wasabi"
	Unknown      Product = "unknown"
)

// IsFileServer reports whether the server is doorward-s3, in either mode.
func (p Product) IsFileServer() bool { return p == BuiltIn || p == SharedFiles }

// IsNamed reports whether a probe file is about this product. Those of 0.22 name the built-in server versitygw.
func (p Product) IsNamed(stored Product) bool {
	return stored == p || stored == Versitygw && p == BuiltIn
}

// StoresNoTags reports whether objects at this server are known to have no tags.
func (p Product) StoresNoTags() bool { return p == Garage || p == CloudflareR2 || p == GoogleCloud }

// The operations that create an object with its metadata, those that store their body as an object, and those that continue a
// multipart upload.
var (
	creations = Forwarded(s3.StoresMetadata)
	uploads   = slices.DeleteFunc(Forwarded(s3.StoresObject), func(o s3.Operation) bool { return !o.Has(s3.StoresBody) })
	parts     = slices.DeleteFunc(Forwarded(s3.Stores), func(o s3.Operation) bool { return o.Has(s3.StoresMetadata) })
)

// The operations that servers support together.
var (
	aclOperations          = routes(s3.Groups["acl"]...)
	corsOperations         = routes(s3.Groups["cors"]...)
	encryptionOperations   = routes(s3.Groups["bucket-encryption"]...)
	lifecycleOperations    = routes(s3.Groups["lifecycle"]...)
	loggingOperations      = routes(s3.Groups["logging"]...)
	notificationOperations = routes(s3.Groups["notification"]...)
	ownershipOperations    = routes(s3.OpGetBucketOwnershipControls, s3.OpPutBucketOwnershipControls, s3.OpDeleteBucketOwnershipControls)
	policyOperations       = routes(s3.OpGetBucketPolicy, s3.OpPutBucketPolicy, s3.OpDeleteBucketPolicy)
	publicAccessOperations = routes(s3.OpGetPublicAccessBlock, s3.OpPutPublicAccessBlock, s3.OpDeletePublicAccessBlock)
	replicationOperations  = routes(s3.Groups["replication"]...)
	versioningOperations   = routes(s3.Groups["versioning"]...)
	websiteOperations      = routes(s3.Groups["website"]...)
	tagOperations          = routes(s3.Groups["tags"]...)
	lockOperations         = routes(s3.Groups["object-lock"]...)
)

// Each feature at all operations at which S3 has it.
var (
	allAppends       = honors(Appends, uploads...)
	allBucketTags    = honors(BucketTags, s3.OpCreateBucket)
	allEventHolds    = honors(EventHolds, append([]s3.Operation{s3.OpPutObjectRetention, s3.OpPutObjectLockConfiguration}, creations...)...)
	allLocks         = honors(ObjectLock, Forwarded(s3.StoresMetadata|s3.CreatesBucket)...)
	allMFADelete     = honors(MFADelete, s3.OpPutBucketVersioning)
	allPreconditions = honors(Preconditions, append(Forwarded(s3.StoresObject), s3.OpDeleteObject, s3.OpDeleteObjects)...)
	allRuleLimits    = honors(RuleLimits, s3.OpPutBucketLifecycleConfiguration)
	allRuleTags      = honors(RuleTags, s3.OpPutBucketLifecycleConfiguration)
	allSizeAndTime   = honors(SizeAndTime, s3.OpDeleteObject, s3.OpAbortMultipartUpload)
	allSSEC          = honors(SSEC, Forwarded(s3.Stores)...)
	allSSEKMS        = honors(SSEKMS, creations...)
	allSSES3         = honors(SSES3, creations...)
	allTags          = honors(ObjectTags, creations...)
	allUnmodified    = honors(UnmodifiedSince, allPreconditions.operations...)
)

// groups are the names that settings accept beside those of operations: the groups of operations, and those of features.
var groups = func() map[string][]support {
	all := map[string][]support{
		"append":              {allAppends},
		"create-bucket-tags":  {allBucketTags},
		"event-hold":          {allEventHolds},
		"if-unmodified-since": {allUnmodified},
		"lifecycle-limits":    {allRuleLimits},
		"lifecycle-tags":      {allRuleTags},
		"mfa-delete":          {allMFADelete},
		"object-lock":         {allLocks},
		"sse-c":               {allSSEC},
		"sse-kms":             {allSSEKMS},
		"sse-s3":              {allSSES3},
		"tags":                {allTags},
	}
	for name, operations := range s3.Groups {
		all[name] = append([]support{routes(operations...)}, all[name]...)
	}
	return all
}()

var everything = []support{
	routes(allOperations()...),
	allAppends, allBucketTags, allEventHolds, allLocks, allMFADelete, allPreconditions, allRuleLimits, allRuleTags,
	allSSEC, allSSEKMS, allSSES3, allTags, allUnmodified,
}

// backends lists what each server supports beyond the core. A server that does not route an operation may ignore its
// subresource and execute another: to Ceph 16, DeleteBucketEncryption is DeleteBucket. A server honors a feature if it either
// applies the feature or rejects the request.
//
// The rows for versitygw 1.8 and Ceph 16 are tested against these servers in e2e/clients. Those for MinIO, Garage and SeaweedFS
// follow their source code, and the others their vendors' documentation.
var backends = map[Product][]support{
	AmazonS3: everything,
	BackblazeB2: {
		aclOperations, corsOperations, encryptionOperations, lifecycleOperations, lockOperations,
		routes(s3.OpGetBucketVersioning, s3.OpListObjectVersions, s3.OpGetObjectTagging),
		allLocks, allRuleLimits, allRuleTags, allSSEC, allSSES3,
	},
	BuiltIn: {
		corsOperations, lifecycleOperations, lockOperations, ownershipOperations, tagOperations, versioningOperations,
		routes(s3.OpGetBucketAcl, s3.OpPutBucketAcl, s3.OpGetBucketPolicy, s3.OpGetBucketPolicyStatus, s3.OpDeleteBucketPolicy),
		routes(s3.OpGetBucketWebsite, s3.OpDeleteBucketWebsite, s3.OpGetObjectAttributes),
		honors(Preconditions, s3.OpPutObject, s3.OpCompleteMultipartUpload, s3.OpDeleteObject), allBucketTags, allLocks, allSizeAndTime, allTags,
	},
	Ceph: { // it routes notifications only if rgw_enable_apis has them
		aclOperations, corsOperations, lifecycleOperations, lockOperations, policyOperations, publicAccessOperations,
		replicationOperations, tagOperations, versioningOperations, websiteOperations,
		routes(s3.OpGetBucketLogging, s3.OpGetBucketPolicyStatus, s3.OpGetBucketRequestPayment, s3.OpPutBucketRequestPayment, s3.OpSelectObjectContent),
		honors(Preconditions|ObjectTags, s3.OpPutObject),
		honors(ObjectLock, s3.OpPutObject, s3.OpCreateBucket),
		honors(SSEC|SSEKMS, s3.OpPutObject, s3.OpCreateMultipartUpload),
		honors(SSEC, parts...), allMFADelete, allRuleTags,
		encryptionOperations.from(17),
		honors(SSES3, s3.OpPutObject, s3.OpCreateMultipartUpload).from(17),
		honors(ObjectTags, s3.OpCreateMultipartUpload).from(19), allRuleLimits.from(19),
		routes(s3.OpGetObjectAttributes, s3.OpPutBucketLogging, s3.OpRestoreObject).from(20),
		honors(Preconditions, s3.OpCompleteMultipartUpload, s3.OpDeleteObject, s3.OpDeleteObjects).from(20),
		honors(SizeAndTime, s3.OpDeleteObject).from(20),
	},
	CloudflareR2: {
		corsOperations, lifecycleOperations, routes(s3.OpGetBucketEncryption),
		honors(Preconditions, s3.OpPutObject, s3.OpCompleteMultipartUpload), allRuleLimits, allRuleTags, allSSEC, allSSES3,
	},
	Garage: {
		corsOperations, lifecycleOperations, routes(s3.OpGetBucketVersioning, s3.OpGetBucketWebsite, s3.OpDeleteBucketWebsite), // see PublishesWebsites
		allRuleLimits, allRuleTags, allSSEC,
	},
	GoogleCloud: {
		aclOperations, versioningOperations,
		routes(s3.OpGetBucketCors, s3.OpPutBucketCors, s3.OpGetBucketLifecycleConfiguration, s3.OpPutBucketLifecycleConfiguration),
		allRuleLimits, allRuleTags, allSSES3,
	},
	MinIO: {
		aclOperations, encryptionOperations, lifecycleOperations, lockOperations, notificationOperations, policyOperations,
		replicationOperations, tagOperations, versioningOperations,
		routes(s3.OpGetBucketAccelerateConfiguration, s3.OpGetBucketCors, s3.OpGetBucketLogging, s3.OpGetBucketPolicyStatus,
			s3.OpGetBucketRequestPayment, s3.OpGetBucketWebsite, s3.OpDeleteBucketWebsite,
			s3.OpGetObjectAttributes, s3.OpRestoreObject, s3.OpSelectObjectContent),
		honors(Preconditions, s3.OpPutObject, s3.OpCompleteMultipartUpload), allLocks, allRuleLimits, allRuleTags, allSSEC, allSSEKMS, allSSES3, allTags,
	},
	SeaweedFS: {
		routes(s3.OpGetObjectTagging, s3.OpPutObjectTagging, s3.OpDeleteObjectTagging), allTags,
		aclOperations.from(400), corsOperations.from(400), encryptionOperations.from(400), lifecycleOperations.from(400), lockOperations.from(400),
		policyOperations.from(400), publicAccessOperations.from(400), tagOperations.from(400), versioningOperations.from(400),
		routes(s3.OpGetBucketRequestPayment).from(400),
		allLocks.from(400), allSSEC.from(400), allSSEKMS.from(400), allSSES3.from(400),
		allRuleLimits.from(418), allRuleTags.from(418),
		ownershipOperations.from(444), allPreconditions.from(444),
		routes(s3.OpGetBucketAccelerateConfiguration, s3.OpGetBucketLogging, s3.OpGetBucketNotificationConfiguration, s3.OpGetBucketPolicyStatus,
			s3.OpGetBucketReplication, s3.OpGetBucketWebsite, s3.OpPutBucketRequestPayment, s3.OpGetObjectAttributes).from(444),
	},
	SharedFiles: { // it rejects versioning and Object Lock with the reason
		corsOperations, lockOperations, tagOperations, versioningOperations,
		routes(s3.OpGetBucketAcl, s3.OpGetBucketOwnershipControls, s3.OpGetObjectAttributes),
		honors(Preconditions, s3.OpPutObject, s3.OpCompleteMultipartUpload, s3.OpDeleteObject), allBucketTags, allLocks, allSizeAndTime, allTags,
	},
	Versitygw: {
		corsOperations, lockOperations, ownershipOperations, policyOperations, tagOperations, versioningOperations, websiteOperations,
		routes(s3.OpGetBucketAcl, s3.OpPutBucketAcl), // on a file system, objects have no ACLs
		routes(s3.OpGetBucketPolicyStatus, s3.OpGetObjectAttributes, s3.OpRestoreObject, s3.OpSelectObjectContent),
		honors(Preconditions, s3.OpPutObject, s3.OpCompleteMultipartUpload, s3.OpDeleteObject), allBucketTags, allLocks, allSizeAndTime, allTags,
	},
	Wasabi: {
		aclOperations, corsOperations, lifecycleOperations, lockOperations, loggingOperations, policyOperations, replicationOperations,
		tagOperations, versioningOperations,
		allLocks, allRuleLimits, allRuleTags, allSSEC, allSSES3, allTags,
	},
}

// Forwarded returns the operations with one of the effects, as an S3 server receives them. A form arrives as a PutObject.
func Forwarded(effects s3.Effect) []s3.Operation {
	return slices.DeleteFunc(allOperations(), func(o s3.Operation) bool { return !o.Has(effects) || o == s3.OpPostObject })
}

func allOperations() (all []s3.Operation) {
	for o := s3.Operation(1); o < s3.NumOperations; o++ {
		all = append(all, o)
	}
	return all
}
