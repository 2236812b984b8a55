package s3

import (
	"net/textproto"
	"net/url"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
)

// sentHeaders are the header fields that a server is sent, by their usual names: those that the
// mapping reads, but for the ones that belong to a connection or a signature, and the ordinary ones.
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

// ordinaryHeaders are the other header fields of the S3 API, and those of HTTP that it gives a meaning.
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

// metadata begins the names of the fields that an object keeps.
const metadata = "X-Amz-Meta-"

// SendsHeader reports whether a header field of a client may go on to the server that does what
// was authorized: it is one of the S3 API and says nothing about the client's connection,
// signature or account. Servers obey others that nobody has decided about. The name is in the
// canonical form of net/http. The source of a copy goes on as [Place.CopySource] alone.
func SendsHeader(name string) bool {
	return sentHeaders[name] || strings.HasPrefix(name, metadata) && !unpacks(name)
}

// SendsParameter reports the same of a query parameter, by its decoded name. Those that begin with
// x-amz- are header fields.
func SendsParameter(name string) bool {
	p, known := paramIDs[name]
	return known && p != webParam && name != "x-id" // by which SDKs tell people what the request is
}

// upgrade asks for another protocol on the connection. What comes through it then, no proxy sees.
const upgrade = "upgrade"

// foreign begins the names of fields by which S3 servers take orders that S3 does not have: Swift copies and joins the
// objects that they name, shares buckets, and takes a token for a signature; others take them for those of their own kin.
const foreign = `x-auth-token x-storage-token x-service-token x-copy-from x-object-manifest x-static-large-object x-symlink-target x-container- x-account- x-versions- x-history-
x-minio- x-rustfs- x-rgw- x-seaweedfs- seaweed-`

var foreignFields = strings.Fields(foreign)

// Foreign reports whether a header field may order something of a server that nobody has decided about. Who sends the
// client's fields on as they are has to refuse it. CGI and WSGI take - and _ in a name for the same.
func Foreign(name string) bool {
	name = strings.ReplaceAll(strings.ToLower(name), "_", "-")
	return name == upgrade || slices.ContainsFunc(foreignFields, func(begins string) bool { return strings.HasPrefix(name, begins) })
}

// NamesNewer reports whether a request-target has a subresource that S3 servers may not know. They do what the request
// asks without it: to DELETE an annotation is to DELETE the object.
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

// unpacks reports whether a metadata field makes servers unpack an archive into keys that nobody
// has decided about, as those of AWS Snowball do.
func unpacks(name string) bool {
	const order = "snowball"
	for i := 0; i+len(order) <= len(name); i++ {
		if equalFold(name[i:i+len(order)], order) {
			return true
		}
	}
	return false
}

func errUnpacks(name string) error {
	return iam.Errorf(InvalidArgument, "%s makes the server unpack an archive into other objects, which cannot be authorized: upload them one by one", name)
}
