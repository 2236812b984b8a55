package effect

import (
	"cmp"
	"slices"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// Derived returns a function that reports whether one of the records of a history entry changed only as a consequence of the others.
// The state machine makes such changes itself, also when the entry is undone, so they need neither permission nor visibility:
//
//   - a trust policy or bucket policy follows the rename, deletion or restoration of a principal that it names;
//   - the controls of an account follow the account, and the flag of limits follows the limits.
func Derived(changed []iam.Changed) func(*iam.Changed) bool {
	var moved moves
	for i := range changed {
		moved.add(&changed[i].Was, &changed[i].Is)
	}
	arns := moved.arns()
	return func(r *iam.Changed) bool {
		switch was, is := &r.Was, &r.Is; {
		case is.Table() == iam.TableControls, IsLimitsFlag(was), IsLimitsFlag(is):
			return true
		case len(arns) == 0:
			return false
		case was.Role != nil && is.Role != nil:
			role := *was.Role
			role.Trust, role.Named = arns.rename(role.Trust, role.Named)
			return same(&role, is.Role)
		case was.Bucket != nil && is.Bucket != nil:
			bucket := *was.Bucket
			bucket.Policy, bucket.Named = arns.rename(bucket.Policy, bucket.Named)
			return same(&bucket, is.Bucket)
		}
		return false
	}
}

// moves collects the ARNs of users and roles before and after a change, by unique id.
type moves struct{ was, is map[iam.UniqueID]iam.ARN }

func (m *moves) add(was, is *iam.Change) {
	if m.was == nil {
		m.was, m.is = map[iam.UniqueID]iam.ARN{}, map[iam.UniqueID]iam.ARN{}
	}
	note := func(to map[iam.UniqueID]iam.ARN, c *iam.Change) {
		if c.User != nil {
			to[c.User.ID] = c.User.ARN()
		} else if c.Role != nil {
			to[c.Role.ID] = c.Role.ARN()
		}
	}
	note(m.was, was)
	note(m.is, is)
}

// renames maps the old identifier of a principal in policies to the current one: its ARN, or its unique id while it is deleted.
type renames map[iam.ARN]iam.ARN

func (m *moves) arns() renames {
	all := renames{}
	for id, was := range m.was {
		if now := cmp.Or(m.is[id], iam.ARN(id)); now != was {
			all[was] = now
		}
	}
	for id, now := range m.is {
		if m.was[id] == "" {
			all[iam.ARN(id)] = now
		}
	}
	return all
}

// rename returns a policy and its list of principals as the state machine rewrites them.
func (r renames) rename(document string, names *iam.Names) (string, *iam.Names) {
	list, meant := slices.Clone(names.All()), map[string]string{}
	for i, n := range list {
		if to, moved := r[n.Now]; moved {
			meant[string(n.Now)], list[i].Now = string(to), to
		}
	}
	if len(meant) == 0 {
		return document, names
	}
	return policy.RenamePrincipals(document, func(name string) string { return cmp.Or(meant[name], name) }), iam.NamesOf(list)
}
