package gateway

import (
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/accesslog"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
)

func TestRequestsBecomeEvents(t *testing.T) {
	t.Parallel()
	writer := user(t, "chronicler", everything+`},{"Effect":"Deny","Action":"s3:*","Resource":"arn:aws:s3:::*/secret"`)
	const list = `<Delete><Object><Key>a</Key></Object><Object><Key>secret</Key></Object><Object><Key>locked</Key><VersionId>v1</VersionId></Object></Delete>`
	for _, row := range []struct {
		name, method, target, body, source, response string
		want                                         []string // type, operation, action, object, version, status, code
	}{
		{name: "an upload has its new version", method: "PUT", target: "/bucket/a", body: "x",
			want: []string{"write PutObject s3:PutObject bucket/a new 200 "}},
		{name: "a denied deletion has its version", method: "DELETE", target: "/bucket/secret?versionId=v7",
			want: []string{"denied DeleteObject s3:DeleteObjectVersion bucket/secret v7 403 AccessDenied"}},
		{name: "each object of a list has its own result", method: "POST", target: "/bucket?delete", body: list,
			response: `<DeleteResult><Deleted><Key>a</Key><DeleteMarker>true</DeleteMarker><DeleteMarkerVersionId>m</DeleteMarkerVersionId></Deleted>` +
				`<Error><Key>locked</Key><VersionId>v1</VersionId><Code>ObjectLocked</Code></Error></DeleteResult>`,
			want: []string{"delete DeleteObjects s3:DeleteObject bucket/a m 200 ", "denied DeleteObjects s3:DeleteObject bucket/secret  200 AccessDenied",
				"delete DeleteObjects s3:DeleteObjectVersion bucket/locked v1 200 ObjectLocked"}},
		{name: "a copy writes its target and reads its source", method: "PUT", target: "/bucket/b", source: "other/a%20b?versionId=v2",
			want: []string{"write CopyObject s3:PutObject bucket/b new 200 ", "read CopyObject s3:GetObjectVersion other/a b v2 200 "}},
		{name: "a denied source is a denial in its bucket too", method: "PUT", target: "/bucket/b", source: "other/secret",
			want: []string{"denied CopyObject s3:PutObject bucket/b  403 AccessDenied", "denied CopyObject s3:GetObject other/secret  403 AccessDenied"}},
		{name: "a denied target is not", method: "PUT", target: "/bucket/secret", source: "other/a",
			want: []string{"denied CopyObject s3:PutObject bucket/secret  403 AccessDenied"}},
		{name: "a failure with status 200", method: "POST", target: "/bucket/a?uploadId=1", body: "<CompleteMultipartUpload/>", response: "  <Error><Code>InternalError</Code></Error>",
			want: []string{"write CompleteMultipartUpload s3:PutObject bucket/a new 200 InternalError"}},
	} {
		for name, decider := range map[string]Sidecar{"inside": Inside{worldOf(t).authorizer}, "socket": overSocket(t)} {
			var log linkLog
			front := front(t, &server{answer: func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("X-Amz-Version-Id", "new")
				io.WriteString(w, row.response)
			}}, func(c *Config) { c.Sidecar, c.AccessLog.RequestLog = decider, &log })
			var fields []string
			if row.source != "" {
				fields = []string{"X-Amz-Copy-Source", row.source}
			}
			send(t, request(t, writer, row.method, front, row.target, sigv4.HexBody([]byte(row.body)), strings.NewReader(row.body), fields...))
			wait.Until(t, "the request is logged", func() bool { return log.String() != "" })
			var got []string
			var received int64
			for line := range strings.Lines(log.String()) {
				var e v1.AccessEvent
				var all map[string]any
				if err := errors.Join(json.Unmarshal([]byte(line), &e), json.Unmarshal([]byte(line), &all)); err != nil || e.AccessKey != writer.AccessKeyID {
					t.Fatalf("%s: %s: %v", row.name, line, err)
				}
				for _, released := range strings.Fields("time level msg principal access_key remote method action bucket key status id received sent took_ns") {
					if all[released] == nil {
						t.Errorf("%s: no field %s in %s", row.name, released, line)
					}
				}
				received += e.Received
				got = append(got, fmt.Sprintf("%s %s %s %s/%s %s %d %s", e.Type, e.Operation, e.Action, e.Bucket, e.Key, e.Version, e.Status, e.Code))
			}
			if !slices.Equal(got, row.want) || received != int64(len(row.body)) {
				t.Errorf("%s (%s): %d bytes in %q, want %q", row.name, name, received, got, row.want)
			}
		}
	}
}

// serveEmptyLog is an S3 server whose access log has no objects, so that searches find only the gateway's buffer.
func serveEmptyLog(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.URL.Query().Has("list-type"):
		io.WriteString(w, "<ListBucketResult/>")
	case strings.HasSuffix(r.URL.Path, ".json"):
		io.WriteString(w, "{}")
	}
}

// federate returns a federated session that is limited to S3.
func federate(t *testing.T, by sigv4.Credentials, name string) sigv4.Credentials {
	return beginSession(t, by, url.Values{"Action": {"GetFederationToken"}, "Name": {name}, "Policy": {`{"Version":"2012-10-17","Statement":[{` + everything + `}]}`}})
}

// beginSession returns the session that a call of STS creates.
func beginSession(t *testing.T, by sigv4.Credentials, query url.Values) sigv4.Credentials {
	query.Set("Version", "2011-06-15")
	r := request(t, sigv4.Credentials{}, "GET", worldOf(t).iam, "/?"+encodeQuery(query), "", nil)
	if err := sigv4.Sign(r, by, "us-east-1", sigv4.STS, sigv4.HexBody(nil), now()); err != nil {
		t.Fatal(err)
	}
	var response struct {
		Metadata struct{}       `xml:"ResponseMetadata"`
		Session  client.Session `xml:",any"`
	}
	if _, text := send(t, r); xml.Unmarshal([]byte(text), &response) != nil || response.Session.AccessKeyID == "" {
		t.Fatal(text)
	}
	s := response.Session
	return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(s.AccessKeyID), Secret: s.SecretAccessKey, Token: s.SessionToken}
}

func TestAccessLogSearchPermissions(t *testing.T) {
	t.Parallel()
	libraryRoot, librarian, library := tenant(t, "scriptorium")
	curator, _, museum := tenant(t, "gallery-of-logs")
	storageOnly, ctx := user(t, "storage-only", everything), t.Context()
	if _, err := as(t, libraryRoot).AttachPolicy(ctx, client.UserNamed("member"), "arn:aws:iam::aws:policy/administrator"); err != nil {
		t.Fatal(err)
	}
	assign := func(bucket string, to iam.AccountID) {
		if _, err := client.Change(ctx, operator(t), v1.AssignBucket, v1.Owner{Account: to}, v1.BucketName.Is(bucket)); err != nil {
			t.Fatal(err)
		}
		settle(t)
	}
	assign("scrolls", library)
	if _, err := operator(t).EnableAccessLog(ctx, "scrolls"); !errors.Is(err, client.ErrBucketInUse) {
		t.Errorf("a tenant's bucket as the log: %v", err)
	}
	if _, err := as(t, librarian).EnableAccessLog(ctx, "the-log"); !errors.Is(err, &client.Error{Code: iam.AccessDenied}) {
		t.Errorf("a tenant enables the log: %v", err)
	}
	front := front(t, &server{answer: serveEmptyLog}, withStore(t), func(c *Config) { c.Sidecar, c.AccessLog = overSocket(t), accesslog.Config{Bucket: "the-log"} })
	search := func(who sigv4.Credentials, account string, query ...v1.Value) string {
		c, err := client.New(client.Config{Endpoint: front, Account: account, Credentials: client.Credentials{
			AccessKeyID: string(who.AccessKeyID), SecretAccessKey: who.Secret, SessionToken: who.Token}})
		if err != nil {
			t.Fatal(err)
		}
		page, err := c.SearchAccessLog(ctx, query...)
		if failed, ok := errors.AsType[*client.Error](err); ok {
			return string(failed.Code)
		}
		indexed, _ := client.Get(ctx, c, v1.Call[v1.None, struct{ Index iam.Index }]{Route: v1.SearchAccessLog.Route}, query...)
		if err == nil && indexed.Index == 0 {
			t.Error("the response has no index")
		}
		var found []string
		for _, e := range page.Events {
			found = append(found, e.Type+" "+e.Key)
		}
		return fmt.Sprint(found, err)
	}
	if got := search(librarian, ""); got != string(v1.AccessLogDisabled) {
		t.Errorf("before the log is enabled: %s", got)
	}
	for range 2 {
		if _, err := operator(t).EnableAccessLog(ctx, "the-log"); err != nil {
			t.Fatal(err)
		}
	}
	settle(t)
	search(librarian, "") // the gateway notices the change

	visitor := federate(t, librarian, "visitor")
	send(t, request(t, visitor, "DELETE", front, "/scrolls/a%20b+c", sigv4.UnsignedPayload, nil))
	send(t, request(t, librarian, "GET", front, "/scrolls/unlogged", sigv4.UnsignedPayload, nil))
	send(t, request(t, curator, "PUT", front, "/scrolls/forged", sigv4.UnsignedPayload, nil))
	for _, who := range []sigv4.Credentials{worldOf(t).root, storageOnly, librarian} {
		for _, method := range []string{"GET", "PUT", "DELETE"} {
			if status, _ := send(t, request(t, who, method, front, "/the-log/began.json", sigv4.UnsignedPayload, nil)); status != http.StatusForbidden {
				t.Errorf("%s in the log's bucket by %s: %d", method, who.AccessKeyID, status)
			}
		}
	}
	assign("scrolls", museum)
	const both, denied = "[denied forged delete a b+c] <nil>", string(iam.AccessDenied)
	for _, row := range []struct{ name, got, want string }{
		{"the owner at the time", search(librarian, ""), both},
		{"by key", search(librarian, "", v1.OfBucket.Is("scrolls"), v1.OfKey.Is("a b+c")), "[delete a b+c] <nil>"},
		{"by the user who created the session", search(librarian, "", v1.OfUser.Is("member")), "[delete a b+c] <nil>"},
		{"the bucket's new owner", search(curator, "", v1.OfBucket.Is("scrolls")), "[] <nil>"},
		{"a tenant that names another account", search(curator, string(library)), denied},
		{"a type that names another folder", search(curator, "", v1.EventTypes.Is("../account="+string(library)+"/type=delete")), string(iam.ValidationError)},
		{"a marker of its own making", search(curator, "", v1.Marker.Is("../x")), string(iam.ValidationError)},
		{"the operator in its own account", search(worldOf(t).root, "", v1.OfBucket.Is("scrolls")), "[] <nil>"},
		{"the operator in the tenant's account", search(worldOf(t).root, "scriptorium"), both},
		{"a user with s3:*", search(storageOnly, ""), denied},
		{"a narrowed session", search(visitor, ""), denied},
	} {
		if row.got != row.want {
			t.Errorf("%s: %s, want %s", row.name, row.got, row.want)
		}
	}
	if _, err := operator(t).SearchAccessLog(ctx); !errors.Is(err, client.ErrNoGateway) {
		t.Errorf("a search at a node: %v", err)
	}
}
