// Package v1 is the contract of the calls under /v1: how each is named, what it takes and answers, and which permission
// it needs. The server, the client and docs/reference/api.md are held to it.
//
// Each answer to a signed call has the field index too, the log index of the change or of the state that was read. The
// server adds it, so that messages leave it out.
//
// A field of a request is kept by the audit log if its tag says audit:"kept", or audit:"all" for one with all that is in
// it. Of a field whose name speaks of a secret, only the name is kept.
package v1

import (
	"io"
	"net/http"
	"net/url"
	"strings"
)

// Call is a call whose request has a body of type In, or [None], and whose answer is an Out.
type Call[In, Out any] struct{ Route }

// Route is what there is to say of a call beside its messages.
type Route struct {
	// Pattern is its method and path as [http.ServeMux] writes them. Logs, metrics and the audit log name the call by it.
	Pattern string
	// Permission is what the caller needs; empty: nothing, or none but being whom the call is about.
	Permission string
	// Purpose is Markdown for the reference.
	Purpose string
	Params  []Param
	// Changes tells calls that may change something from those that only read.
	Changes bool
}

// None is the body of a request without one.
type None struct{}

// Done is the answer to a change that has nothing else to tell. Nil stands for it.
type Done struct{}

// Stream is an answer that is written as it comes, and no JSON.
type Stream func(w io.Writer) error

// Page ends the answer of a list. Marker asks for the page that follows; empty: this is the last one.
// An answer that also has a method Items can be read as a whole by the client.
type Page struct {
	Marker string `json:"marker,omitempty"`
}

// Next is the marker of the page that follows.
func (p Page) Next() string { return p.Marker }

func route(pattern, permission, purpose string, params ...parameter) Route {
	r := Route{Pattern: pattern, Permission: permission, Purpose: purpose, Changes: !strings.HasPrefix(pattern, http.MethodGet)}
	for _, p := range params {
		r.Params = append(r.Params, p.param())
	}
	return r
}

// list is the route of a list that is read in pages and can be searched.
func list(pattern, permission, purpose string, params ...parameter) Route {
	return route(pattern, permission, purpose, append([]parameter{Marker, MaxItems, Search}, params...)...)
}

// question is the route of a POST that changes nothing.
func question(pattern, permission, purpose string) Route {
	r := route(pattern, permission, purpose)
	r.Changes = false
	return r
}

// Request returns the method of a call, and its path with a query, for parameters with values. Those without a value are
// left out.
func (r *Route) Request(values ...Value) (method, target string) {
	method, target, _ = strings.Cut(r.Pattern, " ")
	query := url.Values{}
	for _, v := range values {
		switch {
		case v.of.Wildcard != "":
			target = strings.Replace(target, "{"+v.of.Wildcard+"}", escape(v.text), 1)
		case v.text != "":
			query.Set(v.of.Name, v.text)
		}
	}
	if len(query) > 0 {
		target += "?" + query.Encode()
	}
	return method, target
}

// escape writes a name as a segment of a path. Clients and proxies take the names "." and ".." for folders, escaped or not,
// so these are escaped once more. New users cannot have them.
func escape(name string) string {
	if name == "." || name == ".." {
		name = strings.ReplaceAll(name, ".", "%2E")
	}
	return url.PathEscape(name)
}

// Unescape undoes what is special about "." and ".." in a segment that was read from a path.
func Unescape(segment string) string {
	switch segment {
	case "%2E":
		return "."
	case "%2E%2E":
		return ".."
	}
	return segment
}
