package gateway

import (
	"bytes"
	"io"
	"mime/multipart"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// TestAFormOfNobodyIsStoredAsItWasDecided: what stands beside its fields counts for the policy of the bucket, and so it
// has to reach the S3 server.
func TestAFormOfNobodyIsStoredAsItWasDecided(t *testing.T) {
	t.Parallel()
	as := user(t, "postman", everything)
	s := &shelf{buckets: map[string]bool{}}
	behind := &server{answer: s.answer}
	front := front(t, behind, withStore(t))
	const policy = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::letterbox/*"},
		{"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::letterbox/*","Condition":{"StringNotEquals":{"s3:x-amz-server-side-encryption":"AES256"}}}]}`
	for _, call := range [][2]string{{"/letterbox", ""}, {"/letterbox?policy", policy}} {
		if status, body := send(t, request(t, as, "PUT", front, call[0], sigv4.HexBody([]byte(call[1])), strings.NewReader(call[1]))); status >= 300 {
			t.Fatalf("PUT %s: %d %s", call[0], status, body)
		}
	}
	const encryption = "X-Amz-Server-Side-Encryption"
	for _, row := range []struct {
		name, target   string
		fields, beside []string
		status         int
	}{
		{"a field", "/letterbox", []string{encryption, "AES256"}, nil, 204},
		{"a header", "/letterbox", nil, []string{encryption, "AES256", "X-Amz-Checksum-Crc32", "AAAAAA=="}, 204},
		{"a parameter", "/letterbox?" + encryption + "=AES256", nil, nil, 204},
		{"nothing", "/letterbox", nil, nil, 403},
	} {
		var body bytes.Buffer
		form := multipart.NewWriter(&body)
		for at, fields := 0, append([]string{"key", "a"}, row.fields...); at < len(fields); at += 2 {
			if err := form.WriteField(fields[at], fields[at+1]); err != nil {
				t.Fatal(err)
			}
		}
		file, err := form.CreateFormFile("file", "a.txt")
		if err == nil {
			_, err = io.WriteString(file, "hello")
		}
		if err == nil {
			err = form.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
		behind.got = nil
		r := request(t, sigv4.Credentials{}, "POST", front, row.target, "", &body, append(row.beside, "Content-Type", form.FormDataContentType())...)
		status, answer := send(t, r)
		if status != row.status {
			t.Errorf("%s: %d %s, want %d", row.name, status, answer, row.status)
		}
		for _, got := range behind.got {
			if got.method == "PUT" && got.header.Get(encryption) != "AES256" {
				t.Errorf("encrypted by %s, and the server is to store it with %v", row.name, got.header)
			}
		}
	}
}
