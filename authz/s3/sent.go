package s3

import (
	"net/textproto"
	"net/url"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
)

// sentHeaders is the allowlist of header fields that are forwarded to a server, by canonical name. It has the ordinary
// fields and the fields that the mapping reads, except those that belong to a connection or a signature.
var sentHeaders = func() map[string]bool {
	sent := make(map[string]bool, 96)
	for _, h := range headers {
		switch h.field {
		case fieldHost, fieldContentLength, field(KeyContentSHA256), field(KeyCopySource):
		default:
			sent[textproto.CanonicalMIMEHeaderKey(h.name)] = true
		}
	}
	for name := range strings.FieldsSeq(ordinaryHeaders) {
		sent[textproto.CanonicalMIMEHeaderKey(name)] = true
	}
	return sent
}()

// ordinaryHeaders are the other header fields of the S3 API, including the HTTP fields that S3 uses.
const ordinaryHeaders = `
accept accept-encoding accept-language access-control-request-headers access-control-request-method cache-control
content-disposition content-encoding content-language content-md5 expires if-modified-since if-range if-unmodified-since origin range
x-amz-bucket-object-lock-token
x-amz-checksum-algorithm x-amz-checksum-crc32 x-amz-checksum-crc32c x-amz-checksum-crc64nvme x-amz-checksum-md5 x-amz-checksum-mode
x-amz-checksum-sha1 x-amz-checksum-sha256 x-amz-checksum-sha512 x-amz-checksum-type
x-amz-checksum-xxhash128 x-amz-checksum-xxhash3 x-amz-checksum-xxhash64
x-amz-confirm-remove-self-bucket-access
x-amz-copy-source-if-match x-amz-copy-source-if-modified-since x-amz-copy-source-if-none-match x-amz-copy-source-if-unmodified-since
x-amz-copy-source-range x-amz-copy-source-server-side-encryption-customer-algorithm
x-amz-copy-source-server-side-encryption-customer-key x-amz-copy-source-server-side-encryption-customer-key-md5
x-amz-if-match-initiated-time x-amz-if-match-last-modified-time x-amz-if-match-size
x-amz-max-parts x-amz-mfa x-amz-mp-object-size x-amz-object-attributes x-amz-object-if-match
x-amz-optional-object-attributes x-amz-part-number-marker
x-amz-request-payer
x-amz-server-side-encryption-bucket-key-enabled x-amz-server-side-encryption-context
x-amz-server-side-encryption-customer-key x-amz-server-side-encryption-customer-key-md5
x-amz-skip-destination-validation x-amz-transition-default-minimum-object-size x-amz-write-offset-bytes`

// metadata is the prefix of the header fields for user-defined object metadata.
const metadata = "X-Amz-Meta-"

// SendsHeader reports whether a client's header field can be forwarded to the server that executes the authorized request.
// The field must belong to the S3 API and must not describe the client's connection, signature or account. Other fields
// could make a server do something that was not authorized. The name is in the canonical form of net/http. A copy source is
// forwarded only as [Place.CopySource].
func SendsHeader(name string) bool {
	return sentHeaders[name] || strings.HasPrefix(name, metadata) && !isAutoExtract(name)
}

// SendsParameter is like SendsHeader for a query parameter, by its decoded name. Parameters that begin with x-amz- are
// header fields.
func SendsParameter(name string) bool {
	p, known := paramIDs[name]
	return known && p != webParam && name != "x-id" // SDKs add x-id only to label the request
}

// upgrade switches the connection to another protocol, whose traffic a proxy cannot inspect.
const upgrade = "upgrade"

// foreign lists the name prefixes of header fields for non-S3 features of S3 servers. With them, Swift copies and
// concatenates the named objects, shares buckets, and accepts a token instead of a signature. Other servers treat them as
// internal fields from their peers.
const foreign = `x-auth-token x-storage-token x-service-token x-copy-from x-object-manifest x-static-large-object x-symlink-target x-container- x-account- x-versions- x-history-
x-minio- x-rustfs- x-rgw- x-seaweedfs- seaweed-`

var foreignFields = strings.Fields(foreign)

// Foreign reports whether a header field could make a server do something that was not authorized. A caller that forwards
// the client's fields unchanged must reject such a field. CGI and WSGI treat - and _ in a name as equal.
func Foreign(name string) bool {
	name = strings.ReplaceAll(strings.ToLower(name), "_", "-")
	return name == upgrade || slices.ContainsFunc(foreignFields, func(begins string) bool { return strings.HasPrefix(name, begins) })
}

// NamesNewer reports whether a request-target has a subresource that S3 servers may not support. Such a server ignores the
// subresource, so a DELETE of an annotation deletes the object.
func NamesNewer(target string) bool {
	_, query, _ := strings.Cut(target, "?")
	for piece := range strings.SplitSeq(query, "&") {
		name, _, _ := strings.Cut(piece, "=")
		if name, err := url.QueryUnescape(name); err == nil && newer>>paramIDs[name]&1 != 0 {
			return true
		}
	}
	return false
}

// isAutoExtract reports whether a metadata field makes servers extract an archive into keys that were not authorized, as the
// fields of AWS Snowball do.
func isAutoExtract(name string) bool {
	const order = "snowball"
	for i := 0; i+len(order) <= len(name); i++ {
		if equalFold(name[i:i+len(order)], order) {
			return true
		}
	}
	return false
}

func errAutoExtract(name string) error {
	return iam.Errorf(InvalidArgument, "%s makes the server unpack an archive into other objects, which cannot be authorized: upload them one by one", name)
}
