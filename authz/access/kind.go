package access

import (
	"strings"

	"github.com/doorward/doorward/authz/policy"
)

// Kind is a way to access a bucket.
type Kind uint8

// The kinds of access.
const (
	Read Kind = iota
	Write
	Delete
	List
	Administer
	// Kinds is the number of kinds.
	Kinds
)

var kindNames = [Kinds]string{"read", "write", "delete", "list", "administer"}

// String returns the kind as a verb.
func (k Kind) String() string { return kindNames[k] }

// actions lists the actions of each kind. One allowed action is enough for access of that kind.
var actions = [Kinds][]string{
	Read:       {"s3:GetObject", "s3:GetObjectVersion"},
	Write:      {"s3:PutObject"},
	Delete:     {"s3:DeleteObject", "s3:DeleteObjectVersion"},
	List:       {"s3:ListBucket", "s3:ListBucketVersions"},
	Administer: listAdminActions(),
}

// listAdminActions returns every action that changes a bucket itself, s3:PutBucketPolicy first.
func listAdminActions() []string {
	list := []string{"s3:PutBucketPolicy"}
	for _, a := range policy.S3Actions {
		name := strings.TrimPrefix(a.Name, "s3:")
		changes := strings.HasPrefix(name, "Put") || strings.HasPrefix(name, "Delete") || strings.HasPrefix(name, "Update")
		if a.Level == policy.OnBucket && changes && a.Name != list[0] {
			list = append(list, a.Name)
		}
	}
	return list
}

// isOnObjects reports whether a kind of access applies to objects, not to the bucket.
func (k Kind) isOnObjects() bool { return k <= Delete }
