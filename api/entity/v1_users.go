package entity

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// ApplicationPath is the path of users that represent applications, such as a backup job, a website or a script.
const ApplicationPath = "/applications/"

func kindOfUser(u *iam.User) string {
	if strings.HasPrefix(u.Path, ApplicationPath) {
		return "application"
	}
	return "person"
}

// SummarizeUsers lists users with their status, groups, policy count, oldest key and last use.
func SummarizeUsers(c *call.Call) (*v1.Users, error) {
	return SummarizeUsersWith(func(*call.Call) func(*iam.User) []string { return func(*iam.User) []string { return nil } })(c)
}

// SummarizeUsersWith returns a SummarizeUsers handler that uses reach to add the buckets that each user can access.
func SummarizeUsersWith(reach func(*call.Call) func(*iam.User) []string) func(*call.Call) (*v1.Users, error) {
	return func(c *call.Call) (*v1.Users, error) { return summarizeUsers(c, reach(c)) }
}

func summarizeUsers(c *call.Call, reach func(*iam.User) []string) (*v1.Users, error) {
	if c.Form["show"] == v1.ShowHomeFolders {
		return listFolderOwners(c)
	}
	from := func(after string) iter.Seq[*iam.User] { return c.View.Users(c.Caller.Account, after) }
	all, hidden := c.DecideUse("iam:GetUser", call.Target{ARN: "*"}, nil).Allowed(), Hidden(c, "iam:GetUser")
	full := func(u *iam.User) bool { return all && !hidden(u.Ref()) }
	groups := map[string]bool{}
	hasPolicies := func(name string) bool { // rules out most users without reading their groups again
		has, known := groups[name]
		if !known {
			g, ok := c.View.Group(c.Caller.Account, name)
			has = ok && len(g.Attached)+len(g.Inline) > 0
			groups[name] = has
		}
		return has
	}
	keep := func(u *iam.User) bool {
		isMatch := c.Matches(u.Name) || u.Role != "" && c.Matches(namesAtProvider(u)...) && full(u)
		if !isMatch || c.Form["kind"] != "" && c.Form["kind"] != kindOfUser(u) {
			return false
		}
		switch c.Form["show"] {
		case "no-permissions":
			return !slices.ContainsFunc(u.Groups, hasPolicies) && policiesFor(c, u) == 0 && full(u)
		case "inactive":
			return u.Status == iam.Inactive && full(u)
		}
		return true
	}
	shown, end, err := call.Searched(c, from, func(u *iam.User) string { return u.Name }, keep)
	answer := &v1.Users{Users: []v1.UserSummary{}, Page: v1.Page{Marker: end.Marker, Count: end.Count}}
	for _, u := range shown {
		if c.Abandoned() != nil {
			break
		}
		x := summarizeName(u)
		if full(u) {
			summarize(c, &x, u)
			x.Buckets = reach(u)
			x.Suspension = DescribeSuspension(u)
			x.DisabledAs = u.DisabledAs
		}
		answer.Users = append(answer.Users, x)
	}
	return answer, cmp.Or(err, c.Abandoned())
}

// namesAtProvider returns an SSO user's subject, and the session name and email address of the last sign-in.
func namesAtProvider(u *iam.User) []string {
	_, _, name := u.SignInRole()
	names := []string{u.Person.Subject, name}
	for _, claim := range u.Claims {
		if claim.Name == "email" {
			names = append(names, claim.Values...)
		}
	}
	return names
}

func summarizeName(u *iam.User) v1.UserSummary {
	return v1.UserSummary{Entity: v1.Entity{Name: u.Name, ARN: u.ARN(), ID: u.ID, Path: u.Path, Created: u.Created.ISO()}, Kind: kindOfUser(u)}
}

// policiesFor counts the policies in effect for a user: its own and those of its groups or, for an SSO user,
// those of its role.
func policiesFor(c *call.Call, u *iam.User) int {
	if role, ok := SignInRole(c, u); ok {
		return len(role.Attached) + countUnexpired(c, role.AttachedUntil) + len(role.Inline)
	}
	policies := len(u.Attached) + countUnexpired(c, u.AttachedUntil) + len(u.Inline)
	for _, name := range u.MemberOf() {
		if g, ok := c.View.Group(u.Account, name); ok && !isExpired(c, iam.ExpiresOf(u.GroupsUntil, name)) {
			policies += len(g.Attached) + countUnexpired(c, g.AttachedUntil) + len(g.Inline)
		}
	}
	return policies
}

func summarize(c *call.Call, x *v1.UserSummary, u *iam.User) {
	policies := policiesFor(c, u)
	role, _, _ := u.SignInRole()
	x.Role = role.Name // even if the role was deleted
	var oldest iam.Time
	used := u.SignedIn
	for key := range c.View.KeysOf(u.Ref()) {
		used = max(used, key.LastUsed)
		if oldest == 0 || key.Created < oldest {
			oldest = key.Created
		}
	}
	x.Status, x.Groups, x.Policies = u.Status.String(), u.MemberOf(), &policies
	if oldest != 0 {
		x.OldestKey = oldest.ISO()
	}
	if used != 0 {
		x.LastUsed = used.ISO()[:len("2026-12-20")]
	}
}
