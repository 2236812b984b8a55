package backends

import (
	"bytes"
	"crypto/hmac"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// endpoint is a gateway or an S3 server, and the key that signs requests to it.
type endpoint struct {
	url string
	key sigv4.Credentials
}

// request is an S3 request. Its bucket and key are sent without normalization.
type request struct {
	method, bucket, key string
	query, header       map[string]string
	body                string
	form                map[string]string // the fields of a browser upload, whose file is the body
}

// pairs makes a map of alternating names and values.
func pairs(list ...string) map[string]string {
	m := map[string]string{}
	for pair := range slices.Chunk(list, 2) {
		m[pair[0]] = pair[1]
	}
	return m
}

func (r request) String() string {
	return fmt.Sprintf("%s %q %q, headers %q, form %q, body %.300q", r.method, r.bucket+"/"+r.key, r.query, r.header, r.form, r.body)
}

type response struct {
	status int
	header http.Header
	body   string
}

// element returns the text of the first XML element with that name.
func (r response) element(name string) string {
	if found := regexp.MustCompile("<" + name + ">([^<]*)").FindStringSubmatch(r.body); found != nil {
		return found[1]
	}
	return ""
}

func escape(text string, keepSlashes bool) string {
	return string(sigv4.AppendEscaped(nil, text, keepSlashes))
}

func escapeXML(text string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(text)) // a Builder cannot fail
	return b.String()
}

// sign returns r as a signed HTTP request.
func (e endpoint) sign(t *testing.T, r request) *http.Request {
	t.Helper()
	if r.form != nil {
		return e.signForm(t, r)
	}
	out, err := http.NewRequest(r.method, e.url, strings.NewReader(r.body))
	must(t, err)
	out.URL.Opaque = "/" + r.bucket
	if r.key != "" {
		out.URL.Opaque += "/" + escape(r.key, true)
	}
	query := url.Values{}
	for name, value := range r.query {
		query.Set(name, value)
	}
	if r.body != "" {
		sum := md5.Sum([]byte(r.body))
		out.Header.Set("Content-Md5", base64.StdEncoding.EncodeToString(sum[:]))
	}
	for name, value := range r.header {
		if strings.ContainsFunc(value, func(c rune) bool { return c < ' ' }) { // possible only in a presigned URL
			query.Set(name, value)
		} else {
			out.Header.Set(name, value)
		}
	}
	out.URL.RawQuery = strings.ReplaceAll(query.Encode(), "+", "%20")
	if r.method != http.MethodOptions { // browsers do not sign a preflight
		payload := sigv4.HexBody([]byte(r.body))
		if declared := r.header["X-Amz-Content-Sha256"]; strings.HasPrefix(declared, "STREAMING-") {
			payload = declared
		}
		must(t, sigv4.Sign(out, e.key, "us-east-1", sigv4.S3, payload, iam.At(time.Now())))
	}
	return out
}

// signForm returns a browser upload whose policy allows exactly its fields.
func (e endpoint) signForm(t *testing.T, r request) *http.Request {
	now := time.Now().UTC()
	scope := now.Format("20060102") + "/us-east-1/s3/aws4_request"
	fields := pairs("key", r.key, "x-amz-algorithm", "AWS4-HMAC-SHA256", "x-amz-credential", string(e.key.AccessKeyID)+"/"+scope, "x-amz-date", now.Format("20060102T150405Z"))
	maps.Copy(fields, r.form)
	conditions := []map[string]string{{"bucket": r.bucket}}
	for name, value := range fields {
		conditions = append(conditions, map[string]string{name: value})
	}
	policy, err := json.Marshal(map[string]any{"expiration": now.Add(time.Hour).Format("2006-01-02T15:04:05.000Z"), "conditions": conditions})
	must(t, err)
	fields["policy"] = base64.StdEncoding.EncodeToString(policy)
	signature := []byte("AWS4" + e.key.Secret)
	for _, part := range append(strings.Split(scope, "/"), fields["policy"]) {
		mac := hmac.New(sha256.New, signature)
		mac.Write([]byte(part))
		signature = mac.Sum(nil)
	}
	fields["x-amz-signature"] = hex.EncodeToString(signature)

	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		must(t, form.WriteField(name, fields[name]))
	}
	file, err := form.CreateFormFile("file", "file")
	must(t, err)
	_, err = io.WriteString(file, r.body)
	must(t, errors.Join(err, form.Close()))
	out, err := http.NewRequest(http.MethodPost, e.url+"/"+r.bucket, &body)
	must(t, err)
	out.Header.Set("Content-Type", form.FormDataContentType())
	return out
}

var transport = &http.Transport{DisableCompression: true, ResponseHeaderTimeout: time.Minute}

// try sends a request. The status is zero if the connection breaks before a response.
func (e endpoint) try(t *testing.T, r request) response {
	t.Helper()
	got, err := transport.RoundTrip(e.sign(t, r))
	if err != nil {
		return response{body: err.Error()}
	}
	defer got.Body.Close()
	body, _ := io.ReadAll(got.Body) // a part of a body can leak too
	return response{got.StatusCode, got.Header, string(body)}
}

// do sends a request that must succeed.
func (e endpoint) do(t *testing.T, r request) response {
	t.Helper()
	got := e.try(t, r)
	if got.status/100 != 2 {
		t.Fatalf("%v: %d %s", r, got.status, got.body)
	}
	return got
}
