package s3

import (
	"github.com/doorward/doorward/authz/form"
	"github.com/doorward/doorward/iam"
)

// Operation is one operation of the S3 API, an index into the table. The zero
// Operation is none. Numbers are for use in memory only.
type Operation uint8

// Name returns the operation as the S3 API reference calls it, e.g. "GetObject".
func (o Operation) Name() string {
	if int(o) >= len(operations) {
		return ""
	}
	return operations[o].name
}

// Preflight reports whether the request is a CORS preflight, the one operation
// that IAM does not decide: the server answers it from the bucket's CORS rules.
func (o Operation) Preflight() bool { return o != 0 && operations[o].method == "OPTIONS" }

// scope says what the target of a request names, one bit each.
type scope uint8

const (
	onService scope = 1 << iota
	onBucket
	onObject
)

// when tells operations of one method, scope and subresource apart.
type when uint8

const (
	always when = iota
	withID
	withListType
	withAnnotationName
	withPartNumber
	withPartNumberAndCopySource
	withCopySource
	withForm
)

// extra is a set of needs that depend on what else the request says, see extras
// in needs.go.
type extra uint16

const (
	copySource extra = 1 << iota
	sourceTags
	objectACL
	objectTags
	objectRetention
	objectLegalHold
	bypassGovernance
	bucketACL
	bucketLock
	bucketOwnership
	bucketTags
	comparison

	newObject = objectACL | objectTags | objectRetention | objectLegalHold | comparison
)

// row describes one operation.
type row struct {
	name   string
	method string
	scope  scope
	sub    param
	when   when
	// actions are needed on the bucket or object that the target names; versioned
	// are needed instead when the request has a versionId.
	actions, versioned []Action
	// takes are the modifiers that the operation allows in the query.
	takes  uint64
	extra  extra
	body   Body
	effect Effect
	// creation is the value of s3:ObjectCreationOperation, if it has one.
	creation string
	// open are condition keys whose value is in a part of the request that is not
	// read here.
	open KeySet
}

type act = []Action

const (
	version    = 1 << pVersionID
	partNumber = 1 << pPartNumber
)

// operations is the table: section "Required permissions for Amazon S3 API
// operations" of the S3 user guide, and the S3 API reference for the shapes. Rows
// of one method, scope and subresource are tried in the order of their constants, so those with a
// condition come first. Row 0 is no operation.
var operations = [NumOperations]row{
	OpListBuckets:   {name: "ListBuckets", method: "GET", effect: Reads | Repeatable, scope: onService, actions: act{ListAllMyBuckets}},
	OpCORSPreflight: {name: "CORSPreflight", method: "OPTIONS", effect: Reads | Repeatable, scope: onBucket | onObject},

	OpCreateBucket:         {name: "CreateBucket", method: "PUT", effect: CreatesBucket | Repeatable, scope: onBucket, actions: act{CreateBucket}, extra: bucketACL | bucketLock | bucketOwnership | bucketTags, body: CreateBucketBody},
	OpDeleteBucket:         {name: "DeleteBucket", method: "DELETE", effect: Deletes | Repeatable, scope: onBucket, actions: act{DeleteBucket}},
	OpHeadBucket:           {name: "HeadBucket", method: "HEAD", effect: Reads | Repeatable, scope: onBucket, actions: act{ListBucket}},
	OpListObjectsV2:        {name: "ListObjectsV2", method: "GET", effect: Reads | ListsKeys | Repeatable, scope: onBucket, when: withListType, actions: act{ListBucket}},
	OpListObjects:          {name: "ListObjects", method: "GET", effect: Reads | ListsKeys | Repeatable, scope: onBucket, actions: act{ListBucket}},
	OpListObjectVersions:   {name: "ListObjectVersions", method: "GET", effect: Reads | ListsKeys | Repeatable, scope: onBucket, sub: pVersions, actions: act{ListBucketVersions}},
	OpListMultipartUploads: {name: "ListMultipartUploads", method: "GET", effect: Reads | ListsKeys | Repeatable, scope: onBucket, sub: pUploads, actions: act{ListBucketMultipartUploads}},
	OpDeleteObjects:        {name: "DeleteObjects", method: "POST", effect: Deletes | Repeatable, scope: onBucket, sub: pDelete, actions: act{DeleteObject}, versioned: act{DeleteObjectVersion}, extra: bypassGovernance | comparison, body: DeleteBody},
	OpPostObject:           {name: "PostObject", method: "POST", effect: StoresBody | StoresMetadata | StoresObject | NotRepeatable, scope: onBucket, when: withForm, actions: act{PutObject}, extra: newObject, body: FormBody, creation: "true"},

	OpGetBucketAbac:                                    {name: "GetBucketAbac", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pAbac, actions: act{GetBucketAbac}},
	OpPutBucketAbac:                                    {name: "PutBucketAbac", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pAbac, actions: act{PutBucketAbac}},
	OpGetBucketAccelerateConfiguration:                 {name: "GetBucketAccelerateConfiguration", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pAccelerate, actions: act{GetAccelerateConfiguration}},
	OpPutBucketAccelerateConfiguration:                 {name: "PutBucketAccelerateConfiguration", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pAccelerate, actions: act{PutAccelerateConfiguration}},
	OpGetBucketAcl:                                     {name: "GetBucketAcl", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pACL, actions: act{GetBucketAcl}},
	OpPutBucketAcl:                                     {name: "PutBucketAcl", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pACL, actions: act{PutBucketAcl}},
	OpGetBucketAnalyticsConfiguration:                  {name: "GetBucketAnalyticsConfiguration", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pAnalytics, when: withID, actions: act{GetAnalyticsConfiguration}},
	OpListBucketAnalyticsConfigurations:                {name: "ListBucketAnalyticsConfigurations", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pAnalytics, actions: act{GetAnalyticsConfiguration}},
	OpPutBucketAnalyticsConfiguration:                  {name: "PutBucketAnalyticsConfiguration", method: "PUT", effect: Configures | WritesElsewhere | Repeatable, scope: onBucket, sub: pAnalytics, actions: act{PutAnalyticsConfiguration}},
	OpDeleteBucketAnalyticsConfiguration:               {name: "DeleteBucketAnalyticsConfiguration", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pAnalytics, actions: act{PutAnalyticsConfiguration}},
	OpGetBucketCors:                                    {name: "GetBucketCors", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pCORS, actions: act{GetBucketCORS}},
	OpPutBucketCors:                                    {name: "PutBucketCors", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pCORS, actions: act{PutBucketCORS}},
	OpDeleteBucketCors:                                 {name: "DeleteBucketCors", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pCORS, actions: act{PutBucketCORS}},
	OpGetBucketEncryption:                              {name: "GetBucketEncryption", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pEncryption, actions: act{GetEncryptionConfiguration}},
	OpPutBucketEncryption:                              {name: "PutBucketEncryption", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pEncryption, actions: act{PutEncryptionConfiguration}},
	OpDeleteBucketEncryption:                           {name: "DeleteBucketEncryption", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pEncryption, actions: act{PutEncryptionConfiguration}},
	OpGetBucketIntelligentTieringConfiguration:         {name: "GetBucketIntelligentTieringConfiguration", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pIntelligentTiering, when: withID, actions: act{GetIntelligentTieringConfiguration}},
	OpListBucketIntelligentTieringConfigurations:       {name: "ListBucketIntelligentTieringConfigurations", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pIntelligentTiering, actions: act{GetIntelligentTieringConfiguration}},
	OpPutBucketIntelligentTieringConfiguration:         {name: "PutBucketIntelligentTieringConfiguration", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pIntelligentTiering, actions: act{PutIntelligentTieringConfiguration}},
	OpDeleteBucketIntelligentTieringConfiguration:      {name: "DeleteBucketIntelligentTieringConfiguration", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pIntelligentTiering, actions: act{PutIntelligentTieringConfiguration}},
	OpGetBucketInventoryConfiguration:                  {name: "GetBucketInventoryConfiguration", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pInventory, when: withID, actions: act{GetInventoryConfiguration}},
	OpListBucketInventoryConfigurations:                {name: "ListBucketInventoryConfigurations", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pInventory, actions: act{GetInventoryConfiguration}},
	OpPutBucketInventoryConfiguration:                  {name: "PutBucketInventoryConfiguration", method: "PUT", effect: Configures | WritesElsewhere | Repeatable, scope: onBucket, sub: pInventory, actions: act{PutInventoryConfiguration}, body: InventoryBody},
	OpDeleteBucketInventoryConfiguration:               {name: "DeleteBucketInventoryConfiguration", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pInventory, actions: act{PutInventoryConfiguration}},
	OpGetBucketLifecycleConfiguration:                  {name: "GetBucketLifecycleConfiguration", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pLifecycle, actions: act{GetLifecycleConfiguration}},
	OpPutBucketLifecycleConfiguration:                  {name: "PutBucketLifecycleConfiguration", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pLifecycle, actions: act{PutLifecycleConfiguration}},
	OpDeleteBucketLifecycle:                            {name: "DeleteBucketLifecycle", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pLifecycle, actions: act{PutLifecycleConfiguration}},
	OpGetBucketLocation:                                {name: "GetBucketLocation", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pLocation, actions: act{GetBucketLocation}},
	OpGetBucketLogging:                                 {name: "GetBucketLogging", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pLogging, actions: act{GetBucketLogging}},
	OpPutBucketLogging:                                 {name: "PutBucketLogging", method: "PUT", effect: Configures | WritesElsewhere | Repeatable, scope: onBucket, sub: pLogging, actions: act{PutBucketLogging}},
	OpCreateBucketMetadataConfiguration:                {name: "CreateBucketMetadataConfiguration", method: "POST", effect: Configures | NotRepeatable, scope: onBucket, sub: pMetadataConfiguration, actions: act{CreateBucketMetadataTableConfiguration}},
	OpGetBucketMetadataConfiguration:                   {name: "GetBucketMetadataConfiguration", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pMetadataConfiguration, actions: act{GetBucketMetadataTableConfiguration}},
	OpDeleteBucketMetadataConfiguration:                {name: "DeleteBucketMetadataConfiguration", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pMetadataConfiguration, actions: act{DeleteBucketMetadataTableConfiguration}},
	OpCreateBucketMetadataTableConfiguration:           {name: "CreateBucketMetadataTableConfiguration", method: "POST", effect: Configures | NotRepeatable, scope: onBucket, sub: pMetadataTable, actions: act{CreateBucketMetadataTableConfiguration}},
	OpGetBucketMetadataTableConfiguration:              {name: "GetBucketMetadataTableConfiguration", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pMetadataTable, actions: act{GetBucketMetadataTableConfiguration}},
	OpDeleteBucketMetadataTableConfiguration:           {name: "DeleteBucketMetadataTableConfiguration", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pMetadataTable, actions: act{DeleteBucketMetadataTableConfiguration}},
	OpUpdateBucketMetadataAnnotationTableConfiguration: {name: "UpdateBucketMetadataAnnotationTableConfiguration", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pMetadataAnnotationTable, actions: act{UpdateBucketMetadataAnnotationTableConfiguration}},
	OpUpdateBucketMetadataInventoryTableConfiguration:  {name: "UpdateBucketMetadataInventoryTableConfiguration", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pMetadataInventoryTable, actions: act{UpdateBucketMetadataInventoryTableConfiguration}},
	OpUpdateBucketMetadataJournalTableConfiguration:    {name: "UpdateBucketMetadataJournalTableConfiguration", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pMetadataJournalTable, actions: act{UpdateBucketMetadataJournalTableConfiguration}},
	OpGetBucketMetricsConfiguration:                    {name: "GetBucketMetricsConfiguration", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pMetrics, when: withID, actions: act{GetMetricsConfiguration}},
	OpListBucketMetricsConfigurations:                  {name: "ListBucketMetricsConfigurations", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pMetrics, actions: act{GetMetricsConfiguration}},
	OpPutBucketMetricsConfiguration:                    {name: "PutBucketMetricsConfiguration", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pMetrics, actions: act{PutMetricsConfiguration}},
	OpDeleteBucketMetricsConfiguration:                 {name: "DeleteBucketMetricsConfiguration", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pMetrics, actions: act{PutMetricsConfiguration}},
	OpGetBucketNotificationConfiguration:               {name: "GetBucketNotificationConfiguration", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pNotification, actions: act{GetBucketNotification}},
	OpPutBucketNotificationConfiguration:               {name: "PutBucketNotificationConfiguration", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pNotification, actions: act{PutBucketNotification}},
	OpGetObjectLockConfiguration:                       {name: "GetObjectLockConfiguration", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pObjectLock, actions: act{GetBucketObjectLockConfiguration}},
	OpPutObjectLockConfiguration:                       {name: "PutObjectLockConfiguration", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pObjectLock, actions: act{PutBucketObjectLockConfiguration}},
	OpGetBucketOwnershipControls:                       {name: "GetBucketOwnershipControls", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pOwnershipControls, actions: act{GetBucketOwnershipControls}},
	OpPutBucketOwnershipControls:                       {name: "PutBucketOwnershipControls", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pOwnershipControls, actions: act{PutBucketOwnershipControls}},
	OpDeleteBucketOwnershipControls:                    {name: "DeleteBucketOwnershipControls", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pOwnershipControls, actions: act{PutBucketOwnershipControls}},
	OpGetBucketPolicy:                                  {name: "GetBucketPolicy", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pPolicy, actions: act{GetBucketPolicy}},
	OpPutBucketPolicy:                                  {name: "PutBucketPolicy", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pPolicy, actions: act{PutBucketPolicy}},
	OpDeleteBucketPolicy:                               {name: "DeleteBucketPolicy", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pPolicy, actions: act{DeleteBucketPolicy}},
	OpGetBucketPolicyStatus:                            {name: "GetBucketPolicyStatus", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pPolicyStatus, actions: act{GetBucketPolicyStatus}},
	OpGetPublicAccessBlock:                             {name: "GetPublicAccessBlock", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pPublicAccessBlock, actions: act{GetBucketPublicAccessBlock}},
	OpPutPublicAccessBlock:                             {name: "PutPublicAccessBlock", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pPublicAccessBlock, actions: act{PutBucketPublicAccessBlock}},
	OpDeletePublicAccessBlock:                          {name: "DeletePublicAccessBlock", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pPublicAccessBlock, actions: act{PutBucketPublicAccessBlock}},
	OpGetBucketReplication:                             {name: "GetBucketReplication", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pReplication, actions: act{GetReplicationConfiguration}},
	OpPutBucketReplication:                             {name: "PutBucketReplication", method: "PUT", effect: Configures | WritesElsewhere | Repeatable, scope: onBucket, sub: pReplication, actions: act{PutReplicationConfiguration}, open: keys(KeyReplicationPause)},
	OpDeleteBucketReplication:                          {name: "DeleteBucketReplication", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pReplication, actions: act{PutReplicationConfiguration}},
	OpGetBucketRequestPayment:                          {name: "GetBucketRequestPayment", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pRequestPayment, actions: act{GetBucketRequestPayment}},
	OpPutBucketRequestPayment:                          {name: "PutBucketRequestPayment", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pRequestPayment, actions: act{PutBucketRequestPayment}},
	OpGetBucketTagging:                                 {name: "GetBucketTagging", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pTagging, actions: act{GetBucketTagging}},
	OpPutBucketTagging:                                 {name: "PutBucketTagging", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pTagging, actions: act{PutBucketTagging}},
	OpDeleteBucketTagging:                              {name: "DeleteBucketTagging", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pTagging, actions: act{PutBucketTagging}},
	OpGetBucketVersioning:                              {name: "GetBucketVersioning", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pVersioning, actions: act{GetBucketVersioning}},
	OpPutBucketVersioning:                              {name: "PutBucketVersioning", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pVersioning, actions: act{PutBucketVersioning}},
	OpGetBucketWebsite:                                 {name: "GetBucketWebsite", method: "GET", effect: Reads | Repeatable, scope: onBucket, sub: pWebsite, actions: act{GetBucketWebsite}},
	OpPutBucketWebsite:                                 {name: "PutBucketWebsite", method: "PUT", effect: Configures | Repeatable, scope: onBucket, sub: pWebsite, actions: act{PutBucketWebsite}},
	OpDeleteBucketWebsite:                              {name: "DeleteBucketWebsite", method: "DELETE", effect: Configures | Repeatable, scope: onBucket, sub: pWebsite, actions: act{DeleteBucketWebsite}},

	OpGetObject:               {name: "GetObject", method: "GET", effect: Reads | Repeatable, scope: onObject, actions: act{GetObject}, versioned: act{GetObjectVersion}, takes: version | partNumber},
	OpHeadObject:              {name: "HeadObject", method: "HEAD", effect: Reads | Repeatable, scope: onObject, actions: act{GetObject}, versioned: act{GetObjectVersion}, takes: version | partNumber},
	OpCopyObject:              {name: "CopyObject", method: "PUT", effect: StoresCopy | StoresMetadata | StoresObject | NotRepeatable, scope: onObject, when: withCopySource, actions: act{PutObject}, extra: copySource | sourceTags | newObject, creation: "true"},
	OpPutObject:               {name: "PutObject", method: "PUT", effect: StoresBody | StoresMetadata | StoresObject | NotRepeatable, scope: onObject, actions: act{PutObject}, extra: newObject, creation: "true"},
	OpDeleteObject:            {name: "DeleteObject", method: "DELETE", effect: Deletes | Repeatable, scope: onObject, actions: act{DeleteObject}, versioned: act{DeleteObjectVersion}, takes: version, extra: bypassGovernance | comparison},
	OpGetObjectAcl:            {name: "GetObjectAcl", method: "GET", effect: Reads | Repeatable, scope: onObject, sub: pACL, actions: act{GetObjectAcl}, versioned: act{GetObjectVersionAcl}, takes: version},
	OpPutObjectAcl:            {name: "PutObjectAcl", method: "PUT", effect: Configures | Repeatable, scope: onObject, sub: pACL, actions: act{PutObjectAcl}, versioned: act{PutObjectVersionAcl}, takes: version},
	OpGetObjectAnnotation:     {name: "GetObjectAnnotation", method: "GET", effect: Reads | Repeatable, scope: onObject, sub: pAnnotation, when: withAnnotationName, actions: act{GetObjectAnnotation}, takes: version},
	OpPutObjectAnnotation:     {name: "PutObjectAnnotation", method: "PUT", effect: Configures | NotRepeatable, scope: onObject, sub: pAnnotation, when: withAnnotationName, actions: act{PutObjectAnnotation}, takes: version},
	OpDeleteObjectAnnotation:  {name: "DeleteObjectAnnotation", method: "DELETE", effect: Configures | Repeatable, scope: onObject, sub: pAnnotation, when: withAnnotationName, actions: act{DeleteObjectAnnotation}, takes: version, extra: bypassGovernance},
	OpListObjectAnnotations:   {name: "ListObjectAnnotations", method: "GET", effect: Reads | Repeatable, scope: onObject, sub: pAnnotation, actions: act{ListObjectAnnotations}, takes: version},
	OpGetObjectAttributes:     {name: "GetObjectAttributes", method: "GET", effect: Reads | Repeatable, scope: onObject, sub: pAttributes, actions: act{GetObject, GetObjectAttributes}, versioned: act{GetObjectVersion, GetObjectVersionAttributes}, takes: version},
	OpUpdateObjectEncryption:  {name: "UpdateObjectEncryption", method: "PUT", effect: Configures | Repeatable, scope: onObject, sub: pEncryption, actions: act{UpdateObjectEncryption, PutObject}, takes: version, open: keys(KeySSE, KeySSEKMSKeyID)},
	OpGetObjectLegalHold:      {name: "GetObjectLegalHold", method: "GET", effect: Reads | Repeatable, scope: onObject, sub: pLegalHold, actions: act{GetObjectLegalHold}, takes: version},
	OpPutObjectLegalHold:      {name: "PutObjectLegalHold", method: "PUT", effect: Configures | Repeatable, scope: onObject, sub: pLegalHold, actions: act{PutObjectLegalHold}, takes: version, body: LegalHoldBody},
	OpGetObjectRetention:      {name: "GetObjectRetention", method: "GET", effect: Reads | Repeatable, scope: onObject, sub: pRetention, actions: act{GetObjectRetention}, takes: version},
	OpPutObjectRetention:      {name: "PutObjectRetention", method: "PUT", effect: Configures | Repeatable, scope: onObject, sub: pRetention, actions: act{PutObjectRetention}, takes: version, extra: bypassGovernance, body: RetentionBody},
	OpGetObjectTagging:        {name: "GetObjectTagging", method: "GET", effect: Reads | Repeatable, scope: onObject, sub: pTagging, actions: act{GetObjectTagging}, versioned: act{GetObjectVersionTagging}, takes: version},
	OpPutObjectTagging:        {name: "PutObjectTagging", method: "PUT", effect: Configures | Repeatable, scope: onObject, sub: pTagging, actions: act{PutObjectTagging}, versioned: act{PutObjectVersionTagging}, takes: version, body: TaggingBody},
	OpDeleteObjectTagging:     {name: "DeleteObjectTagging", method: "DELETE", effect: Configures | Repeatable, scope: onObject, sub: pTagging, actions: act{DeleteObjectTagging}, versioned: act{DeleteObjectVersionTagging}, takes: version},
	OpGetObjectTorrent:        {name: "GetObjectTorrent", method: "GET", effect: Reads | Repeatable, scope: onObject, sub: pTorrent, actions: act{GetObject}, versioned: act{GetObjectVersion}, takes: version},
	OpRestoreObject:           {name: "RestoreObject", method: "POST", effect: Configures | WritesElsewhere | NotRepeatable, scope: onObject, sub: pRestore, actions: act{RestoreObject}, takes: version},
	OpSelectObjectContent:     {name: "SelectObjectContent", method: "POST", effect: Reads | Repeatable, scope: onObject, sub: pSelect, actions: act{GetObject}},
	OpCreateMultipartUpload:   {name: "CreateMultipartUpload", method: "POST", effect: StoresMetadata | NotRepeatable, scope: onObject, sub: pUploads, actions: act{PutObject}, extra: newObject, creation: "false"},
	OpUploadPartCopy:          {name: "UploadPartCopy", method: "PUT", effect: StoresCopy | NotRepeatable, scope: onObject, sub: pUploadID, when: withPartNumberAndCopySource, actions: act{PutObject}, takes: partNumber, extra: copySource, creation: "false"},
	OpUploadPart:              {name: "UploadPart", method: "PUT", effect: StoresBody | NotRepeatable, scope: onObject, sub: pUploadID, when: withPartNumber, actions: act{PutObject}, takes: partNumber, creation: "false"},
	OpCompleteMultipartUpload: {name: "CompleteMultipartUpload", method: "POST", effect: StoresObject | NotRepeatable, scope: onObject, sub: pUploadID, actions: act{PutObject}, extra: comparison, creation: "true"},
	OpAbortMultipartUpload:    {name: "AbortMultipartUpload", method: "DELETE", effect: AbortsUpload | Repeatable, scope: onObject, sub: pUploadID, actions: act{AbortMultipartUpload}},
	OpListParts:               {name: "ListParts", method: "GET", effect: Reads | Repeatable, scope: onObject, sub: pUploadID, actions: act{ListMultipartUploadParts}},
}

// methods are the HTTP methods of the table, in the order of the index.
var methods = [...]string{"GET", "PUT", "HEAD", "DELETE", "POST", "OPTIONS"}

// firstRows finds the first row for a method, a scope and a subresource, and nextRows
// the one to try after another, 0 if there is none.
var (
	firstRows [len(methods)][onObject + 1][numParams]uint8
	nextRows  [len(operations)]uint8
)

func init() {
	for i := len(operations) - 1; i > 0; i-- {
		op := &operations[i]
		for s := onService; s <= onObject; s <<= 1 {
			if op.scope&s != 0 {
				first := &firstRows[methodIndex(op.method)][s][op.sub]
				nextRows[i], *first = *first, uint8(i)
			}
		}
	}
}

// methodIndex returns the place of a method in methods, -1 if it has none.
func methodIndex(method string) int {
	switch method {
	case "GET":
		return 0
	case "PUT":
		return 1
	case "HEAD":
		return 2
	case "DELETE":
		return 3
	case "POST":
		return 4
	case "OPTIONS":
		return 5
	}
	return -1
}

// selectOperation finds the row of the request and refuses what its operation
// does not take.
func (r *Result) selectOperation(method string) (*row, error) {
	if r.Operation = r.findOperation(method); r.Operation == 0 {
		return nil, r.errNoOperation(method)
	}
	op := &operations[r.Operation]
	if r.params&^op.takes&(version|partNumber) != 0 || r.has(field(KeyCopySource)) {
		return op, r.checkTaken(op)
	}
	return op, nil
}

// findOperation returns the first operation that fits the request, zero if none does.
func (r *Result) findOperation(method string) Operation {
	m := methodIndex(method)
	if m < 0 {
		return 0
	}
	i := firstRows[m][r.scope()][r.sub]
	for operations[i].when != always && !r.satisfies(operations[i].when) {
		i = nextRows[i]
	}
	return Operation(i)
}

// scope returns what the target names.
func (r *Result) scope() scope {
	switch {
	case r.Bucket == "":
		return onService
	case r.Key == "":
		return onBucket
	}
	return onObject
}

func (r *Result) satisfies(w when) bool {
	switch w {
	case withID:
		return r.params>>pID&1 != 0
	case withListType:
		return r.params>>pListType&1 != 0
	case withAnnotationName:
		return r.params>>pAnnotationName&1 != 0
	case withPartNumber:
		return r.params>>pPartNumber&1 != 0
	case withCopySource:
		return r.has(field(KeyCopySource))
	case withPartNumberAndCopySource:
		return r.satisfies(withPartNumber) && r.satisfies(withCopySource)
	case withForm:
		return r.has(fieldContentType) && form.Is(r.value(fieldContentType))
	}
	return true
}

// checkTaken refuses a version id, a part number or a copy source where the
// operation has no use for it: a server that had one would do something else than
// what is authorized.
func (r *Result) checkTaken(op *row) error {
	switch left := r.params &^ op.takes; {
	case left>>pVersionID&1 != 0:
		return iam.Errorf(InvalidArgument, "%s does not accept a version-id", op.name)
	case left>>pPartNumber&1 != 0:
		return iam.Errorf(InvalidArgument, "%s does not accept a partNumber", op.name)
	}
	if r.has(field(KeyCopySource)) && op.extra&copySource == 0 && !r.Operation.Preflight() {
		return iam.Errorf(InvalidArgument, "%s does not accept x-amz-copy-source", op.name)
	}
	return nil
}

func (r *Result) errNoOperation(method string) error {
	if methodIndex(method) < 0 {
		return iam.Errorf(MethodNotAllowed, "method %q is not an S3 method", method)
	}
	if r.sub == plain {
		return iam.Errorf(MethodNotAllowed, "%s is not allowed on this resource", method)
	}
	for m := range methods {
		if firstRows[m][r.scope()][r.sub] != 0 {
			return iam.Errorf(MethodNotAllowed, "%s is not allowed on subresource %s", method, params[r.sub].name)
		}
	}
	return iam.Errorf(NotImplemented, "subresource %s is not implemented on this resource", params[r.sub].name)
}
