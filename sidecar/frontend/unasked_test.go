package frontend

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/internal/memstore"
)

// TestWebhooksWantAllowedWhatTheServerDoes asks about requests that do more than the action that MinIO names.
func TestWebhooksWantAllowedWhatTheServerDoes(t *testing.T) {
	store := memstore.New()
	allow, deny := `"Effect":"Allow","Resource":"*","Action":"s3:*"`, `"Effect":"Deny","Resource":"arn:aws:s3:::bucket/closed/*","Action":"s3:*"`
	except := func(actions string) string { return `"Effect":"Deny","Resource":"*","Action":[` + actions + `]` }
	folder := func(actions string) string {
		return `"Effect":"Allow","Resource":"arn:aws:s3:::bucket/own/*","Action":[` + actions + `]`
	}
	for name, statements := range map[string][]string{
		"all": {allow}, "partly": {allow, deny},
		"folder": {`"Effect":"Allow","Resource":"arn:aws:s3:::bucket/closed/","Action":"s3:PutObject"`},
		"writer": {folder(`"s3:PutObject*"`)}, "copier": {folder(`"s3:GetObject","s3:PutObject"`)}, "remover": {folder(`"s3:DeleteObject"`)}, "purger": {folder(`"s3:DeleteObject*"`)}, "versions": {folder(`"s3:DeleteObjectVersion"`)},
		"newest": {allow, except(`"s3:ListBucketVersions"`)}, "unlisted": {allow, except(`"s3:ListBucket"`)},
		"tagless": {allow, except(`"s3:PutObjectTagging"`)}, "tagblind": {allow, except(`"s3:GetObjectTagging"`)},
		"unclassed": {allow, `"Effect":"Deny","Resource":"*","Action":"s3:PutObjectTagging","Condition":{"StringEquals":{"s3:RequestObjectTag/class":"open"}}`}, "client": {allow, except(`"s3:Replicate*"`)},
	} {
		u := &iam.User{Account: iam.FirstAccount, Name: name, Path: "/", ID: iam.UniqueID("AIDA" + name), Status: iam.Active, Inline: []iam.InlinePolicy{
			{Name: "p", Document: `{"Version":"2012-10-17","Statement":[{` + strings.Join(statements, "},{") + `}]}`},
		}}
		store.Write(iam.Change{User: u}, iam.Change{AccessKey: &iam.AccessKey{ID: iam.AccessKeyID(name), Owner: u.Ref(), Status: iam.Active}})
	}
	h := New(Config{Proxy: &Nginx, MinIOToken: "Bearer secret"}, follow(t, store, store.View().Index()))
	for _, row := range []struct {
		account, action, object, conditions string
		want                                bool
	}{
		{"partly", "s3:DeleteObject", "closed", ``, true},
		{"partly", "s3:DeleteObject", "closed", `"X-Minio-Force-Delete":["true"]`, false},
		{"partly", "s3:DeleteObject", "closed/", `"x-rustfs-force-delete":["true"]`, false},
		{"partly", "s3:DeleteObject", "open", `"X-Minio-Force-Delete":["true"]`, true},
		{"folder", "s3:PutObject", "closed/", ``, true}, // an object like any other
		{"folder", "s3:PutObject", "closed/a", ``, false},
		{"remover", "s3:DeleteObject", "own/a", `"X-Minio-Force-Delete":["true"]`, false},
		{"purger", "s3:DeleteObject", "own/a", `"X-Minio-Force-Delete":["true"]`, true},
		{"all", "s3:ForceDeleteBucket", "", ``, true},
		{"partly", "s3:ForceDeleteBucket", "", ``, false},
		{"versions", "s3:DeleteObject", "own/a", `"versionid":["v"],"versionId":["v"]`, true},
		{"versions", "s3:DeleteObject", "own/a", `"versionid":["v"],"versionId":["v"],"delete":[""]`, false},

		{"writer", "s3:PutObject", "own/a", ``, true},
		{"writer", "s3:PutObjectFanOut", "own/a", ``, false},
		{"partly", "s3:PutObjectFanOut", "open/a", ``, false},
		{"all", "s3:PutObjectFanOut", "open/a", ``, true},
		{"tagless", "s3:PutObject", "a", `"RequestObjectTagKeys":[]`, true},
		{"tagless", "s3:PutObject", "a", `"RequestObjectTagKeys":["class"],"RequestObjectTag/class":["open"]`, false},
		{"tagless", "s3:PutObject", "a", `"X-Amz-Copy-Source":["/bucket/b"]`, false}, // which may have tags
		{"tagless", "s3:GetObject", "b", `"X-Amz-Copy-Source":["/bucket/b"]`, true},
		{"tagblind", "s3:GetObject", "b", ``, true},
		{"tagblind", "s3:GetObject", "b", `"X-Amz-Copy-Source":["/bucket/b"]`, false},
		{"tagblind", "s3:GetObject", "b", `"X-Amz-Copy-Source":["/bucket/b?versionId=v"]`, true},
		{"tagblind", "s3:PutObject", "a", `"X-Amz-Copy-Source":["/bucket/b"]`, true},
		{"unclassed", "s3:PutObject", "a", ``, true},
		{"unclassed", "s3:PutObject", "a", `"X-Amz-Copy-Source":["/bucket/b"]`, false},
		{"copier", "s3:PutObject", "own/a", `"X-Amz-Copy-Source":["/bucket/own/b"]`, true}, // MinIO asks for no more
		{"copier", "s3:GetObject", "own/b", `"X-Amz-Copy-Source":["/bucket/own/b"]`, true},
		{"copier", "s3:PutObject", "own/a", `"X-Amz-Copy-Source":["/bucket/own/b"],"RequestObjectTagKeys":["class"]`, false},
		{"client", "s3:PutObject", "a", `"versionid":[""]`, true},
		{"client", "s3:PutObject", "a", `"versionid":["v"],"versionId":["v"]`, false},
		{"client", "s3:PutObject", "a", `"X-Minio-Source-Replication-Request":["true"]`, false},
		{"client", "s3:PutObject", "a", `"X-Amz-Meta-Snowball-Auto-Extract":["true"]`, false},
		{"client", "s3:DeleteObject", "a", `"X-Minio-Source-Deletemarker":["true"]`, false},
		{"all", "s3:PutObject", "a", `"versionid":["v"],"versionId":["v"],"X-Minio-Source-Mtime":["x"]`, true},

		{"all", "s3:AbortMultipartUpload", "a", `"uploadId":["Ab/c.d+e="]`, true},
		{"all", "s3:AbortMultipartUpload", "a", `"uploadId":["../../../../other"]`, false},
		{"all", "s3:GetObject", "a", `"versionid":["../x"],"versionId":["../x"]`, false},
		{"all", "s3:GetObject", "b", `"X-Amz-Copy-Source":["/bucket/b?versionId=..%2Fx"]`, false},

		{"newest", "s3:ListBucket", "", ``, true},
		{"newest", "s3:ListBucket", "", `"versions":[""]`, false},
		{"unlisted", "s3:HeadBucket", "", ``, false},
		{"all", "s3:HeadBucket", "", ``, true},
	} {
		if got := webhookSays(t, h, row.account, row.action, "bucket", row.object, row.conditions); got != row.want {
			t.Errorf("%s, %s of %q, %s: %v", row.account, row.action, row.object, row.conditions, got)
		}
	}
}

// TestACopyAtMinIONeedsTheRightsForItsSourceAlone: MinIO states the version of the source for the new object as well.
func TestACopyAtMinIONeedsTheRightsForItsSourceAlone(t *testing.T) {
	h := webhookWorld(t, map[string]string{"client": `,"Condition":{"StringEquals":{"s3:VersionId":"secret"}}`})
	const copied = `"X-Amz-Copy-Source":["/bucket/a?versionId=v"],"versionid":["v"]`
	if !minioSays(h, "client", "s3:PutObject", copied) || !minioSays(h, "client", "s3:GetObject", copied) {
		t.Error("a copy of a version was refused")
	}
	if minioSays(h, "client", "s3:GetObject", strings.Replace(copied, `["v"]`, `["secret"]`, 1)) {
		t.Error("the version that is denied was copied")
	}
	// A list has versions of its own, which MinIO does not tell.
	if minioSays(h, "client", "s3:DeleteObjectVersion", `"delete":[""],"versionId":["v"],"versionid":["v"]`) {
		t.Error("a version was deleted that nobody knows")
	}
}

// TestTheAddressThatAClientClaimsIsNone: MinIO believes fields that any client can send.
func TestTheAddressThatAClientClaimsIsNone(t *testing.T) {
	office := map[string]string{"office": `,"Condition":{"NotIpAddress":{"aws:SourceIp":"192.0.2.0/24"}}`}
	h := webhookWorld(t, office)
	if !minioSays(h, "office", "s3:GetObject", `"SourceIp":["192.0.2.1"]`) {
		t.Error("refused in the office")
	}
	for _, field := range []string{"X-Forwarded-For", "X-Real-Ip", "Forwarded"} {
		if minioSays(h, "office", "s3:GetObject", `"SourceIp":["192.0.2.1"],"`+field+`":["192.0.2.1"]`) {
			t.Errorf("%s leads into the office", field)
		}
	}
}

func TestTheAddressThatAProxyTellsCounts(t *testing.T) {
	store := memstore.New()
	u := &iam.User{Account: iam.FirstAccount, Name: "office", Path: "/", ID: "AIDAOFFICE", Status: iam.Active, Inline: []iam.InlinePolicy{{Name: "p", Document: `{"Version":"2012-10-17",` +
		`"Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*","Condition":{"IpAddress":{"aws:SourceIp":"192.0.2.0/24"}}}]}`}}}
	index := store.Write(iam.Change{User: u}, iam.Change{AccessKey: &iam.AccessKey{ID: "office", Owner: u.Ref(), Status: iam.Active}})
	h := New(Config{MinIOToken: "Bearer secret", MinIOBehindProxy: true}, follow(t, store, index))
	for address, want := range map[string]bool{"192.0.2.1": true, "203.0.113.1": false} {
		if got := minioSays(h, "office", "s3:GetObject", `"SourceIp":["`+address+`"],"X-Forwarded-For":["`+address+`"]`); got != want {
			t.Errorf("%s: %v", address, got)
		}
	}
}

func minioSays(h http.Handler, account, action, conditions string) bool {
	r := httptest.NewRequest(http.MethodPost, "/minio/authz",
		strings.NewReader(`{"input":{"account":"`+account+`","action":"`+action+`","bucket":"bucket","object":"a","conditions":{`+conditions+`}}}`))
	r.Header.Set("Authorization", "Bearer secret")
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Body.String() == `{"result":true}`
}
