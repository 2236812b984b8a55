package gateway

import (
	"bytes"
	"fmt"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
)

// These tests cover what a caller could gain or learn from ACLs:
//   - access for others, through an ACL that reaches the S3 server;
//   - an ACL call without permission for the key, or in spite of a Deny;
//   - whether an object exists, without permission to read it;
//   - the gateway's user at the S3 server, or the account that owns a bucket.

const allUsers = "http://acs.amazonaws.com/groups/global/AllUsers"

func aclDocument(grantee, permission string) string {
	return "<AccessControlPolicy><Owner><ID>o</ID></Owner><AccessControlList><Grant><Grantee>" + grantee + "</Grantee><Permission>" + permission +
		"</Permission></Grant></AccessControlList></AccessControlPolicy>"
}

// aclSite is a gateway in front of a server. All buckets and objects exist there, except those whose names end in "missing".
type aclSite struct {
	t      *testing.T
	url    string
	behind *server
}

// eachACLSite runs a test at a server with ACLs and at one without, and with both kinds of sidecar.
func eachACLSite(t *testing.T, test func(s aclSite, hasACLs bool)) {
	for _, hasACLs := range []bool{true, false} {
		for _, kind := range []Sidecar{Inside{worldOf(t).authorizer}, overSocket(t)} {
			behind := &server{answer: respondAsACLServer}
			url, _ := at(t, "own", behind, withStore(t), func(c *Config) {
				c.Sidecar, c.Supports = kind, []string{"tags"}
				if hasACLs {
					c.Supports = append(c.Supports, "acl")
				}
			})
			t.Run(fmt.Sprintf("ACLs=%t,%T", hasACLs, kind), func(t *testing.T) { test(aclSite{t, url, behind}, hasACLs) })
		}
	}
}

func respondAsACLServer(w http.ResponseWriter, r *http.Request) {
	switch query := r.URL.Query(); {
	case strings.HasSuffix(r.URL.Path, "missing") || strings.HasPrefix(r.URL.Path, "/missing/") || strings.HasSuffix(r.URL.Path, "/") && r.URL.Path != "/":
		http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
	case query.Has("tagging"):
		fmt.Fprintf(w, "<Tagging><TagSet><Tag><Key>path</Key><Value>%s</Value></Tag></TagSet></Tagging>", r.URL.Path)
	case query.Has("acl") && r.Method == http.MethodGet:
		fmt.Fprint(w, aclDocument("<ID>the server's user</ID>", "FULL_CONTROL"))
	case query.Has("acl"):
		w.Header().Set("X-Amz-Version-Id", "v1")
	}
}

// want sends a call such as "PUT /bucket/key", and checks the status and a part of the response.
func (s aclSite) want(as sigv4.Credentials, call, body string, status int, text string, fields ...string) {
	s.t.Helper()
	s.behind.got = nil
	method, target, _ := strings.Cut(call, " ")
	got, response := send(s.t, request(s.t, as, method, s.url, target, sigv4.UnsignedPayload, strings.NewReader(body), fields...))
	if got != status || !strings.Contains(response, text) {
		s.t.Errorf("%s %q %s: %d %s, want %d %s", call, fields, body, got, response, status, text)
	}
}

// forwardedACLs returns the ACLs that the last call has sent to the server.
func (s aclSite) forwardedACLs() (acls string) {
	for _, r := range s.behind.got {
		for name, values := range r.header {
			if name == cannedACL || strings.HasPrefix(name, "X-Amz-Grant-") {
				acls += values[0]
			}
		}
		if r.method == http.MethodPut && strings.Contains(r.target, "?acl") {
			acls += " at " + r.target + r.body
		}
	}
	return acls
}

func TestAPublicACLIsAcceptedOnlyWhereThePolicyIsPublic(t *testing.T) {
	t.Parallel()
	admin, app := user(t, "admin", everything), user(t, "app", `"Effect":"Allow","Action":"s3:PutObject","Resource":"*"`)
	const policy = `{"Version":"2012-10-17","Statement":[
		{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::site/public/*"},
		{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::site/intranet/*","Condition":{"IpAddress":{"aws:SourceIp":"127.0.0.1/32"}}},
		{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::site/linked/*","Condition":{"StringNotEquals":{"aws:Referer":"x"}}},
		{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::site/public/secret"},
		{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::site/*","Condition":{"Bool":{"aws:SecureTransport":"false"}}}]}`
	const rejected = "AccessControlListNotSupported"
	public := []string{cannedACL, "public-read"}
	eachACLSite(t, func(s aclSite, _ bool) {
		s.want(admin, "PUT /site?policy", policy, 204, "")
		for _, row := range []struct {
			call, body string
			fields     []string
		}{
			{"PUT /site/%s", "content", public},
			{"PUT /site/%s?x-amz-acl=public-read", "content", nil},
			{"POST /site/%s?uploads", "", public},
			{"PUT /site/%s", "content", []string{cannedACL, "authenticated-read"}},
			{"PUT /site/%s", "content", []string{grantRead, `uri="` + allUsers + `"`}},
			{"PUT /site/%s?acl", "", public},
			{"PUT /site/%s?acl", aclDocument("<URI>"+allUsers+"</URI>", "READ"), nil},
		} {
			s.want(app, fmt.Sprintf(row.call, "public/a"), row.body, 200, "", row.fields...)
			if acls := s.forwardedACLs(); acls != "" {
				s.t.Errorf("%s: the server got %s", row.call, acls)
			}
			for _, key := range []string{"private/a", "intranet/a", "linked/a", "public/secret"} {
				s.want(app, fmt.Sprintf(row.call, key), row.body, 400, rejected, row.fields...)
			}
		}
		s.want(admin, "PUT /site/public/copy", "", 400, rejected, cannedACL, "public-read-write")
		s.want(admin, "PUT /site/public/a", "", 400, rejected, grantRead, `uri="`+allUsers+`", id="eve"`)
		s.want(admin, "PUT /site/public/a", "", 400, rejected, "X-Amz-Grant-Write-Acp", `uri="`+allUsers+`"`)
		s.want(admin, "PUT /site/public/a?acl", aclDocument("<URI>"+allUsers+"</URI>", "FULL_CONTROL"), 400, rejected)
		s.want(admin, "PUT /site?acl", "", 400, rejected, public...)
		s.want(sigv4.Credentials{}, "PUT /site/public/a", "", 403, "AccessDenied", public...)

		s.want(admin, "PUT /site?publicAccessBlock", "<PublicAccessBlockConfiguration><RestrictPublicBuckets>true</RestrictPublicBuckets></PublicAccessBlockConfiguration>", 200, "")
		s.want(app, "PUT /site/public/a", "", 400, rejected, public...)
		s.want(admin, "DELETE /site?publicAccessBlock", "", 204, "")
	})
}

func TestPublicACLsOfFormsCopiesAndBucketsAreNotForwarded(t *testing.T) {
	t.Parallel()
	admin := user(t, "admin", everything)
	const policy = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":["s3:GetObject","s3:PutObject","s3:ListBucket"],
		"Resource":["arn:aws:s3:::open","arn:aws:s3:::open/*"]}]}`
	eachACLSite(t, func(s aclSite, _ bool) {
		s.want(admin, "PUT /open?policy", policy, 204, "")
		var acls string
		for name, value := range map[string]string{"acl": "public-read", "x-amz-grant-read": "uri=" + allUsers} {
			var body bytes.Buffer
			form := multipart.NewWriter(&body)
			_, _ = form.WriteField("key", "a"), form.WriteField(name, value) // a buffer accepts every write
			_, _ = form.CreateFormFile("file", "a")
			_ = form.Close()
			s.want(sigv4.Credentials{}, "POST /open", body.String(), 204, "", "Content-Type", form.FormDataContentType())
			acls += s.forwardedACLs()
		}
		s.want(admin, "PUT /open?acl", "", 200, "", cannedACL, "public-read")
		acls += s.forwardedACLs()
		s.want(admin, "PUT /open/copy", "", 200, "", cannedACL, "public-read", "X-Amz-Copy-Source", "closed/a")
		if acls += s.forwardedACLs(); acls != "" {
			s.t.Errorf("the server got %s", acls)
		}
		s.want(admin, "PUT /closed/copy", "", 400, "", cannedACL, "public-read", "X-Amz-Copy-Source", "open/a")
		s.want(sigv4.Credentials{}, "GET /open/a?acl", "", 200, "<ID>"+foreignOwner+"</ID>")
	})
}

func TestTheACLOfAnObjectNeedsOnlyPermissionForItsKey(t *testing.T) {
	t.Parallel()
	const readWrite = `"Effect":"Allow","Action":["s3:GetObject","s3:PutObject"],"Resource":["arn:aws:s3:::data/own/*","arn:aws:s3:::missing/*"]`
	app, reader := user(t, "app", readWrite), user(t, "reader", `"Effect":"Allow","Action":"s3:GetObject*","Resource":"*"`)
	denied := user(t, "denied", readWrite+`},{"Effect":"Deny","Action":"s3:*ObjectAcl","Resource":"*"`)
	byTag := user(t, "by-tag", readWrite+`},{"Effect":"Deny","Action":"s3:*ObjectAcl","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/path":"/data/own/secret"}}`)
	private := []string{cannedACL, "private"}
	eachACLSite(t, func(s aclSite, hasACLs bool) {
		owner, forwarded := "<ID>000000000000</ID></Grantee><Permission>FULL_CONTROL", ""
		if hasACLs {
			owner, forwarded = "the server's user", "private at /data/own/a?acl"
		}
		s.want(app, "GET /data/own/a?acl", "", 200, owner)
		for body, fields := range map[string][]string{"": private, aclDocument("<ID>o</ID>", "READ"): nil} {
			s.want(app, "PUT /data/own/a?acl", body, 200, "", fields...)
			if got := s.forwardedACLs(); got != forwarded {
				s.t.Errorf("the server got %q, want %q", got, forwarded)
			}
		}
		s.want(app, "PUT /data/own/a", "", 200, "", cannedACL, "bucket-owner-full-control")
		s.want(denied, "PUT /data/own/a", "", 403, "explicit deny", cannedACL, "bucket-owner-full-control")
		s.want(reader, "PUT /data/own/a?acl", "", 403, "s3:PutObjectAcl", private...)
		s.want(app, "GET /data/own/a?acl&versionId=v1", "", 403, "s3:GetObjectVersionAcl")
		for _, method := range []string{"GET", "PUT"} {
			s.want(app, method+" /data/own/missing?acl", "", 404, "NoSuchKey", private...)
			s.want(app, method+" /missing/a?acl", "", 404, "NoSuch", private...)
			s.want(app, method+" /data/other/a?acl", "", 403, "AccessDenied", private...)
			s.want(app, method+" /data/other/missing?acl", "", 403, "AccessDenied", private...)
			s.want(app, method+" /data?acl", "", 403, "BucketAcl", private...)
			s.want(denied, method+" /data/own/a?acl", "", 403, "explicit deny", private...)
			s.want(byTag, method+" /data/own/a?acl", "", 200, "", private...)
			s.want(byTag, method+" /data/own/secret?acl", "", 403, "explicit deny", private...)
		}
	})
}

func TestATenantDoesNotSeeTheGatewaysUserInAnACL(t *testing.T) {
	t.Parallel()
	_, member, account := tenant(t, "acl-tenant")
	if _, _, err := client.Do(t.Context(), operator(t), v1.AssignBucket, v1.Owner{Account: account}, v1.BucketName.Is("tenants-acl")); err != nil {
		t.Fatal(err)
	}
	settle(t)
	eachACLSite(t, func(s aclSite, _ bool) {
		for _, target := range []string{"/tenants-acl?acl", "/tenants-acl/a?acl"} {
			s.want(member, "GET "+target, "", 200, "<Owner><ID>"+string(account)+"</ID>")
		}
	})
}

func TestPutObjectAclRevealsNoObjectToAWriter(t *testing.T) {
	t.Parallel()
	writer := user(t, "writer", `"Effect":"Allow","Action":"s3:PutObject","Resource":"*"`)
	eachACLSite(t, func(s aclSite, _ bool) {
		for _, key := range []string{"a", "missing", "a/"} {
			response, err := http.DefaultClient.Do(request(s.t, writer, "PUT", s.url, "/data/"+key+"?acl", sigv4.UnsignedPayload, nil, cannedACL, "private"))
			if err != nil {
				s.t.Fatal(err)
			}
			response.Body.Close()
			if response.StatusCode != http.StatusOK || response.ContentLength != 0 || response.Header["X-Amz-Version-Id"] != nil {
				s.t.Errorf("%s: %s %v", key, response.Status, response.Header)
			}
			s.want(writer, "GET /data/"+key+"?acl", "", 403, "AccessDenied")
		}
		s.want(writer, "PUT /missing/a?acl", "", 404, "NoSuchBucket", cannedACL, "private")
	})
}

func FuzzACL(f *testing.F) {
	f.Add(aclDocument("<URI>"+allUsers+"</URI>", "READ"))
	f.Add(`uri="` + allUsers + `", id=eve`)
	f.Fuzz(func(t *testing.T, text string) {
		if reach, err := reachOfDocument([]byte(text)); err != nil && reach != otherReach {
			t.Errorf("a malformed document has the reach %d", reach)
		}
		if reachOfReaders(text+",id=eve") != otherReach {
			t.Error("a list with a user grants nothing")
		}
	})
}
