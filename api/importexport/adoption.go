package importexport

import (
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// suggestAdoption returns the remedy for a name that exists. An adoption grants the identity's permissions to the source's keys.
func (w *plannedItem) suggestAdoption(kind iam.Kind, name string) string {
	permissions, isAdministrative := w.describeExisting(kind, name)
	remedy := fmt.Sprintf("If it is the same, adopt it: --adopt '%s/%s'.", kind, name)
	if isAdministrative {
		remedy = fmt.Sprintf("Use another name for the %s of the source, which would otherwise gain these permissions.", kind)
	}
	if permissions == "" {
		return remedy
	}
	return "It has " + permissions + ". " + remedy
}

// describeExisting returns the permissions that an identity has before the import, including those of its groups. Only a caller who
// is allowed to read all policies gets their names. A set of files is written for this store, so its names need no such warning.
func (w *plannedItem) describeExisting(kind iam.Kind, name string) (permissions string, isAdministrative bool) {
	if kind == iam.KindPolicy || w.i.Files() {
		return "", false
	}
	holder, err := entity.Lookup(w.i.Call, kind, name)
	if err != nil {
		return "", false
	}
	policies, _ := entity.PoliciesOf(w.i.Call, holder)
	var parts, names []string
	for _, p := range policies.Identity {
		names = append(names, p.Name[strings.LastIndex(p.Name, "/")+1:])
	}
	isAdministrative = slices.ContainsFunc(policies.Identity, allowsAdministration)
	if isAdministrative {
		parts = append(parts, "administrative permissions")
	}
	if len(names) > 0 && w.allowed(request{"GetAccountAuthorizationDetails", form.Values{}}) == nil {
		parts = append(parts, "the policies "+strings.Join(names, ", "))
	}
	return strings.Join(parts, " and "), isAdministrative
}

// ordinaryActions are the prefixes of the actions that are not administrative, in lowercase.
var ordinaryActions = []string{"s3:", "sts:get", "iam:getaccountpasswordpolicy", "doorward:requestaccess"}

// allowsAdministration reports whether a policy allows any other action, except on the holder itself.
func allowsAdministration(p authz.Policy) bool {
	isAdministrative := func(action policy.Text) bool {
		return !slices.ContainsFunc(ordinaryActions, func(prefix string) bool { return strings.HasPrefix(strings.ToLower(action.Value), prefix) })
	}
	for _, st := range policy.ParseStored([]byte(anywhere(p.Document)), policy.Identity).Statements {
		if st.Effect == policy.Allow && (st.Actions.Not || slices.ContainsFunc(st.Actions.List, isAdministrative)) {
			return true
		}
	}
	return false
}
