// Package fields reads the values of an S3 request, wherever a client has put them: in headers, in the query of a presigned
// URL, or in a browser form.
package fields

import (
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/sigv4"
)

// Set holds the fields of one request.
type Set struct {
	Header http.Header
	Query  string      // as the client sent it
	Form   *sigv4.Form // nil unless the request is a browser form
}

// Values returns the values of a header, including those that a client presigned as a query parameter or put into a form.
func (s Set) Values(field string) []string {
	values := slices.Clip(s.Header[field])
	for piece := range strings.SplitSeq(s.Query, "&") {
		name, value, _ := strings.Cut(piece, "=")
		if len(name) < len(field) { // fast path: unescaping never lengthens a name
			continue
		}
		if name, _ = url.QueryUnescape(name); strings.EqualFold(name, field) {
			if decoded, err := url.QueryUnescape(value); err == nil { // otherwise the request is rejected before it is forwarded
				value = decoded
			}
			values = append(values, value)
		}
	}
	if s.Form != nil {
		if value, ok := s.Form.Field(strings.ToLower(field)); ok {
			values = append(values, value)
		}
	}
	return values
}

// Has reports whether the request has a header with a value that is not empty.
func (s Set) Has(field string) bool {
	return slices.ContainsFunc(s.Values(field), func(value string) bool { return !IsBlank(value) })
}

// HasValue reports whether the request has a header with that value, in any case of letters.
func (s Set) HasValue(field, value string) bool {
	return slices.ContainsFunc(s.Values(field), func(given string) bool { return strings.EqualFold(given, value) })
}

// IsBlank reports whether a value has only spaces and tabs.
func IsBlank(value string) bool { return strings.Trim(value, " \t") == "" }

// Parameters yields the decoded names and values of the query. Unlike [url.ParseQuery], it keeps parameters with a semicolon,
// which the gateway forwards. It skips malformed parameters, which the gateway rejects.
func (s Set) Parameters() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for query := s.Query; query != ""; {
			var piece string
			piece, query, _ = strings.Cut(query, "&")
			name, value, _ := strings.Cut(piece, "=")
			name, badName := url.QueryUnescape(name)
			value, badValue := url.QueryUnescape(value)
			if badName == nil && badValue == nil && !yield(name, value) {
				return
			}
		}
	}
}

// Parameter returns the first value of a query parameter, or "".
func (s Set) Parameter(wanted string) string {
	for name, value := range s.Parameters() {
		if name == wanted {
			return value
		}
	}
	return ""
}
