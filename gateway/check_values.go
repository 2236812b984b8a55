package gateway

import (
	"errors"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// checkValues rejects a request in which a header, query parameter or form field does not have its declared form. The sidecar
// checks the same, but the gateway signs these values with the key of the S3 server.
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
	for name, value := range x.fields().Parameters() {
		if err := s3.CheckParameter(name, value); err != nil && !s3.DropsValue(x.in.Method, name, value) {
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
