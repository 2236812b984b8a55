package frontend

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/internal/memstore"
	"github.com/doorward/doorward/sidecar/protocol"
)

// wire is a request as it is on the wire.
type wire struct {
	method, target string
	headers        []protocol.Pair
}

// host is written with the dot that ends a full domain name, as some clients do.
const host = "s3.example."

// drawRequest signs a request of alice in the plain spelling. Whether it is allowed depends
// on its texts.
func drawRequest(t *rapid.T) wire {
	text := rapid.StringMatching(`(open/|shut/|a )[a-c +;&=%é/.~*]{0,6}`).Filter(func(text string) bool { return !s3.Dotted(text) }).Draw(t, "text") // those are refused to proxies
	escaped := strings.ReplaceAll(url.QueryEscape(text), "+", "%20")
	r := wire{method: "GET", target: "/bucket/" + escaped + "?response-content-disposition=attachment%3B%20x%2By"}
	fields := http.Header{"X-Amz-Meta-Note": {"two words"}}
	switch rapid.IntRange(0, 3).Draw(t, "kind") {
	case 1:
		r.target = "/bucket?list-type=2&prefix=" + escaped + "&delimiter=%2F"
	case 2:
		r.method, r.target = "HEAD", "/bucket/"+escaped
	case 3:
		r.method, r.target = "PUT", "/bucket/open/copy"
		fields.Set("X-Amz-Copy-Source", "bucket/"+escaped)
		fields.Set("X-Amz-Tagging-Directive", "REPLACE")
	}
	request, err := http.NewRequest(r.method, "http://"+host+r.target, nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header = fields
	c := sigv4.Credentials{AccessKeyID: "alice", Secret: "secret-alice"}
	if err := sigv4.Sign(request, c, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
		t.Fatal(err)
	}
	for _, h := range sigv4.FromHTTP(request, nil).Headers {
		r.headers = append(r.headers, protocol.Pair(h))
	}
	return r
}

// respell writes a request as another client, or something between, may write the same.
func (r wire) respell(t *rapid.T) wire {
	path, query, queried := strings.Cut(r.target, "?")
	out := wire{method: r.method, target: respellText(t, path, false)}
	if queried {
		parts := rapid.Permutation(strings.Split(query, "&")).Draw(t, "order")
		for i, part := range parts {
			name, value, _ := strings.Cut(part, "=")
			parts[i] = name + "=" + respellText(t, value, true)
		}
		out.target += "?" + strings.Join(parts, "&")
	}
	if rapid.IntRange(0, 3).Draw(t, "form") == 0 {
		out.target = "http://" + host + out.target
	}
	for _, h := range r.headers {
		switch rapid.IntRange(0, 3).Draw(t, "field") {
		case 1:
			h.Name = strings.ToLower(h.Name)
		case 2:
			h.Value = " " + h.Value + "\t"
		case 3:
			if h.Name == "X-Amz-Meta-Note" {
				h.Value = strings.Replace(h.Value, " ", " \t ", 1)
			}
		}
		out.headers = append(out.headers, h)
	}
	return out
}

// respellText encodes what need not be, writes hexadecimal digits small and, in a query, a
// space as a plus sign.
func respellText(t *rapid.T, text string, query bool) string {
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		c := text[i]
		odd := rapid.IntRange(0, 3).Draw(t, "spelling") == 0
		switch {
		case c == '%' && odd && query && text[i:i+3] == "%20":
			b.WriteByte('+')
			i += 2
		case c == '%' && odd:
			b.WriteString(strings.ToLower(text[i : i+3]))
			i += 2
		case c == '%':
			b.WriteString(text[i : i+3])
			i += 2
		case odd && c != '/':
			fmt.Fprintf(&b, "%%%02X", c)
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}

// interfaces are all ways to ask about a request as it came. Each says "ALLOW" or the code.
func interfaces(t *testing.T, a *sidecar.Authorizer) map[string]func(wire) string {
	socket := filepath.Join(t.TempDir(), "run", "sidecar.sock")
	l, err := sidecar.Socket{Path: socket, Group: -1}.Listen()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	// Ends with the test.
	go func() { done <- sidecar.NewServer(sidecar.DefaultServerConfig(), a).Serve(ctx, l) }()
	asker, err := client.New(client.Config{Socket: socket})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = asker.Close(); cancel(); <-done })
	ask := map[string]func(wire) string{
		"Authorize": func(r wire) string {
			var d sidecar.Decision
			a.Authorize(ctx, &sidecar.Request{Method: r.method, Target: r.target, Headers: r.headers, Remote: netip.MustParseAddr("192.0.2.1")}, &d)
			return d.Effect.String() + " " + string(d.Code()) + " " + d.Resource
		},
		"socket": func(r wire) string {
			answer, err := asker.Check(ctx, &protocol.Check{Method: r.method, Target: r.target, Headers: r.headers, Remote: "192.0.2.1"})
			if err != nil {
				return err.Error()
			}
			return answer.Decision.String() + " " + answer.Code + " " + answer.Resource
		},
	}
	h := New(Config{Proxy: &Nginx}, a)
	for name, p := range Proxies {
		ask["/auth/"+name] = func(r wire) string { return askProxy(h, name, p, r) }
	}
	return ask
}

// askProxy asks as a proxy does, which tells no resource.
func askProxy(h http.Handler, name string, p *Proxy, r wire) string {
	q := httptest.NewRequest(http.MethodGet, "/auth/"+name, nil)
	q.Header = http.Header{}
	for _, f := range r.headers {
		if strings.EqualFold(f.Name, "Host") {
			q.Host = strings.TrimSpace(f.Value)
			continue
		}
		q.Header.Add(f.Name, f.Value)
	}
	for field, value := range map[string]string{p.Method: r.method, p.Target: r.target, p.Remote: "192.0.2.1", p.Scheme: "http", p.Host: q.Host} {
		if field != "" {
			q.Header.Set(field, value)
		}
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, q)
	if w.Code == http.StatusOK {
		return "ALLOW  "
	}
	return "DENY " + w.Header().Get("X-Doorward-Code") + " "
}

func TestEverySpellingIsDecidedAlikeAtEveryInterface(t *testing.T) {
	store := memstore.New()
	alice := &iam.User{Account: iam.FirstAccount, Name: "alice", Path: "/", ID: "AIDAALICE", Status: iam.Active, Inline: []iam.InlinePolicy{{Name: "p", Document: `{"Version":"2012-10-17","Statement":[
		{"Effect":"Allow","Action":["s3:GetObject","s3:PutObject"],"Resource":"arn:aws:s3:::bucket/*"},
		{"Effect":"Deny","Action":"s3:GetObject","Resource":["arn:aws:s3:::bucket/shut/*","arn:aws:s3:::bucket/a *"]},
		{"Effect":"Allow","Action":"s3:ListBucket","Resource":"*","Condition":{"StringLike":{"s3:prefix":["open/*","a *"]}}}]}`}}}
	store.Secret("alice", "secret-alice")
	index := store.Write(iam.Change{User: alice}, iam.Change{AccessKey: &iam.AccessKey{ID: "alice", Owner: alice.Ref(), Status: iam.Active}})
	ask := interfaces(t, follow(t, store, index))
	seen := map[string]int{}
	rapid.Check(t, func(t *rapid.T) {
		r := drawRequest(t)
		want := ask["Authorize"](r)
		seen[strings.Fields(want)[0]]++
		for _, spelled := range []wire{r, r.respell(t), r.respell(t)} {
			for name, decide := range ask {
				got, wanted := decide(spelled), want
				if strings.HasPrefix(name, "/auth/") {
					wanted = want[:strings.LastIndex(want, " arn:")+1]
				}
				if got != wanted {
					t.Errorf("%s: %s %s is %q\n%s %s is %q", name, spelled.method, spelled.target, got, r.method, r.target, want)
				}
			}
		}
	})
	if seen["ALLOW"] == 0 || seen["DENY"] == 0 {
		t.Errorf("decisions are %v: want some of each", seen)
	}
}

func TestProxiesTellTheRegionAndTheReason(t *testing.T) {
	_, store := newAuthorizer(t)
	h := New(Config{Proxy: &Nginx}, follow(t, store, store.View().Index(), func(c *sidecar.Config) { c.AnyRegion = false }))
	w := httptest.NewRecorder()
	r := asked(t, "secret-alice", "PUT", "/bucket/a<b")
	h.ServeHTTP(w, r)
	if reason := w.Header().Get("X-Doorward-Message"); !strings.Contains(reason, "not authorized to perform: s3:PutObject") || !strings.Contains(reason, "a&lt;b") {
		t.Errorf("the reason is %q", reason)
	}
	w = httptest.NewRecorder()
	r = asked(t, "secret-alice", "GET", "/bucket/a")
	r.Header.Set("Authorization", strings.Replace(r.Header.Get("Authorization"), "us-east-1", "moon-1", 1))
	h.ServeHTTP(w, r)
	if got := w.Header(); got.Get("X-Doorward-Code") != "AuthorizationHeaderMalformed" || got.Get("X-Doorward-Region") != "us-east-1" ||
		got.Get("X-Amz-Bucket-Region") != "us-east-1" || !strings.Contains(w.Body.String(), "<Region>us-east-1</Region>") {
		t.Errorf("%v %s", got, w.Body)
	}
}
