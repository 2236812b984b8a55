package audit

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/printable"
)

// Record is one administrative call.
type Record struct {
	// Sequence counts the records of a log, from 1.
	Sequence uint64 `json:"sequence,omitempty"`
	// Time is when the call came in, RFC 3339 in UTC.
	Time string `json:"time"`
	// Node answered it; Request is the id that the client was told.
	Node    string `json:"node,omitempty"`
	Request string `json:"request"`
	// Caller and AccessKey are empty if nobody was authenticated.
	Caller    iam.ARN         `json:"caller,omitempty"`
	AccessKey iam.AccessKeyID `json:"access_key,omitempty"`
	// User is the SSO or LDAP user who owns AccessKey.
	User string `json:"user,omitempty"`
	// IssuedBy are the credentials through which AccessKey was issued, the oldest first.
	IssuedBy []iam.AccessKeyID `json:"issued_by,omitempty"`
	// Issued are the first sessions and access keys whose secret the call has set.
	Issued []iam.AccessKeyID `json:"issued,omitempty"`
	// Account is the one that the call was about; empty: the store's first, or none.
	Account iam.AccountID `json:"account,omitempty"`
	// Accounts are others in which the call has changed something, or begun a session.
	Accounts []iam.AccountID `json:"accounts,omitempty"`
	// Source is the address of the connection, and Agent what the client calls
	// itself.
	Source string `json:"source,omitempty"`
	Agent  string `json:"agent,omitempty"`
	// Action is the name of the call, and Parameters what it asked for. Secrets are
	// not among them, and long values are cut.
	Action     string            `json:"action"`
	Parameters map[string]string `json:"parameters,omitempty"`
	// Calls are those of the IAM API by which a call of another one, such as MinIO's, changed something. Of very many, they
	// are the first.
	Calls []Call `json:"calls,omitempty"`
	// Gave is what users, groups and roles have by the call and did not have before: the unique id of who has it, and what.
	// Of very much, it is the first.
	Gave []string `json:"gave,omitempty"`
	// Outcome is "ok", or the error code.
	Outcome string `json:"outcome"`
	// Index is that of the last change that was committed for the call, and Before
	// and After are the state's digests around it, as INDEX:SUM. Zero and empty for
	// a call that changed nothing.
	Index  iam.Index `json:"index,omitempty"`
	Before string    `json:"before,omitempty"`
	After  string    `json:"after,omitempty"`
}

// Changes reports whether the call has changed something. One that gives temporary credentials changes nobody.
func (r *Record) Changes() bool {
	return r.Index != 0 && !beginsSession(r.Action) || r.Outcome == "ok" && slices.Contains(clusterChanges, r.Action)
}

// RestoredSequence is the parameter of a Restore record with the last record whose change the backup has. If the restore has kept a
// former audit log, the changes between the two records are lost.
const RestoredSequence = "changes_until_sequence"

// clusterChanges are the actions that change the cluster's members, leader or keys, or replace its state. Their records have no index.
var clusterChanges = []string{
	"POST /v1/cluster/members/{id}/promote", "POST /v1/cluster/members/{id}/remove", "POST /v1/cluster/leave", "POST /v1/cluster/keep",
	"POST /v1/cluster/transfer", "DELETE /v1/cluster/recovery", "POST /v1/cluster/rotate", "POST /v1/cluster/gossip/rotate",
	"POST /v1/cluster/authorities/stage", "POST /v1/cluster/authorities/use", "POST /v1/cluster/authorities/drop",
	"Restore", "Recover", "Takeover", "Rejoin",
}

// beginsSession reports whether a call gives temporary credentials.
func beginsSession(action string) bool {
	return strings.HasPrefix(action, "AssumeRole") || action == "GetSessionToken" || action == "GetFederationToken"
}

// Call is a part of a call.
type Call struct {
	Action     string            `json:"action"`
	Parameters map[string]string `json:"parameters,omitempty"`
}

// Entry is one line of a file.
type Entry struct {
	Hash   string          `json:"hash"` // lower-case hexadecimal
	Record json.RawMessage `json:"record"`
}

// Hash is a link of the chain.
type Hash [sha256.Size]byte

// String returns the hash in lower-case hexadecimal.
func (h Hash) String() string { return hex.EncodeToString(h[:]) }

// ParseHash reads what String returns.
func ParseHash(text string) (h Hash, err error) {
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != len(h) {
		return h, fmt.Errorf("audit: %q is not a hash: want %d hexadecimal digits", text, 2*len(h))
	}
	return Hash(raw), nil
}

// next is the link behind h for the bytes of a record.
func (h Hash) next(record []byte) Hash {
	sum := sha256.New()
	sum.Write(h[:])
	sum.Write(record)
	return Hash(sum.Sum(nil))
}

// line is the line of a record behind the link previous, and its own link.
func line(previous Hash, r Record) ([]byte, Hash, error) {
	record, err := json.Marshal(r)
	if err != nil {
		return nil, previous, fmt.Errorf("audit: %w", err)
	}
	record = readable(record)
	hash := previous.next(record)
	text, err := json.Marshal(Entry{hash.String(), record})
	return append(text, '\n'), hash, err
}

// readable escapes the invisible characters in what package json has written, because people read the file on terminals.
func readable(record []byte) []byte {
	if !slices.ContainsFunc(record, func(c byte) bool { return c > '~' }) { // json has escaped those below the space
		return record
	}
	return []byte(printable.Lines(string(record)))
}
