package api

import (
	"context"
	"log/slog"
	"net/http"
	"reflect"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/guard"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// route serves one call of the JSON API: what AWS has no call for. Parameters of its path and query are in
// [call.Call.Form], under the names that the contract gives them, where the functions of the Query API find them too.
type route struct {
	v1.Route
	do      func(*call.Call) (any, error)
	params  []form.Param
	kept    map[string]bool // names of parameters and fields that the audit log may have
	most    int64           // bytes of the body
	service sigv4.Service   // that it is signed for; empty: it serves people who are about to sign in
	in, out reflect.Type    // of the request and response bodies
	told    bool            // the index is added to its answer

	// The permission is needed on each target; nil: on everything. Or the function finds out itself.
	targets func(*call.Call) []call.Target
	decides bool

	basis guard.Basis // the facts outside the store that the function establishes
}

// serve has a function answer a call without a body.
func serve[Out any](to v1.Call[v1.None, Out], do func(*call.Call) (*Out, error)) route {
	return routeOf[v1.None, Out](&to.Route, plain(do))
}

// take has a function answer a call with the body that was read.
func take[In, Out any](to v1.Call[In, Out], do func(*call.Call, *In) (*Out, error)) route {
	return routeOf[In, Out](&to.Route, func(c *call.Call) (any, error) {
		in := new(In)
		if err := c.Decode(in); err != nil {
			return nil, err
		}
		return plain(func(c *call.Call) (*Out, error) { return do(c, in) })(c)
	})
}

// read is take for a function that reads the body itself, since it has to look at something else first.
func read[In, Out any](to v1.Call[In, Out], do func(*call.Call) (*Out, error)) route {
	return routeOf[In, Out](&to.Route, plain(do))
}

// plain forgets the type of an answer.
func plain[Out any](do func(*call.Call) (*Out, error)) func(*call.Call) (any, error) {
	return func(c *call.Call) (any, error) {
		answer, err := do(c)
		if answer == nil {
			return nil, err
		}
		return answer, err
	}
}

func routeOf[In, Out any](of *v1.Route, do func(*call.Call) (any, error)) route {
	r := route{Route: *of, do: do, kept: map[string]bool{}, most: call.MaxBody, service: sigv4.IAM}
	for _, p := range of.Params {
		r.kept[p.Name] = p.Audited
		if p.Wildcard == "" {
			r.params = append(r.params, paramOf(&p))
		}
	}
	r.in, r.out = reflect.TypeFor[In](), reflect.TypeFor[Out]()
	keep(r.in, r.kept, false)
	r.told = !hasIndex(r.out)
	return r
}

// about says what the permission is needed on.
func (r route) about(targets func(*call.Call) []call.Target) route { r.targets = targets; return r }

// itself says that the function finds out what the permission is needed on, and asks for it.
func (r route) itself() route { r.decides = true; return r }

// basedOn declares facts outside the store that the function establishes.
func (r route) basedOn(basis guard.Basis) route { r.basis = basis; return r }

// open is for a call that is not signed.
func (r route) open() route { r.service, r.told = "", false; return r }

// upTo sets the largest body.
func (r route) upTo(bytes int64) route { r.most = bytes; return r }

// hasIndex reports whether an answer names its log index itself.
func hasIndex(t reflect.Type) bool {
	if t.Kind() != reflect.Struct {
		return false
	}
	_, has := t.FieldByName("Index")
	return has
}

func paramOf(p *v1.Param) form.Param {
	x := form.Param{Name: p.Name, Min: p.Min, Max: p.Max, Enum: p.OneOf}
	switch p.Kind {
	case v1.Integer:
		x.Kind = form.Integer
	case v1.Boolean:
		x.Kind = form.Boolean
	}
	if p.Required {
		x.Presence = form.NotNull
	}
	return x
}

// keep notes of all fields by their names whether the audit log keeps them: those whose tags say so, or all. Since the log
// knows them by name alone, it panics if one object of a body keeps a name and another does not.
func keep(t reflect.Type, names map[string]bool, all bool) {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		keep(t.Elem(), names, all)
	case reflect.Struct:
		for f := range t.Fields() {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			said := f.Tag.Get("audit")
			kept := all || said != ""
			if name != "" && name != "-" {
				if before, known := names[name]; known && before != kept {
					panic("api: the audit log records " + name + " in one part of a request but not in another")
				}
				names[name] = kept
			}
			if f.Anonymous || kept {
				keep(f.Type, names, all || said == "all")
			}
		}
	}
}

func (s *Server) routes() *http.ServeMux {
	mux := http.NewServeMux()
	for i := range v1Routes {
		r := &v1Routes[i]
		mux.HandleFunc(r.Pattern, func(w http.ResponseWriter, req *http.Request) { s.serveRoute(w, req, r) })
	}
	return mux
}

// serveV1 finds the route of a request. What has none is refused in the form of
// the API.
func (s *Server) serveV1(w http.ResponseWriter, r *http.Request, id string) {
	if _, pattern := s.v1.Handler(r); pattern == "" {
		form.RefusalOf(iam.Errorf(form.NotFound, "The API has no route %s %s.", r.Method, r.URL.Path)).WriteJSON(w, id)
		return
	}
	s.v1.ServeHTTP(w, r)
}

func (s *Server) serveRoute(w http.ResponseWriter, r *http.Request, to *route) {
	ctx, cancel := context.WithTimeout(r.Context(), s.node.Timeout)
	defer cancel()
	id := w.Header().Get("X-Amzn-RequestId")
	c := s.node.NewCall(ctx, r, id)
	answer, err := to.answer(c)
	c.Tag(w.Header())
	if err != nil {
		c.Refuse(to.Pattern, err).WriteJSON(w, id)
		return
	}
	c.Answered(w.Header(), to.Pattern)
	if body, ok := answer.(*v1.Stream); ok {
		if err := form.WriteStream(w, *body); err != nil {
			s.node.Log.Error("response was truncated", slog.String("request", id), slog.String("action", to.Pattern), slog.Any("error", err))
			panic(http.ErrAbortHandler)
		}
		return
	}
	if answer != nil && !to.told {
		form.WriteJSON(w, http.StatusOK, answer)
		return
	}
	form.WriteIndexed(w, answer, c.Told())
}

// answer reads a call, finds out who makes it, and makes it.
func (r *route) answer(c *call.Call) (any, error) {
	if err := c.Throttled(); err != nil {
		return nil, err
	}
	body, err := call.ReadBody(c.HTTP, r.most)
	if err != nil {
		return nil, err
	}
	if r.service != "" {
		if err := c.Authenticate(sigv4.HashBody(body), r.service); err != nil {
			return nil, err
		}
	}
	if err := c.Barred("iam:*"); err != nil {
		return nil, err
	}
	c.Body = body
	answer, err := r.perform(c)
	for c.Again(err) {
		answer, err = r.perform(c)
	}
	return answer, err
}

// perform decides a call that was read, and makes it.
func (r *route) perform(c *call.Call) (any, error) {
	clear(c.Form) // to which an earlier decision may have added
	if err := c.Form.Parse(c.HTTP.URL.RawQuery); err != nil {
		return nil, err
	}
	if err := form.Validate(c.Form, r.params); err != nil {
		return nil, err
	}
	for i := range r.Params {
		if p := &r.Params[i]; p.Wildcard != "" {
			c.Form[p.Name] = v1.Unescape(c.HTTP.PathValue(p.Wildcard))
		}
	}
	if err := c.Pin(r.Changes); err != nil {
		return nil, err
	}
	return r.run(c)
}

// run makes a call that was read, if the caller may.
func (r *route) run(c *call.Call) (any, error) {
	if r.Permission != "" && !r.decides {
		if err := c.Reserved(r.Permission); err != nil {
			return nil, err
		}
		if err := c.Authorize(r.Permission, r.targets); err != nil {
			return nil, err
		}
	}
	c.Label(r.Pattern, r.Changes)
	c.Basis = r.basis
	return r.do(c)
}
