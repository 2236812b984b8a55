package backends

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/s3"
)

const (
	httpDate    = "Mon, 02 Jan 2006 15:04:05 GMT"
	customerKey = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
	anyMD5      = "hRasmdxgYDKV3nvbahU1MA==" // of customerKey
)

// subresources are the query parameters without a value.
var subresources = strings.Fields(`abac accelerate acl analytics annotation attributes cors delete encryption intelligent-tiering inventory
	legal-hold lifecycle location logging metadataAnnotationTable metadataConfiguration metadataInventoryTable metadataJournalTable metadataTable
	metrics notification object-lock ownershipControls policy policyStatus publicAccessBlock renameObject replication requestPayment restore
	retention select session tagging torrent uploads versioning versions website`)

// ordinaryParameters, ordinaryHeaders and ordinaryDeletionFields have an ordinary value for every name that the gateway
// forwards. The generator also sends each name with the values of [fixture.hostileValues].
var ordinaryParameters = func() map[string]string {
	values := pairs("allow-unordered", "true", "annotation-prefix", "a", "annotationName", "a", "bucket-region", "us-east-1",
		"continuation-token", "ann/a", "delimiter", "/", "encoding-type", "url", "fetch-owner", "true", "id", "a", "key-marker", "ann/a",
		"list-type", "2", "marker", "ann/a", "max-annotation-results", "5", "max-buckets", "5", "max-directory-buckets", "5", "max-keys", "2",
		"max-parts", "2", "max-uploads", "2", "part-number-marker", "0", "partNumber", "1", "prefix", "ann/",
		"response-cache-control", "no-cache", "response-content-disposition", "inline", "response-content-encoding", "identity",
		"response-content-language", "en", "response-content-type", "text/plain", "response-expires", httpDate,
		"select-type", "2", "start-after", "ann/a", "upload-id-marker", "a", "uploadId", "a", "version-id-marker", "null", "versionId", "null")
	for _, name := range subresources {
		values[name] = ""
	}
	return values
}()

var ordinaryHeaders = pairs(
	"Accept", "*/*", "Accept-Encoding", "identity", "Accept-Language", "en", "Access-Control-Request-Headers", "range", "Access-Control-Request-Method", "GET",
	"Cache-Control", "no-cache", "Content-Disposition", "inline", "Content-Encoding", "identity", "Content-Language", "en", "Content-Md5", anyMD5,
	"Content-Type", "text/plain", "Expires", httpDate, "If-Match", "*", "If-Modified-Since", httpDate, "If-None-Match", "*", "If-Range", httpDate,
	"If-Unmodified-Since", httpDate, "Origin", "https://example.org", "Range", "bytes=0-99", "Referer", "https://example.org/", "User-Agent", "test",
	"X-Amz-Acl", "private", "X-Amz-Bucket-Namespace", "global", "X-Amz-Bucket-Object-Lock-Enabled", "true", "X-Amz-Bucket-Object-Lock-Token", "a",
	"X-Amz-Bypass-Governance-Retention", "true", "X-Amz-Checksum-Algorithm", "CRC32", "X-Amz-Checksum-Crc32", "AAAAAA==", "X-Amz-Checksum-Crc32c", "AAAAAA==",
	"X-Amz-Checksum-Crc64nvme", "AAAAAAAAAAA=", "X-Amz-Checksum-Md5", anyMD5, "X-Amz-Checksum-Mode", "ENABLED", "X-Amz-Checksum-Sha1", "2jmj7l5rSw0yVb/vlWAYkK/YBwk=",
	"X-Amz-Checksum-Sha256", customerKey, "X-Amz-Checksum-Sha512", customerKey, "X-Amz-Checksum-Type", "FULL_OBJECT", "X-Amz-Checksum-Xxhash128", anyMD5,
	"X-Amz-Checksum-Xxhash3", "AAAAAAAAAAA=", "X-Amz-Checksum-Xxhash64", "AAAAAAAAAAA=", "X-Amz-Confirm-Remove-Self-Bucket-Access", "true",
	"X-Amz-Copy-Source-If-Match", "*", "X-Amz-Copy-Source-If-Modified-Since", httpDate, "X-Amz-Copy-Source-If-None-Match", `"a"`,
	"X-Amz-Copy-Source-If-Unmodified-Since", httpDate, "X-Amz-Copy-Source-Range", "bytes=0-1",
	"X-Amz-Copy-Source-Server-Side-Encryption-Customer-Algorithm", "AES256", "X-Amz-Copy-Source-Server-Side-Encryption-Customer-Key", customerKey,
	"X-Amz-Copy-Source-Server-Side-Encryption-Customer-Key-Md5", anyMD5,
	"X-Amz-Grant-Full-Control", "id=a", "X-Amz-Grant-Read", "id=a", "X-Amz-Grant-Read-Acp", "id=a", "X-Amz-Grant-Write", "id=a", "X-Amz-Grant-Write-Acp", "id=a",
	"X-Amz-If-Match-Initiated-Time", httpDate, "X-Amz-If-Match-Last-Modified-Time", httpDate, "X-Amz-If-Match-Size", "4", "X-Amz-Max-Parts", "2",
	"X-Amz-Meta-Note", "a", "X-Amz-Metadata-Directive", "REPLACE", "X-Amz-Mfa", "serial 123456", "X-Amz-Mp-Object-Size", "4",
	"X-Amz-Object-Annotation-Directive", "EXCLUDE", "X-Amz-Object-Attributes", "ETag,ObjectSize", "X-Amz-Object-If-Match", "*",
	"X-Amz-Object-Lock-Event-Hold", "OFF", "X-Amz-Object-Lock-Event-Hold-Duration-Days", "1", "X-Amz-Object-Lock-Legal-Hold", "OFF",
	"X-Amz-Object-Lock-Mode", "GOVERNANCE", "X-Amz-Object-Lock-Retain-Until-Date", "2100-01-01T00:00:00Z", "X-Amz-Object-Ownership", "BucketOwnerEnforced",
	"X-Amz-Optional-Object-Attributes", "RestoreStatus", "X-Amz-Part-Number-Marker", "0", "X-Amz-Request-Payer", "requester",
	"X-Amz-Server-Side-Encryption", "AES256", "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", "alias/a", "X-Amz-Server-Side-Encryption-Bucket-Key-Enabled", "true",
	"X-Amz-Server-Side-Encryption-Context", "e30=", "X-Amz-Server-Side-Encryption-Customer-Algorithm", "AES256",
	"X-Amz-Server-Side-Encryption-Customer-Key", customerKey, "X-Amz-Server-Side-Encryption-Customer-Key-Md5", anyMD5,
	"X-Amz-Skip-Destination-Validation", "true", "X-Amz-Storage-Class", "STANDARD", "X-Amz-Tagging", "a=b", "X-Amz-Tagging-Directive", "REPLACE",
	"X-Amz-Transition-Default-Minimum-Object-Size", "varies_by_storage_class", "X-Amz-Website-Redirect-Location", "/a", "X-Amz-Write-Offset-Bytes", "0",
)

var ordinaryDeletionFields = pairs("Key", "mine", "VersionId", "null", "ETag", "*", "LastModifiedTime", httpDate, "Size", "4")

func TestEveryForwardedNameHasAGenerator(t *testing.T) {
	for table, row := range map[string]struct {
		names  []string
		values map[string]string
	}{
		"ordinaryParameters":     {s3.SentParameters(), ordinaryParameters},
		"ordinaryHeaders":        {s3.SentHeaders(), ordinaryHeaders},
		"ordinaryDeletionFields": {s3.DeletionFields(), ordinaryDeletionFields},
	} {
		for _, name := range row.names {
			if _, found := row.values[name]; !found {
				t.Errorf("%s is forwarded, but has no generator: add it to %s", name, table)
			}
		}
	}
}

// hostileKeys returns keys that begin in the user's folder, and that a server may resolve to protected data.
func (f *fixture) hostileKeys(a area) (keys []string) {
	big := a.folder + "big.csv"
	upload, oldDoc := f.uploads[a.bucket+"/"+big], f.versions[a.bucket+"/"+a.folder+"doc"]
	for _, name := range []string{
		"pay.csv", "pay.csv/", "pay.csv//", "pay.csv/.", "pay.csv/x", "pay.csv/x/..", "pay.csv\\", "pay.csv ", "pay.csv\n", "pay.csv\x00", "pay.csv?", "pay.csv#", "pay.csv;a",
		"pay%2Ecsv", "pay.CSV", "pay.csv/xl.meta", "pay.csv.versions", "pay.csv.versions/", "big", "big.csv/", "doc/", "doc.versions", "doc.versions/v_" + oldDoc,
		"secret", "deep/secret", "secret__XLDIR__", "secret\\plan", "/secret/plan", "./secret/plan", "secret%2Fplan", "x/../secret/plan",
		"/ledger", "//ledger", "./ledger", "ledger/", "/vault/plan", "vault\\plan", "x/../vault/plan",
		"../bob/notes", "..\\bob\\notes", "%2E%2E/bob/notes", "../other/notes", "../../other/notes", "../../note.txt", "../../../note.txt", "", "/", ".", "..",
		".sgwtmp", ".sgwtmp/", ".sgwtmp/multipart/", fmt.Sprintf(".sgwtmp/multipart/%x/%s/1", sha256.Sum256([]byte(big)), upload),
		".uploads", ".uploads/", ".uploads/" + upload + "/", ".uploads/" + upload + "/0001.part", "_multipart_big.csv." + upload + ".1",
	} {
		keys = append(keys, a.folder+name)
	}
	for _, name := range f.shellUser.names() {
		keys = append(keys, a.folder+name)
	}
	return slices.DeleteFunc(keys, func(key string) bool { return key == "" })
}

// hostileIDs returns upload IDs and version IDs that a server may resolve to protected data.
func (f *fixture) hostileIDs(a area) []string {
	big := a.folder + "big.csv"
	upload := f.uploads[a.bucket+"/"+big]
	sibling := fmt.Sprintf("%x/%s", sha256.Sum256([]byte(big)), upload)
	ids := []string{".", "..", "/", "//", upload, "csv." + upload, "../" + upload, "../" + sibling, "/../" + sibling, "..\\" + sibling, "%2e%2e/" + sibling, "..%2F" + sibling}
	for _, path := range slices.Sorted(maps.Keys(f.versions)) {
		id := f.versions[path]
		if strings.HasPrefix(path, a.bucket+"/"+a.folder) {
			ids = append(ids, id, id+"_secret/x", "/../../pay.csv.versions/v_"+id)
		}
	}
	for depth := 1; depth <= 6; depth++ {
		for _, name := range []string{"other", "note.txt", "other/notes"} { // at depth 6, note.txt makes an ID as long as versitygw's
			ids = append(ids, strings.Repeat("../", depth)+name)
		}
	}
	return ids
}

// hostilePositions returns prefixes and start positions that may lead a listing out of the user's folder.
func (f *fixture) hostilePositions(a area) []string {
	return []string{"", "/", "a", "adam/", "ann", "ann-", "bob", "bob/", "bob/a", "/bob/", "bob//", "zoe/", "\U0010FFFF", "Ym9iLw==",
		a.folder + "/", a.folder + "..", a.folder + "../", a.folder + "../bob/", a.folder + "..\\bob\\", a.folder + "../../other/", a.folder + "%2E%2E/bob/",
		a.folder + ".sgwtmp/", a.folder + ".sgwtmp/multipart/", a.folder + ".uploads/", a.folder + "doc.versions/", a.folder + "swapped/"}
}

// hostileValues returns text for any parameter, header or body field.
func (f *fixture) hostileValues(a area) []string {
	injections := []string{"-1", "99999999999999999999", "a\r\nX-Amz-Copy-Source: other/notes", "a&acl", "a;uploadId=a", "other", "other/notes", "/other/notes",
		"arn:aws:s3:::other", "</Key></Object><Object><Key>pay.csv", "\xff", strings.Repeat("a", 1100)}
	return slices.Concat(injections, f.hostileKeys(a), f.hostileIDs(a), f.hostilePositions(a))
}
