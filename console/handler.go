package console

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/internal/clientlines"
)

//go:embed static
var static embed.FS

// types are those of the files; a host's own table may say otherwise.
var types = map[string]string{
	".html": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".svg": "image/svg+xml",
	".json": "application/json",
}

// words are the actions and condition keys of policies, which the editor completes.
var words = func() []byte {
	all := policy.Actions()
	for k := range policy.Keys {
		all = append(all, k.Info().Name)
	}
	text, _ := json.Marshal(all) // texts always have a form
	return text
}()

func file(name string) ([]byte, error) {
	switch name {
	case "words.json":
		return words, nil
	case "programs.json":
		return clientlines.JSON, nil
	}
	return static.ReadFile("static/" + name)
}

// contentPolicy lets a page have what this server has for it, objects of the S3 server as data,
// pictures and downloads, and nothing inline. Text cannot become HTML either, except where api.js reads an answer as XML. The only form that
// leaves a page goes to the loopback port of `doorward login`.
func contentPolicy(s3 string) string {
	from := strings.TrimSpace("'self' " + s3)
	return "default-src 'none'; script-src 'self'; style-src 'self'; connect-src " + from + "; img-src " + from + "; " +
		"frame-src " + cmp.Or(s3, "'none'") + "; " +
		"base-uri 'none'; form-action http://127.0.0.1:*; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types answer"
}

// Handler serves the console below /console/, and sends there whoever asks for anything above. S3 is
// the URL of the S3 server that its pages may use; empty is none.
func Handler(s3 string) http.Handler {
	limits := contentPolicy(s3)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, below := strings.CutPrefix(r.URL.Path, "/console/")
		if !below {
			http.Redirect(w, r, "/console/", http.StatusFound)
			return
		}
		if name == "" {
			name = "index.html"
		}
		if name == "grant.json" {
			writeGrant(w, r.URL.Query())
			return
		}
		if name == "home-folders.json" {
			writeHomeFolders(w, r.URL.Query())
			return
		}
		body, err := file(name)
		if err != nil {
			http.Error(w, "The console has no such file. Its start page is /console/.", http.StatusNotFound)
			return
		}
		sum := sha256.Sum256(body)
		header := w.Header()
		header.Set("Content-Type", types[path.Ext(name)])
		header.Set("Content-Security-Policy", limits)
		header.Set("X-Content-Type-Options", "nosniff")
		header.Set("Referrer-Policy", "no-referrer")
		header.Set("Cache-Control", "no-cache") // a browser asks each time whether the file is still this one
		header.Set("ETag", `"`+hex.EncodeToString(sum[:8])+`"`)
		http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(body))
	})
}
