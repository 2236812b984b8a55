package gateway

import (
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// toMend are the codes by which an S3 server refuses the gateway's own signature, with what an
// operator has to check. The client's signature was proven before, so it must not hear them.
var toMend = map[iam.Code]string{
	sigv4.InvalidAccessKeyID: "backend_key_file", iam.SignatureDoesNotMatch: "backend_key_file", "InvalidSecurity": "backend_key_file", "Unauthorized": "backend_key_file",
	"ExpiredToken": "backend_key_file", "InvalidToken": "backend_key_file", "InvalidTokenId": "backend_key_file", "TokenRefreshRequired": "backend_key_file",
	"InvalidClientTokenId":             "backend_key_file",
	sigv4.AuthorizationHeaderMalformed: "region", "InvalidRegionName": "region", sigv4.RequestTimeTooSkewed: "the clocks of both hosts",
}

// toCheck returns what an operator has to check, empty if the server did not refuse the
// gateway's own signature.
func toCheck(code iam.Code, message string) string {
	check := toMend[code]
	switch {
	case check == "backend_key_file" && strings.Contains(strings.ToLower(message), "region"): // of versitygw
		return "region"
	case code == iam.AccessDenied && (strings.HasPrefix(message, "Forbidden: No such key: ") || strings.HasPrefix(message, "Forbidden: Invalid signature")): // of Garage
		return "backend_key_file"
	}
	return check
}

// blame logs what has to be checked if an error document says that the server refused the
// gateway's own signature, and reports whether it does.
func (g *Gateway) blame(document []byte) bool {
	var cause struct {
		Code    iam.Code
		Message string
	}
	if err := xml.Unmarshal(document, &cause); err != nil {
		return false
	}
	check := toCheck(cause.Code, cause.Message)
	if cause.Code == iam.AccessDenied && g.signer.isExpired() { // Ceph gives no other reason for an expired session
		check = "backend_key_file"
	}
	if check != "" {
		g.signer.rejection.set(fmt.Errorf("the S3 server at %s rejects the gateway's credentials with %s: check %s", g.config.Backend.Host, cause.Code, check))
		g.config.Logger.Warn("the S3 server rejects the gateway's own signature",
			"backend", g.config.Backend.Host, "code", cause.Code, "reason", cause.Message, "check", check)
	}
	return check != ""
}

// ownKeyWorks reports an error if the server refused the request for the gateway's own
// signature. Any other refusal stays in x.response.
func (x *exchange) ownKeyWorks(asked *http.Request) error {
	refused := x.response
	if asked.Method == http.MethodHead { // whose answer has no body to say why
		again := x.to(http.MethodGet, x.decision.Bucket, "", http.Header{contentSum: {sigv4.UnsignedPayload}}, "location")
		if err := x.gateway.signer.Sign(again, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
			return err
		}
		if err := x.send(again); err != nil {
			return err
		}
		defer x.response.Body.Close()
	}
	text, _ := io.ReadAll(io.LimitReader(x.response.Body, maxDocument)) // what cannot be read here breaks off for the client, too
	x.response.Body = readAgain(text, x.response.Body)
	x.response = refused
	if !x.gateway.blame(text) {
		return nil
	}
	refused.Body.Close()
	return refusal(iam.ServiceUnavailable, http.StatusServiceUnavailable,
		"The S3 server does not accept the gateway's own access key. An administrator can find the setting to check in the gateway's log.")
}
