package gateway

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
)

// TestTheSettingSaysWhoComparesABodyWithItsHash. This server compares nothing, so a wrong body
// arrives whole exactly where the gateway leaves that to it, and then with the client's hash.
func TestTheSettingSaysWhoComparesABodyWithItsHash(t *testing.T) {
	t.Parallel()
	as := user(t, "hasher", everything)
	signed := sigv4.HexBody([]byte("other"))
	for _, row := range []struct {
		name, server string
		setting      *bool
		left         bool // to the server
	}{
		{"a server that is not recognised", "own", nil, false},
		{"one that is said to compare", "own", new(true), true},
		{"one that is known to", "MinIO", nil, true},
		{"one that is said not to", "MinIO", new(false), false},
	} {
		arrived := make(chan string, 1)
		front, _ := at(t, "s3", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Server", row.server)
			if _, err := io.Copy(io.Discard, r.Body); err == nil && r.Method == http.MethodPut {
				arrived <- r.Header.Get(contentSum)
			}
		}), func(c *Config) { c.Hashes = row.setting })
		status, text := send(t, request(t, as, "PUT", front, "/bucket/k", signed, strings.NewReader("hello")))
		if row.left && (status != http.StatusOK || <-arrived != signed) {
			t.Errorf("%s: %d %s; want the body and its hash passed on", row.name, status, text)
		}
		if !row.left && (len(arrived) > 0 || !strings.Contains(text, "XAmzContentSHA256Mismatch")) {
			t.Errorf("%s: %d %s; want a refusal of the gateway", row.name, status, text)
		}
	}
}

// TestADocumentIsComparedWithItsHash: the gateway signs the hash of what it has read, so no server could.
func TestADocumentIsComparedWithItsHash(t *testing.T) {
	t.Parallel()
	as := user(t, "describer", everything)
	for call, body := range map[string]string{
		"PUT /bucket/k?tagging":   "<Tagging/>",
		"PUT /bucket/k?retention": "<Retention/>",
		"PUT /bucket?tagging":     "<Tagging/>",
		"PUT /bucket?cors":        "<CORSConfiguration/>",
		"PUT /bucket?lifecycle":   "<LifecycleConfiguration/>",
		"PUT /bucket?policy":      "{}",
		"POST /bucket?delete":     "<Delete><Object><Key>k</Key></Object></Delete>",
	} {
		method, target, _ := strings.Cut(call, " ")
		behind := new(server)
		front := front(t, behind)
		status, text := send(t, request(t, as, method, front, target, sigv4.HexBody([]byte("other")), strings.NewReader(body)))
		if !strings.Contains(text, "XAmzContentSHA256Mismatch") || len(behind.got) > 0 {
			t.Errorf("%s with another hash: %d %s, and the server gets %v", call, status, text, behind.got)
		}
		if status, text = send(t, request(t, as, method, front, target, sigv4.HexBody([]byte(body)), strings.NewReader(body))); status != http.StatusOK {
			t.Errorf("%s with its hash: %d %s", call, status, text)
		}
	}
}

// TestAnEmptyUploadIsComparedWithItsHash: versitygw does not, if the key ends with a slash.
func TestAnEmptyUploadIsComparedWithItsHash(t *testing.T) {
	t.Parallel()
	front := front(t, http.NotFoundHandler())
	status, text := send(t, request(t, user(t, "emptier", everything), "PUT", front, "/bucket/folder/", sigv4.HexBody([]byte("other")), nil))
	if !strings.Contains(text, "XAmzContentSHA256Mismatch") {
		t.Errorf("%d %s", status, text)
	}
}

// TestAURLThatIsPresignedForOneBodyTakesNoOther, although its hash is in the query, which the server does not get.
func TestAURLThatIsPresignedForOneBodyTakesNoOther(t *testing.T) {
	t.Parallel()
	as, date, signed := user(t, "particular", everything), time.Now().UTC().Format("20060102T150405Z"), sigv4.HexBody([]byte("<Tagging/>"))
	scope := date[:8] + "/us-east-1/s3/aws4_request"
	for _, operation := range []string{"", "&tagging="} {
		behind := new(server)
		front := front(t, behind)
		query := encodeQuery(url.Values{"X-Amz-Algorithm": {"AWS4-HMAC-SHA256"}, "X-Amz-Credential": {string(as.AccessKeyID) + "/" + scope}, "X-Amz-Date": {date},
			"X-Amz-Expires": {"600"}, "X-Amz-SignedHeaders": {"host"}, contentSum: {signed}}) + operation
		canonical := "PUT\n/bucket/k\n" + query + "\nhost:" + strings.TrimPrefix(front, "http://") + "\n\nhost\n" + signed
		key := []byte("AWS4" + as.Secret)
		for _, text := range append(strings.Split(scope, "/"), "AWS4-HMAC-SHA256\n"+date+"\n"+scope+"\n"+sigv4.HexBody([]byte(canonical))) {
			mac := hmac.New(sha256.New, key)
			mac.Write([]byte(text))
			key = mac.Sum(nil)
		}
		target := "/bucket/k?" + query + "&X-Amz-Signature=" + hex.EncodeToString(key)
		for _, unsigned := range [][]string{
			nil, {"Authorization", ""}, {"Authorization", "Basic YTpi"}, {"Authorization", "Bearer token"},
			{contentSum, sigv4.UnsignedPayload}, {contentSum, sigv4.HexBody([]byte("<Other/>"))}, {contentSum, "STREAMING-UNSIGNED-PAYLOAD-TRAILER"},
		} {
			send(t, request(t, sigv4.Credentials{}, "PUT", front, target, "", strings.NewReader("<Other/>"), unsigned...))
		}
		send(t, request(t, sigv4.Credentials{}, "PUT", front, target, "", strings.NewReader("<Tagging/>")))
		if len(behind.got) != 1 || behind.got[0].body != "<Tagging/>" {
			t.Errorf("%q: the server takes %v", operation, behind.got)
		}
	}
}
