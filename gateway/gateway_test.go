package gateway

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// request makes a signed request whose target goes on the wire as it is.
func request(t testing.TB, as sigv4.Credentials, method, front, target, payload string, body io.Reader, fields ...string) *http.Request {
	t.Helper()
	r, err := http.NewRequest(method, front, body)
	if err != nil {
		t.Fatal(err)
	}
	r.URL.Opaque, r.URL.RawQuery, _ = strings.Cut(target, "?")
	for i := 0; i < len(fields); i += 2 {
		r.Header[fields[i]] = append(r.Header[fields[i]], fields[i+1])
	}
	if as.AccessKeyID != "" {
		if err := sigv4.Sign(r, as, "us-east-1", sigv4.S3, payload, iam.At(time.Now())); err != nil {
			t.Fatal(err)
		}
	}
	return r
}

func send(t testing.TB, r *http.Request) (status int, body string) {
	t.Helper()
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

const everything = `"Effect":"Allow","Action":"s3:*","Resource":"*"`

func TestTheServerIsAskedForWhatWasAuthorised(t *testing.T) {
	t.Parallel()
	as := user(t, "asker", everything)
	for _, row := range []struct{ name, target, want string }{
		{"a bucket", "/bucket", "/bucket"},
		{"a bucket with a slash", "/bucket/", "/bucket"},
		{"slashes, dots, spaces and a plus sign", "/bucket//a%2F..%2F%20b/../+c", "/bucket//a/../%20b/../%2Bc"},
		{"needless escapes", "/%62ucket/%61%2b%7E", "/bucket/a%2B~"},
		{"a query", "/bucket?list-type=2&prefix=a+b%2Fc", "/bucket?list-type=2&prefix=a%20b%2Fc"},
		{"a subresource", "/bucket/k?tagging", "/bucket/k?tagging"},
		{"a semicolon that some servers end a parameter at", "/bucket?list-type=2&prefix=a;b", "/bucket?list-type=2&prefix=a%3Bb"},
		{"a header field that was presigned as a parameter", "/bucket/k?X-Amz-Meta-Colour=blue", "/bucket/k"},
	} {
		behind := &server{}
		status, body := send(t, request(t, as, "GET", front(t, behind), row.target, sigv4.UnsignedPayload, nil))
		if status != 200 || len(behind.got) != 1 || behind.got[0].target != row.want {
			t.Errorf("%s: %s became %+v, want %s; %d %s", row.name, row.target, behind.got, row.want, status, body)
		}
	}
}

// TestOnlyTheGatewaySaysWhoAsks, and the server hears nothing that only its own kin may say.
func TestOnlyTheGatewaySaysWhoAsks(t *testing.T) {
	t.Parallel()
	as := user(t, "honest", everything)
	behind := &server{}
	var fields []string
	for _, name := range []string{"X-Auth-Principal", "X_auth_principal", "X-Auth_principal", "x-auth-principal", "X-Auth-User", "X-Auth-Token",
		"X-Forwarded-For", "X-Real-Ip", "Forwarded", "X-Minio-Source-Replication-Request", "X-Rgw-Uid", "X-Amz-Security_token", "Te", "Connection"} {
		fields = append(fields, name, "root")
	}
	fields = append(fields, "X-Amz-Meta-a_b", "two  words", "Content-Type", "text/plain")
	status, body := send(t, request(t, as, "PUT", front(t, behind), "/bucket/k", sigv4.UnsignedPayload, strings.NewReader("x"), fields...))
	if status != 200 || len(behind.got) != 1 {
		t.Fatal(status, body)
	}
	want := http.Header{"X-Auth-Principal": {"arn:aws:iam::000000000000:user/honest"}, "X-Forwarded-For": {"127.0.0.1"},
		"X-Amz-Meta-A_b": {"two  words"}, "Content-Type": {"text/plain"}, "Content-Length": {"1"}, "User-Agent": {"Go-http-client/1.1"},
		"X-Amz-Content-Sha256": {sigv4.UnsignedPayload}}
	got := behind.got[0].header
	for _, signed := range []string{"Authorization", "X-Amz-Date"} {
		if got.Get(signed) == "" {
			t.Errorf("no %s", signed)
		}
		got.Del(signed)
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("the server got\n%v, want\n%v", got, want)
	}
}

func TestNothingButAnAllowPasses(t *testing.T) {
	t.Parallel()
	reader := user(t, "reader", `"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::bucket/open/*"`)
	wrong := sigv4.Credentials{AccessKeyID: reader.AccessKeyID, Secret: "wrong"}
	for _, row := range []struct {
		name           string
		as             sigv4.Credentials
		method, target string
		want           string
	}{
		{"another key", reader, "GET", "/bucket/closed", "AccessDenied"},
		{"another method", reader, "PUT", "/bucket/open/a", "AccessDenied"},
		{"a wrong secret", wrong, "GET", "/bucket/open/a", "SignatureDoesNotMatch"},
		{"an unknown access key", sigv4.Credentials{AccessKeyID: "AKIANOBODY", Secret: "x"}, "GET", "/bucket/open/a", "InvalidAccessKeyId"},
		{"the server's own key", sigv4.Credentials{AccessKeyID: backendKey, Secret: backendSecret}, "GET", "/bucket/open/a", "InvalidAccessKeyId"},
		{"nobody", sigv4.Credentials{}, "GET", "/bucket/open/a", "AccessDenied"},
		{"a list of deletions without permission", reader, "POST", "/bucket?delete", "MalformedXML"},
		{"a subresource of a bucket that S3 does not have", reader, "GET", "/bucket?rgwx-stat", "NotImplemented"},
	} {
		behind := &server{}
		status, body := send(t, request(t, row.as, row.method, front(t, behind), row.target, sigv4.UnsignedPayload, nil))
		// It may be asked whether the bucket is there.
		behind.got = slices.DeleteFunc(behind.got, func(r received) bool { return r.method == http.MethodHead && r.target == "/bucket" })
		if !strings.Contains(body, "<Code>"+row.want+"</Code>") || len(behind.got)+behind.refused > 0 {
			t.Errorf("%s: %d %s, and the server got %+v; want %s", row.name, status, body, behind.got, row.want)
		}
	}
}

// chunked frames text in chunks and signs them; change may spoil the result.
func chunked(r *http.Request, as sigv4.Credentials, trailer string, chunks ...string) string {
	date := r.Header.Get("X-Amz-Date")
	scope := sigv4.Scope{Date: date[:8], Region: "us-east-1", Service: sigv4.S3}
	key := sigv4.DeriveDayKey(as.Secret, scope)
	_, previous, _ := strings.Cut(r.Header.Get("Authorization"), "Signature=")
	link := func(kind, more, data string) string {
		sum := sha256.Sum256([]byte(data))
		mac := hmac.New(sha256.New, key[:])
		fmt.Fprintf(mac, "AWS4-HMAC-SHA256-%s\n%s\n%s\n%s\n%s%x", kind, date, scope, previous, more, sum)
		previous = hex.EncodeToString(mac.Sum(nil))
		return previous
	}
	var out strings.Builder
	nothing := fmt.Sprintf("%x\n", sha256.Sum256(nil))
	for _, data := range append(chunks, "") {
		fmt.Fprintf(&out, "%x;chunk-signature=%s\r\n", len(data), link("PAYLOAD", nothing, data))
		if data != "" {
			out.WriteString(data + "\r\n")
		}
	}
	if trailer != "" {
		fmt.Fprintf(&out, "%s\r\nx-amz-trailer-signature:%s\r\n", trailer, link("TRAILER", "", trailer+"\n"))
	}
	return out.String() + "\r\n"
}

// TestAWrongBodyLeavesNoObject: the hash of a plain body is for the server to prove, and what
// chunks and trailers say is proven before the server has the last byte.
func TestAWrongBodyLeavesNoObject(t *testing.T) {
	t.Parallel()
	as := user(t, "writer", everything)
	const text, sum = "hello world", "x-amz-checksum-crc32:DUoRhQ=="
	hash := sigv4.HexBody([]byte(text))
	const signed, signedTrailer, unsignedTrailer = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER", "STREAMING-UNSIGNED-PAYLOAD-TRAILER"
	plainChunks := "b\r\n" + text + "\r\n0\r\n"
	type change = func(string) string
	same := change(func(s string) string { return s })
	for _, row := range []struct {
		name, payload, trailer string
		body                   change // of what was signed
		want                   string // error code
	}{
		{"a signed hash", hash, "", func(string) string { return text }, ""},
		{"another body", hash, "", func(string) string { return "hello World" }, "the server's"},
		{"no signed body", sigv4.UnsignedPayload, "", func(string) string { return text }, ""},
		{"signed chunks", signed, "", same, ""},
		{"a changed byte in the last chunk", signed, "", func(s string) string { return strings.Replace(s, "world", "World", 1) }, "SignatureDoesNotMatch"},
		{"a changed byte in the first", signed, "", func(s string) string { return strings.Replace(s, "hello", "Hello", 1) }, "SignatureDoesNotMatch"},
		{"no final chunk", signed, "", func(s string) string { return s[:strings.LastIndex(s, "0;")] }, "IncompleteBody"},
		{"more behind it", signed, "", func(s string) string { return s + "x" }, "IncompleteBody"},
		{"signed chunks and trailer", signedTrailer, sum, same, ""},
		{"a changed trailer", signedTrailer, sum, func(s string) string { return strings.Replace(s, "DUoR", "DUoS", 1) }, "SignatureDoesNotMatch"},
		{"a trailer", unsignedTrailer, sum, func(string) string { return plainChunks + sum + "\r\n\r\n" }, ""},
		{"a wrong checksum", unsignedTrailer, sum, func(string) string { return strings.Replace(plainChunks, "world", "World", 1) + sum + "\r\n\r\n" }, "BadDigest"},
		{"no trailer", unsignedTrailer, sum, func(string) string { return plainChunks + "\r\n" }, "MalformedTrailerError"},
	} {
		for _, sidecar := range []string{"inside", "socket", "inside, with trailers"} {
			t.Run(row.name+"/"+sidecar, func(t *testing.T) {
				behind := &server{}
				url := front(t, behind, func(c *Config) {
					if sidecar == "socket" {
						c.Sidecar = overSocket(t)
					}
					c.Trailers = new(strings.Contains(sidecar, "trailers"))
				})
				fields := []string{"X-Amz-Decoded-Content-Length", fmt.Sprint(len(text)), "Content-Encoding", "aws-chunked"}
				if row.trailer != "" {
					fields = append(fields, "X-Amz-Trailer", "x-amz-checksum-crc32")
				}
				r := request(t, as, "PUT", url, "/bucket/k", row.payload, nil, fields...)
				body := row.body(chunked(r, as, row.trailer, text[:6], text[6:]))
				r.Body, r.ContentLength = io.NopCloser(strings.NewReader(body)), int64(len(body))
				status, answer := send(t, r)
				behind.mu.Lock()
				defer behind.mu.Unlock()
				switch {
				case row.want == "":
					if status != 200 || len(behind.got) != 1 || behind.got[0].body != text || (behind.got[0].header.Get("X-Amz-Trailer") != "") != (row.trailer != "" && strings.Contains(sidecar, "trailers")) {
						t.Errorf("%d %s; the server got %+v", status, answer, behind.got)
					}
				case len(behind.got) > 0:
					t.Errorf("the server keeps %+v", behind.got)
				case row.want != "the server's" && !strings.Contains(answer, "<Code>"+row.want+"</Code>"):
					t.Errorf("%d %s, want %s", status, answer, row.want)
				}
			})
		}
	}
}

// TestEveryKeyReachesTheServerAsItWasDecided sends keys in every spelling.
func TestEveryKeyReachesTheServerAsItWasDecided(t *testing.T) {
	t.Parallel()
	as := user(t, "speller", everything)
	var told Record
	behind := &server{}
	front := front(t, behind, func(c *Config) { c.Observe = func(r *Record) { told = *r } })
	tb := t
	rapid.Check(t, func(t *rapid.T) {
		var key, target strings.Builder
		for _, c := range rapid.SliceOfN(rapid.SampledFrom([]rune("/./..+ %25aZ~_-=&;:@?#\"<>\\ü日'*")), 1, 20).Draw(t, "key") {
			key.WriteRune(c)
			for _, b := range []byte(string(c)) {
				if strings.IndexByte("/.aZ~_-+=&;:@'*", b) >= 0 && rapid.Bool().Draw(t, "plain") {
					target.WriteByte(b)
				} else {
					fmt.Fprintf(&target, rapid.SampledFrom([]string{"%%%02X", "%%%02x"}).Draw(t, "case"), b)
				}
			}
		}
		behind.got = nil
		status, body := send(tb, request(tb, as, "GET", front, "/bucket/"+target.String(), sigv4.UnsignedPayload, nil))
		if status != 200 || len(behind.got) != 1 || told.Key != key.String() {
			t.Fatalf("%d %s: decided about %q, want %q", status, body, told.Key, key.String())
		}
		if got, err := url.PathUnescape(behind.got[0].target); err != nil || got != "/bucket/"+told.Key {
			t.Fatalf("the server was asked for %q, and the decision was about %q", got, told.Key)
		}
	})
}

// TestKeysThatFilesCannotTellApartAreRefused unless the server can.
func TestKeysThatFilesCannotTellApartAreRefused(t *testing.T) {
	t.Parallel()
	as := user(t, "walker", everything)
	behind := &server{}
	url := front(t, behind, func(c *Config) { c.ExactKeys = new(false) })
	for key, fine := range map[string]bool{
		"open/../closed": false, "open/./a": false, "open//a": false, "/a": false, "..": false, "a/..": false, "./a": false, "a//": false,
		"a/": true, "a.": true, "a../b": true, ".a/b": true, "...": true,
	} {
		behind.got = nil
		status, body := send(t, request(t, as, "GET", url, "/bucket/"+key, sigv4.UnsignedPayload, nil))
		if (status == 200) != fine || (len(behind.got) == 1) != fine {
			t.Errorf("GET %s: %d %s", key, status, body)
		}
		behind.got = nil
		status, body = send(t, request(t, as, "PUT", url, "/bucket/copy", sigv4.UnsignedPayload, nil, "X-Amz-Copy-Source", "/bucket/"+key))
		if (status == 200) != fine || (len(behind.got) == 1) != fine {
			t.Errorf("copy %s: %d %s", key, status, body)
		}
	}
}

// TestListsDoNotLeaveTheirFolder, whose names a policy may let somebody list: the server could follow the dots.
func TestListsDoNotLeaveTheirFolder(t *testing.T) {
	t.Parallel()
	as := user(t, "reader-of-lists", everything)
	behind := &server{}
	url := front(t, behind, func(c *Config) { c.ExactKeys = new(false) })
	for query, fine := range map[string]bool{
		"prefix=open%2F..%2Fclosed%2F": false, "prefix=open%2F%2E%2E": false, "list-type=2&prefix=..%2F": false, "prefix=open%2F.%2Fa": false,
		"prefix=open%2F&marker=open%2F..%2Fclosed%2Fa": false, "list-type=2&start-after=..%2Fa": false, "versions=&key-marker=a%2F..%2Fb": false,
		"prefix=open%2F": true, "prefix=open%2F.": true, "prefix=open%2F..a": true, "prefix=": true, "prefix=%2F": true, "prefix=a%3B%25": true,
	} {
		behind.got = nil
		status, body := send(t, request(t, as, "GET", url, "/bucket?"+query, sigv4.UnsignedPayload, nil))
		if (status == 200) != fine || (len(behind.got) == 1) != fine {
			t.Errorf("GET ?%s: %d %s", query, status, body)
		}
	}
}

func TestAListOfDeletionsIsDecidedKeyByKey(t *testing.T) {
	t.Parallel()
	as := user(t, "cleaner", `"Effect":"Allow","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::bucket/tmp/*"`)
	list := func(keys ...string) (text string) {
		for _, key := range keys {
			text += "<Object><Key>" + key + "</Key></Object>"
		}
		return "<Delete>" + text + "</Delete>"
	}
	long := make([]string, 1000)
	for i := range long {
		long[i] = fmt.Sprintf("tmp/%0500d", i)
	}
	const deleted = "<Deleted><Key>tmp/a</Key></Deleted>"
	for _, row := range []struct {
		name, body, sent string
		errors           int
	}{
		{"all may be deleted", list("tmp/a", "tmp/&lt;b"), list("tmp/a", "tmp/&lt;b"), 0},
		{"one may not", list("tmp/a", "kept", "tmp/&lt;b"), list("tmp/a", "tmp/&lt;b"), 1},
		{"none may", list("kept", "too"), "", 2},
		{"a version may not", "<Delete><Object><Key>tmp/a</Key><VersionId>v1</VersionId></Object>" + list("tmp/a")[len("<Delete>"):], list("tmp/a"), 1},
		{"a thousand", list(long...), list(long...), 0},
	} {
		for _, payload := range []string{sigv4.HexBody([]byte(row.body)), sigv4.UnsignedPayload} {
			behind := &server{answer: func(w http.ResponseWriter, _ *http.Request) {
				io.WriteString(w, `<DeleteResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">`+deleted+"</DeleteResult>")
			}}
			status, body := send(t, request(t, as, "POST", front(t, behind), "/bucket?delete", payload, strings.NewReader(row.body)))
			sent, md5 := "", ""
			if len(behind.got) > 0 {
				sent, md5 = behind.got[0].body, behind.got[0].header.Get("Content-Md5")
			}
			var result struct {
				Deleted, Error []struct{ Key, Code, VersionId string }
			}
			err := xml.Unmarshal([]byte(body), &result)
			if status != 200 || err != nil || sent != row.sent || len(result.Error) != row.errors || (sent != "") != (len(result.Deleted) == 1) || (md5 != "") != (sent != "") {
				t.Errorf("%s: %d %.300s, %v; the server got %.300s with MD5 %q", row.name, status, body, err, sent, md5)
			}
			for _, refused := range result.Error {
				if (refused.VersionId == "v1") != (refused.Key == "tmp/a") {
					t.Errorf("%s: the refusal is about version %q of %s", row.name, refused.VersionId, refused.Key)
				}
			}
		}
	}
}

// TestBrowserFormsBecomeObjects, if their policy allows what they hold.
func TestBrowserFormsBecomeObjects(t *testing.T) {
	t.Parallel()
	as := user(t, "visitor", everything)
	for _, row := range []struct {
		name, key, file, status string
		want                    string // in the answer
		code                    int
	}{
		{"a form", "in/a b", "hello", "", "", 204},
		{"one that wants a document", "in/a&b", "hello", "201", "<Key>in/a&amp;b</Key>", 201},
		{"an empty file", "in/none", "", "200", "<Code>EntityTooSmall</Code>", 400},
		{"a file that is too large", "in/large", strings.Repeat("x", 101), "", "<Code>EntityTooLarge</Code>", 400},
		{"a key that the policy does not have", "out/a", "hello", "", "<Code>AccessDenied</Code>", 403},
	} {
		behind := &server{}
		now := time.Now().UTC()
		scope := sigv4.Scope{Date: now.Format("20060102"), Region: "us-east-1", Service: sigv4.S3}
		fields := []string{"key", row.key, "success_action_status", row.status, "Content-Type", "text/plain", "x-amz-meta-colour", "blue",
			"x-amz-algorithm", "AWS4-HMAC-SHA256", "x-amz-credential", string(as.AccessKeyID) + "/" + scope.String(), "x-amz-date", now.Format("20060102T150405Z")}
		policy := base64.StdEncoding.EncodeToString(fmt.Appendf(nil, `{"expiration":%q,"conditions":[{"bucket":"bucket"},["starts-with","$key","in/"],["content-length-range",1,100],
			["starts-with","$success_action_status",""],["starts-with","$Content-Type",""],["starts-with","$x-amz-meta-colour",""],
			["starts-with","$x-amz-algorithm",""],["starts-with","$x-amz-credential",""],["starts-with","$x-amz-date",""]]}`, now.Add(time.Hour).Format(time.RFC3339)))
		key := sigv4.DeriveDayKey(as.Secret, scope)
		mac := hmac.New(sha256.New, key[:])
		io.WriteString(mac, policy)
		var body bytes.Buffer
		form := multipart.NewWriter(&body)
		for fields := append(fields, "policy", policy, "x-amz-signature", hex.EncodeToString(mac.Sum(nil))); len(fields) > 0; fields = fields[2:] {
			form.WriteField(fields[0], fields[1])
		}
		file, _ := form.CreateFormFile("file", "a.txt")
		io.WriteString(file, row.file)
		form.Close()
		front := front(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodOptions {
				w.Header().Set("Access-Control-Allow-Origin", r.Header.Get("Origin")+" may "+r.Header.Get("Access-Control-Request-Method"))
				return
			}
			behind.ServeHTTP(w, r)
		}))
		response, err := http.DefaultClient.Do(request(t, sigv4.Credentials{}, "POST", front, "/bucket", "", &body, "Content-Type", form.FormDataContentType(), "Origin", "page", "Cache-Control", "max-age=0"))
		if err != nil {
			t.Fatal(err)
		}
		answer, err := io.ReadAll(response.Body)
		response.Body.Close()
		status := response.StatusCode
		if status != row.code || !strings.Contains(string(answer), row.want) || err != nil {
			t.Errorf("%s: %d %s, %v, want %d %s", row.name, status, answer, err, row.code, row.want)
		}
		if got := response.Header.Get("Access-Control-Allow-Origin"); got != "page may POST" && row.code != http.StatusForbidden { // whose bucket nobody has looked at
			t.Errorf("%s: the page cannot read the answer: %q", row.name, got)
		}
		if at, _ := url.PathUnescape(response.Header.Get("Location")); status < 300 && at != front+"/bucket/"+row.key {
			t.Errorf("%s: the object is at %q", row.name, at)
		}
		if status >= 300 {
			if len(behind.got) > 0 {
				t.Errorf("%s: the server got %+v", row.name, behind.got)
			}
			continue
		}
		if len(behind.got) != 1 {
			t.Fatalf("%s: the server got %+v", row.name, behind.got)
		}
		got := behind.got[0]
		target, _ := url.PathUnescape(got.target)
		if got.method != "PUT" || target != "/bucket/"+row.key || got.body != row.file || got.header.Get("Content-Type") != "text/plain" || got.header.Get("X-Amz-Meta-Colour") != "blue" || got.header.Get("Cache-Control") != "" {
			t.Errorf("%s: the server got %+v", row.name, got)
		}
	}
}
