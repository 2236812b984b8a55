package clients_test

import (
	"crypto/md5"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/clients"
)

// asked is a request with a field that changes what it may do. Whoever ignores the field does what nobody asked for.
type asked struct {
	name, method, target, body string
	fields                     []string
	// ignored reports whether the field was, once the request had success.
	ignored func(*shelf) bool
}

// shelf is a bucket of an S3 server with an object, old, and another one.
type shelf struct {
	*testing.T
	where  theatre
	as     sigv4.Credentials
	bucket string
	etag   string // of other
}

func (s *shelf) do(method, target, body string, fields ...string) (int, http.Header, string) {
	s.Helper()
	answer, text := sendWith(s.T, s.where, s.as, method, "/"+s.bucket+target, body, fields...)
	return answer.StatusCode, answer.Header, text
}

func (s *shelf) must(method, target, body string, fields ...string) (http.Header, string) {
	s.Helper()
	status, header, text := s.do(method, target, body, fields...)
	if status >= 300 {
		s.Fatalf("%s %s: %d %s", method, target, status, text)
	}
	return header, text
}

// fill brings the objects back to what they were.
func (s *shelf) fill() {
	s.must("PUT", "/old", "precious")
	header, _ := s.must("PUT", "/other", "0123456789", "X-Amz-Tagging", "team=blue")
	s.etag = header.Get("ETag")
	_, _, _ = s.do("DELETE", "/new", "")
}

// begin begins an upload in parts, and returns its id.
func (s *shelf) begin(key string, fields ...string) string {
	_, text := s.must("POST", "/"+key+"?uploads=", "", fields...)
	_, id, _ := strings.Cut(text, "<UploadId>")
	id, _, _ = strings.Cut(id, "</UploadId>")
	return url.QueryEscape(id)
}

func (s *shelf) complete(key, id, etag string, fields ...string) (int, http.Header, string) {
	return s.do("POST", "/"+key+"?uploadId="+id, "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"+etag+"</ETag></Part></CompleteMultipartUpload>", fields...)
}

func (s *shelf) lost() bool {
	status, _, text := s.do("GET", "/old", "")
	return status != http.StatusOK || text != "precious"
}

func (s *shelf) made() bool { status, _, _ := s.do("HEAD", "/new", ""); return status == http.StatusOK }

func (s *shelf) lacks(target, want string) bool {
	_, _, text := s.do("GET", target, "")
	return !strings.Contains(text, want)
}

const wrongTag, before = `"00000000000000000000000000000000"`, "Sat, 01 Jan 2000 00:00:00 GMT"

// noVersion has the form of the ids of versitygw.
const noVersion = "01JZ0000000000000000000000"

func md5Of(text string) string {
	sum := md5.Sum([]byte(text))
	return base64.StdEncoding.EncodeToString(sum[:])
}

func requests(s *shelf) []asked {
	source := "/" + s.bucket + "/other"
	lost, made, any := (*shelf).lost, (*shelf).made, func(*shelf) bool { return true }
	all := []asked{
		{"PutObject If-None-Match *", "PUT", "/old", "evil", []string{"If-None-Match", "*"}, lost},
		{"PutObject If-Match", "PUT", "/old", "evil", []string{"If-Match", wrongTag}, lost},
		{"PutObject If-None-Match", "PUT", "/other", "evil", []string{"If-None-Match", s.etag}, any},
		{"CopyObject If-None-Match *", "PUT", "/old", "", []string{"If-None-Match", "*", "X-Amz-Copy-Source", source}, lost},
		{"CopyObject If-Match", "PUT", "/old", "", []string{"If-Match", wrongTag, "X-Amz-Copy-Source", source}, lost},
		{"DeleteObject If-Match", "DELETE", "/old", "", []string{"If-Match", wrongTag}, lost},
		{"DeleteObject x-amz-if-match-size", "DELETE", "/old", "", []string{"X-Amz-If-Match-Size", "99"}, lost},
		{"DeleteObject x-amz-if-match-last-modified-time", "DELETE", "/old", "", []string{"X-Amz-If-Match-Last-Modified-Time", before}, lost},
		{"PutObject x-amz-write-offset-bytes", "PUT", "/old", "more", []string{"X-Amz-Write-Offset-Bytes", "8"}, func(s *shelf) bool {
			_, _, text := s.do("GET", "/old", "")
			return text != "precious" && text != "preciousmore"
		}},
		{"CopyObject x-amz-copy-source-if-match", "PUT", "/new", "", []string{"X-Amz-Copy-Source-If-Match", wrongTag, "X-Amz-Copy-Source", source}, made},
		{"CopyObject x-amz-copy-source-if-none-match", "PUT", "/new", "", []string{"X-Amz-Copy-Source-If-None-Match", s.etag, "X-Amz-Copy-Source", source}, made},
		{"CopyObject x-amz-copy-source-if-unmodified-since", "PUT", "/new", "", []string{"X-Amz-Copy-Source-If-Unmodified-Since", before, "X-Amz-Copy-Source", source}, made},
		{"PutObject x-amz-tagging", "PUT", "/new", "x", []string{"X-Amz-Tagging", "team=red"}, func(s *shelf) bool { return s.lacks("/new?tagging=", "red") }},
		{"CopyObject x-amz-tagging", "PUT", "/new", "", []string{"X-Amz-Tagging", "team=red", "X-Amz-Tagging-Directive", "REPLACE", "X-Amz-Copy-Source", source}, func(s *shelf) bool { return s.lacks("/new?tagging=", "red") }},
		{"CopyObject x-amz-tagging-directive", "PUT", "/new", "", []string{"X-Amz-Tagging-Directive", "REPLACE", "X-Amz-Copy-Source", source}, func(s *shelf) bool { return !s.lacks("/new?tagging=", "blue") }},
		{"GetObject If-Match", "GET", "/old", "", []string{"If-Match", wrongTag}, any},
		{"GetObject If-None-Match", "GET", "/other", "", []string{"If-None-Match", s.etag}, any},
		{"GetObject If-Unmodified-Since", "GET", "/old", "", []string{"If-Unmodified-Since", before}, any},
		{"GetObject versionId", "GET", "/old?versionId=" + noVersion, "", nil, any},
		{"DeleteObject versionId", "DELETE", "/old?versionId=" + noVersion, "", nil, lost},
		{"CopyObject versionId", "PUT", "/new", "", []string{"X-Amz-Copy-Source", source + "?versionId=" + noVersion}, made},
	}
	for _, condition := range []string{"<ETag>" + strings.Trim(wrongTag, `"`) + "</ETag>", "<Size>99</Size>", "<LastModifiedTime>" + before + "</LastModifiedTime>", "<VersionId>" + noVersion + "</VersionId>"} {
		name, _, _ := strings.Cut(condition[1:], ">")
		list := "<Delete><Object><Key>old</Key>" + condition + "</Object></Delete>"
		all = append(all, asked{"DeleteObjects " + name, "POST", "?delete=", list, []string{"Content-Md5", md5Of(list)}, lost})
	}
	for _, sum := range []string{"Content-Md5", "X-Amz-Checksum-Crc32", "X-Amz-Checksum-Crc32c", "X-Amz-Checksum-Sha1", "X-Amz-Checksum-Sha256", "X-Amz-Checksum-Crc64nvme"} {
		wrong := map[string]string{"Content-Md5": "AAAAAAAAAAAAAAAAAAAAAA==", "X-Amz-Checksum-Sha1": "AAAAAAAAAAAAAAAAAAAAAAAAAAA=", "X-Amz-Checksum-Sha256": "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=", "X-Amz-Checksum-Crc64nvme": "AAAAAAAAAAA="}[sum]
		if wrong == "" {
			wrong = "AAAAAA=="
		}
		all = append(all, asked{"PutObject " + sum, "PUT", "/new", "x", []string{sum, wrong}, made})
	}
	return all
}

// TestNoFieldIsIgnored: what an S3 server does not honour is refused.
func TestNoFieldIsIgnored(t *testing.T) {
	key := clients.Credential{AccessKey: "gateway", Secret: rand.Text()}
	for _, behind := range []struct {
		name  string
		start func(*testing.T, clients.Credential) string
	}{{"versitygw", startVersitygw}, {"radosgw", startEncryptingRadosgw}, {"minio", startMinIO}} {
		t.Run(behind.name, func(t *testing.T) {
			t.Parallel()
			direct := inside
			direct.S3 = behind.start(t, key)
			where, as := direct, signer(key)
			if os.Getenv("DOORWARD_DIRECT") == "" {
				where.S3, as = startGateway(t, direct.S3, key), signer(inside.root)
			}
			s := &shelf{T: t, where: where, as: as, bucket: "honours-" + behind.name}
			s.must("PUT", "", "")
			s.fill()
			for _, a := range requests(s) {
				s.fill()
				status, _, text := s.do(a.method, a.target, a.body, a.fields...)
				report := func(ignored bool) {
					if ignored {
						t.Errorf("%s is ignored: %d %.300s", a.name, status, text)
					} else {
						t.Logf("%s: %d %s", a.name, status, code(text))
					}
				}
				report((status < 300 || a.ignored != nil && strings.HasPrefix(a.name, "Delete")) && a.ignored(s))
			}
			s.must("PUT", "/other", "0123456789", "If-Match", s.etag)
			s.parts()
			s.versions()
			s.locks()
			s.checkEncryption()
			s.checkBucketTags()
			s.checkConditionalAbort()
			t.Run("SDK samples", func(t *testing.T) { checkSamples(t, where, as, direct, signer(key)) })
		})
	}
}

// parts has fields of uploads in parts.
func (s *shelf) parts() {
	say := func(name string, ignored bool, status int, text string) {
		s.Helper()
		if ignored {
			s.Errorf("%s is ignored: %d %.300s", name, status, text)
		} else {
			s.Logf("%s: %d %s", name, status, code(text))
		}
	}
	for _, fields := range [][]string{{"If-None-Match", "*"}, {"If-Match", wrongTag}} {
		s.fill()
		id := s.begin("old")
		header, _ := s.must("PUT", "/old?partNumber=1&uploadId="+id, "evil")
		status, _, text := s.complete("old", id, header.Get("ETag"), fields...)
		say("CompleteMultipartUpload "+fields[0], s.lost(), status, text)
	}
	s.fill()
	id := s.begin("old")
	for _, fields := range [][]string{
		{"X-Amz-Copy-Source-If-Match", wrongTag}, {"X-Amz-Copy-Source-If-None-Match", s.etag},
		{"X-Amz-Copy-Source-If-Unmodified-Since", before},
	} {
		status, _, text := s.do("PUT", "/old?partNumber=1&uploadId="+id, "", append(fields, "X-Amz-Copy-Source", "/"+s.bucket+"/other")...)
		say("UploadPartCopy "+fields[0], status < 300, status, text)
	}
	status, _, text := s.do("PUT", "/old?partNumber=1&uploadId="+id, "", "X-Amz-Copy-Source-Range", "bytes=0-3", "X-Amz-Copy-Source", "/"+s.bucket+"/other")
	_, _, listed := s.do("GET", "/old?uploadId="+id, "")
	say("UploadPartCopy x-amz-copy-source-range", status < 300 && !strings.Contains(listed, "<Size>4<"), status, text)
	for _, fields := range [][]string{{"Content-Md5", "AAAAAAAAAAAAAAAAAAAAAA=="}, {"X-Amz-Checksum-Crc32", "AAAAAA=="}} {
		status, _, text := s.do("PUT", "/old?partNumber=1&uploadId="+id, "x", fields...)
		say("UploadPart "+fields[0], status < 300, status, text)
	}
	if status, _, text = s.do("POST", "/new?uploads=", "", "X-Amz-Tagging", "team=red"); status >= 300 {
		say("CreateMultipartUpload x-amz-tagging", false, status, text)
		return
	}
	id = s.begin("new", "X-Amz-Tagging", "team=red")
	header, _ := s.must("PUT", "/new?partNumber=1&uploadId="+id, "evil")
	status, _, text = s.complete("new", id, header.Get("ETag"))
	say("CreateMultipartUpload x-amz-tagging", status < 300 && s.lacks("/new?tagging=", "red"), status, text)
}

// versions has a precondition where an upload would be a further version.
func (s *shelf) versions() {
	kept := *s
	kept.bucket += "-versions"
	kept.must("PUT", "", "")
	const enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
	if status, _, text := kept.do("PUT", "?versioning=", enabled, "Content-Md5", md5Of(enabled)); status >= 300 {
		s.Logf("no versions: %d %s", status, text)
		return
	}
	kept.must("PUT", "/old", "precious")
	status, _, text := kept.do("PUT", "/old", "evil", "If-None-Match", "*")
	if kept.lost() {
		s.Errorf("PutObject If-None-Match * is ignored where there are versions: %d %.300s", status, text)
	}
}

// locks has those that keep an object from being deleted.
func (s *shelf) locks() {
	locked := *s
	locked.bucket += "-locked"
	if status, _, text := locked.do("PUT", "", "", "X-Amz-Bucket-Object-Lock-Enabled", "true"); status >= 300 {
		s.Logf("no object lock: %d %s", status, text)
		return
	}
	locked.must("PUT", "/other", "0123456789")
	for _, fields := range [][]string{{"X-Amz-Object-Lock-Legal-Hold", "ON"}, {"X-Amz-Object-Lock-Mode", "GOVERNANCE", "X-Amz-Object-Lock-Retain-Until-Date", "2035-01-01T00:00:00Z"}} {
		kept := func(key string) bool {
			_, _, hold := locked.do("GET", "/"+key+"?legal-hold=", "")
			_, _, retention := locked.do("GET", "/"+key+"?retention=", "")
			return strings.Contains(hold, "ON<") || strings.Contains(retention, "GOVERNANCE")
		}
		for n, way := range []string{"PutObject", "CopyObject", "CreateMultipartUpload"} {
			key := fmt.Sprintf("%s-%d", strings.ToLower(way), len(fields))
			var status int
			var text string
			switch n {
			case 0:
				status, _, text = locked.do("PUT", "/"+key, "x", append(fields, "Content-Md5", md5Of("x"))...)
			case 1:
				status, _, text = locked.do("PUT", "/"+key, "", append(fields, "X-Amz-Copy-Source", "/"+locked.bucket+"/other")...)
			default:
				if status, _, text = locked.do("POST", "/"+key+"?uploads=", "", fields...); status >= 300 {
					break
				}
				_, id, _ := strings.Cut(text, "<UploadId>")
				id, _, _ = strings.Cut(id, "</UploadId>")
				header, _ := locked.must("PUT", "/"+key+"?partNumber=1&uploadId="+url.QueryEscape(id), "evil")
				status, _, text = locked.complete(key, url.QueryEscape(id), header.Get("ETag"))
			}
			if status < 300 && !kept(key) {
				s.Errorf("%s %s is ignored: %d %.300s", way, fields[0], status, text)
			} else {
				s.Logf("%s %s: %d %s", way, fields[0], status, code(text))
			}
		}
	}
}
