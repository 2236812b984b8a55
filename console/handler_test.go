package console

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"strings"
	"testing"
)

func get(t *testing.T, path string, header ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequest("GET", path, nil)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	Handler("https://s3.example.org").ServeHTTP(w, r)
	return w
}

func TestEveryFileIsServed(t *testing.T) {
	names := []string{"words.json", "programs.json"}
	if err := fs.WalkDir(static, "static", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			names = append(names, strings.TrimPrefix(name, "static/"))
		}
		return err
	}); err != nil || len(names) < 5 {
		t.Fatalf("%d files, %v", len(names), err)
	}
	for _, name := range names {
		w := get(t, "/console/"+name)
		if w.Code != http.StatusOK || w.Body.Len() == 0 || !strings.Contains(w.Header().Get("Content-Type"), "/") {
			t.Errorf("%s: %d, %d bytes of type %q", name, w.Code, w.Body.Len(), w.Header().Get("Content-Type"))
		}
	}
}

func TestTheEditorKnowsTheWordsOfPolicies(t *testing.T) {
	for _, word := range []string{"s3:GetObject", "iam:CreateUser", "doorward:ReadAudit", "aws:SourceIp"} {
		if !strings.Contains(get(t, "/console/words.json").Body.String(), `"`+word+`"`) {
			t.Errorf("%s is not there", word)
		}
	}
}

func TestThePageComesWithItsLimits(t *testing.T) {
	w := get(t, "/console/")
	for name, want := range map[string]string{
		"Content-Type": "text/html; charset=utf-8",
		"Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self' https://s3.example.org; img-src 'self' https://s3.example.org; " +
			"frame-src https://s3.example.org; base-uri 'none'; form-action http://127.0.0.1:*; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types answer",
		"X-Content-Type-Options": "nosniff",
		"Referrer-Policy":        "no-referrer",
		"Cache-Control":          "no-cache",
	} {
		if got := w.Header().Get(name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	if !strings.Contains(w.Body.String(), "main.js") {
		t.Errorf("no page: %s", w.Body)
	}
}

func TestAFileIsSentOnlyIfItHasChanged(t *testing.T) {
	page, script := get(t, "/console/").Header().Get("ETag"), get(t, "/console/main.js").Header().Get("ETag")
	if page == "" || page == script {
		t.Fatalf("ETags: %s and %s", page, script)
	}
	if w := get(t, "/console/", "If-None-Match", page); w.Code != http.StatusNotModified || w.Body.Len() > 0 {
		t.Errorf("the same again: %d, %d bytes", w.Code, w.Body.Len())
	}
	if w := get(t, "/console/", "If-None-Match", script); w.Code != http.StatusOK {
		t.Errorf("another version: %d", w.Code)
	}
}

func TestOtherPaths(t *testing.T) {
	for path, want := range map[string]int{
		"/": http.StatusFound, "/console": http.StatusFound,
		"/console/none": http.StatusNotFound, "/console/../handler.go": http.StatusNotFound, "/console//": http.StatusNotFound,
	} {
		w := get(t, path)
		if w.Code != want || want == http.StatusFound && w.Header().Get("Location") != "/console/" {
			t.Errorf("%s: %d to %q, want %d", path, w.Code, w.Header().Get("Location"), want)
		}
	}
}

// What the server tells is shown as text. The content policy has browsers see to it as
// well, where they can.
func TestNoTextBecomesMarkup(t *testing.T) {
	markup := regexp.MustCompile(`innerHTML|outerHTML|insertAdjacentHTML|setHTML|srcdoc|document\.write|createContextualFragment|\beval\b|new Function|javascript:`)
	inline := regexp.MustCompile(`(?i)<style|<script(?: [^>]*)?>[^<]|\son[a-z]+=|\sstyle=|https?://`)
	err := fs.WalkDir(static, "static", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := static.ReadFile(name)
		ban := map[string]*regexp.Regexp{".js": markup, ".html": inline}[path.Ext(name)]
		if ban != nil {
			if found := ban.Find(text); found != nil {
				t.Errorf("%s has %q", name, found)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
