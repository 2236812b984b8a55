package gateway

import (
	"errors"
	"iter"
	"net/url"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// checkValues rejects a request in which a header, query parameter or form field does not have its declared form. The sidecar
// checks the same, unless it is of an earlier release.
func (x *exchange) checkValues() error {
	for name, values := range x.in.Header {
		if !s3.SendsHeader(name) {
			continue
		}
		for _, value := range values {
			if err := s3.CheckHeader(name, value); err != nil {
				return toS3Error(err)
			}
		}
	}
	for name, value := range parameters(x.in.URL.RawQuery) {
		if err := s3.CheckParameter(name, value); err != nil {
			return toS3Error(err)
		}
	}
	if x.form == nil {
		return nil
	}
	for _, f := range x.form.Fields() {
		if err := s3.CheckHeader(f.Name, f.Value); err != nil {
			return toS3Error(err)
		}
	}
	return nil
}

// toS3Error converts an error of package s3 to the client's error.
func toS3Error(err error) error {
	if invalid, ok := errors.AsType[*iam.Error](err); ok {
		return newS3Error(invalid.Code, s3.Status(invalid.Code), invalid.Message)
	}
	return err
}

// parameters yields the decoded names and values of a query. Unlike [url.ParseQuery], it keeps parameters with a semicolon,
// as buildQuery does. It skips malformed parameters, which buildQuery rejects.
func parameters(query string) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for query != "" {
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

// parameter returns the first value of a query parameter, or "".
func (x *exchange) parameter(wanted string) string {
	for name, value := range parameters(x.in.URL.RawQuery) {
		if name == wanted {
			return value
		}
	}
	return ""
}
