package entity

import (
	"cmp"
	"crypto/subtle"
	"fmt"
	"slices"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

type accessKeyXML struct {
	UserName        string          `xml:",omitempty"` // none: the root's
	AccessKeyID     iam.AccessKeyID `xml:"AccessKeyId"`
	Status          string
	SecretAccessKey string `xml:",omitempty"`
	CreateDate      form.Stamp
}

func describeKey(k *iam.AccessKey) accessKeyXML {
	return accessKeyXML{UserName: k.Owner.Name, AccessKeyID: k.ID, Status: k.Status.String(), CreateDate: form.Stamp(k.Created)}
}

// sealed returns a fresh access key of an owner and its secret, which is in no
// other place than the answer.
func NewAccessKey(c *call.Call, owner iam.Ref) (iam.AccessKey, string, error) {
	secret := c.NewSecret()
	key := iam.AccessKey{ID: c.NewKeyID(call.LongTermPrefix), Owner: owner, Status: iam.Active, Created: c.Now}
	err := Seal(c, &key, secret)
	return key, secret, err
}

// Seal gives a key its secret, encrypted. It rejects a secret of that key that has leaked, unless the key is to stay quarantined.
func Seal(c *call.Call, key *iam.AccessKey, secret string) error {
	if !key.Quarantined && IsLeaked(c, key.ID, secret) {
		return iam.Errorf(iam.ValidationError, "The access key %s was quarantined, and this is its leaked secret. Choose another secret.", key.ID).WithReason(iam.ReasonQuarantined)
	}
	sealed, err := c.Node.Secrets.SealSecret(key.ID, []byte(secret))
	if err != nil {
		return fmt.Errorf("encrypt the secret of %s: %w", key.ID, err)
	}
	key.Secret = sealed
	return nil
}

// IsLeaked reports whether a key of the caller's account is quarantined with a secret, or has lost that secret while it was.
func IsLeaked(c *call.Call, id iam.AccessKeyID, secret string) bool {
	isRetired := c.View.IsLeaked(c.Caller.Account, id, secret)
	if key, exists := AccessKey(c, string(id)); exists && (key.Quarantined || isRetired) && HasSecret(c, key, secret) {
		return key.Quarantined
	}
	return isRetired
}

// warnIfDisabled warns that a new secret does not enable a key.
func warnIfDisabled(c *call.Call, id iam.AccessKeyID) {
	if key, exists := AccessKey(c, string(id)); exists && key.Status != iam.Active && !key.Quarantined {
		c.Warnings = append(c.Warnings, fmt.Sprintf("The access key %s is still disabled. The new secret works once the key is enabled.", id))
	}
}

// liftQuarantine applies the option of a call that enables a key with its old secret.
func liftQuarantine(c *call.Call, id iam.AccessKeyID, status iam.Status) error {
	if status != iam.Active {
		return iam.Errorf(iam.InvalidParameterCombination, "The option lift_quarantine needs the status Active.")
	}
	c.LiftsQuarantine = true
	if key, exists := AccessKey(c, string(id)); exists && key.Quarantined {
		c.Warnings = append(c.Warnings, fmt.Sprintf("The access key %s was quarantined, and its old secret works again. Replace the secret unless it was a false alarm.", id))
	}
	return nil
}

// keyHolder is whose keys the call is about: the user that it names, or else the caller.
// The root manages its own with its own long-term key alone: the operator, who has no name in another account,
// is not the root user there.
func keyHolder(c *call.Call) (iam.Ref, error) {
	if c.Form["UserName"] == "" && c.Caller.Root() && c.Caller.LongTerm() && !c.Caller.Inside {
		return c.Caller.Ref(), nil
	}
	name, err := userOrCaller(c)
	if err != nil {
		return iam.Ref{}, err
	}
	u, err := UserNamed(c, name)
	if err != nil {
		return iam.Ref{}, err
	}
	return u.Ref(), nil
}

func CreateAccessKey(c *call.Call) (any, error) {
	holder, err := keyHolder(c)
	if err != nil {
		return nil, err
	}
	key, secret, err := NewAccessKey(c, holder)
	if err != nil {
		return nil, err
	}
	if err := c.ProposeSecret(iam.CreateAccessKey{Key: key}); err != nil {
		return nil, err
	}
	x := describeKey(&key)
	x.SecretAccessKey = secret
	return struct{ AccessKey accessKeyXML }{x}, nil
}

func ListAccessKeys(c *call.Call) (any, error) {
	holder, err := keyHolder(c)
	if err != nil {
		return nil, err
	}
	keys, end, err := call.PagedSlice(c, slices.Collect(c.View.KeysOf(holder)),
		func(k *iam.AccessKey) string { return fmt.Sprintf("%020d %s", k.Created, k.ID) }, call.Every) // the oldest first
	return struct {
		AccessKeyMetadata form.ListOf[accessKeyXML]
		form.Page
	}{form.Listing(keys, describeKey), end}, err
}

// AccessKey is an access key of the caller's account; one of another account passes for none.
func AccessKey(c *call.Call, id string) (*iam.AccessKey, bool) {
	key, ok := c.View.AccessKey(iam.AccessKeyID(id))
	return key, ok && key.Owner.Account == c.Caller.Account
}

// ownKey finds the key that the call names among those of its holder.
func ownKey(c *call.Call) (*iam.AccessKey, error) {
	if _, exists := AccessKey(c, c.Form["AccessKeyId"]); !exists {
		if err := form.Check(form.AccessKeyID, c.Form["AccessKeyId"]); err != nil {
			return nil, err
		}
	}
	holder, err := keyHolder(c)
	if err != nil {
		return nil, err
	}
	for key := range c.View.KeysOf(holder) {
		if string(key.ID) == c.Form["AccessKeyId"] {
			return key, nil
		}
	}
	return nil, noSuchKey(c.Form["AccessKeyId"])
}

// noSuchKey returns the error for an unknown access key ID. Only a user's name is valid as an ID without AWS's format.
func noSuchKey(id string) error {
	if err := form.Check(form.AccessKeyID, id); err != nil {
		return err
	}
	return iam.Errorf(iam.NoSuchEntity, "The Access Key with id %s cannot be found", id)
}

func UpdateAccessKey(c *call.Call) (any, error) {
	key, err := ownKey(c)
	if err != nil {
		return nil, err
	}
	return nil, c.Propose(iam.UpdateAccessKey{Owner: key.Owner, Key: key.ID, Status: ParseStatus(c.Form["Status"])})
}

func ParseStatus(s string) iam.Status {
	if s == iam.Active.String() {
		return iam.Active
	}
	return iam.Inactive
}

// DeleteAccessKey leaves the sessions of a generated key, as in AWS. Vault's rotation of its own key relies on that.
func DeleteAccessKey(c *call.Call) (any, error) {
	c.KeepsSessions = true
	_, err := RemoveAccessKey(c)
	return nil, err
}

// RemoveAccessKey deletes a key, and revokes its sessions.
func RemoveAccessKey(c *call.Call) (*v1.Done, error) {
	key, err := ownKey(c)
	if err != nil {
		return nil, err
	}
	return nil, c.Propose(iam.DeleteAccessKey{Owner: key.Owner, Key: key.ID})
}

type lastUsedXML struct {
	LastUsedDate form.Stamp `xml:",omitempty"`
	ServiceName  string
	Region       string
}

func DescribeUse(c *call.Call, key *iam.AccessKey) lastUsedXML {
	used := KeyUsed(c, key)
	if used == 0 {
		return lastUsedXML{ServiceName: "N/A", Region: "N/A"}
	}
	return lastUsedXML{form.Stamp(used), cmp.Or(key.LastAPI, string(sigv4.S3)), c.Node.Region}
}

// KeyUsed returns the end of the day on which a key was last used, or zero if it was never used. An imported key may have been used
// until the import.
func KeyUsed(c *call.Call, key *iam.AccessKey) iam.Time {
	if key.LastUsed != 0 {
		return nodeapi.EndOf(max(key.LastUsed, key.Created).Day())
	}
	if u, ok := c.View.User(key.Owner.Account, key.Owner.Name); ok && key.Owner.Kind == iam.KindUser && u.Origin != "" {
		return nodeapi.EndOf(key.Created.Day())
	}
	if s, ok := c.View.ServiceAccount(key.ID); ok && s.Origin != "" {
		return nodeapi.EndOf(key.Created.Day())
	}
	return 0
}

func GetAccessKeyLastUsed(c *call.Call) (any, error) {
	key, ok := AccessKey(c, c.Form["AccessKeyId"])
	if !ok {
		return nil, noSuchKey(c.Form["AccessKeyId"])
	}
	user := key.Owner.Name
	if s, ok := c.View.ServiceAccount(key.ID); ok {
		user = s.Parent
	}
	return struct {
		UserName          string `xml:",omitempty"`
		AccessKeyLastUsed lastUsedXML
	}{user, DescribeUse(c, key)}, nil
}

// HasSecret compares a key's secret; one that does not open is another.
func HasSecret(c *call.Call, key *iam.AccessKey, secret string) bool {
	plain, err := c.Node.Secrets.OpenSecret(key.ID, key.Secret)
	return err == nil && subtle.ConstantTimeCompare(plain, []byte(secret)) == 1
}
