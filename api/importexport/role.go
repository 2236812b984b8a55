package importexport

import (
	"strings"

	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

func (w *plannedItem) group(g portable.Group) {
	if !w.check(form.Check(form.GroupName.Required(), g.Name), form.Check(form.Path, orRoot(g.Path))) || !w.checkInline(g.Inline) {
		return
	}
	create := formOf(nil, "GroupName", g.Name, "Path", orRoot(g.Path))
	ref := iam.Ref{Account: w.Caller.Account, Kind: iam.KindGroup, Name: g.Name}
	var is *existing
	if old, exists := w.View.Group(ref.Account, ref.Name); exists {
		is = &existing{old.Name, old.Origin}
	} else {
		made := iam.Group{Account: ref.Account, Name: g.Name, Path: orRoot(g.Path), ID: w.NewUniqueID("AGPA"), Created: w.Now, Origin: w.i.Source}
		w.create("CreateGroup", create, iam.CreateGroup{Group: made}, func(v *state.View) iam.Command {
			whole, _ := v.Group(ref.Account, ref.Name)
			return iam.CreateGroup{Group: *whole}
		})
	}
	w.holding(ref, g.Policies, g.Inline)
	w.finish(ref, is, calls{request{"GetGroup", create}, request{"CreateGroup", create}})
}

func (w *plannedItem) role(r portable.Role) {
	lasts := iam.Or(r.MaxSession, entity.DefaultMaxSession)
	if lasts < 3600 || lasts > 43200 {
		w.check(iam.Errorf(iam.ValidationError, "The maximum session duration is %d seconds; it must be from 3600 to 43200.", lasts))
	}
	if !w.check(form.Check(form.RoleName.Required(), r.Name), form.Check(form.Path, orRoot(r.Path)), form.Check(form.Description, r.Description),
		checkTagSet(r.Tags), entity.CheckTrust(w.Call, string(r.Trust))) || !w.checkInline(r.Inline) {
		return
	}
	r.Trust = portable.Text(entity.WithNames(w.Call, string(r.Trust)))
	var boundary iam.ARN
	if r.Boundary != "" {
		boundary = w.policyARN(r.Boundary)
	}
	create := formOf(r.Tags, "RoleName", r.Name, "Path", orRoot(r.Path), "PermissionsBoundary", string(boundary))
	ref := iam.Ref{Account: w.Caller.Account, Kind: iam.KindRole, Name: r.Name}
	var is *existing
	if old, exists := w.View.Role(ref.Account, ref.Name); exists {
		is = &existing{old.Name, old.Origin}
		w.changeRole(old, r)
		w.bound(ref, boundary)
		w.tag(ref, old.Tags, formOf(r.Tags, "RoleName", r.Name))
	} else {
		w.create("CreateRole", create, iam.CreateRole{Role: iam.Role{
			Account: ref.Account, Name: r.Name, Path: orRoot(r.Path), ID: w.NewUniqueID("AROA"), Created: w.Now, Description: r.Description,
			Trust: string(r.Trust), Named: fsm.NamesIn(string(r.Trust)), MaxSession: lasts, Tags: tagsOf(r.Tags), Boundary: boundary, Origin: w.i.Source,
			MappedOnly: r.MappedOnly,
		}}, func(v *state.View) iam.Command {
			whole, _ := v.Role(ref.Account, ref.Name)
			return iam.CreateRole{Role: *whole}
		})
		w.check(entity.CheckImportedTrust(w.Call, string(r.Trust), w.i.coming))
		w.lint(entity.DraftTrust(&iam.Role{MappedOnly: r.MappedOnly}, string(r.Trust)))
		w.policyMeant(r.Boundary, boundary)
	}
	w.holding(ref, r.Policies, r.Inline)
	w.trusts(string(r.Trust))
	w.mapGroups(ref, r)
	w.finish(ref, is, calls{request{"GetRole", form.Values{"RoleName": r.Name}}, request{"CreateRole", create}})
}

func (w *plannedItem) changeRole(old *iam.Role, r portable.Role) {
	if w.ask("UpdateAssumeRolePolicy", form.Values{"RoleName": r.Name}) && !same(policy.Trust, entity.ShownPolicy(old.Trust, old.Named, old.Account), string(r.Trust)) &&
		w.check(entity.CheckImportedTrust(w.Call, string(r.Trust), w.i.coming)) {
		w.lint(entity.DraftTrust(old, string(r.Trust)))
		w.change("trust policy", iam.UpdateRole{Role: old.Ref(), Trust: string(r.Trust), Named: fsm.NamesIn(string(r.Trust))})
	}
	if r.MaxSession == 0 && r.Description == "" || !w.ask("UpdateRole", form.Values{"RoleName": r.Name}) {
		return
	}
	if r.MaxSession != 0 && r.MaxSession != old.MaxSession || r.Description != "" && r.Description != old.Description {
		w.change("description and maximum session duration", iam.UpdateRole{
			Role: old.Ref(), SetDescription: r.Description != "", Description: r.Description, MaxSession: r.MaxSession,
		})
	}
}

// trusts refuses a trust policy that lets in a user or role of this store which only has
// the name of the one that the document means.
func (w *plannedItem) trusts(document string) {
	for _, st := range policy.ParseStored([]byte(document), policy.Trust).Statements {
		for _, p := range st.Principals.List {
			arn := iam.ARN(p.Value)
			kind, _, _ := strings.Cut(arn.Resource(), "/")
			if p.Type != policy.AWS || st.Effect != policy.Allow || arn.Account() != w.Caller.Account {
				continue
			}
			if u, ok := w.View.User(arn.Account(), entity.LastSegment(arn)); ok && kind == "user" {
				w.meant(iam.KindUser, entity.LastSegment(arn), existing{u.Name, u.Origin})
			}
			if r, ok := w.View.Role(arn.Account(), entity.LastSegment(arn)); ok && kind == "role" {
				w.meant(iam.KindRole, entity.LastSegment(arn), existing{r.Name, r.Origin})
			}
		}
	}
}
