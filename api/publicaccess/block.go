// Package publicaccess implements S3's public access block, which is stored as the last statement of a bucket's policy.
package publicaccess

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// Block is the public access block of a bucket (Amazon S3 API Reference, PublicAccessBlockConfiguration). ACLs grant nothing in
// Doorward, so the first two settings are always in effect.
type Block struct {
	XMLName               xml.Name `xml:"PublicAccessBlockConfiguration"`
	Namespace             string   `xml:"xmlns,attr,omitempty"`
	BlockPublicAcls       bool
	IgnorePublicAcls      bool
	BlockPublicPolicy     bool
	RestrictPublicBuckets bool
}

// Sid is the prefix of the statement's id. One digit for each of the four settings follows, or noBlock if only the account's block
// requires the statement.
const (
	Sid     = "DoorwardPublicAccessBlock"
	noBlock = "none"
)

// emptyPolicy is the policy of a bucket that has only a block, without the block's statement.
const emptyPolicy = `{"Version":"2012-10-17","Statement":[]}`

func (a *Block) sid() string {
	if a == nil {
		return Sid + noBlock
	}
	sid := []byte(Sid)
	for _, on := range []bool{a.BlockPublicAcls, a.IgnorePublicAcls, a.BlockPublicPolicy, a.RestrictPublicBuckets} {
		sid = append(sid, '0')
		if on {
			sid[len(sid)-1] = '1'
		}
	}
	return string(sid)
}

// Split returns the policy of a bucket as its owner wrote it, and the block, nil if there is none.
func Split(document string) (own string, block *Block) {
	at := strings.LastIndex(document, `{"Sid":"`+Sid)
	if at < 0 {
		return document, nil
	}
	var statement struct{ Sid string }
	d := json.NewDecoder(strings.NewReader(document[at:]))
	if err := d.Decode(&statement); err != nil || len(statement.Sid) != len(Sid)+len(noBlock) {
		return document, nil
	}
	if own = strings.TrimSuffix(document[:at], ",") + document[at+int(d.InputOffset()):]; own == emptyPolicy {
		own = ""
	}
	if strings.HasSuffix(statement.Sid, noBlock) {
		return own, nil
	}
	on := func(i int) bool { return statement.Sid[len(Sid)+i] == '1' }
	return own, &Block{BlockPublicAcls: on(0), IgnorePublicAcls: on(1), BlockPublicPolicy: on(2), RestrictPublicBuckets: on(3)}
}

// Equal reports whether two blocks have the same settings. Either may be nil.
func (a *Block) Equal(other *Block) bool { return a.sid() == other.sid() }

// EveryAccount matches all accounts in the setting block_public_access.
const EveryAccount = "*"

// isBlocked reports whether the operator blocks public access to all buckets of an account.
func isBlocked(s iam.Settings, account iam.AccountID) bool {
	return slices.Contains(s.NoPublicAccess, EveryAccount) || slices.Contains(s.NoPublicAccess, string(account))
}

// Join returns the stored policy of a bucket: the owner's policy, which may be empty, with the block of the bucket and that of its account.
func Join(s iam.Settings, b *iam.Bucket, own string, block *Block) (string, error) {
	restricted := own != "" && (isBlocked(s, b.Account) || block != nil && block.RestrictPublicBuckets) && IsPublic(policy.ParseStored([]byte(own), policy.Resource))
	if block == nil && !restricted {
		return own, nil
	}
	if own == "" {
		own = emptyPolicy
	}
	// A restricted public policy applies only to the bucket's own account.
	effect := fmt.Sprintf(`"NotAction":"s3:*","Resource":"arn:aws:s3:::%s"`, b.Name) // denies nothing
	if restricted {
		effect = fmt.Sprintf(`"Action":"s3:*","Resource":["arn:aws:s3:::%s","arn:aws:s3:::%[1]s/*"],"Condition":{"StringNotEquals":{"aws:PrincipalAccount":"%s"}}`, b.Name, b.Account)
	}
	before, statements, after, err := cutStatements(own)
	if err != nil {
		return "", iam.Errorf(iam.MalformedPolicyDocument, "%w", err)
	}
	if strings.TrimSpace(statements) != "" {
		statements += ","
	}
	return fmt.Sprintf(`%s[%s{"Sid":"%s","Effect":"Deny","Principal":"*",%s}]%s`, before, statements, block.sid(), effect, after), nil
}

// cutStatements returns the statements of a policy without the enclosing brackets, and the text before and after them.
func cutStatements(document string) (before, statements, after string, err error) {
	d := json.NewDecoder(strings.NewReader(document))
	if _, err = d.Token(); err != nil {
		return "", "", "", err
	}
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return "", "", "", err
		}
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return "", "", "", err
		}
		if name == "Statement" {
			end := int(d.InputOffset())
			statements = string(value)
			if value[0] == '[' {
				statements = statements[1 : len(statements)-1]
			}
			return document[:end-len(value)], statements, document[end:], nil
		}
	}
	return "", "", "", fmt.Errorf("the policy has no Statement")
}

// Check denies a new public policy if the bucket or its account blocks public policies.
func Check(s iam.Settings, account iam.AccountID, document string, block *Block) error {
	if strings.Contains(document, Sid) {
		return iam.Errorf(iam.MalformedPolicyDocument, "The statement id %s is reserved for the store: use PutPublicAccessBlock.", Sid)
	}
	switch {
	case !IsPublic(policy.ParseStored([]byte(document), policy.Resource)):
	case isBlocked(s, account):
		return iam.Errorf(iam.AccessDenied, "The policy grants public access, which the operator of the store blocks for account %s.", account)
	case block != nil && block.BlockPublicPolicy:
		return iam.Errorf(iam.AccessDenied, "The policy grants public access, and BlockPublicPolicy of the bucket's public access block prevents public policies.")
	}
	return nil
}
