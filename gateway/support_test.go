package gateway

import (
	"bytes"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// named returns a backend that reports a Server header and accepts every request.
func named(name string) *server {
	return &server{answer: func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Server", name) }}
}

// forwarded counts the requests of clients that reached the backend.
func (s *server) forwarded() (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.got {
		if r.header.Get("X-Auth-Principal") != "" {
			n++
		}
	}
	return n
}

const (
	reef     = "Ceph Object Gateway (reef)"
	pacific  = "Ceph Object Gateway (pacific)"
	tentacle = "Ceph Object Gateway (tentacle)"
)

func TestOnlyListedOperationsAndFeaturesReachTheBackend(t *testing.T) {
	t.Parallel()
	as := user(t, "listed", everything)
	const ssec, kms, source = encryptionHeader + "-Customer-Algorithm", "aws:kms", "X-Amz-Copy-Source"
	const tagged = "<CreateBucketConfiguration><Tags><Tag><Key>a</Key><Value>b</Value></Tag></Tags></CreateBucketConfiguration>"
	const (
		latin1      = `<?xml version="1.0" encoding="ISO-8859-1"?>`
		eventHold   = `<Retention xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><EventHold>ON</EventHold></Retention>`
		lockRule    = "<ObjectLockConfiguration><Rule><DefaultRetention>%s</DefaultRetention></Rule></ObjectLockConfiguration>"
		mfa         = "<VersioningConfiguration><Status>Enabled</Status><MfaDelete>%s</MfaDelete></VersioningConfiguration>"
		date        = "Thu, 01 Jan 2015 00:00:00 GMT"
		defaultHold = "<DefaultEventHold><Years>7</Years></DefaultEventHold>"
	)
	for _, row := range []struct {
		server, request string
		fields          []string
		body            string
		supports        []string
		rejected        string // in the message; empty: forwarded
	}{
		{server: "VERSITYGW", request: "PUT /b1/k?annotation&annotationName=a", rejected: "PutObjectAnnotation"},
		{server: "VERSITYGW", request: "DELETE /b1/k?%61nnotation&annotationName=a", rejected: "DeleteObjectAnnotation"},
		{server: "VERSITYGW", request: "PUT /b1/k?encryption", rejected: "UpdateObjectEncryption"},
		{server: "AmazonS3", request: "PUT /b1/k?annotation&annotationName=a", rejected: "PutObjectAnnotation"},
		{server: "AmazonS3", request: "PUT /b1/k?annotation&annotationName=a", supports: []string{"PutObjectAnnotation"}},
		{server: pacific, request: "GET /b1?encryption", rejected: "GetBucketEncryption"},
		{server: reef, request: "GET /b1?encryption"},
		{server: reef, request: "GET /b1?notification", rejected: "GetBucketNotificationConfiguration"},
		{server: reef, request: "DELETE /b1?metrics&id=a", rejected: "DeleteBucketMetricsConfiguration"},
		{server: "SeaweedFS 30GB 4.44", request: "DELETE /b1?website", rejected: "DeleteBucketWebsite"},
		{server: "SeaweedFS 30GB 4.44", request: "GET /b1?website"},
		{server: "SeaweedFS 30GB 3.97", request: "GET /b1?website", rejected: "GetBucketWebsite"},
		{server: "other", request: "POST /b1/k?uploads"},
		{server: "other", request: "PUT /b1/k?acl", supports: []string{"PutObjectAcl"}},
		{server: "other", request: "GET /b1/k?legal-hold", supports: []string{"PutObjectLegalHold"}, rejected: "GetObjectLegalHold"},
		{server: "other", request: "GET /b1?policy", rejected: "GetBucketPolicy"},
		{server: "other", request: "DELETE /b1/k?versionId=v", rejected: "versionId"},
		{server: "other", request: "DELETE /b1/k?versionId=null"},
		{server: "MinIO", request: "DELETE /b1/k?versionId=v"},

		{server: "VERSITYGW", request: "PUT /b1/k", fields: []string{encryptionHeader, kms}, rejected: "sse-kms"},
		{server: "VERSITYGW", request: "PUT /b1/k?x-amz-server-side-encryption=aws%3Akms%3Adsse", rejected: "sse-kms"},
		{server: "VERSITYGW", request: "PUT /b1/k", fields: []string{encryptionHeader, aes256, encryptionHeader + "-Aws-Kms-Key-Id", "k"}, rejected: "sse-kms"},
		{server: "VERSITYGW", request: "PUT /b1/k", fields: []string{encryptionHeader, kms}, supports: []string{"sse-kms"}},
		{server: "VERSITYGW", request: "POST /b1/k?uploads", fields: []string{ssec, aes256}, rejected: "sse-c"},
		{server: "VERSITYGW", request: "PUT /b1/k?uploadId=u&partNumber=1", fields: []string{ssec, aes256}, rejected: "UploadPart"},
		{server: "VERSITYGW", request: "GET /b1/k", fields: []string{ssec, aes256}},
		{server: "VERSITYGW", request: "HEAD /b1/k", fields: []string{ssec, aes256}},
		{server: "VERSITYGW", request: "PUT /b1/k", fields: []string{source, "b1/a", source + "-Server-Side-Encryption-Customer-Algorithm", aes256}},
		{server: pacific, request: "PUT /b1/k", fields: []string{ssec, aes256}},
		{server: pacific, request: "PUT /b1/k", fields: []string{ssec, aes256, source, "b1/a"}, rejected: "CopyObject"},
		{server: pacific, request: "PUT /b1/k", fields: []string{encryptionHeader, kms, source, "b1/a"}, rejected: "CopyObject"},

		{server: "other", request: "PUT /b1/k", fields: []string{"X-Amz-Tagging", "a=b"}, rejected: "X-Amz-Tagging"},
		{server: "other", request: "PUT /b1/k", fields: []string{"X-Amz-Tagging", ""}},
		{server: "other", request: "PUT /b1/k", fields: []string{"X-Amz-Tagging", "a=b"}, supports: []string{"tags"}},
		{server: pacific, request: "PUT /b1", body: tagged, rejected: "UnsupportedArgument"},
		{server: pacific, request: "PUT /b1", body: "<CreateBucketConfiguration/>"},
		{server: "VERSITYGW", request: "PUT /b1", body: tagged},
		{server: "other", request: "PUT /b1/k", fields: []string{"X-Amz-Object-Lock-Legal-Hold", "on"}, rejected: "object-lock"},
		{server: "other", request: "PUT /b1/k", fields: []string{"X-Amz-Object-Lock-Legal-Hold", "OFF"}},
		{server: "other", request: "PUT /b1", fields: []string{"X-Amz-Bucket-Object-Lock-Enabled", "true"}, rejected: "CreateBucket"},
		{server: "other", request: "PUT /b1", fields: []string{"X-Amz-Bucket-Object-Lock-Enabled", "False"}},
		{server: "MinIO", request: "PUT /b1/k", fields: []string{"X-Amz-Object-Lock-Event-Hold", "ON"}, rejected: "event-hold"},
		{server: "AmazonS3", request: "PUT /b1/k", fields: []string{"X-Amz-Object-Lock-Event-Hold-Duration-Years", "1"}, rejected: "in days"},
		{server: "MinIO", request: "PUT /b1/k?retention", body: eventHold, rejected: "event-hold"},
		{server: "MinIO", request: "PUT /b1/k?retention", body: eventHold, supports: []string{"event-hold"}},
		{server: pacific, request: "PUT /b1/k?retention", body: latin1 + eventHold, rejected: "event-hold"},
		{server: pacific, request: "PUT /b1/k?retention", body: latin1 + "<Retention/>"},
		{server: "MinIO", request: "PUT /b1/k?retention", body: "<Retention><EventHold>OFF</EventHold></Retention>"},
		{server: "MinIO", request: "PUT /b1/k?retention", body: "<Retention><EventHold>on</EventHold><EventHold>OFF</EventHold></Retention>", rejected: "event-hold"},
		{server: "MinIO", request: "PUT /b1/k?retention", body: "<Retention><EventHoldDuration><Days>1</Days></EventHoldDuration></Retention>", rejected: "event-hold"},
		{server: "MinIO", request: "PUT /b1?object-lock", body: fmt.Sprintf(lockRule, "<Days>1</Days>")},
		{server: "MinIO", request: "PUT /b1?object-lock", body: fmt.Sprintf(lockRule, defaultHold), rejected: "event-hold"},
		{server: "MinIO", request: "PUT /b1?object-lock", body: fmt.Sprintf(lockRule, defaultHold), supports: []string{"event-hold"}},
		{server: "MinIO", request: "PUT /b1/k", body: eventHold},

		{server: "MinIO", request: "PUT /b1?versioning", body: fmt.Sprintf(mfa, "Enabled"), rejected: "mfa-delete"},
		{server: "MinIO", request: "PUT /b1?versioning", body: latin1 + fmt.Sprintf(mfa, "\n Enabled"), rejected: "mfa-delete"},
		{server: "MinIO", request: "PUT /b1?versioning", body: fmt.Sprintf(mfa, "Disabled")},
		{server: pacific, request: "PUT /b1?versioning", body: fmt.Sprintf(mfa, "Enabled")},
		{server: "VERSITYGW", request: "PUT /b1", fields: []string{"X-Amz-Bucket-Object-Lock-Enabled", "true"}, rejected: "object-lock"},
		{server: "VERSITYGW", request: "PUT /b1", fields: []string{"X-Amz-Bucket-Object-Lock-Enabled", "true"}, supports: []string{"object-lock"}},
		{server: "VERSITYGW", request: "PUT /b1", fields: []string{"X-Amz-Bucket-Object-Lock-Enabled", "false"}},
		{server: "MinIO", request: "PUT /b1", fields: []string{"X-Amz-Bucket-Object-Lock-Enabled", "true"}},

		{server: "MinIO", request: "PUT /b1/k", fields: []string{"If-Unmodified-Since", date}, rejected: "if-unmodified-since"},
		{server: "MinIO", request: "DELETE /b1/k", fields: []string{"If-Unmodified-Since", date}, rejected: "if-unmodified-since"},
		{server: "MinIO", request: "PUT /b1/k", fields: []string{"If-Unmodified-Since", date}, supports: []string{"if-unmodified-since"}},
		{server: "MinIO", request: "GET /b1/k", fields: []string{"If-Unmodified-Since", date}},
		{server: "MinIO", request: "GET /b1?lifecycle&withUpdatedAt=true"},
		{server: reef, request: "DELETE /b1/k", fields: []string{"If-Match", `"e"`}, rejected: "conditional_writes"},
		{server: tentacle, request: "DELETE /b1/k", fields: []string{"If-Match", `"e"`}},
		{server: "MinIO", request: "DELETE /b1/k?uploadId=u", fields: []string{"X-Amz-If-Match-Initiated-Time", "x"}, rejected: "AbortMultipartUpload"},
	} {
		behind := named(row.server)
		front, _ := at(t, "own", behind, func(c *Config) { c.Supports = row.supports })
		method, target, _ := strings.Cut(row.request, " ")
		status, text := send(t, request(t, as, method, front, target, sigv4.UnsignedPayload, strings.NewReader(row.body), row.fields...))
		want, forwarded := http.StatusOK, 1
		if row.rejected != "" {
			want, forwarded = http.StatusNotImplemented, 0
		}
		if status != want || behind.forwarded() != forwarded || !strings.Contains(text, row.rejected) {
			t.Errorf("%+v: %d %s; %d requests were forwarded", row, status, text, behind.forwarded())
		}
	}
}

func TestFormFieldsDemandFeaturesLikeHeaders(t *testing.T) {
	t.Parallel()
	as := user(t, "form-owner", everything)
	s := &shelf{buckets: map[string]bool{}}
	behind := &server{answer: s.answer}
	front, _ := at(t, "own", behind, withStore(t))
	const policy = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:Put*","Resource":"arn:aws:s3:::inbox/*"}]}`
	for _, call := range [][2]string{{"/inbox", ""}, {"/inbox?policy", policy}} { // the store has policies for an unknown backend too
		if status, body := send(t, request(t, as, "PUT", front, call[0], sigv4.HexBody([]byte(call[1])), strings.NewReader(call[1]))); status >= 300 {
			t.Fatalf("PUT %s: %d %s", call[0], status, body)
		}
	}
	for _, row := range []struct {
		field, value string
		status       int
	}{
		{"x-amz-server-side-encryption", "aws:kms", 501},
		{"x-amz-object-lock-legal-hold", "ON", 501},
		{"tagging", "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>", 501},
		{"tagging", "<Tagging><TagSet></TagSet></Tagging>", 204},
		{"acl", "", 204},
		{"acl", "private", 204},
	} {
		var body bytes.Buffer
		form := multipart.NewWriter(&body)
		_, _ = form.WriteField("key", "a"), form.WriteField(row.field, row.value) // a buffer takes everything
		file, _ := form.CreateFormFile("file", "a.txt")
		_, _ = io.WriteString(file, "hello")
		_ = form.Close()
		if status, text := send(t, request(t, sigv4.Credentials{}, "POST", front, "/inbox", "", &body, "Content-Type", form.FormDataContentType())); status != row.status {
			t.Errorf("%+v: %d %s", row, status, text)
		}
	}
}

func TestUnknownNamesInTheConfigurationAreErrors(t *testing.T) {
	t.Parallel()
	for _, config := range []Config{{Supports: []string{"wrong"}}, {AES256: "wrong"}} {
		config.Sidecar, config.Backend, config.Key = Inside{}, backend("own"), sigv4.Credentials{AccessKeyID: "k"}
		if _, err := New(config); err == nil || !strings.Contains(err.Error(), `"wrong" is unknown: want`) {
			t.Errorf("%+v: %v", config, err)
		}
	}
}

// A backend that ignores ?tagging returns the object, which its writer can make look like a set of tags.
func TestObjectContentIsNotTakenForTags(t *testing.T) {
	t.Parallel()
	as := user(t, "tag-reader", `"Effect":"Allow","Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/class":"open"}}`)
	for etag, want := range map[string]int{"": http.StatusOK, `"e"`: http.StatusForbidden} {
		front, _ := at(t, "own", &server{answer: func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/bucket/k" {
				return
			}
			w.Header().Set("ETag", etag)
			fmt.Fprint(w, "<Tagging><TagSet><Tag><Key>class</Key><Value>open</Value></Tag></TagSet></Tagging>")
		}})
		if status, text := send(t, request(t, as, "GET", front, "/bucket/k", sigv4.UnsignedPayload, nil)); status != want {
			t.Errorf("ETag %q: %d %s, want %d", etag, status, text, want)
		}
	}
}

func TestACopyNeedsNoTagPermissionsWhereObjectsHaveNoTags(t *testing.T) {
	t.Parallel()
	as := user(t, "plain-copier", `"Effect":"Allow","Action":["s3:GetObject","s3:PutObject"],"Resource":"*"`)
	front, _ := at(t, "0123.r2.cloudflarestorage.com", &server{answer: func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("tagging") {
			w.WriteHeader(http.StatusNotImplemented)
		}
	}})
	if status, text := send(t, request(t, as, "PUT", front, "/bucket/k", sigv4.UnsignedPayload, nil, "X-Amz-Copy-Source", "bucket/a")); status != http.StatusOK {
		t.Errorf("%d %s", status, text)
	}
}

func TestACopyNeedsPutObjectTaggingOnlyIfItCarriesTags(t *testing.T) {
	t.Parallel()
	as := user(t, "tag-blind-copier", `"Effect":"Allow","Action":["s3:GetObject","s3:GetObjectTagging","s3:PutObject"],"Resource":"*"`)
	front := front(t, &server{answer: func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "<Tagging><TagSet>")
		if r.URL.Path == "/bucket/tagged" {
			fmt.Fprint(w, "<Tag><Key>a</Key><Value>b</Value></Tag>")
		}
		fmt.Fprint(w, "</TagSet></Tagging>")
	}})
	for source, want := range map[string]int{"bucket/a%20b": http.StatusOK, "bucket/tagged": http.StatusForbidden} {
		if status, text := send(t, request(t, as, "PUT", front, "/bucket/copy", sigv4.UnsignedPayload, nil, "X-Amz-Copy-Source", source)); status != want {
			t.Errorf("%s: %d %s, want %d", source, status, text, want)
		}
	}
}

func TestTheTagsOfACopysDestinationAreNotTakenForThoseOfItsSource(t *testing.T) {
	t.Parallel()
	as := user(t, "retagger", `"Effect":"Allow","Action":["s3:GetObject","s3:GetObjectTagging","s3:PutObject"],"Resource":"*"},
		{"Effect":"Allow","Action":"s3:PutObjectTagging","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/state":"draft"}}`)
	front := front(t, &server{answer: func(w http.ResponseWriter, r *http.Request) {
		tags := ""
		if r.URL.Path == "/bucket/tagged" {
			tags = "<Tag><Key>class</Key><Value>public</Value></Tag>"
		}
		fmt.Fprintf(w, "<Tagging><TagSet>%s</TagSet></Tagging>", tags)
	}})
	for source, want := range map[string]int{"bucket/untagged": http.StatusOK, "bucket/tagged": http.StatusForbidden} {
		if status, text := send(t, request(t, as, "PUT", front, "/bucket/copy", sigv4.UnsignedPayload, nil, "X-Amz-Copy-Source", source)); status != want {
			t.Errorf("%s: %d %s, want %d", source, status, text, want)
		}
	}
}

func TestAnEventHoldInABodyDoesNotBypassAPolicysLimit(t *testing.T) {
	t.Parallel()
	as := user(t, "short-holder", everything+`},
		{"Effect":"Deny","Action":"s3:PutObjectRetention","Resource":"*","Condition":{"NumericGreaterThan":{"s3:object-lock-event-hold-duration-days":"30"}}`)
	behind := named("MinIO")
	front, _ := at(t, "own", behind, func(c *Config) { c.Supports = []string{"event-hold"} })
	const body = "<Retention><EventHold>ON</EventHold><EventHoldDuration><Years>7</Years></EventHoldDuration></Retention>"
	status, text := send(t, request(t, as, "PUT", front, "/b1/k?retention", sigv4.HexBody([]byte(body)), strings.NewReader(body)))
	if status != http.StatusBadRequest || !strings.Contains(text, "MalformedXML") || behind.forwarded() != 0 {
		t.Errorf("%d %s; %d requests were forwarded", status, text, behind.forwarded())
	}
}
