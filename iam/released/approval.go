package released

import (
	"strings"

	"github.com/doorward/doorward/iam"
)

// ownsPolicies follows the approver's ARN in an approved request that owns its policies. It distinguishes the request from those
// that earlier releases approved, also after its policies are deleted. No ARN ends with it.
const ownsPolicies = "#owns-policies"

// MarkApprover returns the value of [iam.AccessRequest.By] for an approval that owns its policies.
func MarkApprover(approver iam.ARN) iam.ARN { return approver + ownsPolicies }

// OwnsPolicies reports whether a request was approved with policies of its own.
func OwnsPolicies(r *iam.AccessRequest) bool { return strings.HasSuffix(string(r.By), ownsPolicies) }

// ChangedBy returns the caller who last changed the status of a request.
func ChangedBy(r *iam.AccessRequest) iam.ARN {
	return iam.ARN(strings.TrimSuffix(string(r.By), ownsPolicies))
}

// RequestSuffix returns the end of the names of the inline policies that an access request owns. No administrator's grant has such
// a name.
func RequestSuffix(id string) string { return "=" + id }

// RequestID returns the id of the access request that owns an inline policy.
func RequestID(policyName string) (id string, isOwned bool) {
	return iam.InlinePolicy{Name: policyName}.RequestID()
}
