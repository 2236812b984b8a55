package routers

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"

	"github.com/go-chi/chi/v5"
	chimiddleware "github.com/go-chi/chi/v5/middleware"
	"github.com/gorilla/mux"
	"github.com/julienschmidt/httprouter"
	"goji.io"
	"goji.io/pat"
	"goji.io/pattern"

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

func TestEachWayOfAttachingExecutesOnlyAllowedRequests(t *testing.T) {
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
	for outer, mount := range mounts {
		for inner, newRouter := range s3Routers {
			t.Run(inner+" in "+outer, func(t *testing.T) {
				attach := func(t *testing.T, f *files) http.Handler { return mount(wrap(t, newRouter(f.routes()), config)) }
				for _, a := range attempts {
					t.Run(a.name, func(t *testing.T) { a.run(t, attach) })
				}
				if outer != noRouter {
					attempt{line: "GET /healthz", status: 204}.run(t, attach)
				}
			})
		}
	}
}

func wrap(t *testing.T, s3 http.Handler, config middleware.Config) http.Handler {
	handler, err := middleware.New(t.Context(), s3, config)
	must(t, err)
	return handler
}

// run uses a new middleware, because cached results would spare it its own requests.
func (a attempt) run(t *testing.T, attach func(*testing.T, *files) http.Handler) {
	f := &files{dir: t.TempDir()}
	want := map[string]string{"private/a": secret, "open/a": "the open content"}
	for name, content := range want {
		must(t, f.store(name, content))
	}
	body := ""
	if strings.HasPrefix(a.line, "PUT") {
		body = uploaded
	}
	status, response := send(t, attach(t, f), a.as, a.line, body)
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

// contextKey has the same name as the keys of chi and gorilla/mux.
type contextKey struct{}

// The variables of an outer route come from the client's path, which lacks the bucket of a virtual-hosted-style request.
func TestTheHandlerGetsAllContextValuesExceptTheOuterRoute(t *testing.T) {
	config, ann := startStore(t)
	handler := wrap(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx := r.Context()
		ofGoji, _ := ctx.Value(pattern.Variable("name")).(string)
		variables := r.PathValue("name") + chi.URLParam(r, "name") + mux.Vars(r)["name"] + httprouter.ParamsFromContext(ctx).ByName("name") + ofGoji
		fmt.Fprintf(w, "variables=%q own=%v id=%t server=%t nil=%v",
			variables, ctx.Value(contextKey{}), chimiddleware.GetReqID(ctx) != "", ctx.Value(http.ServerContextKey) != nil, ctx.Value(nil))
	}), config)
	s3 := chimiddleware.RequestID(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		handler.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), contextKey{}, "kept")))
	}))
	standard := http.NewServeMux()
	standard.Handle("/{name}", s3)
	ofChi := chi.NewRouter()
	ofChi.Handle("/{name}", s3)
	ofGorilla := mux.NewRouter()
	ofGorilla.Handle("/{name}", s3)
	ofGoji := goji.NewMux()
	ofGoji.Handle(pat.New("/:name"), s3)
	ofHTTPRouter := httprouter.New()
	ofHTTPRouter.Handler("GET", "/:name", s3)
	for _, site := range []http.Handler{standard, ofChi, ofGorilla, ofGoji, ofHTTPRouter} {
		const want = `variables="" own=kept id=true server=true nil=<nil>`
		if _, response := send(t, site, ann, "GET open./private", ""); !strings.Contains(response, want) {
			t.Errorf("%T: %q, want %s", site, response, want)
		}
	}
}
