package released

import (
	"regexp"
	"strings"

	"github.com/doorward/doorward/iam"
)

// This is the only file that matches the text of Doorward's own errors. The texts are those of releases up to 81a96e48, which send
// no reasons. Each pattern starts at the beginning of the message, so that a name in the message cannot match.

var messages = []struct {
	code    iam.Code
	pattern *regexp.Regexp
	reason  iam.Reason
}{
	{iam.AccessDenied, regexp.MustCompile(`^User: .+ is not authorized to perform: doorward:\w+, which only the operator of the store can$`), iam.ReasonOperatorOnly},
	{iam.AccessDenied, regexp.MustCompile(`^Request has expired`), iam.ReasonRequestExpired},
	{iam.DeleteConflict, regexp.MustCompile(`^Cannot delete policy \S+: it has \d+ versions\.`), iam.ReasonPolicyHasVersions},
	{iam.InvalidInput, regexp.MustCompile(`^The request body is not [^:]+: (json: )?unknown field "`), iam.ReasonUnknownField},
	{iam.InvalidInput, regexp.MustCompile(`^This call (does not support the If-Match header|cannot depend on the header If-Match)\.`), iam.ReasonIfMatchUnsupported},
	{iam.LimitExceeded, regexp.MustCompile(`^Policy \S+ has \d+ versions, `), iam.ReasonVersionLimit},
	{iam.NoSuchEntity, regexp.MustCompile(`^The group with name `), iam.ReasonNoSuchGroup},
	{iam.NoSuchEntity, regexp.MustCompile(`^The role with name `), iam.ReasonNoSuchRole},
	{iam.NoSuchEntity, regexp.MustCompile(`^The user with name `), iam.ReasonNoSuchUser},
	{iam.NoSuchEntity, regexp.MustCompile(`^There is no account `), iam.ReasonNoSuchAccount},
	{iam.SignatureDoesNotMatch, regexp.MustCompile(`^Signature (expired|not yet current): \w+ is `), iam.ReasonClockSkew},
	{"SlowDown", regexp.MustCompile(`^Please reduce your request rate: (the sidecar lags|sidecar is) behind the index`), iam.ReasonIndexNotReached},
}

// ReasonOf returns the reason of an error that came without one from a released node or sidecar, or "".
func ReasonOf(code iam.Code, message string) iam.Reason {
	for _, m := range messages {
		if m.code == code && m.pattern.MatchString(message) {
			return m.reason
		}
	}
	return ""
}

// IsNotAMember reports whether the error of a released leader states that a node is not a member of the cluster.
func IsNotAMember(err error, id string) bool {
	return strings.Contains(err.Error(), ": "+id+" is not a member")
}
