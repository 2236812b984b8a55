package released_test

import (
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
)

func TestTheErrorsOfReleasedNodesGetTheirReasons(t *testing.T) {
	const policy = "arn:aws:iam::000000000000:policy/read-versions"
	for _, row := range []struct {
		code    iam.Code
		message string
		want    iam.Reason
	}{
		{iam.DeleteConflict, "Cannot delete policy " + policy + ": it has 2 versions. Delete all but the default first.", iam.ReasonPolicyHasVersions},
		{iam.DeleteConflict, "Cannot delete policy " + policy + ": it is attached to user ann. Detach it first.", ""},
		{iam.LimitExceeded, "Policy " + policy + " has 5 versions, the most that there may be. Delete one that is not the default first.", iam.ReasonVersionLimit},
		{iam.LimitExceeded, "Policy " + policy + " has 5 versions, which is the limit. First delete a version that is not the default.", iam.ReasonVersionLimit},
		{iam.InvalidInput, "This call cannot depend on the header If-Match. Send it without.", iam.ReasonIfMatchUnsupported},
		{iam.InvalidInput, `The request body is not the expected JSON object: unknown field "gateway".`, iam.ReasonUnknownField},
		{iam.NoSuchEntity, "The user with name ann cannot be found.", iam.ReasonNoSuchUser},
		{iam.NoSuchEntity, "The user policy with name read cannot be found.", ""},
		{"SlowDown", "Please reduce your request rate: the sidecar lags behind the index that the request needs.", iam.ReasonIndexNotReached},
		{iam.AccessDenied, "Request has expired", iam.ReasonRequestExpired},
		{iam.AccessDenied, "The user with name ann cannot be found.", ""},
		{iam.SignatureDoesNotMatch, "Signature expired: 20261223T033000Z is now earlier than 20261223T051500Z (20261223T053000Z - 15 min.)", iam.ReasonClockSkew},
	} {
		if got := released.ReasonOf(row.code, row.message); got != row.want {
			t.Errorf("%s: %s has the reason %q, want %q", row.code, row.message, got, row.want)
		}
	}
}
