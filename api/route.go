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

// route serves one call of the JSON API, which covers the features that AWS has no call for. Path and query parameters are stored in
// [call.Call.Form] under their names in the contract, so that the handlers of the Query API can read them too.
type route struct {
	v1.Route
	do        func(*call.Call) (any, error)
	params    []form.Param
	audited   map[string]bool // the parameters and fields that the audit log may record
	maxBody   int64           // in bytes
	service   sigv4.Service   // the service in the signature's scope; empty for the unsigned sign-in calls
	in, out   reflect.Type    // of the request and response bodies
	addsIndex bool            // the log index is added to the response

	// The permission is required on each target, or on "*" if targets is nil. With authorizesItself, the handler checks it.
	targets          func(*call.Call) []call.Target
	authorizesItself bool

	basis guard.Basis // the facts outside the store that the handler verifies
}

// serve returns the route for a call without a request body.
func serve[Out any](to v1.Call[v1.None, Out], do func(*call.Call) (*Out, error)) route {
	return routeOf[v1.None, Out](&to.Route, eraseType(do))
}

// serveWithBody returns the route for a call whose handler receives the decoded request body.
func serveWithBody[In, Out any](to v1.Call[In, Out], do func(*call.Call, *In) (*Out, error)) route {
	return routeOf[In, Out](&to.Route, func(c *call.Call) (any, error) {
		in := new(In)
		if err := c.Decode(in); err != nil {
			return nil, err
		}
		return eraseType(func(c *call.Call) (*Out, error) { return do(c, in) })(c)
	})
}

// serveRawBody is serveWithBody for a handler that decodes the body itself, because it must check something else first.
func serveRawBody[In, Out any](to v1.Call[In, Out], do func(*call.Call) (*Out, error)) route {
	return routeOf[In, Out](&to.Route, eraseType(do))
}

// eraseType adapts a handler to return any. A nil pointer becomes an untyped nil.
func eraseType[Out any](do func(*call.Call) (*Out, error)) func(*call.Call) (any, error) {
	return func(c *call.Call) (any, error) {
		answer, err := do(c)
		if answer == nil {
			return nil, err
		}
		return answer, err
	}
}

func routeOf[In, Out any](of *v1.Route, do func(*call.Call) (any, error)) route {
	r := route{Route: *of, do: do, audited: map[string]bool{}, maxBody: call.MaxBody, service: sigv4.IAM}
	for _, p := range of.Params {
		r.audited[p.Name] = p.Audited
		if p.Wildcard == "" {
			r.params = append(r.params, paramOf(&p))
		}
	}
	r.in, r.out = reflect.TypeFor[In](), reflect.TypeFor[Out]()
	collectAuditedFields(r.in, r.audited, false)
	r.addsIndex = !hasIndex(r.out)
	return r
}

// about sets the resources on which the permission is required.
func (r route) about(targets func(*call.Call) []call.Target) route { r.targets = targets; return r }

// selfAuthorized declares that the handler determines the resources and checks the permission.
func (r route) selfAuthorized() route { r.authorizesItself = true; return r }

// basedOn declares the facts outside the store that the handler verifies.
func (r route) basedOn(basis guard.Basis) route { r.basis = basis; return r }

// unsigned declares that the call needs no signature.
func (r route) unsigned() route { r.service, r.addsIndex = "", false; return r }

// upTo sets the maximum size of the request body.
func (r route) upTo(bytes int64) route { r.maxBody = bytes; return r }

// hasIndex reports whether a response type has its own log index field.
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

// collectAuditedFields stores in names whether the audit log records each field: the fields with an audit tag, or every field if all
// is set. The log identifies fields by name alone, so it panics if a name is audited in one object of a body but not in another.
func collectAuditedFields(t reflect.Type, names map[string]bool, all bool) {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		collectAuditedFields(t.Elem(), names, all)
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
				collectAuditedFields(f.Type, names, all || said == "all")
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

// serveV1 dispatches a request to its route. A request without a route gets an error in the API's format.
func (s *Server) serveV1(w http.ResponseWriter, r *http.Request, id string) {
	if _, pattern := s.v1.Handler(r); pattern == "" {
		form.RefusalOf(iam.Errorf(form.NotFound, "The API has no route %s %s.", r.Method, r.URL.Path)).WriteJSON(w, id)
		return
	}
	s.v1.ServeHTTP(w, r)
}

// serveStream writes a streamed response. The cause of a failure stays in the log, because it can name files of the host.
func (s *Server) serveStream(w http.ResponseWriter, body v1.Stream, to *route, id string) {
	hasBegun, err := form.WriteStream(w, body)
	if err == nil {
		return
	}
	s.node.Log.Error("response was truncated", slog.String("request", id), slog.String("action", to.Pattern), slog.Any("error", err))
	if hasBegun {
		panic(http.ErrAbortHandler)
	}
	form.RefusalOf(iam.Errorf(iam.ServiceUnavailable, "This node cannot produce the response. Its log has the cause, under request %s.", id)).WriteJSON(w, id)
}

func (s *Server) serveRoute(w http.ResponseWriter, r *http.Request, to *route) {
	ctx, cancel := context.WithTimeout(r.Context(), s.node.Timeout)
	defer cancel()
	to.extendDeadline(w)
	id := w.Header().Get("X-Amzn-RequestId")
	c := s.node.NewCall(ctx, r, id)
	defer c.End()
	answer, err := to.answer(c)
	c.Tag(w.Header())
	if err != nil {
		c.Fail(to.Pattern, err).WriteJSON(w, id)
		return
	}
	c.RecordSuccess(w.Header(), to.Pattern)
	if body, ok := answer.(*v1.Stream); ok {
		s.serveStream(w, *body, to, id)
		return
	}
	if answer != nil && !to.addsIndex {
		form.WriteJSON(w, http.StatusOK, answer)
		return
	}
	form.WriteIndexed(w, answer, c.ResponseIndex())
}

// answer reads, authenticates and runs a call.
func (r *route) answer(c *call.Call) (any, error) {
	if err := c.Throttled(); err != nil {
		return nil, err
	}
	body, err := call.ReadBody(c.HTTP, r.maxBody)
	if err != nil {
		return nil, err
	}
	if r.maxBody > call.MaxBody {
		defer c.RenewTimeout()() // the upload does not count
	}
	if r.service != "" {
		if err := c.Authenticate(sigv4.HashBody(body), r.service); err != nil {
			return nil, err
		}
	}
	if err := c.CheckSessionKind("iam:*"); err != nil && r.Pattern != v1.RevokeOwnSession.Pattern { // every session can revoke itself
		return nil, err
	}
	c.Body = body
	answer, err := r.perform(c)
	for c.ShouldRetry(err) {
		answer, err = r.perform(c)
	}
	return answer, err
}

// perform validates the parameters, pins the view and runs the call.
func (r *route) perform(c *call.Call) (any, error) {
	clear(c.Form) // the previous attempt may have added parameters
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

// run authorizes the call and invokes its handler.
func (r *route) run(c *call.Call) (any, error) {
	if r.Permission != "" && !r.authorizesItself {
		if err := c.CheckReserved(r.Permission); err != nil {
			return nil, err
		}
		if err := c.Authorize(r.Permission, r.targets); err != nil {
			return nil, err
		}
	}
	c.Label(r.Pattern, r.Changes)
	c.Basis = r.basis
	switch {
	case r.isAmong(expensiveCalls):
		return c.WithinShare(r.do)
	case r.isAmong(bulkChanges):
		return call.OneAtATime(r.do)(c)
	}
	return r.do(c)
}
