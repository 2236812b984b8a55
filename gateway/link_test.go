package gateway

import (
	"encoding/xml"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/s3list"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
)

// linkedTo is the address that the store gives links.
const linkedTo = "https://s3.example.org"

// library is a bucket photos with objects by key, each with its media type. It lists three names at a time.
type library map[string]string

func (l library) answer(w http.ResponseWriter, r *http.Request) {
	key, inside := strings.CutPrefix(r.URL.Path, "/photos/")
	if !inside {
		l.list(w, r.URL.Query())
		return
	}
	media, exists := l[key]
	if !exists {
		http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
		return
	}
	w.Header().Set("Content-Type", media)
	w.Header().Set("X-Amz-Meta-Owner", "of the owner")
	http.ServeContent(w, r, "", time.Time{}, strings.NewReader("content of "+key))
}

func (l library) list(w http.ResponseWriter, q url.Values) {
	var names []string
	for key := range l {
		if rest, inside := strings.CutPrefix(key, q.Get("prefix")); inside {
			first, _, folder := strings.Cut(rest, "/")
			if folder {
				first += "/"
			}
			if name := q.Get("prefix") + first; name > q.Get("continuation-token") && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	list := s3list.Page{XMLName: xml.Name{Local: "ListBucketResult"}, EncodingType: "url", IsTruncated: len(names) > 3}
	if list.IsTruncated {
		names, list.NextContinuationToken = names[:3], names[2]
	}
	for _, name := range names {
		text := url.QueryEscape(name)
		if strings.HasSuffix(name, "/") && name != q.Get("prefix") {
			list.Folders = append(list.Folders, text)
		} else {
			list.Contents = append(list.Contents, s3list.Entry{Key: text, Size: 1234567, LastModified: "2026-05-01T10:30:00Z"})
		}
	}
	_ = xml.NewEncoder(w).Encode(list)
}

// linkOf makes a link, and returns its path.
func linkOf(t *testing.T, owner sigv4.Credentials, resource string) (path string, id iam.AccessKeyID) {
	t.Helper()
	made, _, err := client.Do(t.Context(), as(t, owner), v1.CreateLink, v1.NewLink{Resource: resource, Seconds: 30 * 24 * 3600})
	if err != nil {
		t.Fatal(err)
	}
	settle(t)
	return strings.TrimPrefix(made.URL, linkedTo), made.ID
}

func follow(t *testing.T, method, front, path string, fields ...string) (*http.Response, string) {
	t.Helper()
	response, err := http.DefaultClient.Do(request(t, sigv4.Credentials{}, method, front, path, "", nil, fields...))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response, string(text)
}

func TestALinkOpensItsFolderAndNothingElse(t *testing.T) {
	t.Parallel()
	owner := user(t, "librarian", everything)
	path, _ := linkOf(t, owner, "s3://photos/2026/")
	token := strings.TrimSuffix(path, "/photos/2026/")
	objects := library{
		"2026/": "", "2026/a b+c%41 ü.txt": "text/plain", "2026/b.txt": "text/plain", "2026/c.txt": "text/plain", "2026/d.txt": "text/plain", "2026/05/e.txt": "text/plain",
		"2026-secret/s.txt": "text/plain", "2025/s.txt": "text/plain", "s.txt": "text/plain",
	}
	for _, exact := range []bool{true, false} {
		for _, row := range []struct {
			name, method, path string
			status             int
			want               string
		}{
			{"the folder", "GET", "/photos/2026/", 200, `<a href="./a%20b%2Bc%2541%20%C3%BC.txt"><bdi>a b+c%41 ü.txt</bdi></a></td><td>1.23 MB</td><td>2026-05-01 10:30</td>`},
			{"behind the first page", "GET", "/photos/2026/", 200, `<a href="./d.txt">`},
			{"a folder in it", "GET", "/photos/2026/05/", 200, `<a href="./e.txt">`},
			{"an empty folder in it", "GET", "/photos/2026/06/", 200, `This folder is empty.`},
			{"its head", "HEAD", "/photos/2026/", 200, ""},
			{"an object", "GET", "/photos/2026/a%20b%2Bc%2541%20%C3%BC.txt", 200, "content of 2026/a b+c%41 ü.txt"},
			{"what is not there", "GET", "/photos/2026/z.txt", 404, "The file does not exist."},
			{"the folder above", "GET", "/photos/", 403, "expired or was revoked"},
			{"the bucket without a slash", "GET", "/photos", 403, "expired or was revoked"},
			{"no bucket", "GET", "/", 403, "expired or was revoked"},
			{"nothing", "GET", "", 403, "expired or was revoked"},
			{"a name that begins alike", "GET", "/photos/2026-secret/s.txt", 403, "expired or was revoked"},
			{"a folder that begins alike", "GET", "/photos/2026-secret/", 403, "expired or was revoked"},
			{"another bucket", "GET", "/other/2026/b.txt", 403, "expired or was revoked"},
			{"the list of another prefix", "GET", "/photos/2026/?list-type=2&prefix=2026-secret/", 200, "b.txt"},
			{"an earlier version", "GET", "/photos/2026/b.txt?versionId=1", 200, "content of 2026/b.txt"},
			{"an upload", "PUT", "/photos/2026/b.txt", 405, "downloads"},
			{"a deletion", "DELETE", "/photos/2026/b.txt", 405, "downloads"},
			{"a list of deletions", "POST", "/photos/2026/?delete", 405, "downloads"},
		} {
			behind := &server{answer: objects.answer}
			front := front(t, behind, func(c *Config) { c.ExactKeys = &exact })
			response, text := follow(t, row.method, front, token+row.path, "X-Amz-Copy-Source", "/photos/s.txt")
			if response.StatusCode != row.status || !strings.Contains(text, row.want) || strings.Contains(text, "secret") {
				t.Errorf("%s: %d %s, want %d %s", row.name, response.StatusCode, text, row.status, row.want)
			}
			asksForLittle(t, behind)
		}
		for _, up := range []string{"..", "%2e%2e", "%2E%2E/%2E%2E/photos", "x/../..", "..%2F", "%2F..%2F"} {
			behind := &server{answer: objects.answer}
			front := front(t, behind, func(c *Config) { c.ExactKeys = &exact })
			if response, text := follow(t, "GET", front, path+up+"/2026-secret/s.txt"); response.StatusCode < 400 {
				t.Errorf("%s leads to %s", up, text)
			}
			asksForLittle(t, behind)
		}
	}
	if response, _ := follow(t, "GET", front(t, &server{answer: objects.answer}), path+"b.txt", "Range", "bytes=0-6"); response.StatusCode != 206 || response.ContentLength != 7 ||
		response.Header.Get("Content-Type") != "text/plain; charset=utf-8" {
		t.Errorf("a part: %s %v", response.Status, response.Header)
	}
	wrong := path[:len(linksPath)+25] + "AAAA" + path[len(linksPath)+29:]
	if response, text := follow(t, "GET", front(t, &server{answer: objects.answer}), wrong); response.StatusCode != 403 || !strings.Contains(text, "expired or was revoked") {
		t.Errorf("a guessed link: %s %s", response.Status, text)
	}
}

// asksForLittle reports what a server was asked for beside the folder photos/2026/.
func asksForLittle(t *testing.T, s *server) {
	t.Helper()
	for _, got := range s.got {
		listed := strings.HasPrefix(got.target, "/photos?") && strings.Contains(got.target, "prefix=2026%2F") && !strings.Contains(got.target, "secret")
		known := got.method == http.MethodHead && !strings.Contains(strings.Trim(got.target, "/"), "/") // whether there is such a bucket
		if !listed && !known && !strings.HasPrefix(got.target, "/photos/2026/") || strings.Contains(got.target, "versionId") || got.header.Get("X-Amz-Copy-Source") != "" {
			t.Errorf("the server is asked for %s %s", got.method, got.target)
		}
	}
}

// TestALinkIsWorthWhatItsOwnerIs at the moment of use, in the same place.
func TestALinkIsWorthWhatItsOwnerIs(t *testing.T) {
	t.Parallel()
	owner := user(t, "lender", `"Effect":"Allow","Action":["s3:GetObject","s3:ListBucket"],"Resource":"*"`)
	admin, lender := operator(t), client.UserNamed("lender")
	front := front(t, &server{answer: library{"2026/b.txt": "text/plain"}.answer})
	path, id := linkOf(t, owner, "s3://photos/2026/")
	single, _ := linkOf(t, owner, "s3://photos/2026/b.txt")
	works := func(step string, want int) {
		t.Helper()
		settle(t)
		for _, path := range []string{path, path + "b.txt", single} {
			if response, text := follow(t, "GET", front, path, "Referer", "https://intranet.example"); response.StatusCode != want {
				t.Errorf("%s: %s %s, want %d", step, response.Status, text, want)
			}
		}
	}
	must := func(_ client.Meta, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	works("at first", 200)
	for name, condition := range map[string]string{
		"another address":      `"NotIpAddress":{"aws:SourceIp":"10.0.0.0/8"}`,
		"a page of another":    `"StringLike":{"aws:Referer":"https://intranet.example*"}`,
		"no second factor":     `"BoolIfExists":{"aws:MultiFactorAuthPresent":"false"}`,
		"URLs with signatures": `"StringEquals":{"s3:authType":"REST-QUERY-STRING"}`,
	} {
		must(admin.PutInline(t.Context(), lender, "deny", `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{`+condition+`}}]}`))
		works("a Deny for "+name, 403)
		must(admin.DeleteInline(t.Context(), lender, "deny"))
	}
	works("without a Deny", 200)
	must(admin.DetachPolicy(t.Context(), lender, "arn:aws:iam::000000000000:policy/lender"))
	works("without a permission", 403)
	must(admin.AttachPolicy(t.Context(), lender, "arn:aws:iam::000000000000:policy/lender"))
	must(client.Change(t.Context(), admin, v1.UpdateUser, v1.UserChange{Status: iam.Inactive.String()}, v1.UserName.Is("lender")))
	works("disabled", 403)
	must(client.Change(t.Context(), admin, v1.UpdateUser, v1.UserChange{Status: iam.Active.String()}, v1.UserName.Is("lender")))
	works("enabled", 200)
	must(client.Change(t.Context(), as(t, owner), v1.DeleteLink, v1.None{}, v1.AccessKeyID.Is(string(id))))
	settle(t)
	if response, _ := follow(t, "GET", front, path); response.StatusCode != 403 {
		t.Errorf("a link that was taken back: %s", response.Status)
	}
	path, _ = linkOf(t, owner, "s3://photos/2026/")
	must(client.Change(t.Context(), admin, v1.DeleteUser, v1.None{}, v1.UserName.Is("lender"), v1.Cascade.Is(true)))
	must(admin.DeletePolicy(t.Context(), "arn:aws:iam::000000000000:policy/lender"))
	user(t, "lender", everything)
	works("of a user whose name somebody else has now", 403)
}

// TestALinkIsNoneToTheBucketOfAnother: who makes a bucket of the same name gives nothing to the former owner's guests.
func TestALinkIsNoneToTheBucketOfAnother(t *testing.T) {
	t.Parallel()
	_, before, _ := tenant(t, "before")
	_, after, _ := tenant(t, "after")
	objects := library{"2026/b.txt": "text/plain"}
	buckets := &shelf{buckets: map[string]bool{}}
	front := front(t, &server{answer: func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			objects.answer(w, r)
		} else {
			buckets.answer(w, r)
		}
	}}, withStore(t))
	ask := func(who sigv4.Credentials, method string, want int) {
		t.Helper()
		settle(t)
		if status, text := send(t, request(t, who, method, front, "/photos", sigv4.HexBody(nil), http.NoBody)); status != want {
			t.Fatal(method, status, text)
		}
		settle(t)
	}
	ask(before, "PUT", 200)
	path, _ := linkOf(t, before, "s3://photos/2026/")
	if response, text := follow(t, "GET", front, path); response.StatusCode != 200 {
		t.Fatal(response.Status, text)
	}
	ask(before, "DELETE", 204)
	ask(after, "PUT", 200)
	if response, text := follow(t, "GET", front, path); response.StatusCode != 403 {
		t.Errorf("another account has the bucket now, and the link gets %s %s", response.Status, text)
	}
	ask(after, "DELETE", 204)
}

// TestObjectsRunNothing: who writes into a folder must not learn the address by which others read it.
func TestObjectsRunNothing(t *testing.T) {
	t.Parallel()
	owner := user(t, "host", everything)
	objects := library{"2026/<script>alert(1)</script>\"'.txt": "text/plain", "2026/javascript:alert(1)": "text/plain", "2026/../": "", "2026//x": "text/plain"}
	types := map[string]string{
		"text/html": "attachment", "image/svg+xml": "attachment", "image/x+xml": "attachment", "text/xml; charset=utf-8": "attachment", "application/xhtml+xml": "attachment",
		"": "attachment", "text/javascript": "attachment", "image/png": "inline", "text/plain; charset=utf-8": "inline", "application/pdf": "inline", "video/mp4": "inline",
	}
	for media := range types {
		objects["2026/"+strings.ReplaceAll(media, "/", "_")] = media
	}
	front := front(t, &server{answer: objects.answer})
	path, _ := linkOf(t, owner, "s3://photos/2026/")
	safe := func(name string, h http.Header) {
		t.Helper()
		if !strings.HasPrefix(h.Get("Content-Security-Policy"), "default-src 'none'; ") || h.Get("Referrer-Policy") != "no-referrer" || h.Get("X-Content-Type-Options") != "nosniff" ||
			h.Get("Access-Control-Allow-Origin") != "" || h.Get("X-Amz-Meta-Owner") != "" || !strings.Contains(h.Get("Cache-Control"), "private") {
			t.Errorf("%s: %v", name, h)
		}
	}
	response, page := follow(t, "GET", front, path)
	safe("the page", response.Header)
	for _, want := range []string{
		`<a href="./%3Cscript%3Ealert%281%29%3C/`, `<a href="./javascript%3Aalert%281%29">`, `<td><bdi>../</bdi></td>`, `<a href=".//"><bdi>/</bdi></a>`,
	} {
		if !strings.Contains(page, want) {
			t.Errorf("no %s in %s", want, page)
		}
	}
	if strings.Contains(page, "<script") {
		t.Errorf("a script is in %s", page)
	}
	for media, how := range types {
		name := url.PathEscape(strings.ReplaceAll(media, "/", "_"))
		if media == "" {
			continue
		}
		response, _ := follow(t, "GET", front, path+name)
		safe(media, response.Header)
		if got := response.Header.Get("Content-Disposition"); !strings.HasPrefix(got, how+"; ") {
			t.Errorf("%s: %s, want %s", media, got, how)
		}
		if response, _ := follow(t, "GET", front, path+name+"?download"); !strings.HasPrefix(response.Header.Get("Content-Disposition"), "attachment; ") {
			t.Errorf("%s is shown, and not saved", media)
		}
	}
}

// linkLog is a log that handlers write while a test reads it.
type linkLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *linkLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *linkLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// TestLinkTokensAreNeverLogged, whatever becomes of a request.
func TestLinkTokensAreNeverLogged(t *testing.T) {
	t.Parallel()
	owner := user(t, "archivist", everything)
	path, id := linkOf(t, owner, "s3://photos/2026/")
	var log, requests linkLog
	var fails atomic.Bool
	objects := library{"2026/a": "", "2026/b": "", "2026/c": "", "2026/d": ""}
	front := front(t, &server{answer: func(w http.ResponseWriter, r *http.Request) {
		if fails.Load() && r.URL.Query().Has("continuation-token") {
			panic(http.ErrAbortHandler)
		}
		objects.answer(w, r)
	}}, func(c *Config) {
		c.Logger, c.AccessLog.RequestLog = slog.New(slog.NewJSONHandler(&log, nil)), &requests
	})
	follow(t, "GET", front, path)
	follow(t, "GET", front, path+"a")
	follow(t, "GET", front, strings.Replace(path, "/photos/", "/other/", 1))
	fails.Store(true)
	response, err := http.Get(front + path)
	if err == nil {
		_, err = io.ReadAll(response.Body)
		response.Body.Close()
	}
	if err == nil {
		t.Error("a list that breaks off looks complete")
	}
	wait.Until(t, "the denied request is logged", func() bool { return strings.Contains(requests.String(), `"bucket":"other"`) })
	secret := path[len(linksPath)+21 : len(linksPath)+53]
	if text := log.String() + requests.String(); strings.Contains(text, secret) || !strings.Contains(text, fmt.Sprintf(`"access_key":%q`, id)) || !strings.Contains(text, `"bucket":"other"`) {
		t.Errorf("the logs: %s", text)
	}
}

func TestTheGatewaySaysThatItServesLinks(t *testing.T) {
	t.Parallel()
	console := "https://store.example.org"
	front := front(t, &server{}, func(c *Config) { c.Console = []string{console} })
	if response, _ := follow(t, "GET", front, linksPath, "Origin", console); response.StatusCode != 204 || response.Header.Get("Access-Control-Allow-Origin") != console {
		t.Errorf("%s %v", response.Status, response.Header)
	}
}

func TestATruncatedListingIsNotShownAsAWholeFolder(t *testing.T) {
	t.Parallel()
	path, _ := linkOf(t, user(t, "librarian", everything), "s3://photos/2026/")
	for name, token := range map[string]string{"no token": "", "the same token again": "a"} {
		behind := &server{answer: func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>"+token+"</NextContinuationToken></ListBucketResult>")
		}}
		response, err := http.Get(front(t, behind) + path)
		if err == nil {
			_, err = io.ReadAll(response.Body)
			response.Body.Close()
		}
		if err == nil && response.StatusCode < http.StatusInternalServerError {
			t.Errorf("%s: got a complete page with status %d", name, response.StatusCode)
		}
	}
}
