package gateway

import (
	"bytes"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
)

// droppedFields has the reason for each forwarded header that has no effect as the field of a form.
var droppedFields = map[string]string{
	"Accept Accept-Encoding Accept-Language Range If-Range If-Modified-Since": "they select the response to a read",
	"Access-Control-Request-Headers Access-Control-Request-Method":            "they belong to a preflight request",
	"Origin Referer User-Agent":                                               "the request's own headers identify the sender",
	"If-Match If-None-Match If-Unmodified-Since":                              "S3 has no such fields, and the request's own headers are forwarded",
}

func buildForm(fields ...string) (contentType string, _ *bytes.Buffer) {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for ; len(fields) > 0; fields = fields[2:] {
		_ = form.WriteField(fields[0], fields[1]) // a buffer takes everything
	}
	file, _ := form.CreateFormFile("file", "a.txt")
	_, _ = io.WriteString(file, "hello")
	_ = form.Close()
	return form.FormDataContentType(), &body
}

func TestEachFieldOfAFormIsForwardedOrHasAReason(t *testing.T) {
	reasons := map[string]string{}
	for names, reason := range droppedFields {
		for name := range strings.FieldsSeq(names) {
			reasons[name] = reason
		}
	}
	for _, name := range s3.SentHeaders() {
		contentType, body := buildForm(name, "1")
		form, err := sigv4.ReadForm(new(sigv4.FromHTTP(&http.Request{URL: &url.URL{}, Header: http.Header{"Content-Type": {contentType}}}, nil)), body)
		header := http.Header{}
		if err == nil {
			err = copyFormFields(form, header)
		}
		if err != nil || (len(header) == 1) == (reasons[name] != "") {
			t.Errorf("%s becomes %v, and has the reason %q: %v", name, header, reasons[name], err)
		}
	}
}

func TestAFormsContentMD5IsVerified(t *testing.T) {
	t.Parallel()
	as := user(t, "md5-form-owner", everything)
	behind := &server{answer: (&shelf{buckets: map[string]bool{}}).answer}
	front, _ := at(t, "own", behind, withStore(t))
	const policy = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::digests/*"}]}`
	for _, call := range [][2]string{{"/digests", ""}, {"/digests?policy", policy}} {
		if status, body := send(t, request(t, as, "PUT", front, call[0], sigv4.HexBody([]byte(call[1])), strings.NewReader(call[1]))); status >= 300 {
			t.Fatalf("PUT %s: %d %s", call[0], status, body)
		}
	}
	for digest, want := range map[string]int{"XUFAKrxLKna5cZ2REBfFkg==": 204, "": 204, "AUFAKrxLKna5cZ2REBfFkg==": 400} {
		contentType, body := buildForm("key", "a", "Content-MD5", digest)
		if status, text := send(t, request(t, sigv4.Credentials{}, "POST", front, "/digests", "", body, "Content-Type", contentType)); status != want {
			t.Errorf("%q: %d %s", digest, status, text)
		}
	}
}
