package minio

import (
	"errors"
	"net/http"

	"github.com/doorward/doorward/iam"
)

// Codes by which clients decide what to do.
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

// codes are those that clients know for refusals of the IAM API.
var codes = map[iam.Code]iam.Code{
	iam.MalformedPolicyDocument: badPolicy,
	iam.DeleteConflict:          policyInUse,
}

// translated gives an error the code that clients know.
func translated(err error) error {
	var refused *iam.Error
	if errors.As(err, &refused) && codes[refused.Code] != "" {
		return &iam.Error{Code: codes[refused.Code], Message: refused.Message, Cause: refused}
	}
	return err
}

// Status returns the HTTP status of a code of this API; others have that of the IAM API.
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

// ErrBusy refuses a request for which there is no room; clients try again after a while.
var ErrBusy = iam.Errorf(slowDown, "Too many encrypted requests are waiting. Try again in a moment.")
