package iam

import "strings"

// RefusedRequest is an S3 request that a sidecar denied or rejected. Strings that do not come from a policy or record are
// supplied by the client.
type RefusedRequest struct {
	Number    uint64 // sequence number within one sidecar
	Time      Time
	Account   AccountID // of the caller; empty: unknown
	Principal ARN       // empty: anonymous or unknown
	Parent    ARN       // the role of a role session, or the user of a service account
	AccessKey AccessKeyID
	Action    string // empty: rejected before the operation was identified
	Resource  string // the method and path if Action is empty
	Client    string // address
	RequestID string // assigned by the S3 server, the proxy or the client
	Code      Code
	Reason    string
	Policy    string // the deciding policy; Statement is the Sid or number in it
	Statement string
	NoAllow   bool // denied because no identity policy allows the request

	// Conditions are the condition values that the decision read. Keys that are not listed are unknown.
	Conditions Conditions `since:"13"`
	// External is set if the store's policies did not decide, but a bucket policy in the S3 server or a rule of the sidecar.
	External bool `since:"13"`
	// HasSessionPolicy is set if a session policy limited the caller. Since 0.19, that includes the policy of a service account.
	HasSessionPolicy bool `since:"13"`
	// User is the name of the SSO or LDAP user who owns the session or key.
	User string `since:"16"`
	// Bucket is the bucket that the request names, if Action is empty. It must not decide which account reads the record.
	Bucket string `since:"17"`
	// ByOwnPolicy is set if the policy of the service account or session denied the request.
	ByOwnPolicy bool `since:"18"`

	// Further has the other permissions that the request lacked: on the same object, and on the other objects of a list.
	Further Lacks `since:"21"`
	// Omitted counts the permissions that the request lacked or may have lacked, and that Further does not have.
	Omitted uint32 `since:"21"`
	// IsCounted is set if Further and Omitted were recorded. Otherwise the request may have lacked any other permission.
	IsCounted bool `since:"21"`
	// Operation is set if Resource stands for every object of a folder. It is the S3 operation that needs Action on all of them.
	Operation string `since:"21"`
}

// Lack is a permission that a request lacked in its bucket. Key is empty for the bucket itself.
type Lack struct{ Action, Key, VersionID string }

// Lacks holds one line for each [Lack], with tabs between its fields.
type Lacks string

// MaxLacks is the maximum size of [Lacks], in bytes.
const MaxLacks = 2048

// With returns l with a lack, which it may already have. It reports false if the lack cannot be represented or does not fit.
func (l Lacks) With(lack Lack) (Lacks, bool) {
	if !isConditionText(lack.Action) || !isConditionText(lack.Key) || !isConditionText(lack.VersionID) {
		return l, false
	}
	line := lack.Action + "\t" + lack.Key + "\t" + lack.VersionID + "\n"
	if strings.HasPrefix(string(l), line) || strings.Contains(string(l), "\n"+line) {
		return l, true
	}
	if len(l)+len(line) > MaxLacks {
		return l, false
	}
	return l + Lacks(line), true
}

// List returns the lacks in the order of the request.
func (l Lacks) List() (all []Lack) {
	for line := range strings.Lines(string(l)) {
		var lack Lack
		lack.Action, line, _ = strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		lack.Key, lack.VersionID, _ = strings.Cut(line, "\t")
		all = append(all, lack)
	}
	return all
}

// Conditions holds condition keys with their values: one line for each key, in which a tab precedes each value. A key without values
// was absent from the request.
type Conditions string

// MaxConditions is the maximum size of [Conditions], in bytes. The longest s3:prefix fits.
const MaxConditions = 1536

// AppendCondition appends a line of [Conditions], unless it cannot be represented or would exceed [MaxConditions].
func AppendCondition(b []byte, key string, values []string) []byte {
	size := len(b) + len(key) + 1
	for _, value := range values {
		size += 1 + len(value)
		if !isConditionText(value) {
			return b
		}
	}
	if size > MaxConditions || key == "" || !isConditionText(key) {
		return b
	}
	b = append(b, key...)
	for _, value := range values {
		b = append(append(b, '\t'), value...)
	}
	return append(b, '\n')
}

func isConditionText(text string) bool {
	return !strings.ContainsAny(text, "\t\n") && strings.ToValidUTF8(text, "") == text
}

// Map returns the values by key. An absent key has an empty list.
func (c Conditions) Map() map[string][]string {
	all := map[string][]string{}
	for line := range strings.Lines(string(c)) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		all[fields[0]] = fields[1:]
	}
	return all
}
