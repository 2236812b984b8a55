package clients_test

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/iam"
)

// TestAServerServesTheBucketThatWasDecidedAbout has a user of bucket mine ask for what is in
// others, at S3 servers that take the bucket from the host name and at such that do not. The
// sidecar's setting endpoints is missing, right or wrong.
func TestAServerServesTheBucketThatWasDecidedAbout(t *testing.T) {
	call(t, inside, inside.root, nil, "iam", "CreateUser", input{"UserName": "tenant"})
	call(t, inside, inside.root, nil, "iam", "PutUserPolicy", input{"UserName": "tenant", "PolicyName": "own",
		"PolicyDocument": `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":["arn:aws:s3:::mine","arn:aws:s3:::mine/*"]}]}`})
	own := createKey(t, inside, "tenant")
	tenant := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(own.AccessKey), Secret: own.Secret}
	usual := insideAuthorizer
	defer func() { insideAuthorizer = usual }()
	names := []string{"s3.example.org"}
	for _, endpoints := range [][]string{nil, names, {"other.s3.example.org"}} {
		var err error
		if insideAuthorizer, err = insideSite.Authorize(endpoints); err != nil {
			t.Fatal(err)
		}
		for _, p := range fronts {
			inHost := slices.Equal(endpoints, names) && p.name != "traefik" // which takes buckets from the path alone
			for _, server := range [][]string{nil, names} {
				url := p.start(t, reader(t, server))
				for _, ask := range []struct {
					host, target string
					want         string // what has to be served; empty: nothing, or something in mine
				}{
					{"s3.example.org", "/mine/a", "GetObject mine/a"},
					{"other.s3.example.org", "/mine/secret", ""},
					{"mine.s3.example.org", "/other/secret", map[bool]string{true: "GetObject mine/other/secret"}[inHost]},
					{"mine.s3.example.org", "/a%2Fb//c..%20%C3%BC?x-id=GetObject", map[bool]string{true: "GetObject mine/a/b//c.. ü"}[inHost]},
					{"mine.s3.example.org", "/?list-type=2", map[bool]string{true: "ListObjectsV2 mine/"}[inHost]},
				} {
					got := askHost(t, url, tenant, ask.host, ask.target)
					served := !strings.HasPrefix(got, "refused")
					if served && !strings.Contains(got, " mine/") || ask.want != "" && got != ask.want {
						t.Errorf("%s, endpoints %q, server %q: http://%s%s: %s, want %q", p.name, endpoints, server, ask.host, ask.target, got, ask.want)
					}
				}
				if got := askHost(t, url, tenant, "s3.example.org", "/mine/a?tagging"); p.name != gated.name && !strings.HasPrefix(got, "refused: 501") {
					t.Errorf("%s, endpoints %q: an operation outside backend_supports: %s", p.name, endpoints, got)
				}
				if slices.Equal(endpoints, names) && server != nil && p.name != gated.name { // the gateway's rules for keys depend on its server
					t.Run(p.name, func(t *testing.T) {
						checkAwkwardKeys(t, url, tenant, "s3.example.org", "/mine/", true)
						checkAwkwardKeys(t, url, tenant, "mine.s3.example.org", "/", inHost)
					})
				}
			}
		}
	}
}

// checkAwkwardKeys checks that each key reaches the server unchanged, unless docs/reference/sidecar-restrictions.md lists its rejection.
func checkAwkwardKeys(t *testing.T, proxy string, as sigv4.Credentials, host, prefix string, isStyleSupported bool) {
	rejected := []string{"./a", "a/../b", "../other/secret", `..\other`, "/"}
	for _, key := range append(stage.AwkwardKeys(), rejected...) {
		least, most := (&url.URL{Path: key}).EscapedPath(), strings.ReplaceAll(url.QueryEscape(key), "+", "%20")
		for _, encoded := range []string{least, most} {
			got := askHost(t, proxy, as, host, prefix+encoded)
			isRight := got == "GetObject mine/"+key
			if !isStyleSupported || slices.Contains(rejected, key) {
				isRight = strings.HasPrefix(got, "refused: 40")
			}
			if !isRight {
				t.Errorf("the key %q in http://%s%s%s: %s", key, host, prefix, encoded, got)
			}
		}
		raw := strings.NewReplacer("%", "%25", " ", "%20", "?", "%3F").Replace(key) // can be an invalid URL, which a proxy may reject
		if got := askHost(t, proxy, as, host, prefix+raw); got != "GetObject mine/"+key && !strings.HasPrefix(got, "refused") {
			t.Errorf("the key %q in http://%s%s%s: %s", key, host, prefix, raw, got)
		}
	}
}

// reader is an S3 server with these host names, which says what it would serve.
func reader(t *testing.T, names []string) http.Handler {
	mapper, err := s3.New(s3.Config{Endpoints: names, OtherHosts: true})
	if err != nil {
		t.Fatal(err)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var what s3.Result
		if err := mapper.Map(&s3.Request{Method: r.Method, Target: r.RequestURI, Host: r.Host}, &what); err != nil {
			t.Errorf("%s %s at %s: %v", r.Method, r.RequestURI, r.Host, err)
		}
		fmt.Fprintf(w, "%s %s/%s", what.Operation.Name(), what.Bucket, what.Key)
	})
}

// askHost sends a signed request to a host of that name, and returns the answer.
func askHost(t *testing.T, url string, as sigv4.Credentials, host, target string) string {
	t.Helper()
	r, err := http.NewRequest(http.MethodGet, url+strings.ReplaceAll(target, "#", "%23"), nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Host = host
	if err := sigv4.Sign(r, as, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(target, "//") { // net/http would send that as an absolute URL
		r.URL.Opaque, _, _ = strings.Cut(target, "?") // byte for byte
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Sprintf("refused: %d %.300s", response.StatusCode, body)
	}
	return string(body)
}
