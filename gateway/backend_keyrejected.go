package gateway

import (
	"context"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
)

// signatureErrorHints maps the codes with which an S3 server rejects the gateway's own signature to what the operator
// must check. The client's signature was already verified, so the client must not receive these codes.
var signatureErrorHints = map[iam.Code]string{
	sigv4.InvalidAccessKeyID: "backend_key_file", iam.SignatureDoesNotMatch: "backend_key_file", "InvalidSecurity": "backend_key_file", "Unauthorized": "backend_key_file",
	"ExpiredToken": "backend_key_file", "InvalidToken": "backend_key_file", "InvalidTokenId": "backend_key_file", "TokenRefreshRequired": "backend_key_file",
	"InvalidClientTokenId": "backend_key_file", "XAdminUserNotFound": "backend_key_file", // versitygw, with status 404
	sigv4.AuthorizationHeaderMalformed: "region", "InvalidRegionName": "region", sigv4.RequestTimeTooSkewed: "the clocks of both hosts",
}

// garageMismatch is Garage's message for SignatureDoesNotMatch. A header with two spaces in a row causes it too.
const garageMismatch = "Forbidden: Invalid signature"

// signatureErrorHint returns what the operator must check, or "" if the server did not reject the gateway's signature.
func signatureErrorHint(code iam.Code, message string) string {
	check := signatureErrorHints[code]
	switch {
	case check == "backend_key_file" && strings.Contains(strings.ToLower(message), "region"): // versitygw
		return "region"
	case code == iam.AccessDenied && (strings.HasPrefix(message, "Forbidden: No such key: ") || strings.HasPrefix(message, garageMismatch)): // Garage
		return "backend_key_file"
	}
	return check
}

// keyRejection is an error document that rejects the gateway's own signature.
type keyRejection struct {
	Code    iam.Code
	Message string
	Region  string // of the server, if it reports one
	check   string // what the operator must check
}

var regionName = regexp.MustCompile(`^[\w.-]{1,64}$`)

// describeRemedy returns an imperative for the operator.
func (r *keyRejection) describeRemedy() string {
	switch {
	case r.check != "region":
		return "check " + r.check
	case regionName.MatchString(r.Region):
		return "set region (--region) to " + r.Region
	}
	return "set region (--region) to that of the S3 server"
}

// parseKeyRejection returns nil for any other document.
func (s *backendServer) parseKeyRejection(document []byte) *keyRejection {
	var r keyRejection
	if s.config.Type == compat.Middleware { // a handler checks no signature, and can use the same codes for other errors
		return nil
	}
	if err := xml.Unmarshal(document, &r); err != nil {
		return nil
	}
	r.check = signatureErrorHint(r.Code, r.Message)
	if r.Code == iam.AccessDenied && s.signer.isExpired() { // Ceph gives no other reason for an expired session
		r.check = "backend_key_file"
	}
	if r.check == "" {
		return nil
	}
	s.config.Logger.Warn("the S3 server rejects the gateway's own signature",
		"backend", s.config.Backend.Host, "code", r.Code, "reason", r.Message, "check", r.check, "remedy", r.describeRemedy())
	return &r
}

// recordKeyRejection records an error document that rejects the gateway's own signature. The request must have no part from a
// client, who could otherwise provoke the rejection.
func (s *backendServer) recordKeyRejection(document []byte) {
	if r := s.parseKeyRejection(document); r != nil {
		s.signer.rejection.set(fmt.Errorf("the S3 server at %s rejects the gateway's credentials with %s: %s", s.config.Backend.Host, r.Code, r.describeRemedy()))
	}
}

// mayRejectKey reports whether a response has a status with which the server rejects the gateway's own signature.
func (x *exchange) mayRejectKey(asked *http.Request, response *http.Response) bool {
	switch response.StatusCode {
	case http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden:
		return x.backend.fileSystemDenial(response.Header) == ""
	case http.StatusNotFound: // the status of versitygw for an unknown key
		return asked.Method != http.MethodHead && x.server != nil && x.server.Product == compat.Versitygw
	}
	return false
}

// checkKeyAccepted returns an error if the server rejected the gateway's own signature. Any other response stays readable.
func (x *exchange) checkKeyAccepted(asked *http.Request, refused *http.Response) error {
	if !x.mayRejectKey(asked, refused) {
		return nil
	}
	document := refused
	if asked.Method == http.MethodHead || refused.Header["Content-Encoding"] != nil { // the error document is missing, or compressed for a download
		again, err := x.sendQuery(x.newQuery(http.MethodGet, x.decision.Bucket, "", "location"))
		if err != nil {
			refused.Body.Close()
			return err
		}
		defer again.Body.Close()
		document = again
	}
	text, _ := io.ReadAll(io.LimitReader(document.Body, maxDocument)) // a read error recurs when the body is relayed
	document.Body = prependBody(text, document.Body)
	rejection := x.backend.parseKeyRejection(text)
	if rejection == nil {
		return nil
	}
	refused.Body.Close()
	if x.backend.isKeyAccepted(x.in.Context()) && (rejection.Code == iam.SignatureDoesNotMatch || strings.HasPrefix(rejection.Message, garageMismatch)) {
		return errUnsignable
	}
	if rejection.check == "region" {
		return newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable,
			"The S3 server does not accept the gateway's region, "+x.backend.config.Region+". An administrator must "+rejection.describeRemedy()+".")
	}
	return newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable,
		"The S3 server does not accept the gateway's own access key. An administrator can find the setting to check in the gateway's log.")
}

// isKeyAccepted reports whether the server accepts a request that has no part from a client. It records a rejection.
func (s *backendServer) isKeyAccepted(ctx context.Context) bool {
	if s.signer.rejection.get() != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	_, _, err := s.requestRoot(ctx, true)
	return err == nil && s.signer.rejection.get() == nil
}

var errUnsignable = newS3Error(s3.InvalidRequest, http.StatusBadRequest,
	"The S3 server computes another signature for this request than the gateway. Remove repeated query parameters, and repeated spaces and unusual characters in headers.")
