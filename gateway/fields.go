package gateway

import (
	"net/url"
	"slices"
	"strings"
)

// fieldValues returns the values of a header, including those that a client presigned as a query parameter or put into a form.
func (x *exchange) fieldValues(field string) []string {
	values := slices.Clip(x.in.Header[field])
	for piece := range strings.SplitSeq(x.in.URL.RawQuery, "&") {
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
	if x.form != nil {
		if value, ok := x.form.Field(strings.ToLower(field)); ok {
			values = append(values, value)
		}
	}
	return values
}

// hasField reports whether the request has a header with a value that is not empty.
func (x *exchange) hasField(field string) bool {
	return slices.ContainsFunc(x.fieldValues(field), func(value string) bool { return !isBlank(value) })
}

// isEmptyOption reports whether an x-amz- header has no value. It counts as absent in the decision, so the backend
// does not get it either. Empty user metadata is stored.
func isEmptyOption(name, value string) bool {
	return isBlank(value) && strings.HasPrefix(name, "X-Amz-") && !strings.HasPrefix(name, userMetadata)
}

func isBlank(value string) bool { return strings.Trim(value, " \t") == "" }

// hasValue reports whether the request has a header with that value, in any case of letters.
func (x *exchange) hasValue(field, value string) bool {
	return slices.ContainsFunc(x.fieldValues(field), func(given string) bool { return strings.EqualFold(given, value) })
}
