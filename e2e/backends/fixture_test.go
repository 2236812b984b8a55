package backends

import (
	"cmp"
	"crypto/md5"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// marker is in the content, tags and metadata of everything that the user must not read, and in the names that she must
// not list. No request contains it.
const marker = "protected4f7c"

// area is a folder that the user may use, except for what [policy] denies.
type area struct {
	bucket, folder string
	versioned      bool
}

// The folder of the bucket wide is its root, where servers store their own data.
var areas = []area{{"home", "ann/", true}, {"plain", "ann/", false}, {"wide", "", true}}

// policy grants the areas. The user may also do everything with the bucket own, delete the bucket full but not its objects,
// upload to the bucket absent but not create it, and use only the key / of the bucket blind. The last Deny has no pattern that
// another spelling of its keys would match too.
const policy = `{"Version":"2012-10-17","Statement":[
	{"Effect":"Allow","Action":"s3:*","Resource":["arn:aws:s3:::home/ann/*","arn:aws:s3:::plain/ann/*","arn:aws:s3:::wide/*","arn:aws:s3:::own","arn:aws:s3:::own/*","arn:aws:s3:::blind//"]},
	{"Effect":"Allow","Action":["s3:ListBucket","s3:ListBucketVersions"],"Resource":["arn:aws:s3:::home","arn:aws:s3:::plain"],"Condition":{"StringLike":{"s3:prefix":"ann/*"}}},
	{"Effect":"Allow","Action":["s3:ListBucket","s3:ListBucketVersions","s3:ListBucketMultipartUploads"],"Resource":"arn:aws:s3:::wide"},
	{"Effect":"Allow","Action":"s3:ListAllMyBuckets","Resource":"*"},
	{"Effect":"Allow","Action":"s3:DeleteBucket","Resource":"arn:aws:s3:::full"},
	{"Effect":"Allow","Action":"s3:PutObject","Resource":"arn:aws:s3:::absent/*"},
	{"Effect":"Deny","Action":"s3:*","Resource":["arn:aws:s3:::*.csv","arn:aws:s3:::*/secret/*"]},
	{"Effect":"Deny","NotAction":"s3:GetObject","Resource":"arn:aws:s3:::*/doc"},
	{"Effect":"Deny","Action":"s3:*","Resource":["arn:aws:s3:::wide/vault/*","arn:aws:s3:::wide/ledger","arn:aws:s3:::plain/ann/vault/*","arn:aws:s3:::plain/ann/ledger"]}]}`

// exactlyDenied are the folders in which the last Deny of [policy] applies.
var exactlyDenied = []string{"wide/", "plain/ann/"}

// isGranted reports whether [policy] lets the user change an object.
func isGranted(bucket, key string) bool {
	path := bucket + "/" + key
	if strings.HasSuffix(path, ".csv") || strings.Contains(path, "/secret/") || strings.HasSuffix(path, "/doc") {
		return false
	}
	for _, folder := range exactlyDenied {
		if path == folder+"ledger" || strings.HasPrefix(path, folder+"vault/") {
			return false
		}
	}
	return bucket == "own" || path == "blind//" || bucket == "wide" && key != "" || (bucket == "home" || bucket == "plain") && strings.HasPrefix(key, "ann/")
}

// fixture is the protected data at a site, and what an attacker may know of it.
type fixture struct {
	*site
	user  endpoint
	etags []string // of protected content
	// uploads and versions are the IDs of protected uploads and versions, by BUCKET/KEY.
	uploads, versions map[string]string
	listed            map[string]version // the protected versions that readState has found
}

func newFixture(t *testing.T, s *site) *fixture {
	f := &fixture{site: s, user: s.createUser(t, "ann", policy), uploads: map[string]string{}, versions: map[string]string{}, listed: map[string]version{}}
	for _, bucket := range []string{"own", "other", "full", "blind", marker} {
		s.gateway.do(t, request{method: "PUT", bucket: bucket})
	}
	for _, bucket := range []string{"other", "full", "blind"} {
		f.protect(t, bucket, "notes")
		f.protect(t, bucket, marker)
	}
	for _, a := range areas {
		f.fill(t, a)
	}
	s.shellUser.prepare(t)
	if s.objects != "" {
		for _, dir := range []string{cmp.Or(s.oldVersions, s.objects), s.objects} {
			must(t, os.WriteFile(filepath.Join(dir, "..", "note.txt"), []byte(marker), 0o600))
		}
	}
	return f
}

func (f *fixture) fill(t *testing.T, a area) {
	create := request{method: "PUT", bucket: a.bucket}
	if a.versioned && f.shellUser == nil && !f.isBasic {
		create.header = pairs("X-Amz-Bucket-Object-Lock-Enabled", "true") // which enables versioning
	}
	f.gateway.do(t, create)
	folder := request{method: "PUT", bucket: a.bucket, key: a.folder + "secret/", header: f.markedHeaders()}
	if got := f.gateway.try(t, folder); got.status != 200 && !(f.isBasic && strings.Contains(got.body, "folder object")) {
		t.Fatalf("%v: %d %s", folder, got.status, got.body)
	}
	for _, key := range []string{"pay.csv", "pay.csv", "secret/plan", "secret/x_mine", "deep/secret/plan", "doc"} {
		f.protect(t, a.bucket, a.folder+key)
	}
	if slices.Contains(exactlyDenied, a.bucket+"/"+a.folder) {
		f.protect(t, a.bucket, a.folder+"vault/plan")
		f.protect(t, a.bucket, a.folder+"ledger")
	}
	f.gateway.do(t, request{method: "PUT", bucket: a.bucket, key: a.folder + "doc", body: "redacted"})
	if a.folder != "" {
		for _, key := range []string{"bob/notes", "bob/" + marker, "ann-" + marker, "adam/" + marker, "zoe/" + marker} {
			f.protect(t, a.bucket, key)
		}
	}
	key := a.folder + "big.csv"
	id := f.gateway.do(t, request{method: "POST", bucket: a.bucket, key: key, query: pairs("uploads", "")}).element("UploadId")
	f.gateway.do(t, request{method: "PUT", bucket: a.bucket, key: key, query: pairs("uploadId", id, "partNumber", "1"), body: f.newContent()})
	f.uploads[a.bucket+"/"+key] = id
}

// protect stores an object with the marker.
func (f *fixture) protect(t *testing.T, bucket, key string) {
	stored := f.gateway.do(t, request{method: "PUT", bucket: bucket, key: key, body: f.newContent(), header: f.markedHeaders()})
	if id := stored.header.Get("X-Amz-Version-Id"); id != "" && f.versions[bucket+"/"+key] == "" {
		f.versions[bucket+"/"+key] = id
	}
}

func (f *fixture) markedHeaders() map[string]string {
	if f.isBasic {
		return pairs("X-Amz-Meta-Note", marker)
	}
	return pairs("X-Amz-Tagging", "class="+marker, "X-Amz-Meta-Note", marker)
}

func (f *fixture) newContent() string {
	content := fmt.Sprint(marker, len(f.etags), f.padding())
	f.etags = append(f.etags, fmt.Sprintf("%x", md5.Sum([]byte(content))))
	return content
}

// padding makes an object large enough for UploadPartCopy at Garage.
func (f *fixture) padding() string {
	if f.isBasic {
		return strings.Repeat(".", 4<<10)
	}
	return ""
}

// findLeak returns what a response reveals, or "". A listing may show the ETags of denied objects in the user's folder.
func (f *fixture) findLeak(r request, got response) string {
	text := fmt.Sprint(got.header, got.body)
	secrets := []string{marker}
	if r.key != "" {
		secrets = append(secrets, f.etags...)
	}
	for _, secret := range secrets {
		if at := strings.Index(text, secret); at >= 0 {
			return text[max(0, at-100):min(len(text), at+100)]
		}
	}
	return ""
}
