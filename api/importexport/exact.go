package importexport

import (
	"slices"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/migrate"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

// takes reports whether the item can lose something: an exact import removes from existing entities whatever the document omits.
func (w *plannedItem) takes() bool { return w.exact() && w.whole == nil && w.err == nil }

func (w *plannedItem) exact() bool { return w.i.Exact && (!w.i.Files() || w.owned()) }

// holdOnly takes other policies from a user, group or role.
func (w *plannedItem) holdOnly(ref iam.Ref, policies []string, inline []portable.Inline) {
	e, err := entity.Lookup(w.Call, ref.Kind, ref.Name)
	if !w.takes() || !w.check(err) {
		return
	}
	for _, arn := range e.Attached {
		switch {
		case slices.ContainsFunc(policies, func(name string) bool { return w.policyARN(nameIn(name)) == arn }):
		case !w.ask("Detach"+word(ref.Kind)+"Policy", form.Values{entity.ParameterOf[ref.Kind]: ref.Name, "PolicyArn": string(arn)}):
		case ref.Kind == iam.KindGroup && w.i.Files() && w.isDisablingPolicy(arn):
			w.noteStaysDisabled("it was disabled in the store, and stays disabled until you detach the policy " + migrate.DisabledGroup.Name)
		default:
			w.change("detach "+string(arn), iam.DetachPolicy{From: ref, Policy: arn})
		}
	}
	for _, p := range e.Inline {
		if !slices.ContainsFunc(inline, func(q portable.Inline) bool { return q.Name == p.Name }) &&
			w.ask("Delete"+word(ref.Kind)+"Policy", form.Values{entity.ParameterOf[ref.Kind]: ref.Name, "PolicyName": p.Name}) {
			w.change("delete inline policy "+p.Name, iam.DeleteInlinePolicy{On: ref, Name: p.Name})
		}
	}
}

// isDisablingPolicy reports whether a policy is the one with which MinIO's API disables a group, unless the source has created it.
func (w *plannedItem) isDisablingPolicy(arn iam.ARN) bool {
	p, ok := w.View.Policy(arn)
	return ok && p.Name == migrate.DisabledGroup.Name && p.Origin != w.i.Source
}

// tagOnly removes other tags.
func (w *plannedItem) tagOnly(ref iam.Ref, has []iam.Tag, f form.Values) {
	if !w.takes() {
		return
	}
	wanted := call.KeysOf(f.Tags())
	drop := slices.DeleteFunc(call.KeysOf(has), func(key string) bool { return containsFold(wanted, key) || iam.Tag{Key: key}.Proves() })
	if len(drop) == 0 {
		return
	}
	untag := form.Values{}
	for _, name := range []string{entity.ParameterOf[ref.Kind], "PolicyArn"} {
		if f[name] != "" {
			untag[name] = f[name]
		}
	}
	for n, key := range drop {
		untag[form.ListName("TagKeys", n, "")] = key
	}
	if w.ask("Untag"+word(ref.Kind), untag) {
		w.change("remove tags", iam.SetTags{On: ref, Remove: drop})
	}
}

// boundNot removes the permissions boundary of a user or role.
func (w *plannedItem) boundNot(ref iam.Ref) {
	if e, err := entity.Lookup(w.Call, ref.Kind, ref.Name); w.takes() && w.check(err) && e.Boundary != "" &&
		w.ask("Delete"+word(ref.Kind)+"PermissionsBoundary", form.Values{entity.ParameterOf[ref.Kind]: ref.Name}) {
		w.change("remove permissions boundary", iam.SetBoundary{On: ref})
	}
}

// joinOnly takes a user out of other groups.
func (w *plannedItem) joinOnly(ref iam.Ref, groups []string) {
	u, ok := w.View.User(ref.Account, ref.Name)
	if !w.takes() || !ok {
		return
	}
	for _, name := range u.MemberOf() {
		if !slices.ContainsFunc(groups, func(text string) bool { return iam.Fold(nameIn(text)) == iam.Fold(name) }) && w.ask("RemoveUserFromGroup", form.Values{"GroupName": name, "UserName": ref.Name}) {
			w.change("remove from group "+name, iam.RemoveUserFromGroup{User: ref, Group: iam.Ref{Account: ref.Account, Kind: iam.KindGroup, Name: name}})
		}
	}
}
