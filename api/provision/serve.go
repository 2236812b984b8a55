package provision

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"path"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/guard"
	"github.com/doorward/doorward/api/scim"
	"github.com/doorward/doorward/iam"
)

// prefix begins the paths of all calls.
const prefix = "/scim/v2"

// Handles reports whether a request is one for this package.
func Handles(path string) bool {
	return path == prefix || len(path) > len(prefix) && path[:len(prefix)] == prefix && path[len(prefix)] == '/'
}

// Server answers the calls of SCIM.
type Server struct {
	node *call.Node
	mux  *http.ServeMux
}

// answer is what a call comes to.
type answer struct {
	status   int
	body     any // nil: none
	location string
}

// route is one call. Writes are decided on a view that holds all that was committed before.
type route struct {
	pattern    string
	permission string
	writes     bool
	do         func(*request) (answer, error)
}

// request is a call with what its address says.
type request struct {
	*call.Call
	id         string // of a user or group
	query      url.Values
	shows      scim.Selection
	permission string
}

// may refuses what a policy of the user in whose name the provider pushes does not allow with a user or group.
func (r *request) may(t call.Target) error { return r.Need(r.permission, t) }

var routes = []route{
	{"GET /ServiceProviderConfig", "", false, fixed(scim.Config())},
	{"GET /ResourceTypes", "", false, fixed(scim.All(scim.Types()))},
	{"GET /ResourceTypes/{id}", "", false, oneOf(scim.Types())},
	{"GET /Schemas", "", false, fixed(scim.All(scim.Schemas()))},
	{"GET /Schemas/{id}", "", false, oneOf(scim.Schemas())},
	{"GET /Users", "iam:GetUser", false, listUsers},
	{"POST /Users", "iam:CreateUser", true, createUser},
	{"GET /Users/{id}", "iam:GetUser", false, getUser},
	{"PUT /Users/{id}", "iam:UpdateUser", true, replaceUser},
	{"PATCH /Users/{id}", "iam:UpdateUser", true, patchUser},
	{"DELETE /Users/{id}", "iam:DeleteUser", true, deleteUser},
	{"GET /Groups", "iam:GetGroup", false, listGroups},
	{"POST /Groups", "iam:CreateGroup", true, createGroup},
	{"GET /Groups/{id}", "iam:GetGroup", false, getGroup},
	{"PUT /Groups/{id}", "iam:UpdateGroup", true, replaceGroup},
	{"PATCH /Groups/{id}", "iam:UpdateGroup", true, patchGroup},
	{"DELETE /Groups/{id}", "iam:DeleteGroup", true, deleteGroup},
}

func fixed(body any) func(*request) (answer, error) {
	return func(*request) (answer, error) { return answer{status: http.StatusOK, body: body}, nil }
}

func oneOf(all []scim.Resource) func(*request) (answer, error) {
	return func(r *request) (answer, error) {
		for _, x := range all {
			if strings.EqualFold(x.Text("id"), r.id) {
				return answer{status: http.StatusOK, body: x}, nil
			}
		}
		return answer{}, &scim.Error{Status: http.StatusNotFound, Detail: "The resource " + r.id + " does not exist."}
	}
}

// New returns the server of a node.
func New(n *call.Node) *Server {
	s := &Server{n, http.NewServeMux()}
	for _, to := range routes {
		s.mux.HandleFunc(to.pattern, func(w http.ResponseWriter, r *http.Request) { s.serve(w, r, &to) })
	}
	s.mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		scim.WriteError(w, &scim.Error{Status: http.StatusNotFound, Detail: "There is no endpoint " + r.Method + " " + prefix + r.URL.Path + "."})
	})
	return s
}

// ServeHTTP answers a request of an identity provider. One that was given the address with a slash at its end sends two;
// the mux would send it on to a path without the prefix.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r = r.Clone(r.Context())
	r.URL.Path, r.URL.RawPath = path.Clean("/"+strings.TrimPrefix(r.URL.Path, prefix)), ""
	s.mux.ServeHTTP(w, r)
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request, to *route) {
	ctx, cancel := context.WithTimeout(r.Context(), s.node.Timeout)
	defer cancel()
	r.Header.Del(call.AccountHeader) // the token says which account it is for
	r.Header.Del("If-Match")         // resources have no versions here, as ServiceProviderConfig says
	c := s.node.NewCall(ctx, r, w.Header().Get("X-Amzn-RequestId"))
	defer c.End()
	label := "SCIM " + to.pattern
	c.Label(label, to.writes)
	c.Basis = guard.SCIM
	a, err := to.answer(c)
	if err != nil {
		told := c.Refuse(label, err)
		told.Announce(w.Header())
		scim.WriteError(w, refusal(err, told))
		return
	}
	c.Answered(w.Header(), label)
	if a.location != "" {
		w.Header().Set("Location", a.location)
	}
	scim.Write(w, a.status, a.body)
}

func (to *route) answer(c *call.Call) (a answer, err error) {
	if err := c.Throttled(); err != nil {
		return answer{}, err
	}
	body, err := call.ReadBody(c.HTTP, call.MaxBody)
	if err != nil {
		return answer{}, err
	}
	if err := c.Pin(true); err != nil {
		return answer{}, err
	}
	if err := authenticate(c); err != nil {
		return answer{}, err
	}
	c.Body = body
	query := c.HTTP.URL.Query()
	r := &request{c, c.HTTP.PathValue("id"), query, scim.ParseSelection(query.Get("attributes"), query.Get("excludedAttributes")), to.permission}
	err = r.again(func() (err error) {
		a, err = to.do(r)
		return err
	})
	if x, ok := a.body.(scim.Resource); ok {
		a.body = r.shows.Of(x)
	}
	return a, err
}

// attempts is how often something is decided because others changed what it is about. Providers send many changes of
// one group at once, and of those that are decided on the same state one takes effect.
const attempts = 50

// again decides something on the newest view once more if it is refused because of what has changed meanwhile.
func (r *request) again(decide func() error) error {
	for attempt := 1; ; attempt++ {
		err := decide()
		outdated := errors.Is(err, &iam.Error{Code: iam.NoSuchEntity}) || errors.Is(err, &iam.Error{Code: iam.ConcurrentModification})
		if !outdated || attempt == attempts || r.Context.Err() != nil {
			return err
		}
		r.View = r.Node.Store.View()
	}
}

// refusal words an error as SCIM does.
func refusal(err error, told form.Refusal) *scim.Error {
	if own, ok := errors.AsType[*scim.Error](err); ok {
		return own
	}
	e := &scim.Error{Status: told.Status, Detail: told.Message}
	switch told.Code {
	case iam.InvalidClientTokenID:
		e.Status = http.StatusUnauthorized
	case iam.NoSuchEntity:
		e.Status = http.StatusNotFound
	case iam.EntityAlreadyExists:
		e.Status, e.Type = http.StatusConflict, "uniqueness"
	case iam.ConcurrentModification: // providers repeat a call after this status, and not after 409
		e.Status = http.StatusServiceUnavailable
	case form.Throttling:
		e.Status = http.StatusTooManyRequests
	case iam.ValidationError, iam.InvalidInput:
		e.Type = "invalidValue"
	default:
		if e.Status == http.StatusConflict { // which says here that there is such a user or group already
			e.Status = http.StatusBadRequest
		}
	}
	return e
}
