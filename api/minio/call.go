package minio

import (
	"encoding/json/jsontext"
	"net/url"
	"strings"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/textfile"
)

// Doorward calls Doorward's own APIs as the principal that signed the request. Each call is dry-run on
// top of the previous calls. All are committed atomically after the request.
type Doorward interface {
	// May returns an error if the IAM API would deny the action to the caller.
	May(action string, p Parameters) error
	// IAM calls the IAM API.
	IAM(action string, p Parameters) error
	// V1 calls the JSON API. route is the pattern in the route table, in is the request body, and
	// out receives the response. Both may be nil.
	V1(route string, p Parameters, in, out any) error
	// View returns the stored state with the changes of the previous calls. It is valid until the
	// next call.
	View() *state.View
	// Buckets returns the account's buckets that are visible to the caller, each with the allowed subset of actions.
	Buckets(actions []string) ([]Bucket, error)
	// FiltersBucketLists reports whether S3 requests pass a gateway, which lists only the buckets that the caller can access.
	FiltersBucketLists() bool
	// Caller returns the principal that signed the request, and its account.
	Caller() (iam.ARN, iam.AccountID)
}

// Parameters are a call's parameters, named as in the IAM API.
type Parameters map[string]string

// Call is one call of the API.
type Call struct {
	Name      string // method and path, without the prefix
	Encrypted bool   // the body is encrypted
	Answer    Answer
	run       func(*Request) (any, error)
	Document  bool // the body is a policy
}

// Answer is the format of a call's response.
type Answer uint8

// The response formats. Clients accept only the status that belongs to the call.
const (
	Empty     Answer = iota // 200
	NoContent               // 204
	Plain                   // JSON
	Encrypted               // JSON, encrypted like a body
)

// Request is a request with a verified signature and a decrypted body.
type Request struct {
	Doorward
	Query url.Values
	Body  []byte
	Host  string // the host name that the client used
}

// Partial is the response of a call that commits its changes and then fails.
type Partial struct{ Err error }

// Run executes the call and returns the response.
func (c *Call) Run(r *Request) (any, error) {
	answer, err := c.run(r)
	return answer, translateError(err)
}

// The prefixes of the two API versions, which have the same calls. Clients of v4 fall back to v3
// only after a delay.
var prefixes = []string{"/minio/admin/v3/", "/minio/admin/v4/"}

// Find returns the call for a request. For an unsupported request, it returns a call that fails
// and names an alternative.
func Find(method, path string) *Call {
	for _, prefix := range prefixes {
		if name, ok := strings.CutPrefix(path, prefix); ok {
			if c := byName[method+" "+name]; c != nil {
				return c
			}
			return unsupportedCall(name)
		}
	}
	return unsupportedCall("")
}

var byName = func() map[string]*Call {
	table := map[string]*Call{}
	for i := range Calls {
		table[Calls[i].Name] = &Calls[i]
	}
	return table
}()

// Calls lists all supported calls.
var Calls = []Call{
	{"PUT add-user", true, Empty, addUser, false},
	{"PUT set-user-status", false, Empty, setUserStatus, false},
	{"DELETE remove-user", false, Empty, removeUser, false},
	{"GET list-users", false, Encrypted, listUsers, false},
	{"GET user-info", false, Plain, userInfo, false},

	{"PUT add-canned-policy", false, Empty, addPolicy, true},
	{"GET info-canned-policy", false, Plain, policyInfo, false},
	{"GET list-canned-policies", false, Plain, listPolicies, false},
	{"DELETE remove-canned-policy", false, Empty, removePolicy, false},
	{"POST idp/builtin/policy/attach", true, Encrypted, attach, false},
	{"POST idp/builtin/policy/detach", true, Encrypted, detach, false},
	{"PUT set-user-or-group-policy", false, Empty, replacePolicies, false},
	{"GET idp/builtin/policy-entities", false, Encrypted, policyEntities, false},

	{"PUT update-group-members", false, Empty, updateMembers, false},
	{"GET group", false, Plain, groupInfo, false},
	{"GET groups", false, Plain, listGroups, false},
	{"PUT set-group-status", false, Empty, setGroupStatus, false},

	{"PUT add-service-account", true, Encrypted, addServiceAccount, false},
	{"POST update-service-account", true, NoContent, updateServiceAccount, false},
	{"DELETE delete-service-account", false, NoContent, deleteServiceAccount, false},
	{"GET info-service-account", false, Encrypted, serviceAccountInfo, false},
	{"GET list-service-accounts", false, Encrypted, listServiceAccounts, false},
	{"GET info-access-key", false, Encrypted, accessKeyInfo, false},
	{"GET list-access-keys-bulk", false, Encrypted, listAccessKeys, false},
	{"GET temporary-account-info", false, Encrypted, sessionInfo, false},
	{"POST revoke-tokens/builtin", false, NoContent, revokeSessions, false},

	{"PUT set-bucket-quota", false, Empty, setBucketQuota, false},
	{"GET get-bucket-quota", false, Plain, getBucketQuota, false},

	{"GET info", false, Plain, info, false},
	{"GET accountinfo", false, Plain, accountInfo, false},
}

// decode parses the JSON body. Unknown fields are ignored, as clients expect.
func (r *Request) decode(into any) error {
	if err := textfile.Unmarshal(r.Body, into, jsontext.AllowDuplicateNames(true)); err != nil {
		return iam.Errorf(badJSON, "The body is not the expected JSON object: %w.", err)
	}
	if !textfile.IsUnicode(r.Body) {
		return iam.Errorf(badJSON, "The body has a string that is not valid UTF-8.")
	}
	return nil
}

// parseStatus parses MinIO's name for a status.
func parseStatus(word string) (iam.Status, error) {
	switch word {
	case "enabled", "on":
		return iam.Active, nil
	case "disabled", "off":
		return iam.Inactive, nil
	}
	return 0, iam.Errorf(iam.InvalidInput, "The status is %q; it must be enabled or disabled.", word)
}

// formatStatus returns MinIO's name for the status of a user or group.
func formatStatus(active bool) string {
	if active {
		return "enabled"
	}
	return "disabled"
}

// never is the API's value for no expiration.
const never = "1970-01-01T00:00:00Z"

func now() string { return time.Now().UTC().Format(time.RFC3339) }

// Fields are the names of query parameters and body fields, for the audit log.
var Fields = strings.Fields(`accessKey all bucket quota quotatype size description expiration fullRevoke group isGroup isRemove listType members name newDescription
	newExpiration newName newPolicy newSecretKey newStatus policies policy policyName secretKey status targetUser user userOrGroup users`)
