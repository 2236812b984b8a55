package api

import (
	"bytes"
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// serveQuery serves a call of the IAM or STS Query API.
func (s *Server) serveQuery(w http.ResponseWriter, r *http.Request, id string) {
	ctx, cancel := context.WithTimeout(r.Context(), s.node.Timeout)
	defer cancel()
	c := s.node.NewCall(ctx, r, id)
	defer c.End()
	a, answer, err := query(c)
	c.Tag(w.Header())
	if err != nil {
		form.WriteRefusal(w, r, c.Fail(a.label(), err), a.namespace(), id)
		return
	}
	c.RecordSuccess(w.Header(), a.label())
	form.WriteAnswer(w, r, form.Response{Action: a.name, Namespace: a.namespace(), Result: answer, Id: id})
}

// query reads, authenticates, validates, authorizes and runs the call, in this order, so that a caller without permission learns only
// the syntax of an action.
func query(c *call.Call) (*action, any, error) {
	if err := c.Throttled(); err != nil {
		return nil, nil, err
	}
	body, err := call.ReadBody(c.HTTP, call.MaxBody)
	if err != nil {
		return nil, nil, err
	}
	if err := readForm(c, body); err != nil {
		return nil, nil, err
	}
	a, known := actions[c.Form["Action"]]
	if !known {
		a = unknownAction(c.Form)
	}
	if a.writes {
		c.Lead()
	}
	if !a.unsigned {
		if err := c.Authenticate(sigv4.HashBody(body), a.service); err != nil {
			return a, nil, err
		}
	}
	if err := checkAction(c, a, known); err != nil {
		return nil, nil, err
	}
	if err := c.CheckSessionKind(a.permission()); err != nil {
		return a, nil, err
	}
	if err := form.Validate(c.Form, a.params); err != nil {
		return a, nil, err
	}
	answer, err := perform(c, a)
	for c.ShouldRetry(err) {
		clear(c.Form) // the previous attempt may have added parameters
		if err = readForm(c, body); err == nil {
			answer, err = perform(c, a)
		}
	}
	return a, answer, err
}

// perform authorizes and runs the call.
func perform(c *call.Call, a *action) (any, error) {
	if err := c.Pin(a.writes); err != nil {
		return nil, err
	}
	if c.Caller.Inside && a.service == sigv4.STS && a.name != "GetCallerIdentity" {
		return nil, iam.Errorf(iam.AccessDenied, "The operator cannot get credentials for another account: %s cannot be called with the header %s.", a.name, call.AccountHeader)
	}
	if err := a.authorize(c); err != nil {
		return nil, err
	}
	c.Label(a.label(), a.writes)
	c.Basis = a.basis
	if a.name == "GetCallerIdentity" { // it needs no permission, so authorization has not recorded the use
		c.NoteUse(a.permission())
	}
	if slices.Contains(expensiveActions, a.name) {
		return c.WithinShare(a.run)
	}
	return a.run(c)
}

// checkAction rejects unknown actions and versions.
func checkAction(c *call.Call, a *action, known bool) error {
	name, version := c.Form["Action"], c.Form["Version"]
	switch {
	case name == "":
		return iam.Errorf(iam.MissingAction, "The request must contain the parameter Action.")
	case version == "":
		version = "NO_VERSION_SPECIFIED"
	case known && version == a.version():
		return nil
	}
	return iam.Errorf(iam.InvalidAction, "Could not find operation %s for version %s", name, version)
}

// readForm reads the parameters from the query string and from a form-encoded body.
func readForm(c *call.Call, body []byte) error {
	if err := c.Form.Parse(c.HTTP.URL.RawQuery); err != nil {
		return err
	}
	media, _, _ := strings.Cut(c.HTTP.Header.Get("Content-Type"), ";")
	if !strings.EqualFold(strings.TrimSpace(media), "application/x-www-form-urlencoded") {
		return nil
	}
	return c.Form.Parse(string(bytes.TrimRight(body, "\r\n")))
}
