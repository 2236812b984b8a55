package iam

import "errors"

// Reason distinguishes errors with the same [Code], so that no program depends on the text of a message. Most errors have none.
type Reason string

// The reasons. They are part of the API, which sends them in [ReasonHeader].
const (
	ReasonAccountDisabled      Reason = "AccountDisabled"
	ReasonClockSkew            Reason = "ClockSkew" // the time of the signature is too far from the server's time
	ReasonIfMatchUnsupported   Reason = "IfMatchUnsupported"
	ReasonIndexNotReached      Reason = "IndexNotReached"   // a sidecar did not receive the requested index in time
	ReasonLastAdministrator    Reason = "LastAdministrator" // the change would lock out the last administrator, or the root user
	ReasonMaxSession           Reason = "MaxSession"        // the duration exceeds the setting max_session
	ReasonNamedByBuckets       Reason = "NamedByBuckets"    // bucket policies would apply to the next LDAP user with the name
	ReasonNoSelfAssume         Reason = "NoSelfAssume"      // the setting self_assume is false
	ReasonNoSuchAccount        Reason = "NoSuchAccount"
	ReasonNoSuchGroup          Reason = "NoSuchGroup"
	ReasonNoSuchRole           Reason = "NoSuchRole"
	ReasonNoSuchUser           Reason = "NoSuchUser"
	ReasonNotAMember           Reason = "NotAMember" // of the cluster
	ReasonOperatorOnly         Reason = "OperatorOnly"
	ReasonOwnerOnly            Reason = "OwnerOnly"         // only its owner can quarantine the credential
	ReasonOwnsBuckets          Reason = "OwnsBuckets"       // the deletion of an account would transfer its buckets
	ReasonPolicyHasVersions    Reason = "PolicyHasVersions" // only its previous versions prevent the deletion of a policy
	ReasonPolicyTooLarge       Reason = "PolicyTooLarge"
	ReasonQuarantined          Reason = "Quarantined"    // the call would make a leaked secret work again
	ReasonRequestExpired       Reason = "RequestExpired" // a presigned URL
	ReasonUnknownField         Reason = "UnknownField"
	ReasonUntrustedCertificate Reason = "UntrustedCertificate" // of an identity provider
	ReasonUserDisabled         Reason = "UserDisabled"         // the deletion would let the user sign in again
	ReasonVersionLimit         Reason = "VersionLimit"         // a policy has the maximum number of versions
)

// ReasonHeader is the response header that has the reason of an error.
const ReasonHeader = "X-Doorward-Reason"

// WithReason sets the reason of a new error, and returns the error.
func (e *Error) WithReason(r Reason) *Error {
	e.Reason = r
	return e
}

// ReasonOf returns the reason of the first [*Error] that err wraps, or "".
func ReasonOf(err error) Reason {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Reason
	}
	return ""
}

// NotFound returns the error for an entity that does not exist.
func NotFound(k Kind, name string) *Error {
	return Errorf(NoSuchEntity, "The %s with name %s cannot be found.", k, name).WithReason(notFoundReasons[k])
}

var notFoundReasons = map[Kind]Reason{KindUser: ReasonNoSuchUser, KindGroup: ReasonNoSuchGroup, KindRole: ReasonNoSuchRole}
