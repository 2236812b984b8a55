//go:build linux

package shared

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sys/unix"
)

func TestTheAttributesOfVersitygwAreRead(t *testing.T) {
	s := startSite(t, t.TempDir(), openAsRoot)
	must(t, os.MkdirAll(s.path(".sgwtmp/multipart"), 0o777))
	long := strings.Repeat("v", 3300)
	for name, attributes := range map[string]map[string]string{
		".sgwtmp/multipart/1": {},
		"deleted":             {"delete-marker": ""},
		"unreadable":          {"delete-marker": "", "etag": "x"},
		"early":               {"X-Amz-Meta.Color": "red", "content-encoding": "gzip"},
		"large":               {"metadata": `{"color":"` + long + `"}`},
		"hostile":             {"content-encoding": "a\r\nb: c", "X-Amz-Tagging": `{"private":"yes"}`},
	} {
		must(t, os.WriteFile(s.path(name), []byte("x"), 0o644))
		for attribute, value := range attributes {
			must(t, unix.Setxattr(s.path(name), "user."+attribute, []byte(value), 0))
		}
	}
	must(t, os.Chmod(s.path("unreadable"), 0o600))
	if got := s.List(""); got != "early hostile large" {
		t.Errorf("the bucket lists %q", got)
	}
	for key, want := range map[string]string{"early": "red gzip 0", "large": long + "  0", "hostile": "  1"} {
		out, _, err := s.Read(key, nil)
		must(t, err)
		if got := fmt.Sprintf("%s %s %d", out.Metadata["color"], aws.ToString(out.ContentEncoding), aws.ToInt32(out.TagCount)); got != want {
			t.Errorf("%s has %.50q, want %.50q", key, got, want)
		}
	}
	for key, code := range map[string]string{"deleted": "NoSuchKey", ".sgwtmp/multipart/1": "InvalidArgument"} {
		_, _, err := s.Read(key, nil)
		s.WantCode(err, code)
	}
	_, err := s.PutObject(t.Context(), &s3.PutObjectInput{Bucket: s.Bucket, Key: new("deleted"), Body: strings.NewReader("new"), IfNoneMatch: new("*")})
	must(t, err)
	s.Want("deleted", "new")
}
