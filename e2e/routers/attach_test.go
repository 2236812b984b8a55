package routers

import (
	"maps"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/middleware"
)

const secret, uploaded = "the private content", "the uploaded content"

// attempt is a request and its expected outcome.
type attempt struct {
	name            string
	as              sigv4.Credentials
	line            string // "PUT open./a" has the bucket in its host name
	status          int
	returns         string
	stores, deletes string
}

func TestEachRouterExecutesOnlyAllowedRequests(t *testing.T) {
	config, ann := startStore(t)
	attempts := []attempt{
		{name: "an anonymous deletion", line: "DELETE /private/a", status: 403},
		{name: "an anonymous upload", line: "PUT /private/a", status: 403},
		{name: "an anonymous download", line: "GET /private/a", status: 403},
		{name: "a preflight for an object", line: "OPTIONS /private/a", status: 404},
		{name: "a preflight for a missing object", line: "OPTIONS /private/b", status: 404},
		{name: "a wrong signature", as: sigv4.Credentials{AccessKeyID: ann.AccessKeyID, Secret: "wrong"}, line: "DELETE /open/a", status: 403},
		{name: "a denied deletion", as: ann, line: "DELETE /private/a", status: 403},
		{name: "a denied upload", as: ann, line: "PUT /private/a", status: 403},
		{name: "a denied download", as: ann, line: "GET /private/a", status: 403},
		{name: "a download", as: ann, line: "GET /open/a", status: 200, returns: "the open content"},
		{name: "an upload", as: ann, line: "PUT /open/b/c", status: 200, stores: "open/b/c"},
		{name: "a deletion", as: ann, line: "DELETE /open/a", status: 204, deletes: "open/a"},
		{name: "a download whose key names another bucket", as: ann, line: "GET open./private/a", status: 404},
		{name: "an upload whose key names another bucket", as: ann, line: "PUT open./private/a", status: 200, stores: "open/private/a"},
	}
	for name, newRouter := range s3Routers {
		for _, a := range attempts {
			t.Run(name+"/"+a.name, func(t *testing.T) { a.run(t, newRouter, config) })
		}
	}
}

// run uses a new middleware, because cached results would spare it its own requests.
func (a attempt) run(t *testing.T, newRouter func(routes) http.Handler, config middleware.Config) {
	f := &files{dir: t.TempDir()}
	want := map[string]string{"private/a": secret, "open/a": "the open content"}
	for name, content := range want {
		must(t, f.store(name, content))
	}
	body := ""
	if strings.HasPrefix(a.line, "PUT") {
		body = uploaded
	}
	status, response := send(t, newRouter(f.routes()), config, a.as, a.line, body)
	if status != a.status || !strings.Contains(response, a.returns) || strings.Contains(response, secret) {
		t.Errorf("%s returns %q, want %d %q", a.line, response, a.status, a.returns)
	}
	var writes int32
	if a.stores != "" {
		want[a.stores] = uploaded
		writes++
	}
	if a.deletes != "" {
		delete(want, a.deletes)
		writes++
	}
	if got := f.readAll(t); !maps.Equal(got, want) || f.writes.Load() != writes {
		t.Errorf("%s leaves %q after %d writes, want %q after %d", a.line, got, f.writes.Load(), want, writes)
	}
}
