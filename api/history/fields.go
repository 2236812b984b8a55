package history

import (
	"slices"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
)

// Backup records can be forged. The guard authorizes the fields that API calls can change; this file preserves all other fields.

// overlayBackup returns the current record with the fields of the backup's record that are declared as restored. Those include
// the ID, so that the store rejects the record of a different entity with the same name.
func overlayBackup(was, now iam.Change) iam.Change {
	to, _ := merge(now, now, now) // a copy
	from := recordIn(&was)
	for _, field := range record.Declarations(from.Type()) {
		if field.Copied&record.Restored != 0 {
			recordIn(&to).FieldByName(field.Name).Set(from.FieldByName(field.Name))
		}
	}
	switch {
	case to.User != nil && (to.User.Role != "" || to.User.DN != ""):
		if to.User.Role != "" {
			to.User.Boundary = ""
			to.User.Groups = now.User.Groups
		}
		if proof := identityTags(now.User.Tags); !slices.Equal(proof, identityTags(to.User.Tags)) {
			to.User.Tags = append(proof, slices.DeleteFunc(slices.Clone(to.User.Tags), iam.Tag.Proves)...)
		}
	case to.Role != nil && to.Role.Trust == now.Role.Trust:
		to.Role.Named = now.Role.Named
	case to.Bucket != nil && ownPolicy(to.Bucket) == ownPolicy(now.Bucket):
		to.Bucket.Named = now.Bucket.Named
	case to.Policy != nil: // a version never changes
		to.Policy.Versions = slices.Clone(to.Policy.Versions)
		for i, v := range to.Policy.Versions {
			if j := slices.IndexFunc(now.Policy.Versions, func(x iam.PolicyVersion) bool { return x.Number == v.Number }); j >= 0 {
				to.Policy.Versions[i] = now.Policy.Versions[j]
			}
		}
	}
	return to
}

// ownPolicy returns a bucket's policy without the statement for its public access block, which a restore does not overwrite.
func ownPolicy(b *iam.Bucket) string {
	own, _ := bucket.OwnPolicy(b.Policy)
	return own
}

// identityTags returns the tags that record the identity and the POSIX ids of an SSO or LDAP user.
func identityTags(tags []iam.Tag) []iam.Tag {
	return slices.DeleteFunc(slices.Clone(tags), func(t iam.Tag) bool { return !t.Proves() })
}
