package move

import (
	"slices"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/s3"
)

// unmoved has each operation that reads something which a move does not compare, with the reason why clients lose nothing.
var unmoved = map[s3.Operation]string{
	s3.OpGetObject: "the content and headers are compared", s3.OpGetObjectAttributes: "it describes the content",
	s3.OpGetObjectTorrent: "it describes the content", s3.OpGetBucketLocation: "the gateway reports its own region",

	s3.OpGetBucketPolicy: "in the store", s3.OpGetBucketPolicyStatus: "in the store", s3.OpGetPublicAccessBlock: "in the store",
	s3.OpGetBucketAcl: "ACLs grant nothing", s3.OpGetObjectAcl: "ACLs grant nothing", s3.OpGetBucketOwnershipControls: "ACLs grant nothing",
	s3.OpGetBucketAbac: "policies always see the bucket's tags",

	s3.OpGetBucketRequestPayment: "all requests use the gateway's key", s3.OpGetBucketAccelerateConfiguration: "clients connect to the gateway",

	s3.OpGetBucketAnalyticsConfiguration: amazonReport, s3.OpGetBucketInventoryConfiguration: amazonReport,
	s3.OpGetBucketMetadataConfiguration: amazonReport, s3.OpGetBucketMetadataTableConfiguration: amazonReport,
	s3.OpGetBucketMetricsConfiguration: amazonReport, s3.OpGetBucketIntelligentTieringConfiguration: "it only sets Amazon's price",
	s3.OpGetObjectAnnotation: "only Amazon S3 has annotations, and no policy or lock depends on them",
}

const amazonReport = "it configures a report of Amazon S3 about its own bucket"

func TestEverySettingIsComparedOrHarmless(t *testing.T) {
	kinds := map[s3.Operation]string{}
	for _, s := range settings {
		kinds[s.get] = s.kind
	}
	for _, p := range protections {
		kinds[p.get] = p.kind
	}
	for o := s3.Operation(1); o < s3.NumOperations; o++ {
		if strings.HasPrefix(o.Name(), "Get") && slices.Contains(v1.AcceptableDifferences, kinds[o]) == (unmoved[o] != "") {
			t.Errorf("%s must be either compared, with a value of --accept, or listed in unmoved", o.Name())
		}
	}
}

// storedHeaders has the kind of difference for the headers whose values an object retains, by their prefix, except metadata.
var storedHeaders = map[string]string{
	"x-amz-tagging": v1.DiffersTags, "x-amz-object-lock-": v1.DiffersLocks, "x-amz-server-side-encryption": v1.DiffersEncryption,
	"x-amz-checksum-": v1.DiffersContent, "content-md5": v1.DiffersContent, "x-amz-bucket-object-lock-": v1.DiffersObjectLock,
}

// unmovedHeaders are the prefixes of the other headers. Most affect only their own request. ACLs grant nothing, and each server has its own
// storage classes, which do not change what clients read.
var unmovedHeaders = strings.Fields(`accept access-control- if- origin range referer user-agent x-amz-bucket-namespace x-amz-bypass- x-amz-confirm-
	x-amz-copy-source x-amz-if- x-amz-max-parts x-amz-metadata-directive x-amz-mfa x-amz-mp-object-size x-amz-object-annotation-directive
	x-amz-object-attributes x-amz-object-if-match x-amz-optional- x-amz-part-number- x-amz-request-payer x-amz-skip- x-amz-write-offset-
	x-amz-acl x-amz-grant- x-amz-object-ownership x-amz-storage-class x-amz-transition-`)

func TestEveryHeaderIsComparedOrHarmless(t *testing.T) {
	for _, name := range s3.SentHeaders() {
		name = strings.ToLower(name)
		isKnown := slices.Contains(standardMetadata, name) || slices.ContainsFunc(unmovedHeaders, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
		for prefix, kind := range storedHeaders {
			isKnown = isKnown || strings.HasPrefix(name, prefix) && slices.Contains(v1.AcceptableDifferences, kind)
		}
		if !isKnown {
			t.Errorf("a move may lose %s: compare it, or list it in unmovedHeaders", name)
		}
	}
}
