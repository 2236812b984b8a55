package s3

import (
	"errors"
	"net/url"
	"path"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/iam"
)

func TestEveryForwardedNameHasAForm(t *testing.T) {
	for _, name := range SentParameters() {
		if CheckParameter(name, "") != nil || CheckParameter(name, "\x00") == nil {
			t.Errorf("the parameter %s has no form: declare one in param.go", name)
		}
	}
	for _, h := range headers {
		if h.form == 0 {
			t.Errorf("the header %s has no form: declare one in header.go", h.name)
		}
	}
	for _, name := range SentHeaders() {
		for _, spelling := range []string{name, strings.ToLower(name), strings.ToUpper(name)} {
			if CheckHeader(spelling, "") != nil || CheckHeader(spelling, "a\nb") == nil {
				t.Errorf("the header %s has no form: declare one in sent.go", spelling)
			}
		}
	}
}

// mapError returns the error code with which a request is rejected, or "".
func mapError(t testing.TB, method, target, body string, header ...string) iam.Code {
	t.Helper()
	m, err := New(Config{OtherHosts: true})
	if err != nil {
		t.Fatal(err)
	}
	req := Request{Method: method, Target: target, Host: "s3", Body: []byte(body), HasBody: true}
	if len(header) > 0 {
		req.Headers = []Header{{Name: header[0], Value: header[1]}}
	}
	if rejected, ok := errors.AsType[*iam.Error](m.Map(&req, new(Result))); ok {
		return rejected.Code
	}
	return ""
}

func TestIDsAreCheckedWhereverTheyAppear(t *testing.T) {
	for id, want := range map[string]iam.Code{
		"null": "",
		"3/L4kqtJlcpXroDTDmJ+rmSpXd3dIbrHY+MTRCx=": "", // Amazon S3
		".xAb_c..d-e--":    "", // Amazon S3
		"2~Fj8-bd_0":       "", // Ceph
		"1700000000.12345": "", // Swift
		"/a//b/":           "", // base64

		".": InvalidArgument, "..": InvalidArgument, "../other": InvalidArgument, "a/../b": InvalidArgument, "a/.": InvalidArgument,
		`..\other`: InvalidArgument, "%2e%2e/other": InvalidArgument, "..%2fother": InvalidArgument, "%252e%252e": InvalidArgument,
		"\uff0e\uff0e/other": InvalidArgument, ".. /other": InvalidArgument, "/": InvalidArgument, strings.Repeat("a", maxID+1): InvalidArgument,
	} {
		escaped := strings.ReplaceAll(url.QueryEscape(id), "+", "%20")
		for place, got := range map[string]iam.Code{
			"uploadId":          mapError(t, "DELETE", "/bucket/k?uploadId="+escaped, ""),
			"versionId":         mapError(t, "GET", "/bucket/k?versionId="+escaped, ""),
			"upload-id-marker":  mapError(t, "GET", "/bucket?uploads&upload-id-marker="+escaped, ""),
			"version-id-marker": mapError(t, "GET", "/bucket?versions&version-id-marker="+escaped, ""),
			"copy source":       mapError(t, "PUT", "/bucket/k", "", "x-amz-copy-source", "bucket/a?versionId="+escaped),
			"DeleteObjects":     mapError(t, "POST", "/bucket?delete", "<Delete><Object><Key>k</Key><VersionId>"+id+"</VersionId></Object></Delete>"),
			"KMS key":           mapError(t, "PUT", "/bucket/k", "", "x-amz-server-side-encryption-aws-kms-key-id", id),
		} {
			if got != want {
				t.Errorf("%s %.40q: got %q, want %q", place, id, got, want)
			}
		}
	}
}

func TestHeadersAreCheckedAlsoInTheQuery(t *testing.T) {
	for _, row := range []struct{ name, good, bad string }{
		{"x-amz-storage-class", "STANDARD_IA", "../x"},
		{"X-Amz-Checksum-Crc32", "AAAAAA==-3", "../x"},
		{"X-AMZ-MP-OBJECT-SIZE", "5", "-5"},
		{"Content-MD5", "1B2M2Y8AsgTpgAmY7PhCfg==", "a.b"},
		{"x-amz-meta-note", "größe\t1", "a\r\nb"},
	} {
		for value, want := range map[string]iam.Code{row.good: "", row.bad: InvalidArgument} {
			if got := mapError(t, "PUT", "/bucket/k", "", row.name, value); got != want {
				t.Errorf("header %s: %q: got %q, want %q", row.name, value, got, want)
			}
			if got := mapError(t, "PUT", "/bucket/k?"+row.name+"="+url.QueryEscape(value), ""); got != want {
				t.Errorf("parameter %s=%q: got %q, want %q", row.name, value, got, want)
			}
		}
	}
}

// checkIDStaysInside fails if an accepted ID leaves a directory, as a server may decode it.
func checkIDStaysInside(t interface{ Fatalf(string, ...any) }, id string) {
	if id == "" || CheckID("id", id) != nil {
		return
	}
	for range 3 {
		if file := path.Join("/uploads/key", strings.ReplaceAll(id, `\`, "/")); !strings.HasPrefix(file, "/uploads/key/") {
			t.Fatalf("%q is accepted, and names %s", id, file)
		}
		if decoded, err := url.QueryUnescape(id); err == nil {
			id = decoded
		}
	}
}

func TestAnAcceptedIDStaysInsideItsDirectory(t *testing.T) {
	pieces := rapid.SampledFrom([]string{".", "..", "/", `\`, "%2e", "%2F", "%25", "2e", "a", "+"})
	rapid.Check(t, func(t *rapid.T) {
		checkIDStaysInside(t, strings.Join(rapid.SliceOfN(pieces, 1, 6).Draw(t, "pieces"), ""))
	})
}

func FuzzID(f *testing.F) {
	for _, id := range []string{"a/b.c+d=", "../a", "%2e%2e%2fa", "/"} {
		f.Add(id)
	}
	f.Fuzz(func(t *testing.T, id string) { checkIDStaysInside(t, id) })
}
