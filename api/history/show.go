package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/settings"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/compare"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// maxEffects is the maximum number of effects listed for a change.
const maxEffects = 200

// effectsOf returns the user-visible effects of changed records, and the number of omitted effects.
func (s *viewer) effectsOf(changed []iam.Changed) (all []v1.Effect, more int) {
	changed = slices.DeleteFunc(slices.Clone(changed), func(r iam.Changed) bool { _, forgets := r.Forgets(); return forgets })
	was, is, changes := state.NewBuilder(), state.NewBuilder(), make([]iam.Change, len(changed))
	for i, r := range changed {
		r.Was, r.Is = redact(r.Was), redact(r.Is)
		if r.Was.Bucket != nil && r.Is.Bucket != nil { // diffFields shows a change of owner as one line
			r.Was.Bucket.Account = r.Is.Bucket.Account
		}
		changes[i] = r.Is
		if r.Was.Delete == nil {
			was.Add([]iam.Change{r.Was})
		}
		if r.Is.Delete == nil {
			is.Add([]iam.Change{r.Is})
		}
	}
	before, after := was.View(0), is.View(0)
	all = []v1.Effect{}
	add := func(effects []v1.Effect) {
		room := min(len(effects), maxEffects-len(all))
		all, more = append(all, effects[:room]...), more+len(effects)-room
	}
	for _, e := range effect.Diff(before, after, changes) {
		switch {
		case !isShown(&e):
		case len(all) < maxEffects:
			all = append(all, show(s.Call, &e))
		default:
			more++
		}
	}
	for i := range changed {
		add(s.showCredential(&changed[i], before, after))
		add(s.diffFields(&changed[i], changed))
	}
	if len(all) == 0 { // an empty list would mean that nothing changes
		for i := range changed {
			if r := &changed[i]; r.Was.Delete != nil || r.Is.Delete != nil || !isUnchanged(r.Was, r.Is) {
				add([]v1.Effect{{Of: recordName(r), Change: "changed"}})
			}
		}
	}
	return all, more
}

// redact returns a record as its account sees it: a policy does not reveal renames or deletions of other accounts' principals.
// A bucket's policy has no statement for its public access block. A role or bucket is a copy.
func redact(c iam.Change) iam.Change {
	switch {
	case c.Role != nil:
		r := *c.Role
		r.Trust, r.Named = entity.ShownPolicy(r.Trust, r.Named, r.Account), nil
		return iam.Change{Role: &r}
	case c.Bucket != nil:
		b := *c.Bucket
		b.Policy, b.Named = entity.ShownPolicy(ownPolicy(&b), b.Named, b.Account), nil
		return iam.Change{Bucket: &b}
	}
	return c
}

// isShown reports whether an effect is listed by [show]. The records themselves are compared for all others.
func isShown(e *effect.Effect) bool {
	switch {
	case e.Aspect == effect.Exists:
		return true
	case e.Aspect == effect.Enabled && (e.Created || e.Deleted): // the status of a created or deleted entity is not listed
		return false
	}
	return aspectNames[e.Aspect] != "" && e.Subject.Kind != iam.KindProvider && e.Subject.Kind != iam.KindProfile && e.Subject.Kind != iam.KindServiceAccount
}

// showCredential compares the access key of a user, service account or link. The key of a service account repeats its status
// and expiration. Before and after hold the records of the same change.
func (s *viewer) showCredential(r *iam.Changed, before, after *state.View) (all []v1.Effect) {
	was, is := r.Was.AccessKey, r.Is.AccessKey
	key := cmp.Or(is, was)
	if key == nil {
		return nil
	}
	x := v1.Effect{Of: nameOf(key.Owner), What: "access key", Name: string(key.ID)}
	for _, v := range []*state.View{after, before, s.View} {
		if sa, ok := v.ServiceAccount(key.ID); ok && sa.Ref() == key.Owner {
			x.Of, x.What = nameOf(sa.ParentRef()), "service account"
			if sa.IsLink() {
				x.What = "link"
			}
			break
		}
	}
	note := func(what, before, after string) {
		all = append(all, v1.Effect{Of: x.Of, Change: "changed", What: what + x.What, Name: x.Name, Before: before, After: after})
	}
	switch {
	case is == nil:
		x.Change = "removed"
		return []v1.Effect{x}
	case was == nil:
		x.Change = "added"
		if is.Status != iam.Active {
			x.After = keyStatus(is)
		}
		if is.Expires != 0 {
			x.Until = is.Expires.ISO()
		}
		return []v1.Effect{x}
	}
	if !s.isSameSecret(was, is) {
		note("secret of ", "", "")
	}
	if keyStatus(was) != keyStatus(is) {
		note("", keyStatus(was), keyStatus(is))
	}
	if was.Expires != is.Expires {
		note("expiration of ", expiration(was.Expires), expiration(is.Expires))
	}
	return all
}

func keyStatus(k *iam.AccessKey) string {
	if k.Quarantined {
		return "Quarantined"
	}
	return k.Status.String()
}

func expiration(at iam.Time) string {
	if at == 0 {
		return "never"
	}
	return at.ISO()
}

// aspectNames are the display names of the aspects of an entity.
var aspectNames = map[effect.Aspect]string{
	effect.ARN: "name", effect.Enabled: "status", effect.Origin: "origin", effect.Attached: "policy", effect.Inline: "inline policy",
	effect.Member: "group", effect.Boundary: "permissions boundary", effect.Role: "role", effect.Trust: "trust policy", effect.Document: "default version",
	effect.Version: "version", effect.Tag: "tag", effect.SSOMapping: "SSO mapping",
	effect.Request: "approvers", effect.SCIMAttributes: "identity provider's data", effect.SCIMToken: "SCIM token",
	effect.Unmatched: "cleared SCIM match",
}

// documentKinds maps the aspects that are policy documents to their kinds.
var documentKinds = map[effect.Aspect]policy.Kind{
	effect.Inline: policy.Identity, effect.Document: policy.Identity, effect.Version: policy.Identity, effect.Trust: policy.Trust,
}

func show(c *call.Call, e *effect.Effect) v1.Effect {
	x := v1.Effect{Of: nameOf(e.Subject), What: aspectNames[e.Aspect], Name: e.Name, Change: "changed"}
	switch {
	case e.OldExpiry == 0:
		x.Change = "added"
	case e.NewExpiry == 0:
		x.Change = "removed"
	}
	if e.NewExpiry != 0 && e.NewExpiry != effect.NoExpiry {
		x.Until = e.NewExpiry.ISO()
	}
	switch e.Aspect {
	case effect.Enabled:
		x.Change, x.Before, x.After = "changed", statusName(e.OldExpiry), statusName(e.NewExpiry)
	case effect.Unmatched:
		x.Name = "" // of the field
	case effect.ARN, effect.Origin, effect.Boundary, effect.Role, effect.Tag: // the values of all others are secrets or documents
		x.Before, x.After = e.OldValue, e.NewValue
	}
	if kind, is := documentKinds[e.Aspect]; is {
		if e.Subject.Kind == iam.KindBucket {
			x.What, kind = "bucket policy", policy.Resource
		}
		x.Policy = diffPolicies(c, kind, e.OldValue, e.NewValue)
	}
	return x
}

func statusName(works iam.Time) string {
	if works == 0 {
		return "Inactive"
	}
	return "Active"
}

// nameOf names a record as imports do, such as user/alice.
func nameOf(who iam.Ref) string {
	if who.Kind == iam.KindRoot {
		return "account/" + string(who.Account)
	}
	return who.Kind.String() + "/" + who.Name
}

// diffPolicies compares two documents, of which one may be empty.
func diffPolicies(c *call.Call, kind policy.Kind, old, new string) *v1.PolicyDiff {
	d := &v1.PolicyDiff{}
	before, after := statements(c, kind, old), statements(c, kind, new)
	lacks := func(list []string) func(string) bool { return func(s string) bool { return slices.Contains(list, s) } }
	d.Removed = slices.DeleteFunc(slices.Clone(before), lacks(after))
	d.Added = slices.DeleteFunc(slices.Clone(after), lacks(before))
	if old != "" && new != "" {
		d.Verdict = compare.Compare(c.Node.Document(kind, old), c.Node.Document(kind, new)).Verdict.String()
	}
	return d
}

// statements returns each statement of a document as one line of JSON.
func statements(c *call.Call, kind policy.Kind, document string) (all []string) {
	var printed struct{ Statement []json.RawMessage }
	if document == "" || json.Unmarshal(policy.Print(c.Node.Document(kind, document)), &printed) != nil {
		return nil
	}
	for _, s := range printed.Statement {
		var line bytes.Buffer
		json.Compact(&line, s) // cannot fail: s is valid JSON
		all = append(all, line.String())
	}
	return all
}

// detailFields are the fields that no effect covers, by table.
var detailFields = map[iam.Table][]string{
	iam.TableUsers: {"POSIX", "DN", "Linked"}, iam.TableGroups: {"DN"}, iam.TableRoles: {"Description", "MaxSession"}, iam.TableServiceAccounts: {"Description", "Label", "Policy"},
	iam.TableProviders: {"ClientIDs", "Thumbprints", "Pending", "Tags", "POSIX", "MFA"}, iam.TableProfiles: {"Role", "Tags"},
	iam.TableAccounts: {"Name", "Email", "Alias", "Quotas", "ServiceControl", "POSIX"},
}

// diffFields compares the fields of a record before and after a change.
func (s *viewer) diffFields(r *iam.Changed, others []iam.Changed) (all []v1.Effect) {
	note := func(of, field, before, after string) {
		if before != after {
			all = append(all, v1.Effect{Of: of, Change: "changed", What: field, Before: before, After: after})
		}
	}
	was, is := &r.Was, &r.Is
	switch table := r.Is.Table(); {
	case was.Settings != nil && is.Settings != nil:
		before, after := reflect.ValueOf(settings.DescribeSettings(*was.Settings).Settings), reflect.ValueOf(settings.DescribeSettings(*is.Settings).Settings)
		for i := range before.NumField() {
			field, _, _ := strings.Cut(before.Type().Field(i).Tag.Get("json"), ",")
			note("settings", field, formatValue(before.Field(i)), formatValue(after.Field(i)))
		}
	case table == iam.TableLimits:
		if who, limits := s.limitsOwner(r, others); limits {
			if who.Kind == iam.KindUser && who.Account == "" {
				who.Name = cmp.Or(s.findDeletedUser(iam.LimitsOfUser(iam.UniqueID(who.Name))), who.Name)
			}
			note(nameOf(who), "limits", limitsOf(was.Limited), limitsOf(is.Limited))
		}
	case table == iam.TableBuckets:
		if was.Bucket != nil && is.Bucket != nil {
			note(recordName(r), "account", s.ownerName(was.Bucket), s.ownerName(is.Bucket))
			note(recordName(r), "S3 server", was.Bucket.BackendName(), is.Bucket.BackendName())
			note(recordName(r), "frozen", fmt.Sprint(was.Bucket.Frozen), fmt.Sprint(is.Bucket.Frozen))
		}
		note(recordName(r), "read logging", readLoggingOf(was.Bucket), readLoggingOf(is.Bucket))
		note(recordName(r), "public access block", blockOf(was.Bucket), blockOf(is.Bucket))
	case was.Delete == nil && is.Delete == nil:
		if is.User != nil {
			note(recordName(r), "suspension", suspensionOf(was.User), suspensionOf(is.User))
		}
		before, after := recordIn(was), recordIn(is)
		for _, field := range detailFields[table] {
			note(recordName(r), snakeCase(field), formatValue(before.FieldByName(field)), formatValue(after.FieldByName(field)))
		}
	}
	return all
}

func suspensionOf(u *iam.User) string {
	if s := entity.DescribeSuspension(u); s != nil {
		return s.Reason
	}
	return ""
}

func limitsOf(l *iam.Limited) string {
	if l == nil {
		return ""
	}
	return l.Limits.String()
}

// recordIn returns the record that a change writes.
func recordIn(c *iam.Change) reflect.Value {
	v := reflect.ValueOf(c).Elem()
	for i := range v.NumField() {
		if f := v.Field(i); !f.IsNil() {
			return f.Elem()
		}
	}
	return reflect.Value{}
}

func formatValue(v reflect.Value) string {
	if v.Kind() == reflect.String {
		return v.String()
	}
	if v.Kind() == reflect.Slice && v.Len() == 0 {
		return ""
	}
	b, err := json.Marshal(v.Interface())
	if err != nil {
		return fmt.Sprint(v.Interface())
	}
	return string(b)
}

// snakeCase converts a field name to the form used in JSON and settings.
func snakeCase(name string) string {
	var b strings.Builder
	for i, r := range name {
		if i > 0 && unicode.IsUpper(r) && !unicode.IsUpper(rune(name[i-1])) {
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}
