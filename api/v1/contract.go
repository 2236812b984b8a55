// Package v1 is the contract of the calls under /v1: their routes, request and response types, and required permissions. The server,
// the client and docs/reference/api.md must all conform to it.
//
// Each response to a signed call also has the field index: the log index of the change, or of the state that was read. The server adds
// it, so the response types omit it.
//
// The audit log records a request field that has the tag audit:"kept". With audit:"all", it also records all nested fields. If a
// field's name suggests a secret, only the name is recorded.
package v1

import (
	"io"
	"net/http"
	"net/url"
	"strings"
)

// Call is a call with a request body of type In, or [None], and a response of type Out.
type Call[In, Out any] struct{ Route }

// Route describes a call, apart from its request and response types.
type Route struct {
	// Pattern is the method and path in the syntax of [http.ServeMux]. Logs, metrics and the audit log use it as the call's name.
	Pattern string
	// Permission is the required permission. It is empty if the call needs none, or none for the caller's own resources.
	Permission string
	// Purpose is Markdown for the reference.
	Purpose string
	Params  []Param
	// Changes is set if the call may change something, and unset if it only reads.
	Changes bool
}

// None is the body of a request without one.
type None struct{}

// Done is the empty response to a change. Handlers return nil for it.
type Done struct{}

// Stream is a streamed response that is not JSON.
type Stream func(w io.Writer) error

// Page is the pagination part of a list response. Marker requests the next page, and is empty on the last page. If the response also
// has an Items method, the client can read all pages in one call.
type Page struct {
	Marker string `json:"marker,omitempty"`
	// Count is the number of matching records of this page, if the request has count=true. The page then has no records.
	Count *int `json:"count,omitempty"`
}

// Next returns the marker of the next page.
func (p Page) Next() string { return p.Marker }

func route(pattern, permission, purpose string, params ...parameter) Route {
	r := Route{Pattern: pattern, Permission: permission, Purpose: purpose, Changes: !strings.HasPrefix(pattern, http.MethodGet)}
	for _, p := range params {
		r.Params = append(r.Params, p.param())
	}
	return r
}

// list returns the route of a paginated, searchable list.
func list(pattern, permission, purpose string, params ...parameter) Route {
	return route(pattern, permission, purpose, append([]parameter{Marker, MaxItems, Search}, params...)...)
}

// question returns the route of a POST that changes nothing.
func question(pattern, permission, purpose string, params ...parameter) Route {
	r := route(pattern, permission, purpose, params...)
	r.Changes = false
	return r
}

// Request returns the method of a call, and its path and query for the given parameter values. Empty values are omitted.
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

// escape encodes a name as a path segment. Clients and proxies treat "." and ".." as relative paths, escaped or not, so these names
// are escaped twice. New users cannot have them.
func escape(name string) string {
	if name == "." || name == ".." {
		name = strings.ReplaceAll(name, ".", "%2E")
	}
	return url.PathEscape(name)
}

// Unescape reverses the extra escaping of "." and ".." in a path segment.
func Unescape(segment string) string {
	switch segment {
	case "%2E":
		return "."
	case "%2E%2E":
		return ".."
	}
	return segment
}
