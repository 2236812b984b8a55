package gateway

import (
	"encoding/xml"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// shelf is what a server has of buckets.
type shelf struct {
	mu      sync.Mutex
	buckets map[string]bool
	refuses bool // to make any
}

func (s *shelf) answer(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	name := strings.Trim(r.URL.Path, "/")
	switch {
	case strings.Contains(name, "_"):
		http.Error(w, "<Error><Code>InvalidBucketName</Code></Error>", http.StatusBadRequest)
	case name == "":
		fmt.Fprint(w, `<ListAllMyBucketsResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Owner><ID>server</ID></Owner><Buckets>`)
		for name := range s.buckets {
			fmt.Fprintf(w, "<Bucket><Name>%s</Name><CreationDate>2026-01-02T03:04:05Z</CreationDate></Bucket>", name)
		}
		fmt.Fprint(w, "</Buckets></ListAllMyBucketsResult>")
	case r.Method == http.MethodPut && s.refuses:
		http.Error(w, "<Error><Code>TooManyBuckets</Code></Error>", http.StatusBadRequest)
	case r.Method == http.MethodPut:
		s.buckets[name] = true
	case !s.buckets[name]:
		http.Error(w, "<Error><Code>NoSuchBucket</Code></Error>", http.StatusNotFound)
	case r.Method == http.MethodDelete:
		delete(s.buckets, name)
		w.WriteHeader(http.StatusNoContent)
	}
}

// withStore has the gateway pass calls to the store's API.
func withStore(t *testing.T) func(*Config) {
	return func(c *Config) {
		var err error
		if c.Store, err = url.Parse(worldOf(t).iam); err != nil {
			t.Fatal(err)
		}
	}
}

const publicRead = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::%s/*"}]}`

// TestBucketsHaveARecordIfTheServerHasThem plays the life of a bucket.
func TestBucketsHaveARecordIfTheServerHasThem(t *testing.T) {
	t.Parallel()
	as := user(t, "owner", everything)
	s := &shelf{buckets: map[string]bool{}}
	behind := &server{answer: s.answer}
	front := front(t, behind, withStore(t))
	for _, step := range []struct {
		name         string
		who          sigv4.Credentials
		method, path string
		body         string
		refuses      bool
		status       int
		want         string // in the answer
		server       bool   // has the bucket afterwards
		record       bool   // is there
	}{
		{"a bucket that the server refuses", as, "PUT", "/photos", "", true, 400, "TooManyBuckets", false, false},
		{"a policy without a bucket", as, "PUT", "/photos?policy", fmt.Sprintf(publicRead, "photos"), false, 404, "NoSuchBucket", false, false},
		{"a new bucket", as, "PUT", "/photos", "", false, 200, "", true, true},
		{"the same again", as, "PUT", "/photos", "", false, 200, "", true, true},
		{"a read by anybody", sigv4.Credentials{}, "GET", "/photos/a", "", false, 403, "AccessDenied", true, true},
		{"a policy", as, "PUT", "/photos?policy", fmt.Sprintf(publicRead, "photos"), false, 204, "", true, true},
		{"a read by anybody of a public bucket", sigv4.Credentials{}, "GET", "/photos/a", "", false, 404, "", true, true},
		{"a write by anybody", sigv4.Credentials{}, "PUT", "/photos/a", "x", false, 403, "AccessDenied", true, true},
		{"the policy", as, "GET", "/photos?policy", "", false, 200, `"Principal":"*"`, true, true},
		{"whether it is public", as, "GET", "/photos?policyStatus", "", false, 200, ">true<", true, true},
		{"a policy that is none", as, "PUT", "/photos?policy", "{}", false, 400, "MalformedPolicy", true, true},
		{"no policy any more", as, "DELETE", "/photos?policy", "", false, 204, "", true, true},
		{"a read by anybody after that", sigv4.Credentials{}, "GET", "/photos/a", "", false, 403, "AccessDenied", true, true},
		{"no bucket any more", as, "DELETE", "/photos", "", false, 204, "", false, false},
		{"nor twice", as, "DELETE", "/photos", "", false, 404, "NoSuchBucket", false, false},
	} {
		s.refuses = step.refuses
		status, body := send(t, request(t, step.who, step.method, front, step.path, sigv4.HexBody([]byte(step.body)), strings.NewReader(step.body)))
		_, record := worldOf(t).node.View().Bucket("photos")
		if status != step.status || !strings.Contains(body, step.want) || s.buckets["photos"] != step.server || record != step.record {
			t.Errorf("%s: %d %s; the server has it: %v, the store: %v", step.name, status, body, s.buckets["photos"], record)
		}
	}
}

func TestBucketsAreListedForThoseWhoUseThem(t *testing.T) {
	t.Parallel()
	behind := &server{answer: (&shelf{buckets: map[string]bool{"one": true, "two": true, "three": true}}).answer}
	for _, row := range []struct {
		name, statement string
		want            []string
	}{
		{"lister", `"Effect":"Allow","Action":["s3:ListAllMyBuckets","s3:ListBucket"],"Resource":["*"]`, []string{"one", "three", "two"}},
		{"lister-of-a-folder", `"Effect":"Allow","Action":["s3:ListAllMyBuckets","s3:ListBucket"],"Resource":"*","Condition":{"StringLikeIfExists":{"s3:prefix":"a/*"}}`, []string{"one", "three", "two"}},
		{"reader-of-two", `"Effect":"Allow","Action":"s3:ListAllMyBuckets","Resource":"*"},{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::two/*"`, []string{"two"}},
		{"lister-of-nothing", `"Effect":"Allow","Action":"s3:ListAllMyBuckets","Resource":"*"`, nil},
	} {
		as := user(t, row.name, row.statement)
		for name, sidecar := range map[string]Sidecar{"inside": Inside{worldOf(t).authorizer}, "socket": overSocket(t)} {
			status, body := send(t, request(t, as, "GET", front(t, behind, func(c *Config) { c.Sidecar = sidecar }), "/", sigv4.UnsignedPayload, nil))
			var list buckets
			if err := xml.Unmarshal([]byte(body), &list); err != nil || status != 200 {
				t.Fatalf("%s, %s: %d %s, %v", row.name, name, status, body, err)
			}
			var got []string
			for _, b := range list.Buckets {
				got = append(got, b.Name)
			}
			slices.Sort(got)
			if !slices.Equal(got, row.want) || strings.Contains(body, "server") {
				t.Errorf("%s, %s: %v, want %v", row.name, name, got, row.want)
			}
		}
	}
}

// TestANameThatTheServerRefusesIsNobodysBucket: scripts take BucketAlreadyOwnedByYou for success.
func TestANameThatTheServerRefusesIsNobodysBucket(t *testing.T) {
	t.Parallel()
	as := user(t, "underliner", everything)
	front := front(t, &server{answer: (&shelf{}).answer}, withStore(t))
	status, body := send(t, request(t, as, "PUT", front, "/my_photos", sigv4.UnsignedPayload, nil))
	if _, record := worldOf(t).node.View().Bucket("my_photos"); status != 400 || !strings.Contains(body, "InvalidBucketName") || record {
		t.Errorf("%d %s; the store has it: %v", status, body, record)
	}
}

// TestTagsOfStoredObjectsAreFetchedWhereAPolicyTurnsOnThem in both ways to ask.
func TestTagsOfStoredObjectsAreFetchedWhereAPolicyTurnsOnThem(t *testing.T) {
	t.Parallel()
	as := user(t, "tagged", `"Effect":"Allow","Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/class":"open"}}`)
	behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("tagging") && r.URL.Path == "/bucket/open" {
			fmt.Fprint(w, "<Tagging><TagSet><Tag><Key>class</Key><Value>open</Value></Tag></TagSet></Tagging>")
		} else if r.URL.Query().Has("tagging") {
			w.WriteHeader(http.StatusNotFound)
		}
	}}
	for _, sidecar := range []Sidecar{Inside{worldOf(t).authorizer}, overSocket(t)} {
		front := front(t, behind, func(c *Config) { c.Sidecar = sidecar })
		for key, want := range map[string]int{"open": 200, "other": 403} {
			if status, body := send(t, request(t, as, "GET", front, "/bucket/"+key, sigv4.UnsignedPayload, nil)); status != want {
				t.Errorf("%T, %s: %d %s, want %d", sidecar, key, status, body, want)
			}
		}
	}
}

// TestACopyOfAnObjectWithoutTagsNeedsNoPermissionForTags, as in AWS.
func TestACopyOfAnObjectWithoutTagsNeedsNoPermissionForTags(t *testing.T) {
	t.Parallel()
	as := user(t, "copier", `"Effect":"Allow","Action":["s3:GetObject","s3:GetObjectVersion","s3:PutObject"],"Resource":"*"`)
	behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
		if q := r.URL.Query(); !q.Has("tagging") {
			return
		} else if r.URL.Path == "/bucket/tagged" && q.Get("versionId") != "v1" {
			fmt.Fprint(w, "<Tagging><TagSet><Tag><Key>class</Key><Value>open</Value></Tag></TagSet></Tagging>")
		} else {
			fmt.Fprint(w, "<Tagging><TagSet/></Tagging>")
		}
	}}
	for _, sidecar := range []Sidecar{Inside{worldOf(t).authorizer}, overSocket(t)} {
		front := front(t, behind, func(c *Config) { c.Sidecar = sidecar })
		for source, want := range map[string]int{"bucket/a b+c": 200, "bucket/tagged": 403, "bucket/tagged?versionId=v1": 200, "bucket/tagged?versionId=v2": 403} {
			if status, body := send(t, request(t, as, "PUT", front, "/bucket/copy", sigv4.UnsignedPayload, nil, "X-Amz-Copy-Source", source)); status != want {
				t.Errorf("%T, %s: %d %s, want %d", sidecar, source, status, body, want)
			}
		}
	}
}

// TestAnACLThatGrantsSomethingIsRefused, since policies alone decide.
func TestAnACLThatGrantsSomethingIsRefused(t *testing.T) {
	t.Parallel()
	as := user(t, "granter", everything)
	acl := func(grantee string) string {
		return "<AccessControlPolicy><Owner><ID>o</ID></Owner><AccessControlList><Grant><Grantee>" + grantee + "</Grantee><Permission>READ</Permission></Grant></AccessControlList></AccessControlPolicy>"
	}
	ownerless := func(grantee string) string {
		return "<AccessControlPolicy><Owner><ID></ID></Owner><AccessControlList><Grant>" + grantee + "<Permission>FULL_CONTROL</Permission></Grant></AccessControlList></AccessControlPolicy>"
	}
	for _, row := range []struct {
		name, path, body, field, value string
		fine                           bool
	}{
		{"a canned ACL that is private", "/bucket/k", "x", "X-Amz-Acl", "private", true},
		{"a public one", "/bucket/k", "x", "X-Amz-Acl", "public-read", false},
		{"a public one that was presigned", "/bucket/k?X-Amz-Acl=public-read", "x", "X-Amz-Meta-A", "b", false},
		{"everybody", "/bucket/k", "x", "X-Amz-Grant-Read", `uri="http://acs.amazonaws.com/groups/global/AllUsers"`, false},
		{"a document with everybody", "/bucket/k?acl", acl("<URI>http://acs.amazonaws.com/groups/global/AllUsers</URI>"), "X-Amz-Meta-A", "b", false},
		{"a user", "/bucket/k", "x", "X-Amz-Grant-Read", `uri="http://acs.amazonaws.com/groups/global/AllUsers", id="alice"`, false},
		{"a document with the owner", "/bucket/k?acl", acl("<ID>o</ID>"), "X-Amz-Meta-A", "b", true},
		{"a document with a user", "/bucket/k?acl", acl("<ID>alice</ID>"), "X-Amz-Meta-A", "b", false},
		{"a document with MinIO's owner, who has no ID", "/bucket/k?acl", ownerless(`<Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="CanonicalUser"><ID></ID></Grantee>`), "X-Amz-Meta-A", "b", true},
		{"a document with a group, and MinIO's owner", "/bucket/k?acl", ownerless(`<Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="CanonicalUser"><URI>all</URI></Grantee>`), "X-Amz-Meta-A", "b", false},
		{"a document with nobody known", "/bucket/k?acl", ownerless(`<Grantee><Other>all</Other></Grantee>`), "X-Amz-Meta-A", "b", false},
		{"a document with an address", "/bucket?acl", acl("<EmailAddress>a@example.org</EmailAddress>"), "X-Amz-Meta-A", "b", false},
	} {
		behind := &server{}
		status, body := send(t, request(t, as, "PUT", front(t, behind), row.path, sigv4.UnsignedPayload, strings.NewReader(row.body), row.field, row.value))
		if (status == 200) != row.fine || (len(behind.got) == 1) != row.fine || !row.fine && !strings.Contains(body, "AccessControlListNotSupported") {
			t.Errorf("%s: %d %s; the server got %+v", row.name, status, body, behind.got)
		}
	}
}

// TestACLErrorSaysThatACLsAreDisabled, and names no permission, which would change nothing.
func TestACLErrorSaysThatACLsAreDisabled(t *testing.T) {
	t.Parallel()
	as := user(t, "uploader", `"Effect":"Allow","Action":"s3:PutObject","Resource":"*"`)
	for _, row := range []struct{ name, path, acl, want string }{
		{"a public object", "/bucket/k", "public-read", "AccessControlListNotSupported"},
		{"a private ACL for a bucket", "/bucket?acl", "private", "AccessDenied"},
		{"the ACL of an object", "/bucket/k?acl", "public-read", "AccessControlListNotSupported"},
		{"another subresource", "/bucket/k?retention", "private", "AccessDenied"},
	} {
		behind := &server{}
		status, body := send(t, request(t, as, "PUT", front(t, behind), row.path, sigv4.UnsignedPayload, strings.NewReader("x"), "X-Amz-Acl", row.acl))
		if status < 400 || !strings.Contains(body, "<Code>"+row.want+"</Code>") || behind.ofClients() > 0 {
			t.Errorf("%s: %d %s, want %s", row.name, status, body, row.want)
		}
	}
}

// TestOneAddressServesIAMAndSTSToo: the store proves the signature, so that it has to get the
// request as it was.
func TestOneAddressServesIAMAndSTSToo(t *testing.T) {
	t.Parallel()
	var got []string
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got = append(got, r.Method+" "+r.Host+" "+r.RequestURI+" "+r.Header.Get("X-Forwarded-For"))
	}))
	defer store.Close()
	behind := &server{}
	address := front(t, behind, func(c *Config) { c.Store, _ = url.Parse(store.URL) })
	host := strings.TrimPrefix(address, "http://")
	for _, row := range []struct{ method, target, media string }{
		{"POST", "/", "application/x-www-form-urlencoded; charset=utf-8"}, {"GET", "/?Action=GetCallerIdentity&Version=2011-06-15", ""},
		{"PUT", "/minio/admin/v3/add-user?accessKey=a%2Fb", ""}, {"GET", "/minio/health/cluster", ""},
	} {
		got = nil
		status, _ := send(t, request(t, sigv4.Credentials{}, row.method, address, row.target, "", nil, "Content-Type", row.media, "X-Forwarded-For", "10.0.0.1"))
		if want := row.method + " " + host + " " + row.target + " 127.0.0.1"; status != 200 || len(got) != 1 || got[0] != want {
			t.Errorf("%d, the store got %q, want %q", status, got, want)
		}
	}
	if len(behind.got)+behind.refused > 0 {
		t.Errorf("the S3 server got %+v", behind.got)
	}
	real := front(t, behind, withStore(t))
	r := request(t, sigv4.Credentials{}, "POST", real, "/", "", strings.NewReader("Action=GetCallerIdentity&Version=2011-06-15"), "Content-Type", "application/x-www-form-urlencoded")
	if err := sigv4.Sign(r, worldOf(t).root, "us-east-1", sigv4.STS, sigv4.HexBody([]byte("Action=GetCallerIdentity&Version=2011-06-15")), now()); err != nil {
		t.Fatal(err)
	}
	if status, body := send(t, r); status != 200 || !strings.Contains(body, ":root</Arn>") {
		t.Errorf("GetCallerIdentity: %d %s", status, body)
	}
}
