package frontend

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/internal/memstore"
)

// webhookWorld answers the webhooks for users that may do everything in S3 but for what one Deny each takes.
func webhookWorld(t *testing.T, denies map[string]string, more ...iam.Change) http.Handler {
	t.Helper()
	store := memstore.New()
	for name, deny := range denies {
		u := &iam.User{Account: iam.FirstAccount, Name: name, Path: "/", ID: iam.UniqueID("AIDA" + name), Status: iam.Active, Inline: []iam.InlinePolicy{
			{Name: "p", Document: `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"},{"Effect":"Deny","Action":"s3:*","Resource":"*"` + deny + `}]}`},
		}}
		store.Write(iam.Change{User: u}, iam.Change{AccessKey: &iam.AccessKey{ID: iam.AccessKeyID(name), Owner: u.Ref(), Status: iam.Active}})
	}
	index := store.Write(append(more,
		iam.Change{AccessKey: &iam.AccessKey{ID: "tenant", Owner: iam.Ref{Account: "222222222222", Kind: iam.KindRoot}, Status: iam.Active}},
		iam.Change{Bucket: &iam.Bucket{Name: "vault", Account: "111111111111"}}, iam.Change{Bucket: &iam.Bucket{Name: "own", Account: "222222222222"}})...)
	return New(Config{MinIOToken: "Bearer secret"}, follow(t, store, index))
}

// webhookSays asks as MinIO and as RustFS do.
func webhookSays(t *testing.T, h http.Handler, account, action, bucket, object, conditions string) bool {
	t.Helper()
	said := map[bool]string{}
	for path, body := range map[string]string{
		"/minio/authz": `{"input":{"account":"` + account + `","action":"` + action + `","bucket":"` + bucket + `","object":"` + object + `","conditions":{` + conditions + `}}}`,
		"/rustfs/authz": `{"input":{"identity":{"account":"` + account + `"},"action":"` + action + `","resource":{"bucket":"` + bucket + `","object":"` + object +
			`"},"context":{"conditions":{` + conditions + `}}}}`,
	} {
		r := httptest.NewRequest(http.MethodPost, path, strings.NewReader(body))
		r.Header.Set("Authorization", "Bearer secret")
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		said[w.Body.String() == `{"result":true}`] = path
	}
	if len(said) != 1 {
		t.Errorf("%s %s: %s allows, %s does not", account, action, said[true], said[false])
	}
	return said[true] != ""
}

func TestWebhooksKeepTenantsApart(t *testing.T) {
	h := webhookWorld(t, nil)
	for bucket, want := range map[string]bool{"own": true, "vault": false, "unassigned": false} {
		if got := webhookSays(t, h, "tenant", "s3:GetObject", bucket, "a", `"SourceIp":["192.0.2.1"]`); got != want {
			t.Errorf("%s: %v", bucket, got)
		}
	}
	if webhookSays(t, h, "tenant", "admin:ExportIAM", "", "", "") {
		t.Error("a tenant administers the server")
	}
}

// TestTenantsSeeNoNamesOfOthersBuckets: MinIO and RustFS show every bucket to callers who may list all, and to others those
// that they may list.
func TestTenantsSeeNoNamesOfOthersBuckets(t *testing.T) {
	h := webhookWorld(t, map[string]string{"operator": `,"Condition":{"Null":{"aws:username":"true"}}`})
	for _, row := range []struct {
		account, action, bucket string
		want                    bool
	}{
		{"operator", "s3:ListAllMyBuckets", "", true},
		{"tenant", "s3:ListAllMyBuckets", "", false},
		{"tenant", "s3:ListBucket", "own", true},
		{"tenant", "s3:ListBucket", "vault", false},
	} {
		if got := webhookSays(t, h, row.account, row.action, row.bucket, "", `"SourceIp":["192.0.2.1"]`); got != row.want {
			t.Errorf("%s, %s %s: %v", row.account, row.action, row.bucket, got)
		}
	}
}

// TestAnUpgradeLocksNobodyOut: tenants of a store that had some before level 10 go on in the buckets that nobody
// owns, also while the sidecar is newer than the nodes. What belongs to another stays closed.
func TestAnUpgradeLocksNobodyOut(t *testing.T) {
	for name, row := range map[string]struct {
		change iam.Change
		shared bool
	}{
		"a sidecar before the nodes": {iam.Change{Level: &iam.Level{Number: 9}}, true},
		"a store that had tenants":   {iam.Change{Flag: new(iam.FlagSharedBuckets)}, true},
		"a new store":                {iam.Change{Level: &iam.Level{Number: 10}}, false},
	} {
		h := webhookWorld(t, nil, row.change)
		for bucket, want := range map[string]bool{"own": true, "vault": false, "unassigned": row.shared} {
			if got := webhookSays(t, h, "tenant", "s3:GetObject", bucket, "a", `"SourceIp":["192.0.2.1"]`); got != want {
				t.Errorf("%s, bucket %s: %v", name, bucket, got)
			}
		}
	}
}

// TestTheServersOwnValueCounts sends what MinIO makes of requests: its own value first, and behind it whatever
// the client has in a field or parameter of that name.
func TestTheServersOwnValueCounts(t *testing.T) {
	when := func(operator, key, value string) string {
		return `,"Condition":{"` + operator + `":{"` + key + `":"` + value + `"}}`
	}
	h := webhookWorld(t, map[string]string{
		"network": when("IpAddress", "aws:SourceIp", "203.0.113.0/24"), "plain": when("Bool", "aws:SecureTransport", "false"),
		"referer": when("StringLike", "aws:Referer", "http://bad.example/*"), "presigned": when("StringEquals", "s3:authType", "REST-QUERY-STRING"),
		"old": when("StringEquals", "s3:signatureversion", "AWS"), "prefix": when("StringLike", "s3:prefix", "secret/*"),
		"public": when("StringEquals", "s3:x-amz-acl", "public-read"), "age": when("NumericGreaterThan", "s3:signatureAge", "600000"),
		"version": `,"Condition":{"Null":{"s3:VersionId":"false"}}`,
	})
	for _, row := range []struct {
		account, action, conditions string
		want                        bool
	}{
		{"network", "s3:GetObject", `"SourceIp":["192.0.2.1"]`, true},
		{"network", "s3:GetObject", `"SourceIp":["203.0.113.5"]`, false},
		{"network", "s3:GetObject", `"SourceIp":["203.0.113.5","x"]`, false},
		{"network", "s3:GetObject", `"SourceIp":["203.0.113.5","192.0.2.1"]`, false},
		{"network", "s3:GetObject", `"SourceIp":["192.0.2.1","203.0.113.5"]`, true},
		{"network", "s3:GetObject", `"UserAgent":["x"]`, false},
		{"plain", "s3:GetObject", `"SecureTransport":["false","true"]`, false},
		{"plain", "s3:GetObject", `"SecureTransport":["true","false"]`, true},
		{"plain", "s3:GetObject", ``, false},
		{"referer", "s3:GetObject", `"Referer":["http://bad.example/a","http://bad.example/a"]`, false},
		{"referer", "s3:GetObject", `"Referer":[""]`, true},
		{"presigned", "s3:GetObject", `"authType":["REST-QUERY-STRING"],"signatureversion":["AWS4-HMAC-SHA256"]`, false},
		{"presigned", "s3:GetObject", `"authType":["REST-HEADER"],"signatureversion":["AWS4-HMAC-SHA256"]`, true},
		{"presigned", "s3:PutObject", `"authType":[""],"signatureversion":[""],"Authorization":["AWS4-HMAC-SHA256 …"]`, true},
		{"presigned", "s3:PutObject", `"authType":["","REST-HEADER"],"signatureversion":[""],"Authorization":["x"],"X-Amz-Credential":["x"]`, false},
		{"old", "s3:GetObject", `"authType":["REST-HEADER"],"signatureversion":["AWS"]`, false},
		{"old", "s3:GetObject", `"authType":["REST-HEADER"],"signatureversion":["AWS4-HMAC-SHA256","AWS"]`, true},
		{"prefix", "s3:ListBucket", `"prefix":["secret/a","open/"]`, false},
		{"prefix", "s3:ListBucket", `"prefix":["open/","secret/a"]`, true},
		{"prefix", "s3:ListBucket", ``, true},
		{"public", "s3:PutObject", ``, true},
		{"public", "s3:PutObject", `"X-Amz-Acl":["public-read"]`, false},
		{"public", "s3:PutObject", `"X-Amz-Acl":["private"]`, false}, // perhaps of a parameter that the server does not look at
		{"age", "s3:GetObject", `"signatureAge":["5"]`, false},
		{"version", "s3:GetObject", `"versionid":[""]`, true},
		{"version", "s3:GetObject", `"versionid":["v1"]`, false}, // which needs s3:GetObjectVersion
	} {
		if got := webhookSays(t, h, row.account, row.action, "bucket", "a", row.conditions); got != row.want {
			t.Errorf("%s, %s, %s: %v", row.account, row.action, row.conditions, got)
		}
	}
}
