package gateway

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/fileprotocol"
)

const (
	expireObjects  = "<Expiration><Days>1</Days></Expiration>"
	expireMarkers  = "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>"
	expireVersions = "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>"
	expireUploads  = "<AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload>"
)

func ruleFor(prefix, actions string) string {
	return "<Rule><Status>Enabled</Status><Filter><Prefix>" + prefix + "</Prefix></Filter>" + actions + "</Rule>"
}

// ruleServer responds as the built-in server does.
type ruleServer struct {
	server
	gate *Gateway
	url  string
}

func startRuleServer(t *testing.T, change ...func(*Config)) *ruleServer {
	t.Helper()
	s := new(ruleServer)
	s.answer = func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(fileprotocol.LengthHeader, "true")
	}
	f := newFront(t, &s.server, change...)
	s.gate = f.Config.Handler.(*Gateway)
	s.gate.first.detected.Store(nil)
	f.Start()
	s.url = f.URL
	return s
}

// putRules also checks that the server receives the rules only if they are accepted, and then unchanged.
func (s *ruleServer) putRules(t *testing.T, who sigv4.Credentials, rules string) (int, string) {
	t.Helper()
	document, before := "<LifecycleConfiguration>"+rules+"</LifecycleConfiguration>", len(s.got)
	status, text := send(t, request(t, who, "PUT", s.url, "/lab?lifecycle", sigv4.HexBody([]byte(document)), strings.NewReader(document)))
	at := slices.IndexFunc(s.got[before:], func(r received) bool { return r.method == "PUT" })
	if at >= 0 != (status == 200) || at >= 0 && (s.got[before+at].body != document || s.got[before+at].header.Get(fileprotocol.AuthorizedHeader) != "true") {
		t.Errorf("after the status %d, the server has received %+v", status, s.got[before:])
	}
	return status, text
}

func TestRuleNeedsItsActionOnEveryObjectOfItsFolder(t *testing.T) {
	t.Parallel()
	const manager = `"Effect":"Allow","Action":"s3:PutLifecycleConfiguration","Resource":"*"`
	allow := func(action, path string) string {
		return fmt.Sprintf(`%s},{"Effect":"Allow","Action":%q,"Resource":"arn:aws:s3:::lab/%s"`, manager, action, path)
	}
	deny := func(action, path, condition string) string {
		return fmt.Sprintf(`%s},{"Effect":"Deny","Action":%q,"Resource":"arn:aws:s3:::lab/%s"%s`, everything, action, path, condition)
	}
	const oneVersion = `,"Condition":{"StringEquals":{"s3:VersionId":"v1"}}`
	rows := []struct {
		name, statement, rules string
		status                 int
		message                string
	}{
		{"an administrator sets any rule", everything, ruleFor("", expireObjects+expireVersions+expireUploads), 200, ""},
		{"the permission for rules alone deletes nothing", manager, ruleFor("tmp/", expireObjects), 403, "s3:DeleteObject on resource: &quot;arn:aws:s3:::lab/tmp/*"},
		{"the permission to delete alone sets no rule", `"Effect":"Allow","Action":"s3:Delete*","Resource":"*"`, ruleFor("", expireObjects), 403, "s3:PutLifecycleConfiguration"},
		{"a disabled rule needs nothing", manager, strings.Replace(ruleFor("", expireObjects), "Enabled", "Disabled", 1), 200, ""},
		{"the owner of a folder expires it", allow("s3:DeleteObject", "tmp/*"), ruleFor("tmp/", expireObjects) + ruleFor("tmp/a/b", expireObjects), 200, ""},
		{"a prefix without a slash needs the folder above", allow("s3:DeleteObject", "tmp*"), ruleFor("tmp", expireObjects), 403, "lab/*"},
		{"the last rule counts too", allow("s3:DeleteObject", "tmp/*"), ruleFor("tmp/", expireObjects) + ruleFor("data/", expireObjects), 403, "lab/data/*"},
		{"a prefix outside of a filter counts", allow("s3:DeleteObject", "tmp/*"), "<Rule><Status>Enabled</Status><Prefix>data/</Prefix>" + expireObjects + "</Rule>", 403, "lab/data/*"},
		{"a grant that matches only short keys is not enough", allow("s3:DeleteObject", "?"), ruleFor("", expireObjects), 403, ""},
		{"old versions need their own action", allow("s3:DeleteObject", "*"), ruleFor("", expireVersions), 403, "s3:DeleteObjectVersion"},
		{"markers need that of versions", allow("s3:DeleteObject", "*"), ruleFor("", expireMarkers), 403, "s3:DeleteObjectVersion"},
		{"uploads need their own action", allow("s3:Delete*", "*"), ruleFor("", expireObjects+expireUploads), 403, "s3:AbortMultipartUpload"},
		{"uploads need no other", allow("s3:AbortMultipartUpload", "*"), ruleFor("", expireUploads), 200, ""},
		{"a Deny on a folder counts", deny("s3:DeleteObject", "a/keep/*", ""), ruleFor("", expireObjects), 403, "explicit deny"},
		{"a Deny on a suffix counts", deny("s3:DeleteObject", "*.pdf", ""), ruleFor("a/", expireObjects), 403, "explicit deny"},
		{"a Deny on the folder object counts", deny("s3:DeleteObject", "a/", ""), ruleFor("a/", expireObjects), 403, "explicit deny"},
		{"a Deny on another folder does not", deny("s3:DeleteObject", "a/keep/*", ""), ruleFor("a/tmp/", expireObjects), 200, ""},
		{"a Deny with the caller's name counts", deny("s3:DeleteObject", "${aws:username}/*", ""), ruleFor("", expireObjects), 403, "explicit deny"},
		{"a Deny with the owner's number counts", deny("s3:DeleteObject", "${aws:ResourceAccount}/*", ""), ruleFor("", expireObjects), 403, "explicit deny"},
		{"a Deny on a version counts", deny("s3:DeleteObjectVersion", "a", oneVersion), ruleFor("", expireVersions), 403, "depend on s3:VersionId"},
		{"a Deny on a version spares current objects", deny("s3:DeleteObjectVersion", "*", oneVersion), ruleFor("", expireObjects), 200, ""},
		{"a Deny of unconditional deletions counts", deny("s3:DeleteObject", "*", `,"Condition":{"Null":{"s3:if-match":"true"}}`), ruleFor("", expireObjects), 403, "explicit deny"},
		{"a Deny for this address counts", deny("s3:DeleteObject", "*", `,"Condition":{"IpAddress":{"aws:SourceIp":"127.0.0.0/8"}}`), ruleFor("", expireObjects), 403, "explicit deny"},
		{"a Deny for another address does not", deny("s3:DeleteObject", "*", `,"Condition":{"IpAddress":{"aws:SourceIp":"192.0.2.0/24"}}`), ruleFor("", expireObjects), 200, ""},
		{"a Deny for this client counts", deny("s3:DeleteObject", "*", `,"Condition":{"StringLike":{"aws:UserAgent":"Go-*"}}`), ruleFor("", expireObjects), 403, "explicit deny"},
		{"an incomplete answer denies", deny("s3:DeleteObject", "${aws:Referer}/*", ""), ruleFor("", expireObjects), 403, "too complex"},
		{"an unsupported element is not forwarded", everything, ruleFor("", "<Transition><Days>1</Days></Transition>"), 501, "Transition"},
		{"a second prefix is not forwarded", allow("s3:DeleteObject", "tmp/*"), ruleFor("tmp/</Prefix><Prefix>", expireObjects), 400, "MalformedXML"},
	}
	var users []sigv4.Credentials
	for n, row := range rows {
		users = append(users, user(t, fmt.Sprint("ruler-", n), row.statement))
	}
	settle(t)
	for transport, decider := range map[string]Sidecar{"inside": Inside{worldOf(t).authorizer}, "socket": overSocket(t)} {
		s := startRuleServer(t, func(c *Config) { c.Sidecar = decider })
		for n, row := range rows {
			if status, text := s.putRules(t, users[n], row.rules); status != row.status || !strings.Contains(text, row.message) || strings.Contains(text, "keep") {
				t.Errorf("%s: %s: got %d %s, want %d %s", transport, row.name, status, text, row.status, row.message)
			}
		}
	}
}

func TestRulesAreDeletedWithoutPermissionsOnObjects(t *testing.T) {
	t.Parallel()
	who := user(t, "rule-remover", `"Effect":"Allow","Action":"s3:PutLifecycleConfiguration","Resource":"*"`)
	settle(t)
	if status, text := send(t, request(t, who, "DELETE", startRuleServer(t).url, "/lab?lifecycle", sigv4.HexBody(nil), nil)); status != 200 {
		t.Errorf("got %d %s", status, text)
	}
}

func TestTargetBucketNeedsPutObjectOnEveryObject(t *testing.T) {
	t.Parallel()
	who := user(t, "log-writer", everything+`},{"Effect":"Deny","Action":"s3:PutObject","Resource":"arn:aws:s3:::guarded/keep/*"`)
	settle(t)
	for transport, decider := range map[string]Sidecar{"inside": Inside{worldOf(t).authorizer}, "socket": overSocket(t)} {
		for target, want := range map[string]int{"guarded": 403, "unguarded": 200} {
			behind := &server{}
			at := front(t, behind, func(c *Config) { c.Sidecar = decider })
			document := "<BucketLoggingStatus><LoggingEnabled><TargetBucket>" + target + "</TargetBucket><TargetPrefix>keep/</TargetPrefix></LoggingEnabled></BucketLoggingStatus>"
			status, text := send(t, request(t, who, "PUT", at, "/lab?logging", sigv4.HexBody([]byte(document)), strings.NewReader(document)))
			if status != want || (len(behind.got) > 0) != (want == 200) {
				t.Errorf("%s: %s: got %d %s, and the server has received %+v", transport, target, status, text, behind.got)
			}
		}
	}
}

func TestClientCannotDeclareItsRulesAuthorized(t *testing.T) {
	t.Parallel()
	who := user(t, "rule-declarer", everything)
	settle(t)
	behind := &server{} // which is not known to be the built-in server
	document := "<LifecycleConfiguration>" + ruleFor("", expireObjects) + "</LifecycleConfiguration>"
	send(t, request(t, who, "PUT", front(t, behind), "/lab?lifecycle", sigv4.HexBody([]byte(document)), strings.NewReader(document), fileprotocol.AuthorizedHeader, "true"))
	if len(behind.got) != 1 || behind.got[0].header.Get(fileprotocol.AuthorizedHeader) != "" {
		t.Errorf("the server has received %+v", behind.got)
	}
}
