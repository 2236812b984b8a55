package s3

import "strings"

// param is a query parameter that the S3 API gives a meaning.
type param uint8

// plain stands in the operation table for a request without subresource.
const plain param = 0

// paramKind is what a parameter does to the meaning of a request.
type paramKind uint8

const (
	// subresource parameters select the operation, and carry no value.
	subresource paramKind = iota
	// upload selects the operation and carries a value.
	upload
	// modifier parameters carry a value that a few operations take.
	modifier
	// selector parameters carry a value that tells operations with the same action
	// apart.
	selector
	// condition parameters are read into condition keys.
	condition
)

// The parameters that the code names; the others stand in the table only.
const (
	pAbac param = iota + 1
	pAccelerate
	pACL
	pAnalytics
	pAnnotation
	pAttributes
	pCORS
	pDelete
	pEncryption
	pIntelligentTiering
	pInventory
	pLegalHold
	pLifecycle
	pLocation
	pLogging
	pMetadataAnnotationTable
	pMetadataConfiguration
	pMetadataInventoryTable
	pMetadataJournalTable
	pMetadataTable
	pMetrics
	pNotification
	pObjectLock
	pOwnershipControls
	pPolicy
	pPolicyStatus
	pPublicAccessBlock
	pRenameObject
	pReplication
	pRequestPayment
	pRestore
	pRetention
	pSelect
	pSession
	pTagging
	pTorrent
	pUploads
	pVersioning
	pVersions
	pWebsite
	pUploadID
	pPartNumber
	pVersionID
	pID
	pAnnotationName
	pListType
	pDelimiter
	pMaxKeys
	pPrefix

	numParams
)

// params are the parameters that mean something to the mapping. Names compare
// case-sensitively, as S3 does.
var params = [numParams]struct {
	name string
	kind paramKind
	form valueForm
}{
	pAbac:                    {"abac", subresource, emptyForm},
	pAccelerate:              {"accelerate", subresource, emptyForm},
	pACL:                     {"acl", subresource, emptyForm},
	pAnalytics:               {"analytics", subresource, emptyForm},
	pAnnotation:              {"annotation", subresource, emptyForm},
	pAttributes:              {"attributes", subresource, emptyForm},
	pCORS:                    {"cors", subresource, emptyForm},
	pDelete:                  {"delete", subresource, emptyForm},
	pEncryption:              {"encryption", subresource, emptyForm},
	pIntelligentTiering:      {"intelligent-tiering", subresource, emptyForm},
	pInventory:               {"inventory", subresource, emptyForm},
	pLegalHold:               {"legal-hold", subresource, emptyForm},
	pLifecycle:               {"lifecycle", subresource, emptyForm},
	pLocation:                {"location", subresource, emptyForm},
	pLogging:                 {"logging", subresource, emptyForm},
	pMetadataAnnotationTable: {"metadataAnnotationTable", subresource, emptyForm},
	pMetadataConfiguration:   {"metadataConfiguration", subresource, emptyForm},
	pMetadataInventoryTable:  {"metadataInventoryTable", subresource, emptyForm},
	pMetadataJournalTable:    {"metadataJournalTable", subresource, emptyForm},
	pMetadataTable:           {"metadataTable", subresource, emptyForm},
	pMetrics:                 {"metrics", subresource, emptyForm},
	pNotification:            {"notification", subresource, emptyForm},
	pObjectLock:              {"object-lock", subresource, emptyForm},
	pOwnershipControls:       {"ownershipControls", subresource, emptyForm},
	pPolicy:                  {"policy", subresource, emptyForm},
	pPolicyStatus:            {"policyStatus", subresource, emptyForm},
	pPublicAccessBlock:       {"publicAccessBlock", subresource, emptyForm},
	pRenameObject:            {"renameObject", subresource, emptyForm},
	pReplication:             {"replication", subresource, emptyForm},
	pRequestPayment:          {"requestPayment", subresource, emptyForm},
	pRestore:                 {"restore", subresource, emptyForm},
	pRetention:               {"retention", subresource, emptyForm},
	pSelect:                  {"select", subresource, emptyForm},
	pSession:                 {"session", subresource, emptyForm},
	pTagging:                 {"tagging", subresource, emptyForm},
	pTorrent:                 {"torrent", subresource, emptyForm},
	pUploads:                 {"uploads", subresource, emptyForm},
	pVersioning:              {"versioning", subresource, emptyForm},
	pVersions:                {"versions", subresource, emptyForm},
	pWebsite:                 {"website", subresource, emptyForm},
	pUploadID:                {"uploadId", upload, idForm},
	pPartNumber:              {"partNumber", modifier, numberForm},
	pVersionID:               {"versionId", modifier, idForm},
	pID:                      {"id", selector, idForm},
	pAnnotationName:          {"annotationName", selector, keyForm},
	pListType:                {"list-type", selector, numberForm},
	pDelimiter:               {"delimiter", condition, keyForm},
	pMaxKeys:                 {"max-keys", condition, numberForm},
	pPrefix:                  {"prefix", condition, keyForm},
}

// newer are subresources that hardly any S3 server but Amazon's knows.
const newer uint64 = 1<<pAbac | 1<<pAnnotation | 1<<pMetadataAnnotationTable | 1<<pMetadataConfiguration | 1<<pMetadataInventoryTable |
	1<<pMetadataJournalTable | 1<<pMetadataTable

// ordinaryParams are the other parameters of the S3 API, and of Ceph's for lists. They may
// be sent empty.
var ordinaryParams = map[string]valueForm{
	"allow-unordered":              keywordForm,
	"annotation-prefix":            keyForm,
	"bucket-region":                keywordForm,
	"continuation-token":           keyForm,
	"encoding-type":                keywordForm,
	"fetch-owner":                  keywordForm,
	"key-marker":                   keyForm,
	"marker":                       keyForm,
	"max-annotation-results":       numberForm,
	"max-buckets":                  numberForm,
	"max-directory-buckets":        numberForm,
	"max-parts":                    numberForm,
	"max-uploads":                  numberForm,
	"part-number-marker":           numberForm,
	"response-cache-control":       textForm,
	"response-content-disposition": textForm,
	"response-content-encoding":    textForm,
	"response-content-language":    textForm,
	"response-content-type":        textForm,
	"response-expires":             textForm,
	"select-type":                  numberForm,
	"start-after":                  keyForm,
	"upload-id-marker":             idForm,
	"version-id-marker":            idForm,
	"x-id":                         keywordForm,
}

// webParams are names that others put behind the address of an object, which S3 ignores: web pages so
// that browsers load a file again, or to say how they use it; social networks and advertisers; S3 itself,
// behind the success_action_redirect of a form; and Apache Libcloud the version of the API. They are
// words that could be those of subresources, and are none at any S3 server.
const webParams = `
v ver version rev hash t ts cb ref lang width height download
fbclid gclid gbraid wbraid dclid msclkid ttclid twclid yclid igsh igshid
bucket key etag Version`

// listMetadata asks MinIO to add the metadata and tags of each object to a list. Other servers ignore it.
const listMetadata = "metadata"

// lifecycleTime asks MinIO when the lifecycle rules were changed. mc always sends it, and works without the answer.
const lifecycleTime = "withUpdatedAt"

// presignedHeaders describe an upload. Presigning clients, such as version 2 of the AWS SDK for JavaScript, move them into the query.
var presignedHeaders = [...]string{"Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language", "Content-Md5", "Content-Type"}

// PresignedHeader returns the canonical name of the standard header that a query parameter stands for, empty if there is none.
func PresignedHeader(name string) string {
	for _, header := range presignedHeaders {
		if len(name) == len(header) && strings.EqualFold(name, header) {
			return header
		}
	}
	return ""
}

// ordinaryParam and webParam are the ids of all of them.
const (
	ordinaryParam = numParams + iota
	webParam
)

var (
	paramIDs     = make(map[string]param)
	paramSpelled = make(map[string]string) // in small letters to as S3 spells it
)

func init() {
	for p := param(1); p < numParams; p++ {
		paramIDs[params[p].name] = p
		paramSpelled[strings.ToLower(params[p].name)] = params[p].name
	}
	for name := range ordinaryParams {
		paramIDs[name] = ordinaryParam
	}
	for name := range strings.FieldsSeq(webParams) {
		paramIDs[name] = webParam
	}
}
