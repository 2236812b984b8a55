package middleware

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/protocol"
)

// needCase is a request whose first result is NEED.
type needCase struct {
	name, policy, line, body string // without a policy, the request is anonymous
	header                   []string
	bucketPolicy             string // which the plain server sends
	want                     protocol.Decision
	isException              bool // the protocol lists it: only one of the gateway and the plain server allows the request
}

func denyIf(action, key, value string) string {
	return fmt.Sprintf(`,{"Effect":"Deny","Action":%q,"Resource":"*","Condition":{"ForAnyValue:StringEquals":{%q:%q}}}`, action, key, value)
}

func copyOf(source string, header ...string) []string {
	return append(header, "X-Amz-Copy-Source", source)
}

func formatTagging(key string) string {
	return "<Tagging><TagSet><Tag><Key>" + key + "</Key><Value>1</Value></Tag></TagSet></Tagging>"
}

func formatForm(key string) string {
	const field = "--b\r\nContent-Disposition: form-data; name=%q\r\n\r\n%s\r\n"
	return fmt.Sprintf(field+field+field+"--b--\r\n", "key", key, "tagging", formatTagging("a"), "file", "content")
}

const (
	readWrite = `{"Effect":"Allow","Action":["s3:GetObject","s3:PutObject"],"Resource":"*"}`
	readTags  = `,{"Effect":"Allow","Action":"s3:GetObjectTagging","Resource":"*"}`
	// inboxPolicy lets any caller upload and tag, except over a secret object.
	inboxPolicy = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":["s3:PutObject","s3:PutObjectTagging"],
		"Resource":"arn:aws:s3:::inbox/*","Condition":{"StringNotEquals":{"s3:ExistingObjectTag/class":"secret"}}}]}`
)

var (
	noSecretRead   = denyIf("s3:GetObject", "s3:ExistingObjectTag/class", "secret")
	noSecretRetag  = denyIf("s3:PutObjectTagging", "s3:ExistingObjectTag/class", "secret")
	noTagKey       = denyIf("s3:PutObjectTagging", "s3:RequestObjectTagKeys", "class")
	noSecretBucket = denyIf("s3:ListBucketMultipartUploads", "aws:ResourceTag/class", "secret")
	noRelease      = denyIf("s3:PutObjectLegalHold", "s3:object-lock-legal-hold", "OFF")
	formHeader     = []string{"Content-Type", "multipart/form-data; boundary=b"}
)

var needCases = []needCase{
	{name: "a read", policy: allowAll + noSecretRead, line: "GET /docs/public", want: protocol.Allow},
	{name: "a read of a secret", policy: allowAll + noSecretRead, line: "GET /docs/secret", want: protocol.Deny},

	{name: "a copy without tags", policy: readWrite, line: "PUT /docs/new", header: copyOf("/docs/a%20b"), want: protocol.Allow},
	{name: "a copy of tags without the permissions", policy: readWrite, line: "PUT /docs/new", header: copyOf("docs/public"), want: protocol.Deny},
	{name: "a copy without tags onto a tagged target", policy: readWrite, line: "PUT /docs/secret", header: copyOf("docs/plain"), want: protocol.Allow},
	{name: "the same with one more permission", policy: readWrite + readTags, line: "PUT /docs/secret", header: copyOf("docs/plain"), want: protocol.Allow},
	{name: "a copy of tags with only that permission", policy: readWrite + readTags, line: "PUT /docs/new", header: copyOf("docs/public"), want: protocol.Need},
	{name: "a copy without tags onto a secret", policy: allowAll + noSecretRetag, line: "PUT /docs/secret", header: copyOf("docs/plain"), want: protocol.Allow},
	{name: "a copy that compares a secret", policy: readWrite + readTags + strings.Replace(noSecretRead, `"*"`, `"arn:aws:s3:::docs/s*"`, 1),
		line: "PUT /docs/secret", header: copyOf("docs/plain", "If-Match", `"e"`), want: protocol.Deny},
	{name: "a copy that tags a new object", policy: allowAll + noSecretRetag, line: "PUT /docs/new",
		header: copyOf("docs/plain", "X-Amz-Tagging-Directive", "REPLACE", "X-Amz-Tagging", "a=1"), want: protocol.Allow},
	{name: "a copy of a secret", policy: allowAll + noSecretRead, line: "PUT /docs/public", header: copyOf("docs/secret"), want: protocol.Deny},
	{name: "a copy that retags its target", policy: allowAll + noSecretRetag, line: "PUT /docs/public", header: copyOf("docs/secret"), want: protocol.Allow},
	{name: "a copy that retags a secret", policy: allowAll + noSecretRetag, line: "PUT /docs/secret", header: copyOf("docs/public"), want: protocol.Need},
	{name: "a copy that replaces a secret's tags", policy: allowAll + noSecretRetag, line: "PUT /docs/secret",
		header: copyOf("docs/plain", "X-Amz-Tagging-Directive", "REPLACE", "X-Amz-Tagging", "a=1"), want: protocol.Deny},
	{name: "a copy between untagged objects", policy: allowAll + `,{"Effect":"Deny","Action":"s3:PutObjectTagging","Resource":"*"}`,
		line: "PUT /docs/new", header: copyOf("docs/plain"), want: protocol.Allow},
	{name: "a copy that depends on both objects", policy: allowAll + noSecretRead + noSecretRetag, line: "PUT /docs/secret", header: copyOf("docs/public"), want: protocol.Need},
	{name: "a source with a raw plus", policy: readWrite, line: "PUT /docs/new", header: copyOf("docs/a+b"), want: protocol.Need, isException: true},

	{name: "new tags", policy: allowAll + noTagKey + noSecretRetag, line: "PUT /docs/public?tagging", body: formatTagging("a"), want: protocol.Allow},
	{name: "a denied tag key", policy: allowAll + noTagKey, line: "PUT /docs/public?tagging", body: formatTagging("class"), want: protocol.Deny},
	{name: "a legal hold", policy: allowAll + noRelease, line: "PUT /docs/plain?legal-hold", body: "<LegalHold><Status>ON</Status></LegalHold>", want: protocol.Allow},
	{name: "its release", policy: allowAll + noRelease, line: "PUT /docs/plain?legal-hold", body: "<LegalHold><Status>OFF</Status></LegalHold>", want: protocol.Deny},
	{name: "a bucket without tags", policy: `{"Effect":"Allow","Action":"s3:CreateBucket","Resource":"*"}`, line: "PUT /fresh",
		body: "<CreateBucketConfiguration/>", want: protocol.Allow},
	{name: "a denied location", policy: allowAll + denyIf("s3:CreateBucket", "s3:LocationConstraint", "garage"), line: "PUT /far",
		body: "<CreateBucketConfiguration><LocationConstraint>garage</LocationConstraint></CreateBucketConfiguration>", want: protocol.Deny},
	{name: "a denied inventory field", policy: allowAll + denyIf("s3:PutInventoryConfiguration", "s3:InventoryAccessibleOptionalFields", "Size"), line: "PUT /docs?inventory&id=a",
		body: "<InventoryConfiguration><OptionalFields><Field>Size</Field></OptionalFields></InventoryConfiguration>", want: protocol.Deny},
	{name: "a list of deletions", policy: allowAll, line: "POST /docs?delete", body: "<Delete><Object><Key>plain</Key></Object></Delete>", want: protocol.Allow},
	{name: "a deletion that depends on tags", policy: allowAll + noSecretRead, line: "POST /docs?delete",
		body: "<Delete><Object><Key>plain</Key><ETag>a</ETag></Object><Object><Key>secret</Key><ETag>a</ETag></Object></Delete>", want: protocol.Need},
	{name: "a form", line: "POST /inbox", header: formHeader, body: formatForm("new"), want: protocol.Allow},
	{name: "a form that retags a secret", line: "POST /inbox", header: formHeader, body: formatForm("secret"), want: protocol.Deny},

	{name: "a bucket's tags", policy: allowAll + noSecretBucket, line: "GET /docs?uploads", want: protocol.Allow, isException: true},
	{name: "a secret bucket", policy: allowAll + noSecretBucket, line: "GET /inbox?uploads", want: protocol.Deny},
	{name: "encryption in the body", policy: allowAll + denyIf("s3:UpdateObjectEncryption", "s3:x-amz-server-side-encryption", "AES256"),
		line: "PUT /docs/plain?encryption", body: "<ObjectEncryption/>", want: protocol.Need},
	{name: "a pause of replication", policy: allowAll + denyIf("s3:PutReplicationConfiguration", "s3:isReplicationPauseRequest", "true"),
		line: "PUT /docs?replication", body: "<ReplicationConfiguration/>", want: protocol.Need},

	// These are last, because the sidecar remembers that a server stores bucket policies.
	{name: "a copy from another bucket", policy: readWrite, line: "PUT /inbox/new", header: copyOf("docs/plain"), bucketPolicy: inboxPolicy, want: protocol.Allow},
	{name: "a copy from another bucket onto a secret", policy: readWrite + readTags, line: "PUT /inbox/secret", header: copyOf("docs/plain"), bucketPolicy: inboxPolicy, want: protocol.Allow},
	{name: "a copy of tags from another bucket", policy: allowAll + noSecretRetag, line: "PUT /inbox/new", header: copyOf("docs/secret"), bucketPolicy: inboxPolicy, want: protocol.Allow},
}

// storeTaggedObjects restores the objects of needCases.
func (m *memory) storeTaggedObjects() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tags = map[string]string{
		"docs/plain": "", "docs/a b": "", "docs/public": "class=public", "docs/secret": "class=secret",
		"inbox/": "class=secret", "inbox/secret": "class=secret",
	}
	for name := range m.tags {
		m.contents[name] = "content"
	}
}

func TestAServerThatAnswersNeedReachesTheGatewaysDecision(t *testing.T) {
	t.Parallel()
	t.Run("full", func(t *testing.T) { testNeeds(t, false) })
	t.Run("brief", func(t *testing.T) { testNeeds(t, true) })
}

func testNeeds(t *testing.T, isBrief bool) {
	s := startSite(t, true, "tags", "PutObjectLegalHold")
	s.expect(s.newRequest(s.Root, "PUT /inbox", ""), http.StatusOK)
	s.expect(s.newRequest(s.Root, "PUT /inbox?policy", inboxPolicy), http.StatusNoContent)
	s.config.Socket = filepath.Join(t.TempDir(), "s")
	s.startSocket()
	socket, err := client.New(client.Config{Socket: s.config.Socket, Brief: isBrief, Timeout: time.Minute})
	must(t, err)
	defer socket.Close()

	var answered []string
	for n, c := range needCases {
		var key sigv4.Credentials
		if c.policy != "" {
			key = s.createUser(s.Admin, v1.NewUser{Name: fmt.Sprint("user", n)}, c.policy)
		}
		s.objects.storeTaggedObjects()
		server := plainServer{site: s, client: socket}
		got, rounds := server.authorize(s.newRequest(key, c.line, c.body, c.header...), c.bucketPolicy)
		if got != c.want || rounds > 4 || len(server.needs) == 0 {
			t.Errorf("%s: %v after %d queries and the needs %q, want %v", c.name, got, rounds, server.needs, c.want)
		}
		answered = append(answered, server.needs...)

		status, body, err := send(http.DefaultClient, s.newRequest(key, c.line, c.body, c.header...))
		must(t, err)
		isDenied := strings.Contains(body, "<Code>AccessDenied</Code>")
		wantsAllow := (c.want == protocol.Allow) != c.isException
		if isDenied == wantsAllow || wantsAllow && status >= 300 {
			t.Errorf("%s: the gateway returns %d %s", c.name, status, body)
		}
	}
	checkNeedsCovered(t, answered)
}

// checkNeedsCovered fails if a kind of NEED lacks a case, or is missing from the protocol.
func checkNeedsCovered(t *testing.T, answered []string) {
	page, err := os.ReadFile("../sidecar/protocol/README.md")
	must(t, err)
	for _, need := range append(authz.AllFacts.Keys(), "body:Delete", "body:multipart/form-data", "bucket:") {
		if !slices.ContainsFunc(answered, func(one string) bool { return strings.HasPrefix(one, need) }) {
			t.Errorf("no case needs %s", need)
		}
		if !strings.Contains(string(page), "`"+need) {
			t.Errorf("the protocol omits %s", need)
		}
	}
}
