package backends

import (
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"regexp"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

func encodeSum(sum []byte) string { return base64.StdEncoding.EncodeToString(sum) }

func TestNoServerConfirmsWhatItIgnores(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(*testing.T) endpoint{"built-in": startBuiltInServer, "MinIO": startMinIOServer, "Ceph": startCephServer} {
		t.Run(name, func(t *testing.T) {
			if name != "built-in" {
				tier.Long(t, tier.Servers)
			}
			m := startMoveBetween(t, start(t), endpoint{"http://127.0.0.1:1", newBackendKey()})
			gateway := m.startRestartable(t, m.firstOnly...).as(m.gateway.key)
			gateway.do(t, object("PUT", "records", ""))
			checkIgnoredHeaders(t, gateway)
			checkCompletions(t, gateway)
			if name == "built-in" {
				gateway.want(t, object("PUT", "records", "<WebsiteConfiguration/>").with("website", ""), 501, "PutBucketWebsite")
			}
		})
	}
}

func checkIgnoredHeaders(t *testing.T, gateway endpoint) {
	sha, digest := sha512.Sum512([]byte("intact")), md5.Sum([]byte("intact"))
	for header, value := range pairs("X-Amz-Checksum-Sha512", encodeSum(sha[:]), "X-Amz-Checksum-Md5", encodeSum(digest[:]), "Content-Range", "bytes 0-5/6") {
		gateway.do(t, object("PUT", "records/a", "intact", header, value))
		gateway.want(t, object("PUT", "records/a", "damaged", header, value), 400)
	}
	for _, part := range []string{"bytes 6-9/10", "bytes 0-3/10", "bytes 0-3/*"} {
		gateway.want(t, object("PUT", "records/a", "tail", "Content-Range", part), 400, "Content-Range")
	}
	gateway.want(t, object("PUT", "records/a", "stale", "If-Unmodified-Since", "Thu, 01 Jan 2015 00:00:00 GMT"), 501)
	gateway.want(t, object("GET", "records/a", ""), 200, "intact")
	gateway.do(t, object("DELETE", "records/a", ""))
}

func checkCompletions(t *testing.T, gateway endpoint) {
	part, other := sha256.Sum256([]byte("content")), sha512.Sum512([]byte("other"))
	whole := sha256.Sum256(part[:])
	for _, row := range []struct {
		announced, header, value string
		status                   int
	}{{"", "X-Amz-Checksum-Sha512", encodeSum(other[:]), 400}, {"SHA256", "X-Amz-Checksum-Sha256", encodeSum(whole[:]) + "-1", 200}} {
		begun := gateway.do(t, object("POST", "records/dump", "", "X-Amz-Checksum-Algorithm", row.announced).with("uploads", ""))
		id := regexp.MustCompile(`<UploadId>(.*)</UploadId>`).FindStringSubmatch(begun.body)[1]
		sent := gateway.do(t, object("PUT", "records/dump", "content", "X-Amz-Checksum-Sha256", encodeSum(part[:]), "Content-Range", "bytes 9-15/16").
			with("uploadId", id, "partNumber", "1"))
		listed := "<PartNumber>1</PartNumber><ETag>" + sent.header.Get("ETag") + "</ETag>"
		if row.announced != "" {
			listed += "<ChecksumSHA256>" + encodeSum(part[:]) + "</ChecksumSHA256>"
		}
		list := "<CompleteMultipartUpload><Part>" + listed + "</Part></CompleteMultipartUpload>"
		gateway.want(t, object("POST", "records/dump", list, row.header, row.value).with("uploadId", id), row.status)
		if got := gateway.try(t, object("GET", "records/dump", "")); (got.status == 200) != (row.status == 200) {
			t.Errorf("%+v: the object has status %d", row, got.status)
		}
		gateway.try(t, object("DELETE", "records/dump", "").with("uploadId", id))
	}
	gateway.do(t, object("DELETE", "records/dump", ""))
}
