package history

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

// Records of a backup can be forged. Package effect judges the fields that calls change; this file is about the others.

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

// checkNamed refuses to have a principal shown as somebody of another account, see [entity.ShownPolicy]. A user or role that
// was renamed stays in its account, and one that was deleted is named by its unique id.
func checkNamed(c iam.Change) error {
	var names *iam.Names
	if c.Role != nil {
		names = c.Role.Named
	} else if c.Bucket != nil {
		names = c.Bucket.Named
	}
	for _, n := range names.All() {
		kind, _, _ := strings.Cut(n.Now.Resource(), "/")
		renamed := (kind == "user" || kind == "role") && n.Now.Account() == n.Written.Account()
		if !renamed && !strings.HasPrefix(string(n.Now), "AIDA") && !strings.HasPrefix(string(n.Now), "AROA") {
			return iam.Errorf(iam.ValidationError, "The records say that %s has become %s, which no backup says.", n.Written, n.Now)
		}
	}
	return nil
}

// countVersions has the next version of a policy get a number that no other has. Of two with one number, the older would count.
func countVersions(p *iam.Policy) error {
	seen := map[uint32]bool{}
	for _, v := range p.Versions {
		if seen[v.Number] || v.Number == 0 || v.Number > math.MaxInt32 {
			return iam.Errorf(iam.ValidationError, "Policy %s has a version with the number %d twice, or out of range, which no policy in a backup has.", p.Name, v.Number)
		}
		seen[v.Number], p.Next = true, max(min(p.Next, math.MaxInt32), v.Number+1)
	}
	return nil
}

// proofIn returns the tags that say who has signed in, and where.
func proofIn(tags []iam.Tag) []iam.Tag {
	return slices.DeleteFunc(slices.Clone(tags), func(t iam.Tag) bool { return !t.Proves() })
}

// checkTags refuses the tags that only the store sets. Somebody of an identity provider has some: see [asItWas] and
// [restoring.mayStandFor].
func checkTags(was, now iam.Change) error {
	var tags []iam.Tag
	switch {
	case was.User != nil && cmp.Or(now.User, was.User).Role != "":
		tags = slices.DeleteFunc(slices.Clone(was.User.Tags), iam.Tag.Proves)
	case was.User != nil:
		tags = was.User.Tags
	case was.Role != nil:
		tags = was.Role.Tags
	case was.Policy != nil:
		tags = was.Policy.Tags
	}
	for _, t := range tags {
		if strings.HasPrefix(iam.Fold(t.Key), "aws:") {
			return iam.Errorf(iam.InvalidInput, "The tag key %s begins with aws:, which is reserved for AWS.", t.Key)
		}
	}
	return nil
}

// checkNames refuses a name, path or unique id that no call gives. Policies, approvers and limits know users and roles by these:
// the path "/al" and the name "ice" make the ARN of alice.
func checkNames(was, now iam.Change) error {
	var name, path error
	prefix, id := "", uniqueID(&was)
	switch {
	case was.User != nil:
		u := was.User
		prefix, path = "AIDA", form.Check(form.Path, u.Path)
		if u.DN == "" || strings.Contains(u.Name, "/") || strings.Trim(u.Name, ".") == "" { // a directory has names with other characters
			name = form.Check(form.NewUserName, u.Name)
		}
		if u.Role != "" {
			prefix = "AROA"
			_, id, _ = u.SignInRole()
		}
	case was.Group != nil:
		prefix, name, path = "AGPA", form.Check(form.GroupName, was.Group.Name), form.Check(form.Path, was.Group.Path)
	case was.Role != nil:
		prefix, name, path = "AROA", form.Check(form.RoleName, was.Role.Name), form.Check(form.Path, was.Role.Path)
	case was.Policy != nil:
		prefix, name, path = "ANPA", form.Check(form.PolicyName, was.Policy.Name), form.Check(form.Path, was.Policy.Path)
	default:
		return nil
	}
	if now.Delete == nil { // whose name differs in case at most, and whose id the store compares
		return path
	}
	if !isID(string(id), prefix) {
		return iam.Errorf(iam.ValidationError, "The unique id %q is in no backup: it must be %s with upper-case letters and digits behind it.", id, prefix)
	}
	return cmp.Or(name, path)
}

// isID reports whether a text has the form of a unique id. Case matters, because the names of limits ignore it.
func isID(text, prefix string) bool {
	return strings.HasPrefix(text, prefix) && strings.Trim(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789") == ""
}

// mayMove asks for the permission on the ARN that a user or group gets. The effect needs it on the ARN that it has now.
func (r *restoring) mayMove(was, now iam.Change) error {
	switch {
	case was.User != nil && was.User.ARN() != now.User.ARN():
		moved := entity.TargetOf(entity.OfUser(now.User))
		moved.ARN = was.User.ARN()
		return r.Need("iam:UpdateUser", moved)
	case was.Group != nil && was.Group.ARN() != now.Group.ARN():
		return r.Need("iam:UpdateGroup", entity.TargetOf(entity.OfGroup(was.Group)))
	}
	return nil
}

// mayReturn asks for the permissions to give what a deleted record comes back with, where that has no effect of its own.
func (r *restoring) mayReturn(c iam.Change) error {
	switch {
	case c.User != nil:
		return r.mayStandFor(c.User)
	case c.Group != nil && c.Group.DN != "": // the people of that entry get its policies
		return r.Need("iam:AddUserToGroup", entity.TargetOf(entity.OfGroup(c.Group)))
	case c.Role != nil && c.Role.POSIX != nil:
		return iam.Errorf(iam.ValidationError, "Role %s has POSIX ids, which no role in a backup has.", c.Role.Name)
	}
	return nil
}

// mayStandFor asks for the permissions to give a user what somebody of a directory or an identity provider may do.
func (r *restoring) mayStandFor(u *iam.User) error {
	if u.DN != "" { // the user gets the policies of that entry
		if err := r.Need("iam:AttachUserPolicy", entity.TargetOf(entity.OfUser(u))); err != nil {
			return err
		}
	}
	if u.Role == "" {
		return nil
	}
	role, ok := entity.SignInRole(r.Call, u)
	if _, id, _ := u.SignInRole(); !ok || role.Account != u.Account || role.ID != id {
		return iam.Errorf(iam.NoSuchEntity, "User %s signs in as %s, which the account does not have: restore that first.", u.Name, u.Role)
	}
	return r.Need("iam:UpdateAssumeRolePolicy", entity.TargetOf(entity.OfRole(role)))
}
