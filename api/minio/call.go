package minio

import (
	"encoding/json"
	"net/url"
	"strings"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Doorward makes calls of Doorward's own APIs as whoever signed the request. Each is tried
// on top of those before it; they take effect together after the request, or not at all.
type Doorward interface {
	// May refuses what IAM would refuse the caller.
	May(action string, p Parameters) error
	// IAM makes a call of the IAM API.
	IAM(action string, p Parameters) error
	// V1 makes a call of the JSON API, which is named as in its table: in is the body, and
	// out gets the answer. Both may be nil.
	V1(route string, p Parameters, in, out any) error
	// View is what is stored, with what the calls before have changed. It is good until the
	// next call.
	View() *state.View
	// Buckets are those of the caller's account that it sees, with those of some S3 actions that it may take there.
	Buckets(actions []string) ([]Bucket, error)
	// Caller is who signed the request, and of which account.
	Caller() (iam.ARN, iam.AccountID)
}

// Parameters are those of a call, by the names that the IAM API has for them.
type Parameters map[string]string

// Call is one call of the API.
type Call struct {
	Name      string // method and path, without the prefix
	Encrypted bool   // its body is
	Answer    Answer
	run       func(*Request) (any, error)
	Document  bool // its body is a policy
}

// Answer is the form of a call's answer.
type Answer uint8

// The forms. Clients accept no other status than the one of the call.
const (
	Empty     Answer = iota // 200
	NoContent               // 204
	Plain                   // JSON
	Encrypted               // JSON, encrypted like a body
)

// Request is one request, whose signature is verified and whose body is in the clear.
type Request struct {
	Doorward
	Query url.Values
	Body  []byte
	Host  string // under which the client knows the server
}

// Run makes the call and returns what to answer.
func (c *Call) Run(r *Request) (any, error) {
	answer, err := c.run(r)
	return answer, translated(err)
}

// The prefixes of the two versions, whose calls are alike. Clients of the newer one fall back
// to the other after a wait.
var prefixes = []string{"/minio/admin/v3/", "/minio/admin/v4/"}

// Find returns the call of a request. What there is none for has one that says what to do
// instead.
func Find(method, path string) *Call {
	for _, prefix := range prefixes {
		if name, ok := strings.CutPrefix(path, prefix); ok {
			if c := byName[method+" "+name]; c != nil {
				return c
			}
			return absent(name)
		}
	}
	return absent("")
}

var byName = func() map[string]*Call {
	table := map[string]*Call{}
	for i := range Calls {
		table[Calls[i].Name] = &Calls[i]
	}
	return table
}()

// Calls are all that there are.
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

// decode reads the JSON body. Fields that are not known are passed over, as clients expect.
func (r *Request) decode(into any) error {
	if err := json.Unmarshal(r.Body, into); err != nil {
		return iam.Errorf(badJSON, "The body is not the expected JSON object: %w.", err)
	}
	return nil
}

// status reads the word that enables or disables.
func status(word string) (iam.Status, error) {
	switch word {
	case "enabled", "on":
		return iam.Active, nil
	case "disabled", "off":
		return iam.Inactive, nil
	}
	return 0, iam.Errorf(iam.InvalidInput, "The status is %q; it must be enabled or disabled.", word)
}

// shownStatus is the word for users and groups.
func shownStatus(active bool) string {
	if active {
		return "enabled"
	}
	return "disabled"
}

// never is how the API writes the expiry of what does not expire.
const never = "1970-01-01T00:00:00Z"

func now() string { return time.Now().UTC().Format(time.RFC3339) }

// Fields are the names in queries and bodies, for the audit log.
var Fields = strings.Fields(`accessKey all bucket quota quotatype size description expiration fullRevoke group isGroup isRemove listType members name newDescription
	newExpiration newName newPolicy newSecretKey newStatus policies policy policyName secretKey status targetUser user userOrGroup users`)
