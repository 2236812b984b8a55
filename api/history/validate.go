package history

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

// Backup records can be forged. This file rejects records that no API call could have created.

// checkNames rejects an invalid name, path or unique ID. Policies, approvers and limits identify users and roles by these values:
// the path "/al" and the name "ice" would form the ARN of alice.
func checkNames(was, now iam.Change) error {
	var name, path error
	prefix, id := "", uniqueID(&was)
	switch {
	case was.User != nil:
		u := was.User
		prefix, path = "AIDA", form.Check(form.Path, u.Path)
		if u.DN == "" || strings.Contains(u.Name, "/") || strings.Trim(u.Name, ".") == "" { // LDAP names can contain other characters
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
	if now.Delete == nil { // the record exists: its name differs at most in case, and the store compares its ID
		return path
	}
	if !isID(string(id), prefix) {
		return iam.Errorf(iam.ValidationError, "The unique ID %q is invalid: it must be %s followed by upper-case letters and digits.", id, prefix)
	}
	return cmp.Or(name, path)
}

// isID reports whether a text has the form of a unique id. Case matters, because the names of limits ignore it.
func isID(text, prefix string) bool {
	return strings.HasPrefix(text, prefix) && strings.Trim(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789") == ""
}

// checkTags rejects the tags that only the store sets. SSO and LDAP users have some of them: see [overlayBackup] and
// [restorer.checkSignInRole].
func checkTags(was, now iam.Change) error {
	var tags []iam.Tag
	switch {
	case was.User != nil && (cmp.Or(now.User, was.User).Role != "" || cmp.Or(now.User, was.User).DN != ""):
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

// checkNamed rejects records that would show a principal as one of another account: see [entity.ShownPolicy]. A user or role that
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
			return iam.Errorf(iam.ValidationError, "The records map the principal %s to %s, which cannot occur in a valid backup.", n.Written, n.Now)
		}
	}
	return nil
}

// checkVersionNumbers rejects invalid or duplicate version numbers, and makes the next number unused. With a duplicate, the older version would apply.
func checkVersionNumbers(p *iam.Policy) error {
	seen := map[uint32]bool{}
	for _, v := range p.Versions {
		if seen[v.Number] || v.Number == 0 || v.Number > math.MaxInt32 {
			return iam.Errorf(iam.ValidationError, "Policy %s has a duplicate or out-of-range version number %d, which cannot occur in a valid backup.", p.Name, v.Number)
		}
		seen[v.Number], p.Next = true, max(min(p.Next, math.MaxInt32), v.Number+1)
	}
	return nil
}
