package clients_test

import (
	"encoding/base64"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/e2e/clients"
)

// startEncryptingRadosgw starts a radosgw that accepts encryption headers without TLS, and has one KMS key, "test".
func startEncryptingRadosgw(t *testing.T, key clients.Credential) string {
	t.Helper()
	ceph := startCeph(t, "rgw override bucket index max shards = 1\nrgw crypt require ssl = false\nrgw crypt s3 kms backend = testing\n"+
		"rgw crypt s3 kms encryption keys = test="+base64.StdEncoding.EncodeToString([]byte(customerKey)))
	if err := ceph.AddKey(t.Context(), "gateway", key.AccessKey, key.Secret); err != nil {
		t.Fatal(err)
	}
	return ceph.URL
}

const customerKey = "01234567890123456789012345678901"

// checkEncryption requests each kind of encryption in each way to create an object. Success must mean an encrypted object.
func (s *shelf) checkEncryption() {
	const sse = "X-Amz-Server-Side-Encryption"
	customer := []string{sse + "-Customer-Algorithm", "AES256", sse + "-Customer-Key", base64.StdEncoding.EncodeToString([]byte(customerKey)),
		sse + "-Customer-Key-Md5", md5Of(customerKey)}
	for _, kind := range []struct {
		name           string
		create, repeat []string // the headers of the first request, and of those for parts and reads
		reported       string   // header of an encrypted object
	}{
		{"sse-c", customer, customer, sse + "-Customer-Algorithm"},
		{"sse-kms", []string{sse, "aws:kms", sse + "-Aws-Kms-Key-Id", "test"}, nil, sse},
		{"sse-s3", []string{sse, "AES256"}, nil, sse},
	} {
		source := []string{"X-Amz-Copy-Source", "/" + s.bucket + "/other"}
		for _, way := range []string{"PutObject", "CopyObject", "UploadPart", "UploadPartCopy"} {
			key := kind.name + "-" + way
			var status int
			var text string
			switch way {
			case "PutObject":
				status, _, text = s.do("PUT", "/"+key, "0123456789", kind.create...)
			case "CopyObject":
				status, _, text = s.do("PUT", "/"+key, "", append(source, kind.create...)...)
			case "UploadPart":
				status, text = s.uploadOnePart(key, "0123456789", kind.create, kind.repeat)
			case "UploadPartCopy":
				status, text = s.uploadOnePart(key, "", kind.create, append(source, kind.repeat...))
			}
			s.Logf("%s: %d %s", key, status, code(text))
			if status >= 300 {
				continue
			}
			if status, header, text := s.do("GET", "/"+key, "", kind.repeat...); text != "0123456789" || header.Get(kind.reported) == "" {
				s.Errorf("%s succeeds, but the object is not encrypted or not intact: %d %v %q", key, status, header, text)
			}
			if status, _, _ := s.do("GET", "/"+key, ""); kind.repeat != nil && status == http.StatusOK {
				s.Errorf("%s succeeds, but the object can be read without the key", key)
			}
		}
	}
}

// uploadOnePart returns the first failure of a multipart upload, or the response to its completion.
func (s *shelf) uploadOnePart(key, body string, create, part []string) (status int, text string) {
	if status, _, text = s.do("POST", "/"+key+"?uploads=", "", create...); status >= 300 {
		return status, text
	}
	id := element(text, "UploadId")
	status, header, text := s.do("PUT", "/"+key+"?partNumber=1&uploadId="+id, body, part...)
	if status >= 300 {
		return status, text
	}
	status, _, text = s.complete(key, id, header.Get("ETag")+element(text, "ETag"))
	return status, text
}

func (s *shelf) checkBucketTags() {
	tagged := *s
	tagged.bucket += "-tagged"
	status, _, text := tagged.do("PUT", "", "<CreateBucketConfiguration><Tags><Tag><Key>team</Key><Value>red</Value></Tag></Tags></CreateBucketConfiguration>")
	s.Logf("CreateBucket with tags: %d %s", status, code(text))
	if status < 300 && tagged.lacks("?tagging=", "red") {
		s.Error("the tags of CreateBucket are ignored")
	}
}

func (s *shelf) checkConditionalAbort() {
	status, _, text := s.do("DELETE", "/old?uploadId="+s.begin("old"), "", "X-Amz-If-Match-Initiated-Time", before)
	s.Logf("AbortMultipartUpload x-amz-if-match-initiated-time: %d %s", status, code(text))
	if status < 300 {
		s.Error("x-amz-if-match-initiated-time is ignored")
	}
}

// element returns the text of the first element of that name.
func element(document, name string) string {
	_, rest, _ := strings.Cut(document, "<"+name+">")
	text, _, _ := strings.Cut(rest, "</"+name+">")
	return text
}
