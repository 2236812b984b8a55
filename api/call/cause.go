package call

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// cause is an effect on a kind of entity; without a kind, on any that has no row of its own.
type cause struct {
	what effect.What
	kind iam.Kind
}

// needs are the permissions that an effect takes on whom it is about: to give, to take, and to change what something says.
// One of those in a text is enough, and the first is asked for if the call was allowed none of them so far. A star stands for
// User, Group, Role or Policy. What begins with "=" has to have been asked for by the call itself, on whatever it names; so have
// permissions that are about more than one account.
type needs struct{ give, take, change string }

// causes has a row for each effect that a call may have. An effect without one is refused.
var causes = map[cause]needs{
	{effect.Exists, 0}:                {give: "iam:Create*", take: "iam:Delete*"},
	{effect.Exists, iam.KindProvider}: {give: "=iam:CreateOpenIDConnectProvider", take: "=iam:DeleteOpenIDConnectProvider"},
	{effect.Exists, iam.KindProfile}:  {give: "=iam:CreateInstanceProfile", take: "=iam:DeleteInstanceProfile"},
	{effect.Exists, iam.KindRoot}:     {give: "=doorward:CreateAccount", take: "=doorward:DeleteAccount"},
	{effect.Exists, iam.KindBucket}: {
		give: "=s3:CreateBucket s3:PutBucketPolicy s3:PutBucketPublicAccessBlock doorward:AssignBucket doorward:DeleteAccount", // of a bucket, its record
		take: "=s3:DeleteBucket s3:CreateBucket doorward:AssignBucket doorward:DeleteAccount",
	},
	{effect.Place, 0}:            {change: "iam:Update*"},
	{effect.Works, 0}:            {give: "iam:UpdateUser", take: "iam:UpdateUser"},
	{effect.Works, iam.KindRoot}: {give: "=doorward:UpdateAccount", take: "=doorward:UpdateAccount doorward:DeleteAccount"},

	{effect.Attached, 0}:         {give: "iam:Attach*Policy", take: "iam:Detach*Policy"},
	{effect.Inline, 0}:           {give: "iam:Put*Policy", take: "iam:Delete*Policy", change: "iam:Put*Policy"},
	{effect.Member, 0}:           {give: "iam:AddUserToGroup", take: "iam:RemoveUserFromGroup"},
	{effect.Boundary, 0}:         {give: "iam:Put*PermissionsBoundary", take: "iam:Delete*PermissionsBoundary", change: "iam:Put*PermissionsBoundary"},
	{effect.Role, 0}:             {give: "iam:CreateUser", take: "iam:DeleteUser"},
	{effect.Trust, iam.KindRole}: {change: "iam:UpdateAssumeRolePolicy"},
	{effect.Trust, iam.KindBucket}: {
		give:   "=s3:PutBucketPolicy s3:PutBucketPublicAccessBlock doorward:AssignBucket doorward:UpdateSettings doorward:DeleteAccount",
		take:   "=s3:DeleteBucketPolicy s3:DeleteBucket s3:PutBucketPublicAccessBlock doorward:AssignBucket doorward:DeleteAccount",
		change: "=s3:PutBucketPolicy s3:DeleteBucketPolicy s3:PutBucketPublicAccessBlock doorward:AssignBucket doorward:UpdateSettings",
	},
	{effect.Document, 0}: {change: "iam:CreatePolicyVersion iam:SetDefaultPolicyVersion"},
	{effect.Version, 0}:  {give: "iam:CreatePolicyVersion", take: "iam:DeletePolicyVersion"},
	{effect.Tag, 0}:      {give: "iam:Tag*", take: "iam:Untag*", change: "iam:Tag*"},
	{effect.Origin, 0}:   {give: "iam:Create*", take: "iam:Create*", change: "iam:Create*"},

	{effect.Details, iam.KindUser}:           {change: "iam:UpdateUser"},
	{effect.Details, iam.KindRole}:           {change: "iam:UpdateRole iam:UpdateRoleDescription"},
	{effect.Details, iam.KindServiceAccount}: {change: "=doorward:UpdateServiceAccount"},
	{effect.Details, iam.KindRoot}:           {change: "=doorward:UpdateAccount doorward:DeleteAccount iam:CreateAccountAlias iam:DeleteAccountAlias"},
	{effect.Details, iam.KindProfile}: {
		change: "=iam:AddRoleToInstanceProfile iam:RemoveRoleFromInstanceProfile iam:TagInstanceProfile iam:UntagInstanceProfile",
	},
	{effect.Details, iam.KindProvider}: {
		change: "=iam:CreateOpenIDConnectProvider iam:AddClientIDToOpenIDConnectProvider iam:RemoveClientIDFromOpenIDConnectProvider " +
			"iam:UpdateOpenIDConnectProviderThumbprint iam:TagOpenIDConnectProvider iam:UntagOpenIDConnectProvider",
	},

	{effect.Key, 0}:            {give: "iam:UpdateAccessKey", take: "iam:UpdateAccessKey", change: "iam:CreateAccessKey iam:ChangePassword"},
	{effect.ServiceAccount, 0}: {give: "iam:CreateAccessKey", take: "doorward:DeleteServiceAccount doorward:UpdateServiceAccount iam:DeleteAccessKey", change: "iam:CreateAccessKey"},
	{effect.Link, 0}:           {give: "iam:CreateAccessKey", take: "doorward:DeleteServiceAccount doorward:UpdateServiceAccount iam:DeleteAccessKey", change: "iam:CreateAccessKey"},
	{effect.Session, 0}:        {give: "sts:AssumeRole", take: "doorward:RevokeSessions doorward:UpdateAccount doorward:DeleteAccount"},
	{effect.Pushed, 0}:         {change: "iam:Update*"},
	{effect.Token, 0}:          {give: "=doorward:CreateSCIMToken", take: "=doorward:DeleteSCIMToken", change: "=doorward:CreateSCIMToken"},
	{effect.Request, 0}: {
		give: "=doorward:RequestAccess", take: "=doorward:RequestAccess iam:DeleteUser iam:UpdateUser", change: "=doorward:RequestAccess doorward:ApproveAccess iam:UpdateUser",
	},
	{effect.Request, iam.KindBucket}: {change: "=doorward:SetApprovers"},
	{effect.Kept, 0}: {
		change: "=doorward:UpdateSettings doorward:SetLimits doorward:CreateAccount doorward:UpdateAccount doorward:DeleteAccount doorward:AssignBucket " +
			"iam:CreateAccountAlias iam:DeleteAccountAlias iam:DeleteUser s3:DeleteBucket " +
			"doorward:CreateJoinToken doorward:DeleteJoinToken doorward:ChangeMembers doorward:ReplaceAuthority doorward:RotateGossipKey",
	},
}

// births are what a call may make something new with, that is allowed to make it.
var births = map[string][]effect.What{
	"iam:CreateUser":           {effect.Works, effect.Details, effect.Boundary, effect.Role, effect.Origin},
	"iam:CreateGroup":          {effect.Origin},
	"iam:CreateRole":           {effect.Details, effect.Boundary, effect.Trust, effect.Origin},
	"iam:CreatePolicy":         {effect.Document, effect.Version, effect.Origin},
	"doorward:CreateAccount":   {effect.Works, effect.Key},
	"doorward:CreateSCIMToken": {effect.Exists, effect.Works, effect.Inline},
}

// mayCause refuses a command that does what the caller may not do, whatever the call is called. After is the view behind it.
//
// Some effects are judged by the call. What is new comes with its parts: see births. An account goes with all that it has. Only a
// Deny keeps callers from what they manage for themselves, and from the parts of what they may delete. The same holds for identity
// providers, which push by the permission of their call; and nobody has signed a request to sign in.
func (c *Authorization) mayCause(effects []effect.Effect, after *state.View) error {
	if c.Caller.KeyID == "" && c.Caller.User == nil {
		return nil
	}
	for i := range effects {
		if e := &effects[i]; e.Born && c.bears(e.What) || e.Gone && c.permits.asked("doorward:DeleteAccount") {
			continue
		} else if err := c.mayCauseOne(e, after); err != nil {
			return err
		}
	}
	return nil
}

// bears reports whether the call may make something with a part.
func (c *Authorization) bears(part effect.What) bool {
	for permission, parts := range births {
		if slices.Contains(parts, part) && c.permits.asked(permission) {
			return true
		}
	}
	return false
}

// deeds returns the effects that are the caller's deed. It is none that the user who stands for the caller is made, and has what the
// directory or the identity provider says.
func (c *Authorization) deeds(cmd iam.Command, effects []effect.Effect, after *state.View) []effect.Effect {
	kept := peopleIn(cmd)
	if len(kept) == 0 || !c.Caller.Person() && !c.Caller.SignedIn() {
		return effects
	}
	return slices.DeleteFunc(slices.Clone(effects), func(e effect.Effect) bool {
		return !credential(e.What) && c.isOwn(e.Who, after) && slices.ContainsFunc(kept, func(u iam.Ref) bool { return SameOwner(u, e.Who) })
	})
}

// peopleIn are the users whom a command makes or updates as a directory or an identity provider says.
func peopleIn(cmd iam.Command) (all []iam.Ref) {
	switch cmd := cmd.(type) {
	case iam.Guarded:
		return peopleIn(cmd.Command)
	case iam.Batch:
		for _, part := range cmd.Commands {
			all = append(all, peopleIn(part)...)
		}
	case iam.KeepPerson:
		all = append(all, cmd.User.Ref())
	}
	return all
}

func credential(what effect.What) bool {
	return what == effect.Key || what == effect.ServiceAccount || what == effect.Link || what == effect.Session
}

// isOwn reports whether a user is the caller, or stands for the caller.
func (c *Authorization) isOwn(user iam.Ref, v *state.View) bool {
	u, ok := v.User(user.Account, user.Name)
	switch s := c.Caller.Session; {
	case !ok || c.Caller.Inside || user.Account != c.Caller.Account:
		return false
	case c.Caller.Person():
		return u.DN != "" && (u.DN == s.Entry() || s.Entry() == "" && iam.Fold(u.Name) == iam.Fold(s.Name))
	case c.Caller.SignedIn():
		return u.Person == s.Person
	}
	return c.Caller.Is(u.Name)
}

func (c *Authorization) mayCauseOne(e *effect.Effect, after *state.View) error {
	options, byCall := needed(e)
	if len(options) == 0 {
		return iam.Errorf(iam.AccessDenied, "The request would change something for which no permission is known. Nothing was changed.")
	}
	forOneself := e.What != effect.Key && credential(e.What) && (c.isOwn(e.Who, after) || SameOwner(e.Who, c.Caller.Ref()))
	lenient := forOneself || e.Gone && e.What != effect.Exists || c.Caller.KeyID == ""
	if byCall {
		if lenient || slices.ContainsFunc(options, c.permits.asked) {
			return nil
		}
		return iam.Errorf(iam.AccessDenied, "User: %s is not authorized to perform: %s", c.Caller.ARN, options[0])
	}
	on := c.targetOf(e, after)
	if slices.ContainsFunc(options, func(permission string) bool {
		return c.permits.has(permit{permission, on.ARN, policyOf(e)}, lenient) || ForOperator[permission] && c.permits.asked(permission)
	}) {
		return nil
	}
	defer func(before form.Values) { c.Form = before }(c.Form)
	if c.Form = formOf(e); lenient {
		return c.ForbiddenOn(options[0], on)
	}
	return c.Need(options[0], on)
}

// needed returns the permissions of which an effect takes one, and whether the call has to have asked for it.
func needed(e *effect.Effect) (options []string, byCall bool) {
	row, known := causes[cause{e.What, e.Who.Kind}]
	if !known {
		row = causes[cause{what: e.What}]
	}
	text := row.change
	switch {
	case e.What == effect.Key && e.Old == "":
		text = "iam:CreateAccessKey"
	case e.What == effect.Key && e.New == "":
		text = "iam:DeleteAccessKey"
	case e.What == effect.ServiceAccount && e.New == "", e.What == effect.Link && e.New == "": // also one that was disabled
		text = row.take
	case text != "" && (row.give == "" || e.Old != "" && e.New != "" && e.Old != e.New):
	case e.Longer():
		text = row.give
	case e.Shorter():
		text = row.take
	}
	text, byCall = strings.CutPrefix(text, "=")
	if strings.Contains(text, "*") {
		text = strings.ReplaceAll(text, "*", kindWords[e.Who.Kind])
	}
	return strings.Fields(text), byCall
}

// kindWords are kinds in the names of the calls about them.
var kindWords = map[iam.Kind]string{iam.KindUser: "User", iam.KindGroup: "Group", iam.KindRole: "Role", iam.KindPolicy: "Policy"}

// policyOf is the policy that the permission for an effect is about, as [permitOf] has it.
func policyOf(e *effect.Effect) iam.ARN {
	switch e.What {
	case effect.Attached:
		return iam.ARN(e.Name)
	case effect.Boundary:
		return iam.ARN(e.New)
	}
	return ""
}

// formOf are the parameters of a call that has an effect alone, for conditions that ask for them.
func formOf(e *effect.Effect) form.Values {
	switch e.What {
	case effect.Attached:
		return form.Values{"PolicyArn": e.Name}
	case effect.Boundary:
		return form.Values{"PermissionsBoundary": e.New}
	case effect.Tag:
		if e.Is == 0 {
			return form.Values{"TagKeys.member.1": e.Name}
		}
		return form.Values{form.ListName("Tags", 0, "Key"): e.Name, form.ListName("Tags", 0, "Value"): e.New}
	}
	return nil
}

// targetOf is what the permission for an effect is about: whom it concerns, as policies have known it so far, or the group
// that somebody joins or leaves.
func (c *Authorization) targetOf(e *effect.Effect, after *state.View) Target {
	who := e.Who
	if e.What == effect.Member {
		who = iam.Ref{Account: who.Account, Kind: iam.KindGroup, Name: e.Name}
	}
	if t, known := targetIn(c.View, who); known {
		return t
	}
	t, _ := targetIn(after, who)
	return t
}

func targetIn(v *state.View, who iam.Ref) (t Target, known bool) {
	switch who.Kind {
	case iam.KindUser:
		if u, ok := v.User(who.Account, who.Name); ok {
			return Target{u.ARN(), u.Tags, u.Boundary}, true
		}
	case iam.KindGroup:
		if g, ok := v.Group(who.Account, who.Name); ok {
			return Target{ARN: g.ARN()}, true
		}
	case iam.KindRole:
		if r, ok := v.Role(who.Account, who.Name); ok {
			return Target{r.ARN(), r.Tags, r.Boundary}, true
		}
	case iam.KindPolicy:
		if p, ok := v.PolicyNamed(who.Account, who.Name); ok {
			return Target{ARN: p.ARN(), Tags: p.Tags}, true
		}
	case iam.KindServiceAccount:
		if s, ok := v.ServiceAccount(iam.AccessKeyID(who.Name)); ok {
			return targetIn(v, s.ParentRef())
		}
	case iam.KindRoot:
		return Target{ARN: who.Account.Root()}, true
	}
	return Target{ARN: "*"}, false
}
