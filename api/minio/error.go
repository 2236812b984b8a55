package minio

import (
	"errors"
	"net/http"

	"github.com/doorward/doorward/iam"
)

// Error codes that clients act on.
const (
	noSuchUser           iam.Code = "XMinioAdminNoSuchUser"
	noSuchGroup          iam.Code = "XMinioAdminNoSuchGroup"
	noSuchPolicy         iam.Code = "XMinioAdminNoSuchPolicy"
	noSuchAccessKey      iam.Code = "XMinioAdminNoSuchAccessKey"
	noSuchServiceAccount iam.Code = "XMinioInvalidIAMCredentials"
	groupNotEmpty        iam.Code = "XMinioAdminGroupNotEmpty"
	alreadyApplied       iam.Code = "XMinioAdminPolicyChangeAlreadyApplied"
	policyInUse          iam.Code = "XMinioIAMPolicyInUse"
	badPolicy            iam.Code = "XMinioMalformedIAMPolicy"
	badPolicyName        iam.Code = "PolicyInvalidName"
	badUserName          iam.Code = "XMinioAdminInvalidAccessKey"
	badSecret            iam.Code = "XMinioAdminInvalidSecretKey"
	badJSON              iam.Code = "XMinioAdminConfigBadJSON"
	notImplemented       iam.Code = "NotImplemented"
	slowDown             iam.Code = "SlowDown"
)

// codes maps error codes of the IAM API to MinIO's codes.
var codes = map[iam.Code]iam.Code{
	iam.MalformedPolicyDocument: badPolicy,
	iam.DeleteConflict:          policyInUse,
}

// translateError gives an error the code that MinIO's clients expect.
func translateError(err error) error {
	var refused *iam.Error
	if errors.As(err, &refused) && codes[refused.Code] != "" {
		return &iam.Error{Code: codes[refused.Code], Message: refused.Message, Cause: refused}
	}
	return err
}

// Status returns the HTTP status for a code of this API. Other codes have the same status as in the IAM API.
func Status(code iam.Code) (status int, known bool) {
	switch code {
	case noSuchUser, noSuchGroup, noSuchPolicy, noSuchAccessKey, noSuchServiceAccount:
		return http.StatusNotFound, true
	case notImplemented:
		return http.StatusNotImplemented, true
	case slowDown:
		return http.StatusServiceUnavailable, true
	}
	return 0, false
}

// ErrBusy throttles a request when the queue is full. Clients retry after a delay.
var ErrBusy = iam.Errorf(slowDown, "Too many encrypted requests are waiting. Try again in a moment.")
