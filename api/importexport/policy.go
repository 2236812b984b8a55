package importexport

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// same reports whether two documents say the same.
func same(kind policy.Kind, a, b string) bool {
	if a == b {
		return true
	}
	x, err := policy.Parse([]byte(a), kind)
	if err != nil {
		return false
	}
	y, err := policy.Parse([]byte(b), kind)
	return err == nil && string(policy.Print(x)) == string(policy.Print(y))
}

func (w *plannedItem) policy(p portable.Policy) {
	if !w.check(form.Check(form.PolicyName.Required(), p.Name), form.Check(form.Path.PolicyPath(), orRoot(p.Path)), form.Check(form.AnyText, p.Description),
		checkTagSet(p.Tags), w.checkDocument(string(p.Document))) {
		return
	}
	create := formOf(p.Tags, "PolicyName", p.Name, "Path", orRoot(p.Path))
	ref := iam.Ref{Account: w.Caller.Account, Kind: iam.KindPolicy, Name: p.Name}
	old, exists := w.View.PolicyNamed(ref.Account, ref.Name)
	var is *existing
	switch {
	case !exists:
		w.newPolicy(p, create)
	case old.Builtin: // every store has it, so there is nothing to hide
		if !same(policy.Identity, old.DefaultDocument(), string(p.Document)) {
			w.check(iam.Errorf(iam.UnmodifiableEntity, "Policy %s is a built-in policy with a different document. Import it under another name.", p.Name))
		}
		return
	default:
		is = &existing{old.Name, old.Origin}
		if old.Path != orRoot(p.Path) && w.i.Foreign() {
			is.name = old.Path + old.Name // another policy of the system, such as one of AWS's own
		}
		w.newVersion(old, string(p.Document))
		w.tag(old.Ref(), old.Tags, formOf(p.Tags, "PolicyArn", string(old.ARN())))
	}
	w.finish(ref, is, calls{request{"GetPolicy", form.Values{"PolicyArn": string(w.policyARN(p.Name))}}, request{"CreatePolicy", create}})
}

// checkDocument refuses an identity policy that is not valid here. An export of a store opens whole, whatever its
// release let a policy say.
func (w *plannedItem) checkDocument(text string) error {
	if w.i.Source == "" {
		return entity.CheckExported(w.Call, policy.Identity, text)
	}
	return entity.CheckDocument(w.Call, policy.Identity, text)
}

func (w *plannedItem) newPolicy(p portable.Policy, create form.Values) {
	made := iam.Policy{
		Account: w.Caller.Account, Name: p.Name, Path: orRoot(p.Path), ID: w.NewUniqueID("ANPA"), Description: p.Description,
		Created: w.Now, Updated: w.Now, Versions: []iam.PolicyVersion{{Number: 1, Document: string(p.Document), Created: w.Now}},
		Default: 1, Next: 2, Tags: tagsOf(p.Tags), Origin: w.i.Source,
	}
	w.create("CreatePolicy", create, iam.CreatePolicy{Policy: made}, func(*state.View) iam.Command { return iam.CreatePolicy{Policy: made} })
	w.lint(call.Draft{Kind: policy.Identity, Document: string(p.Document)})
}

// newVersion makes the document the default version. Where there are as many versions as
// there may be, the oldest one that is not the default makes room.
func (w *plannedItem) newVersion(old *iam.Policy, document string) {
	arn := form.Values{"PolicyArn": string(old.ARN())}
	if !w.ask("CreatePolicyVersion", arn) || same(policy.Identity, old.DefaultDocument(), document) {
		return
	}
	w.lint(call.Draft{Kind: policy.Identity, Document: document, Stored: []string{old.DefaultDocument()}})
	if len(old.Versions) >= maxVersions && w.ask("DeletePolicyVersion", arn) {
		oldest := old.Versions[0]
		if oldest.Number == old.Default {
			oldest = old.Versions[1]
		}
		w.add("delete the oldest version, "+entity.VersionName(oldest.Number), iam.DeletePolicyVersion{Policy: old.ARN(), Number: oldest.Number})
	}
	w.add("a new default version", iam.CreatePolicyVersion{Policy: old.ARN(), Document: document, MakeDefault: true, Created: w.Now})
}

// maxVersions is how many versions a policy may have (IAM quota "versions per managed
// policy").
const maxVersions = 5

// PolicyARN returns the ARN of a managed policy that a document names: see
// [portable.Policy.Ref]. In a document that was written for the store or exported by one, a name alone also means
// a built-in policy. If there is none it is that which it would have, so that a refusal does
// not tell.
func (w *plannedItem) policyARN(ref string) iam.ARN {
	if arn := iam.ARN(ref); strings.HasPrefix(ref, "arn:") {
		if _, err := entity.PolicyAt(w.Call, arn); err == nil { // which another account's is not
			return arn
		}
		ref = portable.CopyOf(ref)
	}
	path, name := cutPath(ref)
	for _, account := range entity.PolicyAccounts(w.Call) {
		p, ok := w.View.PolicyNamed(account, name)
		switch {
		case !ok:
		case account == w.Caller.Account && (path == "" || path == p.Path), path == "" && p.Builtin && (w.i.Own() || exportedFrom(w.Call, w.i.Source) != ""):
			return p.ARN()
		}
	}
	return (&iam.Policy{Account: w.Caller.Account, Path: path, Name: name}).ARN()
}

func cutPath(ref string) (path, name string) {
	at := strings.LastIndexByte(ref, '/') + 1
	return ref[:at], ref[at:]
}

// policyMeant refuses a policy that there is none of, or that only has the name of the one
// that the document means.
func (w *plannedItem) policyMeant(name string, arn iam.ARN) {
	if w.err != nil || name == "" {
		return
	}
	_, name = cutPath(name)
	p, ok := w.View.Policy(arn)
	if !ok {
		w.err = iam.Errorf(iam.NoSuchEntity, "Policy %s does not exist.", name)
	} else if !p.Builtin {
		w.meant(iam.KindPolicy, name, existing{p.Name, p.Origin})
	}
}

// meant refuses what a document names unless the name means this: in a document that was
// written for the store it means whatever is there.
func (w *plannedItem) meant(k iam.Kind, name string, is existing) {
	if w.err == nil && !w.i.Own() {
		if why := w.i.joins(k.String(), name, is); why != "" {
			w.err = iam.Errorf(iam.NoSuchEntity, "%s %s", why, w.suggestAdoption(k, name))
		}
	}
}

// word is a kind in the names of the calls about it.
func word(k iam.Kind) string {
	if k == iam.KindPolicy {
		return "Policy"
	}
	return strings.TrimSuffix(entity.ParameterOf[k], "Name")
}

// holding gives a user, group or role the policies that it lacks.
func (w *plannedItem) holding(ref iam.Ref, policies []string, inline []portable.Inline) {
	for _, text := range policies {
		name, end := w.cutUntil(text)
		arn := w.policyARN(name)
		w.ask("Attach"+word(ref.Kind)+"Policy", form.Values{entity.ParameterOf[ref.Kind]: ref.Name, "PolicyArn": string(arn)})
		w.policyMeant(name, arn)
		if e, err := entity.Lookup(w.Call, ref.Kind, ref.Name); w.check(err) {
			if set, changed := w.compareExpiration(slices.Contains(e.Attached, arn), iam.ExpiresOf(e.Until, arn), name, end); changed {
				w.change("attach "+portable.Until(string(arn), formatExpiration(end.at)), iam.AttachPolicy{To: ref, Policy: arn, SetExpires: set, Expires: end.at})
			}
		}
	}
	for _, p := range inline {
		w.ask("Put"+word(ref.Kind)+"Policy", form.Values{entity.ParameterOf[ref.Kind]: ref.Name, "PolicyName": p.Name})
		e, err := entity.Lookup(w.Call, ref.Kind, ref.Name)
		if !w.check(err) {
			continue
		}
		p = w.keepGrantExpiration(e.Inline, p)
		if !says(e.Inline, p) {
			w.lint(entity.DraftInline(e.Inline, p.Name, string(p.Document)))
			w.change("inline policy "+p.Name, iam.PutInlinePolicy{On: ref, Policy: iam.InlinePolicy{Name: p.Name, Document: string(p.Document)}})
		}
	}
	w.holdOnly(ref, policies, inline)
}

func says(list []iam.InlinePolicy, p portable.Inline) bool {
	return slices.ContainsFunc(list, func(q iam.InlinePolicy) bool {
		return q.Name == p.Name && same(policy.Identity, q.Document, string(p.Document))
	})
}

func (w *plannedItem) checkInline(inline []portable.Inline) bool {
	for _, p := range inline {
		w.check(form.Check(form.PolicyName.Required(), p.Name), w.checkDocument(string(p.Document)))
	}
	return w.err == nil
}

// bound gives a user or role that exists its permissions boundary.
func (w *plannedItem) bound(ref iam.Ref, boundary iam.ARN) {
	if boundary == "" {
		w.boundNot(ref)
		return
	}
	w.ask("Put"+word(ref.Kind)+"PermissionsBoundary", form.Values{entity.ParameterOf[ref.Kind]: ref.Name, "PermissionsBoundary": string(boundary)})
	w.policyMeant(entity.LastSegment(boundary), boundary)
	if e, err := entity.Lookup(w.Call, ref.Kind, ref.Name); w.check(err) && e.Boundary != boundary {
		w.change("permissions boundary "+string(boundary), iam.SetBoundary{On: ref, Policy: boundary})
	}
}

// tag sets the tags of the form that something which exists has not.
func (w *plannedItem) tag(ref iam.Ref, has []iam.Tag, f form.Values) {
	if wanted := f.Tags(); len(wanted) > 0 && w.ask("Tag"+word(ref.Kind), f) {
		if set := slices.DeleteFunc(wanted, func(t iam.Tag) bool { return slices.Contains(has, t) }); len(set) > 0 {
			w.change("tags", iam.SetTags{On: ref, Set: set})
		}
	}
	w.tagOnly(ref, has, f)
}

func orRoot(path string) string {
	if path == "" {
		return "/"
	}
	return path
}

func tagsOf(tags []portable.Tag) (out []iam.Tag) {
	for _, t := range tags {
		out = append(out, iam.Tag(t))
	}
	return out
}

func checkTagSet(list []portable.Tag) error {
	return form.Validate(formOf(list), []form.Param{form.Tags})
}
