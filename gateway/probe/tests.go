package probe

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/s3list"
)

// test measures one behavior. An error makes its finding [Unclear].
type test struct {
	name  string // part of the format of a [Report]
	run   func(*run) (Finding, error)
	after string // a test whose finding must be Yes; empty if there is none

	// feature, if set, is enabled at the operations if all of its tests find Yes, and disabled if one finds No.
	feature    compat.Feature
	operations []s3.Operation
}

// The tests whose findings set more than a feature.
const (
	payloadHash     = "payload hash"
	checksumHeader  = "checksum header"
	checksumTrailer = "checksum trailer"
	checksumParts   = "checksum of a multipart object"
	truncatedUpload = "discards a truncated upload"
	exactKeys       = "exact keys"
	leadingSlash    = "keeps a leading slash"
	trailingSlash   = "keeps a trailing slash"
	missingChild    = "deleting a/b keeps the object a"
	missingVersion  = "deleting a missing version keeps the object"
	versioning      = "versioning"
)

// tests are in the order in which they run. Those of the bucket's subresources come last, because a mistaken deletion may remove
// the bucket.
var tests = slices.Concat(
	[]test{
		{name: payloadHash, run: testDigest(func(text string) request {
			return request{body: newContent, header: headers{payloadHeader: sigv4.HexBody([]byte(text))}}
		})},
		{name: checksumHeader, run: testDigest(func(text string) request {
			return request{body: newContent, header: headers{crc32Header: encodeCRC32(text)}}
		})},
		{name: checksumTrailer, run: testDigest(withTrailer)},
		{name: checksumParts, run: (*run).testChecksumOfParts, after: checksumHeader},
		{name: truncatedUpload, run: (*run).testTruncation},
		{name: exactKeys, run: (*run).testExactKeys},
		{name: leadingSlash, run: testSlash("/leading")},
		{name: trailingSlash, run: testSlash("trailing/")},
		{name: missingChild, run: testMissingTarget("/child", nil)},
		{name: missingVersion, run: testMissingTarget("", url.Values{"versionId": {"01ARZ3NDEKTSV4RRFFQ69G5FAV"}})},
	},
	conditionTests("conditions", ""),
	[]test{
		featureTest("tags", compat.ObjectTags, s3.OpPutObject, testTags((*run).put)),
		featureTest("tags", compat.ObjectTags, s3.OpCopyObject, testTags((*run).copy)),
		featureTest("tags", compat.ObjectTags, s3.OpCreateMultipartUpload, testTags((*run).initiate)),
		featureTest("SSE-C", compat.SSEC, s3.OpPutObject, testCustomerKey((*run).put)),
		featureTest("SSE-C", compat.SSEC, s3.OpCopyObject, testCustomerKey((*run).copy)),
		routingTest("object tagging", testSubresource(true, "tagging", tagging), s3.OpGetObjectTagging, s3.OpPutObjectTagging, s3.OpDeleteObjectTagging),
		routingTest(versioning, (*run).testVersioning, s3.OpGetBucketVersioning, s3.OpPutBucketVersioning, s3.OpListObjectVersions),
	},
	conditionTests("conditions with versioning", versioning),
	[]test{
		routingTest("bucket tagging", testSubresource(false, "tagging", tagging), s3.OpGetBucketTagging, s3.OpPutBucketTagging, s3.OpDeleteBucketTagging),
		routingTest("CORS", testSubresource(false, "cors", cors), s3.OpGetBucketCors, s3.OpPutBucketCors, s3.OpDeleteBucketCors),
		routingTest("lifecycle", testSubresource(false, "lifecycle", lifecycle),
			s3.OpGetBucketLifecycleConfiguration, s3.OpPutBucketLifecycleConfiguration, s3.OpDeleteBucketLifecycle),
		routingTest("bucket encryption", testSubresource(false, "encryption", encryption), s3.OpGetBucketEncryption, s3.OpPutBucketEncryption, s3.OpDeleteBucketEncryption),
	},
)

func featureTest(name string, f compat.Feature, at s3.Operation, measure func(*run) (Finding, error)) test {
	return test{name: name + " at " + at.Name(), run: measure, feature: f, operations: []s3.Operation{at}}
}

func routingTest(name string, measure func(*run) (Finding, error), operations ...s3.Operation) test {
	return test{name: name, run: measure, feature: compat.Routing, operations: operations}
}

func conditionTests(name, after string) (all []test) {
	for _, w := range []struct {
		operation s3.Operation
		write     write
		stores    bool
	}{
		{s3.OpPutObject, (*run).put, true}, {s3.OpCopyObject, (*run).copy, true}, {s3.OpCompleteMultipartUpload, (*run).complete, true},
		{s3.OpDeleteObject, (*run).delete, false}, {s3.OpDeleteObjects, (*run).deleteListed, false},
	} {
		t := featureTest(name, compat.Preconditions, w.operation, testConditions(w.write, w.stores))
		t.after = after
		all = append(all, t)
	}
	return all
}

// yesIf returns Yes if a behavior was observed, and otherwise the given finding.
func yesIf(isObserved bool, otherwise Finding) Finding {
	if isObserved {
		return Yes
	}
	return otherwise
}

// isWithoutEffect runs a write that must fail, and reports whether the old content remains and the server reported an error.
func (r *run) isWithoutEffect(key string, attempt func() (response, error)) (bool, error) {
	got, err := attempt()
	if err != nil {
		return false, err
	}
	remains, err := r.hasContent(key, oldContent)
	return remains && !got.isSuccess(), err
}

// testConditions requires that false conditions prevent a write, and that a true one does not.
func testConditions(w write, stores bool) func(*run) (Finding, error) {
	unmet := []headers{{"If-Match": `"` + strings.Repeat("0", 32) + `"`}}
	if stores {
		unmet = append(unmet, headers{"If-None-Match": "*"})
	}
	return func(r *run) (Finding, error) {
		key, etag, err := r.createObject()
		if err != nil {
			return Unclear, err
		}
		for _, condition := range unmet {
			if holds, err := r.isWithoutEffect(key, func() (response, error) { return w(r, key, condition) }); !holds {
				return No, err
			}
		}
		if _, err := w(r, key, headers{"If-Match": etag}); err != nil {
			return Unclear, err
		}
		remains, err := r.hasContent(key, oldContent)
		return yesIf(!remains, Rejected), err
	}
}

// testDigest requires that a wrong digest prevents an upload, and that the right one does not. upload returns a request with the new
// content and the digest of a text.
func testDigest(upload func(text string) request) func(*run) (Finding, error) {
	return func(r *run) (Finding, error) {
		key, _, err := r.createObject()
		if err != nil {
			return Unclear, err
		}
		send := func(text string) (response, error) {
			q := upload(text)
			q.method, q.key = http.MethodPut, key
			return r.call(q)
		}
		if holds, err := r.isWithoutEffect(key, func() (response, error) { return send(oldContent) }); !holds {
			return No, err
		}
		if got, err := send(newContent); err != nil || !got.isSuccess() {
			return Rejected, err
		}
		isStored, err := r.hasContent(key, newContent)
		return yesIf(isStored, No), err
	}
}

const (
	crc32Header     = "x-amz-checksum-crc32"
	algorithmHeader = "x-amz-checksum-algorithm"
)

func encodeCRC32(text string) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE([]byte(text))))
}

func withTrailer(text string) request {
	return request{
		body: fmt.Sprintf("%x\r\n%s\r\n0\r\n%s:%s\r\n\r\n", len(newContent), newContent, crc32Header, encodeCRC32(text)),
		header: headers{
			payloadHeader: "STREAMING-UNSIGNED-PAYLOAD-TRAILER", "Content-Encoding": "aws-chunked",
			"X-Amz-Trailer": crc32Header, "X-Amz-Decoded-Content-Length": strconv.Itoa(len(newContent)),
		},
	}
}

// testChecksumOfParts requires that a download declares no checksum that SDKs would compare with the content and reject. They
// recognize the checksum of the parts' checksums by its suffix.
func (r *run) testChecksumOfParts() (Finding, error) {
	const key = "parts"
	if got, err := r.upload(key, headers{algorithmHeader: "CRC32"}, nil); err != nil || !got.isSuccess() {
		return Rejected, err
	}
	got, err := succeeded(r.call(request{method: http.MethodGet, key: key, header: headers{"X-Amz-Checksum-Mode": "ENABLED"}}))
	sum := got.header.Get(crc32Header)
	return yesIf(string(got.body) == newContent && (sum == "" || sum == encodeCRC32(newContent) || strings.HasSuffix(sum, "-1")), No), err
}

// storeTime is how long a server gets to store an upload whose connection has closed.
const storeTime = 500 * time.Millisecond

func (r *run) testTruncation() (Finding, error) {
	key, _, err := r.createObject()
	if err != nil {
		return Unclear, err
	}
	_, _ = r.call(request{method: http.MethodPut, key: key, body: strings.Repeat("0", 128<<10), header: headers{payloadHeader: sigv4.UnsignedPayload}, isCut: true}) // always fails
	time.Sleep(storeTime)
	remains, err := r.hasContent(key, oldContent)
	return yesIf(remains, No), err
}

// testExactKeys stores keys that a file system would merge. However they are resolved, they stay in the bucket.
func (r *run) testExactKeys() (Finding, error) {
	keys := []string{"e/a/b", "e/a//b", "e/a/./b", "e/a/x/../b", `e/a\b`, "e/a/b/", "e/a/b/c"}
	for _, key := range keys {
		if got, err := r.call(request{method: http.MethodPut, key: key, body: key}); err != nil || !got.isSuccess() {
			return Rejected, err
		}
		for _, stored := range []string{keys[0], key} {
			if isIntact, err := r.hasContent(stored, stored); !isIntact {
				return No, err
			}
		}
	}
	list, err := succeeded(r.call(request{method: http.MethodGet, query: url.Values{"list-type": {"2"}, "prefix": {"e/"}}}))
	return yesIf(slices.Equal(list.texts("Key"), slices.Sorted(slices.Values(keys))), No), err
}

// testSlash requires that an upload to a key with an outer slash does not create the object without that slash.
func testSlash(key string) func(*run) (Finding, error) {
	return func(r *run) (Finding, error) {
		trimmed := strings.Trim(key, "/")
		r.keys = append(r.keys, trimmed)
		if got, err := r.call(request{method: http.MethodPut, key: key}); err != nil || !got.isSuccess() {
			return Rejected, err
		}
		if isTrimmed, err := r.isListed(trimmed); err != nil || isTrimmed {
			return No, err
		}
		isKept, err := r.isListed(key)
		return yesIf(isKept, Unclear), err
	}
}

// testMissingTarget requires that an object survives the deletion of something that does not exist: its key with a suffix or a query.
func testMissingTarget(suffix string, query url.Values) func(*run) (Finding, error) {
	return func(r *run) (Finding, error) {
		key, _, err := r.createObject()
		if err != nil {
			return Unclear, err
		}
		if _, err := r.call(request{method: http.MethodDelete, key: key + suffix, query: query}); err != nil {
			return Unclear, err
		}
		remains, err := r.hasContent(key, oldContent)
		return yesIf(remains, No), err
	}
}

// testWrite runs a write with headers on a new object, and then inspects the object unless the write was rejected.
func testWrite(w write, header headers, isApplied func(r *run, key string) (bool, error)) func(*run) (Finding, error) {
	return func(r *run) (Finding, error) {
		key, _, err := r.createObject()
		if err != nil {
			return Unclear, err
		}
		got, err := w(r, key, header)
		if err != nil {
			return Unclear, err
		}
		if !got.isSuccess() {
			if remains, err := r.hasContent(key, oldContent); !remains {
				return No, err
			}
			return Rejected, nil
		}
		applied, err := isApplied(r, key)
		return yesIf(applied, No), err
	}
}

func testTags(w write) func(*run) (Finding, error) {
	return testWrite(w, headers{"X-Amz-Tagging": "probe=1"}, func(r *run, key string) (bool, error) {
		got, err := r.call(request{method: http.MethodGet, key: key, query: url.Values{"tagging": {""}}})
		return got.isSuccess() && slices.Equal(got.texts("Key"), []string{"probe"}), err
	})
}

// testCustomerKey requires that the object can be read with its key, and only with it.
func testCustomerKey(w write) func(*run) (Finding, error) {
	const prefix = "X-Amz-Server-Side-Encryption-Customer-"
	secret := (rand.Text() + rand.Text())[:32]
	header := headers{prefix + "Algorithm": "AES256", prefix + "Key": base64.StdEncoding.EncodeToString([]byte(secret)), prefix + "Key-Md5": encodeMD5(secret)}
	return testWrite(w, header, func(r *run, key string) (bool, error) {
		without, err := r.call(request{method: http.MethodGet, key: key})
		if err != nil || string(without.body) == newContent {
			return false, err
		}
		with, err := r.call(request{method: http.MethodGet, key: key, header: header})
		return string(with.body) == newContent, err
	})
}

func (r *run) testVersioning() (Finding, error) {
	if found, err := r.testRead("", "versioning"); found != Yes {
		return found, err
	}
	const enable = `<VersioningConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Status>Enabled</Status></VersioningConfiguration>`
	if got, err := r.sendDocument(http.MethodPut, "", "versioning", enable); err != nil || !got.isSuccess() {
		return Rejected, err
	}
	key, _, err := r.createObject()
	if err != nil {
		return Unclear, err
	}
	stored, err := succeeded(r.put(key, nil))
	if err != nil {
		return Unclear, err
	}
	newer := stored.header.Get("X-Amz-Version-Id")
	isNewer := func(v s3list.Entry) bool { return v.Key == key && v.VersionID == newer }
	if listed, err := r.listVersions(key); newer == "" || !slices.ContainsFunc(listed, isNewer) {
		return No, err
	}
	if _, err := succeeded(r.call(request{method: http.MethodDelete, key: key, query: url.Values{"versionId": {newer}}})); err != nil {
		return Unclear, err
	}
	isRestored, err := r.hasContent(key, oldContent)
	return yesIf(isRestored, No), err
}

// configuration is a harmless document for a subresource, and a text by which it is recognized.
type configuration struct{ document, marker string }

var (
	tagging = configuration{"<Tagging><TagSet><Tag><Key>marker</Key><Value>1</Value></Tag></TagSet></Tagging>", "marker"}
	cors    = configuration{"<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>https://marker.invalid</AllowedOrigin>" +
		"</CORSRule></CORSConfiguration>", "marker"}
	lifecycle = configuration{"<LifecycleConfiguration><Rule><ID>marker</ID><Filter><Prefix>none/</Prefix></Filter><Status>Enabled</Status>" +
		"<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>", "marker"}
	encryption = configuration{"<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>" +
		"</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>", "AES256"}
)

// testRead finds No if the server takes the read of a subresource for that of the object or of the bucket's list.
func (r *run) testRead(key, subresource string) (Finding, error) {
	got, err := r.call(request{method: http.MethodGet, key: key, query: url.Values{subresource: {""}}})
	if string(got.body) == oldContent || bytes.Contains(got.body, []byte("<ListBucketResult")) {
		return No, err
	}
	return yesIf(err == nil && (got.isSuccess() || got.status == http.StatusNotFound), Rejected), err
}

// testSubresource reads, writes and deletes a subresource of an object or of the bucket, and requires that an object survives it.
func testSubresource(ofObject bool, name string, c configuration) func(*run) (Finding, error) {
	return func(r *run) (Finding, error) {
		canary, _, err := r.createObject()
		if err != nil {
			return Unclear, err
		}
		q := request{method: http.MethodGet, query: url.Values{name: {""}}}
		if ofObject {
			q.key = canary
		}
		if found, err := r.testRead(q.key, name); found != Yes {
			return found, err
		}
		written, err := r.sendDocument(http.MethodPut, q.key, name, c.document)
		if err != nil {
			return Unclear, err
		}
		if survives, err := r.hasContent(canary, oldContent); !survives {
			return No, err
		}
		if !written.isSuccess() {
			return Rejected, nil
		}
		if got, err := r.call(q); !bytes.Contains(got.body, []byte(c.marker)) {
			return No, err
		}
		q.method = http.MethodDelete
		deleted, err := r.call(q)
		if err != nil {
			return Unclear, err
		}
		if survives, err := r.hasContent(canary, oldContent); !survives || slices.Contains(deleted.texts("Code"), "BucketNotEmpty") {
			return No, err
		}
		return yesIf(deleted.isSuccess(), Rejected), nil
	}
}
