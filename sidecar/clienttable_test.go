package sidecar

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/protocol"
)

// clientCase is a request as an S3 server receives it, what the server knows, and the answer that each client must return.
type clientCase struct {
	name, key, line string
	header          []string
	body, sentBody  string // sentBody replaces the signed body
	policy          string
	facts           []string
	want            string
}

func formatDeletions(keys ...string) string {
	return "<Delete><Object><Key>" + strings.Join(keys, "</Key></Object><Object><Key>") + "</Key></Object></Delete>"
}

var longKey = strings.Repeat("k", 1024)

var clientCases = []clientCase{
	{name: "a read", line: "GET /bucket/a%20b", want: "allow  bucket/a b approved=1"},
	{name: "a denial", line: "GET /bucket/secret/a", want: "deny AccessDenied bucket/secret/a approved=1"},
	{name: "a copy names its target and source", line: "PUT /bucket/target", header: []string{"X-Amz-Copy-Source", "/other/a%20b?versionId=1", "X-Amz-Tagging-Directive", "REPLACE"},
		want: "allow  bucket/target approved=1 from other/a%20b?versionId=1"},
	{name: "IDs that no operator has approved", key: "AKIAEVE", line: "GET /bucket/a", want: "allow  bucket/a approved=0"},
	{name: "a header with an accent", line: "PUT /bucket/a", header: []string{"X-Amz-Meta-Town", "Zürich"}, want: "allow  bucket/a approved=1"},
	{name: "a tag with an accent", key: "AKIATAGS", line: "GET /bucket/a", facts: []string{"s3:ExistingObjectTag/*", "", "s3:ExistingObjectTag/class", "privé"},
		want: "deny AccessDenied bucket/a approved=0"},
	{name: "a bucket policy with an accent", line: "GET /bucket/priv%C3%A9",
		policy: document(`{"Effect":"Deny","Principal":"*","Action":"s3:*","Resource":"arn:aws:s3:::bucket/privé"}`), want: "deny AccessDenied bucket/privé approved=1"},
	{name: "a signed Transfer-Encoding", line: "PUT /bucket/a", header: []string{"Transfer-Encoding", "chunked"}, sentBody: "0\r\n\r\n", want: "allow  bucket/a approved=1"},
	{name: "a list of deletions", line: "POST /bucket?delete", body: formatDeletions("a"), want: "allow  bucket/ approved=1"},
	{name: "an altered list", line: "POST /bucket?delete", body: formatDeletions("a"), sentBody: formatDeletions("b"), want: "deny XAmzContentSHA256Mismatch / approved=1"},
	{name: "1,000 long keys", line: "POST /bucket?delete", body: formatDeletions(slices.Repeat([]string{longKey}, 1000)...), want: "allow  bucket/ approved=1"},
	{name: "a target beyond the protocol's limit", line: "GET /bucket/a?b=" + strings.Repeat(longKey, 64), want: "error"},
}

// format returns the signed request as it is on the wire.
func (c *clientCase) format(t *testing.T) []byte {
	method, target, _ := strings.Cut(c.line, " ")
	r, err := http.NewRequest(method, "http://s3.example"+target, nil)
	if err != nil {
		t.Fatal(err)
	}
	for pair := range slices.Chunk(c.header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	key, body := "AKIAPAT", c.body
	if c.key != "" {
		key = c.key
	}
	if err := sigv4.Sign(r, cred(key), "us-east-1", sigv4.S3, sigv4.HexBody([]byte(body)), iam.At(noon)); err != nil && c.want != "error" {
		t.Fatal(err)
	}
	if c.sentBody != "" {
		body = c.sentBody
	}
	if method == http.MethodPost {
		r.Header.Set("Content-Length", fmt.Sprint(len(body)))
	}
	wire := bytes.NewBufferString(c.line + " HTTP/1.1\r\nHost: s3.example\r\n")
	r.Header.Write(wire)
	return fmt.Append(wire.Bytes(), "\r\n", body)
}

func askInGo(t *testing.T, s *served, c *clientCase) string {
	r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(c.format(t))))
	if err != nil {
		t.Fatal(err)
	}
	q := client.FromHTTP(r)
	q.Remote, q.BucketPolicy = "192.0.2.1", c.policy
	if r.Method == http.MethodPost {
		body, _ := io.ReadAll(r.Body)
		q.Body, q.HasBody = string(body), true
	}
	for pair := range slices.Chunk(c.facts, 2) {
		q.Facts = append(q.Facts, protocol.Pair{Name: pair[0], Value: pair[1]})
	}
	a, err := s.client.Check(t.Context(), &q)
	if err != nil {
		return "error"
	}
	decision, object, approved := "deny", protocol.Object{}, 0
	if a.Decision == protocol.Allow {
		decision = "allow"
	}
	if a.Object != nil {
		object = *a.Object
	}
	if a.POSIXApproved {
		approved = 1
	}
	text := fmt.Sprintf("%s %s %s/%s approved=%d", decision, a.Code, object.Bucket, object.Key, approved)
	if object.CopySource != "" {
		text += " from " + object.CopySource
	}
	return text
}

// askWith returns a function that checks a case with a program of testdata.
func askWith(command ...string) func(*testing.T, *served, *clientCase) string {
	return func(t *testing.T, s *served, c *clientCase) string {
		program := exec.Command(command[0], slices.Concat(command[1:], []string{s.socket, c.policy}, c.facts)...)
		program.Env = append(os.Environ(), "PYTHONPATH=../clients/python", "PYTHONDONTWRITEBYTECODE=1", "PYTHONUTF8=1")
		program.Stdin = bytes.NewReader(c.format(t))
		out, err := program.CombinedOutput()
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
		}
		return string(out)
	}
}

func serveClientCases(t *testing.T) *served {
	const allowAll = `{"Effect":"Allow","Action":"s3:*","Resource":"*"}`
	s := serve(t)
	for name, isApproved := range map[string]bool{"pat": true, "eve": false} {
		u := *s.user(name, document(allowAll, noSecret))
		u.POSIX = &iam.POSIX{UID: 1001, GID: 100}
		if isApproved {
			u.ApprovedPOSIX = u.POSIX
		}
		s.store.Write(iam.Change{User: &u})
		s.key(u.Ref(), "AKIA"+strings.ToUpper(name))
	}
	tags := s.user("tags", document(allowAll, `{"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/class":"privé"}}}`))
	s.key(tags.Ref(), "AKIATAGS")
	s.caughtUp(s.auth)
	return s
}

func TestAllClientsReturnTheSameAnswers(t *testing.T) {
	t.Parallel()
	run := func(t *testing.T, ask func(*testing.T, *served, *clientCase) string) {
		s := serveClientCases(t)
		for _, c := range clientCases {
			if got := ask(t, s, &c); got != c.want {
				t.Errorf("%s: %.300q, want %q", c.name, got, c.want)
			}
		}
	}
	t.Run("go", func(t *testing.T) { run(t, askInGo) })
	t.Run("python", func(t *testing.T) {
		tier.CI(t)
		if _, err := exec.LookPath("python3"); err != nil {
			missing(t, "python3")
		}
		run(t, askWith("python3", "testdata/ask.py"))
	})
	t.Run("c", func(t *testing.T) {
		tier.CI(t)
		if _, err := exec.LookPath("cc"); err != nil {
			missing(t, "cc")
		}
		program := filepath.Join(t.TempDir(), "ask")
		if out, err := exec.Command("cc", "-std=c2x", "-I../clients/c", "-o", program, "testdata/ask.c").CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		run(t, askWith(program))
	})
}
