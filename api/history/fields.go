package history

import (
	"slices"

	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/iam"
)

// Records of a backup can be forged. Package effect judges the fields that calls change; this file keeps the others as they are.

// fromBackup are the fields that a backup changes in a record that exists. All others stay, also those that are added later.
// The ID is among them so that the store refuses the record of a namesake.
var fromBackup = map[iam.Table][]string{
	iam.TableUsers:    {"ID", "Name", "Path", "Tags", "POSIX", "Groups", "GroupsUntil", "Attached", "AttachedUntil", "Inline", "Boundary", "Origin"},
	iam.TableGroups:   {"ID", "Name", "Path", "Attached", "AttachedUntil", "Inline", "Origin"},
	iam.TableRoles:    {"ID", "Description", "Trust", "Named", "MaxSession", "Tags", "Attached", "AttachedUntil", "Inline", "Boundary", "Origin"},
	iam.TablePolicies: {"ID", "Versions", "Default", "Tags", "Origin"},
	iam.TableBuckets:  {"Policy", "Named"},
	iam.TableLimits:   {"Limits"},
}

// asItWas is a record as the backup has it, over the one that there is now.
func asItWas(was, now iam.Change) iam.Change {
	to, _ := merge(now, now, now) // a copy
	for field, value := range recordIn(&was).Fields() {
		if slices.Contains(fromBackup[now.Table()], field.Name) {
			recordIn(&to).FieldByIndex(field.Index).Set(value)
		}
	}
	switch {
	case to.User != nil && to.User.Role != "":
		to.User.Boundary = ""
		if proof := proofIn(now.User.Tags); !slices.Equal(proof, proofIn(to.User.Tags)) {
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

// ownPolicy is the policy of a bucket without the statement for its public access block, which is not restored over another.
func ownPolicy(b *iam.Bucket) string {
	own, _ := entity.OwnPolicy(b.Policy)
	return own
}

// proofIn returns the tags that say who has signed in, and where.
func proofIn(tags []iam.Tag) []iam.Tag {
	return slices.DeleteFunc(slices.Clone(tags), func(t iam.Tag) bool { return !t.Proves() })
}
