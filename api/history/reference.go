package history

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Records refer to groups, policies, users and roles by name, and a name can pass to another record. Undo restores a reference
// only if the name has the unique id that it had before the change. Reading the history backward yields that id.

// derivedIn returns [effect.Derived] for an entry. It also recognizes the changes that followed a principal of another account
// whose records were forgotten since.
func derivedIn(e *iam.HistoryEntry) func(*iam.Changed) bool {
	isDerived := effect.Derived(e.Changed)
	return func(r *iam.Changed) bool {
		if isDerived(r) {
			return true
		}
		was, is := principalsOf(&r.Was), principalsOf(&r.Is)
		return len(e.Call) == 0 && was != nil && is != nil && !slices.Equal(was, is) &&
			e.Actor.Account() != state.AccountOf(&r.Is) && reflect.DeepEqual(redact(r.Was), redact(r.Is))
	}
}

// withoutDerived returns the records of an entry that its caller changed. Derived changes may be in other accounts, which must
// not see the entry, and which the caller need not see to undo it.
func withoutDerived(e *iam.HistoryEntry) []iam.Changed {
	isDerived := derivedIn(e)
	return slices.DeleteFunc(slices.Clone(e.Changed), func(r iam.Changed) bool { return isDerived(&r) })
}

// principalsOf returns the users and roles that the policy of a role or bucket names.
func principalsOf(c *iam.Change) []iam.Named {
	switch {
	case c.Role != nil:
		return c.Role.Named.All()
	case c.Bucket != nil:
		return c.Bucket.Named.All()
	}
	return nil
}

func resourcePolicyOf(c *iam.Change) string {
	switch {
	case c.Role != nil:
		return c.Role.Trust
	case c.Bucket != nil:
		return ownPolicy(c.Bucket)
	}
	return ""
}

// identity is the entity that a reference resolves to. It is zero for a name that no record has.
type identity struct {
	id  iam.UniqueID
	arn iam.ARN // of a user or role, whose path policies name too
}

func identityOf(c *iam.Change) identity {
	switch {
	case c.User != nil:
		return identity{c.User.ID, c.User.ARN()}
	case c.Role != nil:
		return identity{c.Role.ID, c.Role.ARN()}
	}
	return identity{id: uniqueID(c)}
}

// isSameRecord reports whether two records with the same name are versions of the same entity.
func isSameRecord(a, b *iam.Change) bool {
	switch {
	case a.User != nil && a.User.Person != (iam.Person{}): // whose id has the name of the last session
		return a.User.Person == b.User.Person || a.User.ID == b.User.ID
	case a.Bucket != nil:
		return a.Bucket.Account == b.Bucket.Account && a.Bucket.CreateRequest == b.Bucket.CreateRequest
	case a.Provider != nil:
		return a.Provider.Created == b.Provider.Created
	case a.InstanceProfile != nil:
		return a.InstanceProfile.ID == b.InstanceProfile.ID
	}
	return uniqueID(a) == uniqueID(b)
}

// holder is the record that had a name until a change.
type holder struct {
	identity
	until string
}

// noteHolders notes the names that an entry gives to another record or frees, and the users and accounts that it forgets.
func (u *undoer) noteHolders(e *iam.HistoryEntry) {
	for i := range e.Changed {
		r := &e.Changed[i]
		if g, is := r.Forgets(); is {
			u.forgotten[g] = idOf(e)
		} else if was := identityOf(&r.Was); was != identityOf(&r.Is) {
			u.holders[recordKeyOf(r.Is)] = holder{was, idOf(e)}
		}
	}
}

// referent is the entity that a reference resolved to before the change that removed the reference.
type referent struct {
	holder
	at iam.Index // of that change
}

// noteReferences records the referents of the references that undoing r restores. before is the target's previous value.
func (u *undoer) noteReferences(e *iam.HistoryEntry, r *iam.Changed, before iam.Change, t *target) {
	all := effect.References(r.Was)
	if len(all) == 0 {
		return
	}
	kept, present := effect.References(r.Is), effect.References(before)
	otherText := resourcePolicyOf(&r.Was) != resourcePolicyOf(&r.Is) // the restored text may grant more to the same principals
	for _, ref := range all {
		isPrincipal := ref.Table == iam.TableUsers || ref.Table == iam.TableRoles
		if slices.Contains(kept, ref) && slices.Contains(present, ref) && !(isPrincipal && otherText) {
			continue
		}
		at := recordKey{ref.Table, ref.Account, ref.Name}
		was, moved := u.holders[at]
		if !moved {
			now := u.View.Inverse(at.deletion())
			was.identity = identityOf(&now)
		}
		if change := u.forgottenIn(&r.Was, ref); isPrincipal && was.id == "" && change != "" {
			was = holder{identity{id: "forgotten"}, change}
		}
		if t.referents == nil {
			t.referents = map[effect.Reference]referent{}
		}
		t.referents[ref] = referent{was, e.Index}
	}
}

// forgottenIn returns the change that erased a principal of a policy from the history, if there is one.
func (u *undoer) forgottenIn(c *iam.Change, ref effect.Reference) string {
	change := u.forgotten[iam.Forgotten{Account: ref.Account}]
	for _, n := range principalsOf(c) {
		if strings.HasSuffix(iam.Fold(string(n.Now)), "/"+ref.Name) {
			change = cmp.Or(change, u.forgotten[iam.Forgotten{Account: ref.Account, Digest: iam.DigestOf(string(n.Now))}])
		}
	}
	return change
}

// checkReferences blocks a target if a restored reference would resolve to a different record, or to none.
func (u *undoer) checkReferences(t *target) {
	name := recordName(&iam.Changed{Was: t.to, Is: t.to})
	now, to := t.now.User, t.to.User
	if now != nil && to != nil && now.Role != "" && now.SuspendedFor() != iam.RoleDeleted && !slices.Equal(now.Groups, to.Groups) {
		u.block("The groups of %s follow from the user's newest token. Change them at the identity provider.", name)
	}
	for _, ref := range effect.References(t.to) {
		meant, restored := t.referents[ref]
		if !restored {
			continue
		}
		to, other := u.planned(recordKey{ref.Table, ref.Account, ref.Name}), ref.Table.Noun()+"/"+ref.Name
		trimmed, _ := u.Node.History.Trimmed(ref.Account)
		switch same := identityOf(&to) == meant.identity; {
		case same && trimmed <= meant.at:
		case ref.Account != u.Caller.Account: // the caller is not allowed to see that account's changes
			u.block("%s refers to %s of account %s, which may no longer be the same. Set the policy manually.", name, other, ref.Account)
		case meant.until != "":
			u.block("%s refers to %s, which is no longer the same: see change %s.", name, other, meant.until)
		default:
			u.block("%s refers to %s, which would no longer be the same.", name, other)
		}
	}
	u.resolveRestoredPrincipals(t)
}

// resolveRestoredPrincipals puts the ARNs of principals that were deleted and later restored back into a restored policy. The policy
// has their unique IDs, which match no request, so a Deny would have no effect.
func (u *undoer) resolveRestoredPrincipals(t *target) {
	names, arns := slices.Clone(principalsOf(&t.to)), map[string]string{}
	for i, n := range names {
		if arn := u.findPrincipal(n); arn != "" {
			arns[string(n.Now)], names[i].Now = string(arn), arn
		}
	}
	rename := func(document string) string {
		return policy.RenamePrincipals(document, func(name string) string { return cmp.Or(arns[name], name) })
	}
	switch {
	case len(arns) == 0:
	case t.to.Role != nil:
		r := *t.to.Role
		r.Trust, r.Named = rename(r.Trust), iam.NamesOf(names)
		t.to = iam.Change{Role: &r}
	default:
		b := *t.to.Bucket
		b.Policy, b.Named = rename(b.Policy), iam.NamesOf(names)
		t.to = iam.Change{Bucket: &b}
	}
}

// findPrincipal returns the ARN of a principal that a policy names by its unique id, if the principal exists and stays as it is.
func (u *undoer) findPrincipal(n iam.Named) iam.ARN {
	if strings.HasPrefix(string(n.Now), "arn:") {
		return ""
	}
	var found iam.Change
	for user := range u.View.Users(n.Written.Account(), "") {
		if user.ID == iam.UniqueID(n.Now) {
			found = iam.Change{User: user}
		}
	}
	for role := range u.View.Roles(n.Written.Account(), "") {
		if role.ID == iam.UniqueID(n.Now) {
			found = iam.Change{Role: role}
		}
	}
	if now := identityOf(&found); now.id != "" {
		if to := u.planned(recordKeyOf(found)); identityOf(&to) == now {
			return now.arn
		}
	}
	return ""
}
