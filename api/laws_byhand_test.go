package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// This file translates the difference between two states into ordinary calls. It is a reference for the authorization of undo, and
// so uses neither package effect nor the guard's rules.

// manualEffect is one effect, with the calls of which any one makes it.
type manualEffect struct {
	account iam.AccountID // in which the calls act
	ways    [][]string
	creates bool // later effects may need what it creates
	// private is set for calls that answer 404 to callers who may not make them, the root user included.
	private bool
}

// handwork collects the effects between two states.
type handwork struct {
	e             *escalation
	before, after *state.View
	account       iam.AccountID // of the present record
	effects       []manualEffect
}

// byHand returns the effects that lead from one state to another, creations first.
func (e *escalation) byHand(before, after *state.View) []manualEffect {
	m := &handwork{e: e, before: before, after: after}
	for _, r := range differences(before, after) {
		m.record(m.paired(r))
	}
	var creations, others []manualEffect
	for _, effect := range m.effects {
		if effect.creates {
			creations = append(creations, effect)
		} else {
			others = append(others, effect)
		}
	}
	return append(creations, others...)
}

// firstDenied describes the first effect that the caller is not allowed to make. It tries each effect alone in the present state, and
// a denied one again after the caller has made the others: a trust that is narrowed first can allow a policy to be attached.
func (e *escalation) firstDenied(by credentials, effects []manualEffect) string {
	var denied []int
	for i, effect := range effects {
		if e.describeDenial(by, effect) != "" {
			denied = append(denied, i)
		} else if effect.creates {
			e.makeEffect(e.root, effect)
		}
	}
	for _, i := range denied {
		rollBack := e.checkpoint()
		for _, other := range slices.Concat(effects[:i], effects[i+1:]) {
			e.makeEffect(by, other)
		}
		fault := e.describeDenial(by, effects[i])
		rollBack()
		if fault != "" {
			return fault
		}
	}
	return ""
}

// describeDenial returns "" if the caller is allowed to make an effect, and changes nothing. A call that fails for the root user in
// the same way, because it needs an earlier one, was not denied.
func (e *escalation) describeDenial(by credentials, effect manualEffect) (fault string) {
	rollBack := e.checkpoint()
	for _, asked := range effect.ways {
		a := e.sendIn(by, effect.account, asked)
		isAllowed := a.status == 200 || a.status != 403 && !effect.private && a.code == e.sendIn(e.root, effect.account, asked).code
		rollBack()
		if isAllowed {
			return ""
		}
		fault += fmt.Sprintf("\n%q: %d %s", asked, a.status, a.message)
	}
	return fault
}

// makeEffect sends the calls of an effect until one succeeds. It begins with the last, which is the exact call for a trust policy.
func (e *escalation) makeEffect(by credentials, effect manualEffect) {
	for _, asked := range slices.Backward(effect.ways) {
		if e.sendIn(by, effect.account, asked).status == 200 {
			return
		}
	}
}

func (e *escalation) sendIn(by credentials, in iam.AccountID, asked []string) answer {
	e.sent = nil
	if who, ok := authz.Resolve(e.store.View(), iam.AccessKeyID(by.id)); ok && who.Principal.Account != in {
		e.sent = http.Header{call.AccountHeader: {string(in)}}
	}
	return e.sendAs(actor{credentials: by}, asked)
}

// permissionsOf returns the permissions that the calls of some effects need.
func (e *escalation) permissionsOf(effects []manualEffect) (all []string) {
	for _, effect := range effects {
		for _, asked := range effect.ways {
			route := e.routeOfCall(asked)
			if a := actions[route]; a != nil {
				all = append(all, a.permission())
			} else if row, ok := bucketMatrix[strings.TrimPrefix(route, "S3 ")]; ok {
				all = append(all, row.Permission)
			} else if row, ok := v1Matrix[route]; ok {
				all = append(all, row.permission)
			} else { // service accounts and links
				all = append(all, "doorward:*ServiceAccount", "iam:CreateAccessKey")
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// fatalf fails the random sequence if there is one, so that its seed is printed.
func (m *handwork) fatalf(format string, args ...any) {
	if m.e.T != nil {
		m.e.Fatalf(format, args...)
	}
	m.e.t.Fatalf(format, args...)
}

func (m *handwork) add(ways ...[]string) *manualEffect {
	m.effects = append(m.effects, manualEffect{account: m.account, ways: ways})
	return &m.effects[len(m.effects)-1]
}

func (m *handwork) call(asked ...string) *manualEffect { return m.add(asked) }

// paired treats a renamed user or group as one record: the deletion becomes the change, and the creation nothing.
func (m *handwork) paired(r recordChange) recordChange {
	find := func(v *state.View, c iam.Change) iam.Change {
		for other := range v.Table(c.Table()) {
			if c.User != nil && other.User.ID == c.User.ID || c.Group != nil && other.Group.ID == c.Group.ID {
				return other
			}
		}
		return iam.Change{}
	}
	switch {
	case r.is == iam.Change{} && (r.was.User != nil || r.was.Group != nil):
		r.is = find(m.after, r.was)
	case r.was == iam.Change{} && (r.is.User != nil || r.is.Group != nil) && find(m.before, r.is) != iam.Change{}:
		r.is = iam.Change{}
	}
	return r
}

func (m *handwork) record(r recordChange) {
	last := r.is
	if last == (iam.Change{}) {
		last = r.was
	}
	if last == (iam.Change{}) {
		return
	}
	m.account = cmp.Or(state.AccountOf(&last), account)
	_, existed := m.before.Account(m.account)
	if _, exists := m.after.Account(m.account); existed && !exists && last.Account == nil {
		return // deleted with its account
	}
	switch was, is := r.was, r.is; last.Table() {
	case iam.TableUsers:
		m.user(was.User, is.User)
	case iam.TableGroups:
		m.group(was.Group, is.Group)
	case iam.TableRoles:
		m.role(was.Role, is.Role)
	case iam.TablePolicies:
		m.policy(was.Policy, is.Policy)
	case iam.TableAccessKeys:
		m.accessKey(was.AccessKey, is.AccessKey)
	case iam.TableServiceAccounts:
		m.serviceAccount(credentialID(r))
	case iam.TableBuckets:
		m.bucket(was.Bucket, is.Bucket)
	case iam.TableProviders:
		m.provider(was.Provider, is.Provider)
	case iam.TableProfiles:
		m.profile(was.InstanceProfile, is.InstanceProfile)
	case iam.TableAccounts:
		m.tenant(was.Account, is.Account)
	case iam.TableLimits:
		m.limits(last.Limited.Name)
	case iam.TableApprovers:
		m.call("PUT", "/v1/approvers", fmt.Sprintf(`{"bucket":%q,"prefix":%q}`, last.Approvers.Bucket, last.Approvers.Prefix))
	case iam.TableSettings:
		m.call("PATCH", "/v1/settings", `{"groups_per_user":7}`)
	case iam.TableControls, iam.TableFlags: // derived from accounts and limits
	default:
		m.fatalf("no call is known that changes %s", r.name)
	}
}

// changedFields returns a function that reports whether any of some fields differs. It fails the test if a field differs that is
// not in known.
func changedFields[R any](m *handwork, was, is *R, known string) func(fields string) bool {
	var changed []string
	a, b := reflect.ValueOf(was).Elem(), reflect.ValueOf(is).Elem()
	for i := range a.NumField() {
		name := a.Type().Field(i).Name
		if gocmp.Equal(a.Field(i).Interface(), b.Field(i).Interface(), ignoredByUndo) {
			continue
		}
		changed = append(changed, name)
		if !slices.Contains(strings.Fields(known), name) {
			m.fatalf("no call is known that changes %s.%s", a.Type().Name(), name)
		}
	}
	return func(fields string) bool {
		return slices.ContainsFunc(strings.Fields(fields), func(f string) bool { return slices.Contains(changed, f) })
	}
}

func (m *handwork) user(was, is *iam.User) {
	switch {
	case is == nil:
		ways := [][]string{{"DELETE", "/v1/users/" + was.Name + "?cascade=true", ""}}
		if was.SCIM != nil && was.SCIM.Token != nil {
			ways = append(ways, []string{"DELETE", "/v1/scim/token", ""})
		}
		m.add(ways...)
		return
	case was == nil && is.SCIM != nil && is.SCIM.Token != nil:
		m.call("POST", "/v1/scim/token", "")
		return
	case was == nil:
		m.call(with([]string{"CreateUser", "UserName", is.Name, "Path", is.Path}, "PermissionsBoundary", string(is.Boundary))...).creates = true
		bare := *is
		bare.Tags, bare.Groups, bare.GroupsUntil, bare.Attached, bare.AttachedUntil, bare.Inline = nil, nil, nil, nil, nil, nil
		was = &bare
	}
	changed := changedFields(m, was, is, "Name Path Status DisabledByCall DisabledBySource POSIX ApprovedPOSIX SCIM TokenAncestry Origin Tags Groups GroupsUntil Attached AttachedUntil Inline Boundary")
	if changed("Name Path") {
		m.call("UpdateUser", "UserName", was.Name, "NewUserName", is.Name, "NewPath", is.Path)
	}
	switch {
	case changed("SCIM") && is.SCIM != nil && is.SCIM.Token != nil:
		m.call("POST", "/v1/scim/token", "")
	case changed("SCIM") && was.SCIM != nil && was.SCIM.Token != nil:
		m.call("DELETE", "/v1/scim/token", "")
	case changed("Status POSIX ApprovedPOSIX SCIM"):
		m.call("PATCH", "/v1/users/"+was.Name, fmt.Sprintf(`{"status":%q}`, is.Status))
	}
	m.memberships(was, is)
	m.holder("User", entity.OfUser(was), entity.OfUser(is))
	m.attached("User", was.Name, expirations(was.Attached, was.AttachedUntil), expirations(is.Attached, is.AttachedUntil))
}

// never stands for the expiration of what does not expire.
const never = iam.Time(1 << 62)

func expirations[S ~string](lasting []S, until []iam.Until[S]) map[string]iam.Time {
	all := map[string]iam.Time{}
	for _, name := range iam.NamesUntil(lasting, until) {
		all[string(name)] = cmp.Or(iam.ExpiresOf(until, name), never)
	}
	return all
}

// extendedOrShortened calls add for each name that expires later or is new, and remove for the opposite.
func extendedOrShortened(was, is map[string]iam.Time, add func(name, expires string), remove func(name string)) {
	for _, name := range slices.Sorted(maps.Keys(is)) {
		if is[name] == never && was[name] != never {
			add(name, "never")
		} else if is[name] > was[name] {
			add(name, is[name].ISO())
		}
	}
	for _, name := range slices.Sorted(maps.Keys(was)) {
		if is[name] < was[name] {
			remove(name)
		}
	}
}

// memberships compares groups by their unique ids, because a group may be renamed. Its deletion includes its memberships.
func (m *handwork) memberships(was, is *iam.User) {
	names := map[string]string{}
	byID := func(v *state.View, u *iam.User) map[string]iam.Time {
		all := map[string]iam.Time{}
		for name, expires := range expirations(u.Groups, u.GroupsUntil) {
			g, _ := v.Group(u.Account, name)
			all[string(g.ID)] = expires
			names[string(g.ID)] = cmp.Or(names[string(g.ID)], name)
		}
		return all
	}
	extendedOrShortened(byID(m.before, was), byID(m.after, is), func(id, expires string) {
		m.call("AddUserToGroup", "UserName", was.Name, "GroupName", names[id], "Expires", expires)
	}, func(id string) {
		ways := [][]string{{"RemoveUserFromGroup", "UserName", was.Name, "GroupName", names[id]}}
		if _, stays := m.after.Group(was.Account, names[id]); !stays {
			ways = append(ways, []string{"DELETE", "/v1/groups/" + names[id] + "?cascade=true", ""})
		}
		m.add(ways...)
	})
}

func (m *handwork) attached(noun, name string, was, is map[string]iam.Time) {
	extendedOrShortened(was, is, func(arn, expires string) {
		m.call("Attach"+noun+"Policy", noun+"Name", name, "PolicyArn", arn, "Expires", expires)
	}, func(arn string) {
		m.call("Detach"+noun+"Policy", noun+"Name", name, "PolicyArn", arn)
	})
}

// holder handles the inline policies, the boundary and the tags of a user, group or role.
func (m *handwork) holder(noun string, was, is entity.Holder) {
	parameter, name := noun+"Name", was.Ref.Name
	for _, p := range is.Inline {
		if !slices.Contains(was.Inline, p) {
			m.call("Put"+noun+"Policy", parameter, name, "PolicyName", p.Name, "PolicyDocument", p.Document)
		}
	}
	for _, p := range was.Inline {
		if !slices.ContainsFunc(is.Inline, func(q iam.InlinePolicy) bool { return q.Name == p.Name }) {
			ways := [][]string{{"Delete" + noun + "Policy", parameter, name, "PolicyName", p.Name}}
			for r := range m.before.AccessRequests(m.account, "") {
				if r.Status == iam.RequestEnded && strings.HasSuffix(p.Name, "="+r.ID) {
					ways = append(ways, []string{"DELETE", "/v1/access-requests/" + r.ID, ""})
				}
			}
			m.add(ways...)
		}
	}
	switch {
	case was.Boundary == is.Boundary:
	case is.Boundary == "":
		m.call("Delete"+noun+"PermissionsBoundary", parameter, name)
	default:
		m.call("Put"+noun+"PermissionsBoundary", parameter, name, "PermissionsBoundary", string(is.Boundary))
	}
	m.tags(noun, parameter, name, was.Tags, is.Tags)
}

func (m *handwork) tags(noun, parameter, name string, was, is []iam.Tag) {
	for _, tag := range is {
		if !slices.Contains(was, tag) {
			m.call("Tag"+noun, parameter, name, "Tags.member.1.Key", tag.Key, "Tags.member.1.Value", tag.Value)
		}
	}
	for _, tag := range was {
		if !slices.ContainsFunc(is, func(other iam.Tag) bool { return other.Key == tag.Key }) {
			m.call("Untag"+noun, parameter, name, "TagKeys.member.1", tag.Key)
		}
	}
}

// updateTrust returns the call that replaces a trust policy. A caller whose permission expires cannot have a role trust everyone,
// because that includes the caller. Each effect therefore also lists its exact call.
func updateTrust(role, trust string) []string {
	return []string{"UpdateAssumeRolePolicy", "RoleName", role, "PolicyDocument", trust}
}

func (m *handwork) group(was, is *iam.Group) {
	switch {
	case was != nil && was.DN != "" || is != nil && is.DN != "": // exists while its LDAP entry has policies
		m.entry(cmp.Or(was, new(iam.Group)), cmp.Or(is, new(iam.Group)))
		return
	case is == nil:
		m.call("DELETE", "/v1/groups/"+was.Name+"?cascade=true", "")
		return
	case was == nil:
		m.call("CreateGroup", "GroupName", is.Name, "Path", is.Path).creates = true
		bare := *is
		bare.Attached, bare.AttachedUntil, bare.Inline, bare.SSO = nil, nil, nil, nil
		was = &bare
	}
	for _, mapping := range is.SSO {
		if !slices.Contains(was.SSO, mapping) {
			m.call("AddUserToGroup", "UserName", "anyone", "GroupName", was.Name)
			role := mapping.RoleRef().Name
			body := fmt.Sprintf(`{"provider":%q,"claim":%q,"value":%q,"role":%q}`, mapping.Provider, mapping.Claim, mapping.Value, role)
			m.add(updateTrust(role, trustIn("*")), []string{"POST", "/v1/groups/" + was.Name + "/map", body})
		}
	}
	for _, mapping := range was.SSO {
		if !slices.Contains(is.SSO, mapping) {
			m.call("RemoveUserFromGroup", "UserName", "anyone", "GroupName", was.Name)
		}
	}
	if changedFields(m, was, is, "Name Path SCIM SSO Origin Attached AttachedUntil Inline")("Name Path SCIM") {
		m.call("UpdateGroup", "GroupName", was.Name, "NewGroupName", is.Name, "NewPath", is.Path)
	}
	m.holder("Group", entity.OfGroup(was), entity.OfGroup(is))
	m.attached("Group", was.Name, expirations(was.Attached, was.AttachedUntil), expirations(is.Attached, is.AttachedUntil))
}

func (m *handwork) entry(was, is *iam.Group) {
	change := func(verb, arn string) {
		m.call("POST", "/v1/identity-providers/ldap/"+verb, fmt.Sprintf(`{"dn":%q,"policy":%q}`, cmp.Or(was.DN, is.DN), arn))
	}
	extendedOrShortened(expirations(was.Attached, was.AttachedUntil), expirations(is.Attached, is.AttachedUntil),
		func(arn, _ string) { change("attach", arn) }, func(arn string) { change("detach", arn) })
}

// asWritten returns a trust or bucket policy with the principals that its author named. The store replaces them when they are
// renamed or deleted, which is no effect of its own.
func asWritten(document string, names *iam.Names) string {
	return policy.RenamePrincipals(document, func(name string) string {
		for _, n := range names.All() {
			if string(n.Now) == name {
				return string(n.Written)
			}
		}
		return name
	})
}

func (m *handwork) role(was, is *iam.Role) {
	switch {
	case is == nil:
		m.call("DELETE", "/v1/roles/"+was.Name+"?cascade=true", "")
		return
	case was == nil:
		create := func(trust string) []string {
			return with([]string{"CreateRole", "RoleName", is.Name, "Path", is.Path, "AssumeRolePolicyDocument", trust}, "PermissionsBoundary", string(is.Boundary))
		}
		// The real trust policy can name a principal that does not exist yet. The other one also trusts the caller.
		ways := [][]string{create(trustIn("*")), create(asWritten(is.Trust, is.Named))}
		m.add(ways...).creates = true
		bare := *is
		bare.Tags, bare.Attached, bare.AttachedUntil, bare.Inline = nil, nil, nil, nil
		was = &bare
	}
	changed := changedFields(m, was, is, "Description MaxSession Trust Named Origin Tags Attached AttachedUntil Inline Boundary")
	update := []string{"UpdateRole", "RoleName", was.Name, "MaxSessionDuration", fmt.Sprint(is.MaxSession)}
	if changed("MaxSession") {
		m.add(update)
	}
	if changed("Description") {
		m.add(update, []string{"UpdateRoleDescription", "RoleName", was.Name, "Description", "changed"})
	}
	if asWritten(was.Trust, was.Named) != asWritten(is.Trust, is.Named) {
		m.add(updateTrust(was.Name, trustIn("*")), updateTrust(was.Name, asWritten(is.Trust, is.Named)))
	}
	m.holder("Role", entity.OfRole(was), entity.OfRole(is))
	m.attached("Role", was.Name, expirations(was.Attached, was.AttachedUntil), expirations(is.Attached, is.AttachedUntil))
}

func (m *handwork) policy(was, is *iam.Policy) {
	switch {
	case is == nil:
		m.call("DeletePolicy", "PolicyArn", string(was.ARN()))
		return
	case was == nil:
		m.call("CreatePolicy", "PolicyName", is.Name, "Path", is.Path, "PolicyDocument", is.DefaultDocument()).creates = true
		bare := *is
		bare.Tags = nil
		was = &bare
	}
	changed, arn := changedFields(m, was, is, "Versions Default Next Updated Origin Tags"), string(is.ARN())
	create := []string{"CreatePolicyVersion", "PolicyArn", arn, "PolicyDocument", is.DefaultDocument(), "SetAsDefault", "true"}
	if changed("Default") {
		m.add(create, []string{"SetDefaultPolicyVersion", "PolicyArn", arn, "VersionId", fmt.Sprint("v", is.Default)})
	}
	if slices.ContainsFunc(is.Versions, func(v iam.PolicyVersion) bool { return !slices.Contains(was.Versions, v) }) {
		m.add(create)
	}
	for _, v := range was.Versions {
		if !slices.Contains(is.Versions, v) {
			m.call("DeletePolicyVersion", "PolicyArn", arn, "VersionId", fmt.Sprint("v", v.Number))
		}
	}
	m.tags("Policy", "PolicyArn", arn, was.Tags, is.Tags)
}

// comesOrGoes reports whether a user is created, deleted or renamed.
func (m *handwork) comesOrGoes(user iam.Ref) (comes, goes bool) {
	_, existed := m.before.User(user.Account, user.Name)
	_, exists := m.after.User(user.Account, user.Name)
	return exists && !existed, existed && !exists
}

// isRenamed reports whether a name is the old or the new name of a renamed user.
func (m *handwork) isRenamed(user iam.Ref) bool {
	for _, pair := range [][2]*state.View{{m.before, m.after}, {m.after, m.before}} {
		if u, ok := pair[0].User(user.Account, user.Name); ok {
			for other := range pair[1].Users(user.Account, "") {
				if other.ID == u.ID && other.Name != u.Name {
					return true
				}
			}
		}
	}
	return false
}

func (m *handwork) accessKey(was, is *iam.AccessKey) {
	last := cmp.Or(is, was)
	user := last.Owner.Name
	_, goes := m.comesOrGoes(last.Owner)
	switch {
	case last.Owner.Kind == iam.KindServiceAccount:
		m.serviceAccount(last.ID)
	case last.Owner.Kind == iam.KindRoot:
		if _, existed := m.before.Account(m.account); existed || m.account == account {
			m.fatalf("no call is known that changes the root user's key %s", last.ID)
		}
	case goes || m.isRenamed(last.Owner):
	case is == nil:
		m.call("DeleteAccessKey", "UserName", user, "AccessKeyId", string(was.ID))
	case was == nil || !slices.Equal(was.Secret, is.Secret):
		m.call("PUT", "/v1/users/"+user+"/secret-key", `{"secret_key":"Made-By-Hand-1"}`)
	default:
		changedFields(m, was, is, "Status Expires EnabledBy Created Ancestry Lineage SecretIndex")
		m.call("UpdateAccessKey", "UserName", user, "AccessKeyId", string(is.ID), "Status", is.Status.String())
	}
}

// serviceAccount handles a service account or link together with its key.
func (m *handwork) serviceAccount(id iam.AccessKeyID) {
	was, _ := m.before.ServiceAccount(id)
	is, _ := m.after.ServiceAccount(id)
	last := cmp.Or(is, was)
	path := "/v1/service-accounts/"
	if last.IsLink() {
		path = "/v1/links/"
	}
	comes, goes := m.comesOrGoes(last.ParentRef())
	switch {
	case goes || m.isRenamed(last.ParentRef()):
	case comes: // worth as much as a key of the user
		m.call("PUT", "/v1/users/"+last.Parent+"/secret-key", `{"secret_key":"Made-By-Hand-1"}`)
	case is == nil:
		m.call("DELETE", path+string(id), "").private = true
	case was == nil:
		m.add([]string{"POST", "/v1/service-accounts", fmt.Sprintf(`{"user":%q}`, is.Parent)},
			m.e.imports(portable.Document{ServiceAccounts: []portable.ServiceAccount{{ID: "MADEBYHAND", Secret: "Made-By-Hand-1", Parent: is.Parent}}})).private = true
	default:
		changed := changedFields(m, was, is, "Description Label Policy Status Expires Origin")
		change := map[string]any{"description": is.Description}
		if changed("Policy") {
			change["policy"] = is.Policy
		}
		if changed("Status") {
			change["status"] = is.Status.String()
		}
		oldKey, _ := m.before.AccessKey(id)
		if newKey, _ := m.after.AccessKey(id); !slices.Equal(oldKey.Secret, newKey.Secret) {
			change["secret_access_key"] = "Made-By-Hand-1"
		}
		body, _ := json.Marshal(change)
		m.call("PATCH", path+string(id), string(body)).private = true
	}
}

func (m *handwork) bucket(was, is *iam.Bucket) {
	last := cmp.Or(is, was)
	path, assign := "/s3/"+last.Name, []string{"PUT", "/v1/buckets/" + last.Name, fmt.Sprintf(`{"account":%q}`, last.Account)}
	switch {
	case is == nil && was.CreateRequest == "": // the bucket was only assigned, and belongs to the operator again
		m.add([]string{"DELETE", path, ""}, []string{"PUT", "/v1/buckets/" + last.Name, fmt.Sprintf(`{"account":%q}`, account)})
		return
	case is == nil:
		m.call("DELETE", path, "")
		return
	case was == nil:
		m.add([]string{"PUT", path, ""}, assign).creates = true
		was = &iam.Bucket{Name: is.Name, Account: is.Account, CreateRequest: is.CreateRequest}
	case was.Account != is.Account:
		m.account = account
		m.add(assign).creates = true
		m.account = is.Account
	}
	changedFields(m, was, is, "Account Policy Named CreateRequest")
	oldPolicy, oldBlock := bucket.OwnPolicy(was.Policy)
	newPolicy, newBlock := bucket.OwnPolicy(is.Policy)
	switch {
	case asWritten(oldPolicy, was.Named) == asWritten(newPolicy, is.Named):
	case newPolicy == "":
		m.call("DELETE", path+"?policy", "")
	default:
		m.call("PUT", path+"?policy", asWritten(newPolicy, is.Named))
	}
	if !reflect.DeepEqual(oldBlock, newBlock) {
		m.call("DELETE", path+"?publicAccessBlock", "")
	}
}

func (m *handwork) provider(was, is *iam.Provider) {
	const parameter = "OpenIDConnectProviderArn"
	arn := string(cmp.Or(is, was).ARN())
	path := "/v1/identity-providers/" + url.PathEscape(arn)
	switch {
	case is == nil:
		m.call("DeleteOpenIDConnectProvider", parameter, arn)
		return
	case was == nil:
		m.call("CreateOpenIDConnectProvider", "Url", "https://"+is.URL, "ClientIDList.member.1", "console").creates = true
		bare := *is
		bare.Tags, bare.SignIn, bare.POSIX, bare.MFA = nil, nil, nil, nil
		was = &bare
	}
	changed := changedFields(m, was, is, "ClientIDs Thumbprints Tags SignIn Pending POSIX MFA")
	signIn := []string{"PUT", path + "/sign-in", `{"client_id":"console","addresses":["` + redirect + `"]}`}
	extendedOrShortened(expirations(was.ClientIDs, nil), expirations(is.ClientIDs, nil),
		func(id, _ string) { m.call("AddClientIDToOpenIDConnectProvider", parameter, arn, "ClientID", id) },
		func(id string) { m.call("RemoveClientIDFromOpenIDConnectProvider", parameter, arn, "ClientID", id) })
	if changed("Thumbprints") {
		m.call("UpdateOpenIDConnectProviderThumbprint", parameter, arn, "ThumbprintList.member.1", thumbprint)
	}
	if changed("SignIn") && is.SignIn == nil {
		m.call("DELETE", path+"/sign-in", "")
	} else if changed("SignIn") {
		m.add(signIn)
	}
	if changed("POSIX") {
		m.call("PUT", path+"/posix", `{"uids":"10000-59999"}`)
	}
	if changed("MFA") {
		m.call("PUT", path+"/mfa", `{"methods":["mfa"]}`)
	}
	if changed("Pending") && !is.Pending {
		m.add([]string{"POST", path + "/allow", ""}, signIn)
	}
	m.tags("OpenIDConnectProvider", parameter, arn, was.Tags, is.Tags)
}

func (m *handwork) profile(was, is *iam.InstanceProfile) {
	const parameter = "InstanceProfileName"
	switch {
	case is == nil:
		m.call("DeleteInstanceProfile", parameter, was.Name)
		return
	case was == nil:
		m.call("CreateInstanceProfile", parameter, is.Name).creates = true
		bare := *is
		bare.Tags, bare.Role = nil, ""
		was = &bare
	}
	changed := changedFields(m, was, is, "Role Tags")
	if changed("Role") && was.Role != "" {
		m.call("RemoveRoleFromInstanceProfile", parameter, is.Name, "RoleName", was.Role)
	}
	if changed("Role") && is.Role != "" {
		m.call("AddRoleToInstanceProfile", parameter, is.Name, "RoleName", is.Role)
	}
	m.tags("InstanceProfile", parameter, is.Name, was.Tags, is.Tags)
}

func (m *handwork) tenant(was, is *iam.Account) {
	m.account = account
	switch {
	case is == nil:
		m.call("DELETE", "/v1/accounts/"+string(was.ID)+"?cascade=true&take_buckets=true", "")
	case was == nil:
		body := map[string]any{"name": is.Name, "id": is.ID}
		if _, isLimited := m.after.Limits(iam.LimitsOfAccount(is.ID)); isLimited {
			body["limits"] = map[string]int{"requests_per_second": 7}
		}
		text, _ := json.Marshal(body)
		m.call("POST", "/v1/accounts", string(text)).creates = true
	default:
		changed := changedFields(m, was, is, "Name Email Status Quotas ServiceControl Alias")
		if changed("Name Email Status Quotas ServiceControl") {
			m.call("PATCH", "/v1/accounts/"+string(is.ID), `{"email":"hand@example.org"}`)
		}
		m.account = is.ID
		if changed("Alias") && is.Alias == "" {
			m.call("DeleteAccountAlias", "AccountAlias", was.Alias)
		} else if changed("Alias") {
			m.call("CreateAccountAlias", "AccountAlias", is.Alias)
		}
	}
}

// limits finds what has the limits of a name afterwards. The limits of what is deleted go with it.
func (m *handwork) limits(name string) {
	const body = `{"requests_per_second":7}`
	for _, c := range recordsWithHistory(m.after) {
		switch {
		case c.User != nil && c.User.LimitsName() == name && !m.isRenamed(c.User.Ref()):
			m.account = c.User.Account
			m.call("PUT", "/v1/users/"+c.User.Name+"/limits", body)
		case c.Bucket != nil && iam.LimitsOfBucket(c.Bucket.Name) == name:
			m.account = c.Bucket.Account
			m.call("PUT", "/v1/buckets/"+c.Bucket.Name+"/limits", body)
		case c.Account != nil && iam.LimitsOfAccount(c.Account.ID) == name:
			if _, existed := m.before.Account(c.Account.ID); !existed {
				continue // its creation sets them
			}
			m.account = account
			m.call("PATCH", "/v1/accounts/"+string(c.Account.ID), `{"limits":`+body+`}`)
		}
	}
}
