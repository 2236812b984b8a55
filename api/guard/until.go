package guard

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/aspect"
	"github.com/doorward/doorward/iam/state"
)

// Until returns when a permission with the given expiration expires for this caller; zero means never. No role session outlives the
// permission to assume the role, and no session that an LDAP user starts outlives the user's own session.
func (c *Request) Until(expires iam.Time) iam.Time {
	until := Earlier(expires, c.assumableUntil(c.Caller.Identity))
	if s := c.Caller.Session; s != nil && s.Entry() != "" {
		return Earlier(until, s.Expires)
	}
	return until
}

// expiryCheck detects access that the original caller would retain after an expiration.
type expiryCheck struct {
	*Request
	person
	end    iam.Time // of the permission for the call; zero if none
	keyEnd iam.Time // of the original caller's access key; zero if none
	before *reach   // the original caller's identities at end, before the change
	after  *reach   // and after the change
}

// checkExpiryEscape denies a command by which the original caller would retain access after its permission or its access key expires.
// The administrator who set that expiration intended the access to stop then. after is the view after the command.
func (c *Request) checkExpiryEscape(effects []effect.Effect, after *state.View, until iam.Time) error {
	if c.Caller.KeyID == "" {
		return nil
	}
	p := c.originalCaller()
	o := expiryCheck{Request: c, person: p, end: Earlier(until, c.assumableUntil(c.Signer)), keyEnd: p.keyExpiry()}
	if o.end == 0 && o.keyEnd == 0 {
		return nil
	}
	if o.end != 0 {
		o.before, o.after = c.reach(p, c.View, o.end), c.reach(p, after, o.end)
	}
	if err := o.checkAll(effects); err != nil || o.end == 0 {
		return err
	}
	return o.checkHeldSessions(effects, after)
}

func (o *expiryCheck) checkAll(effects []effect.Effect) error {
	for i := range effects {
		if err := o.check(&effects[i]); err != nil {
			return err
		}
	}
	return nil
}

func (o *expiryCheck) check(e *effect.Effect) error {
	switch {
	case o.keyEnd != 0 && o.renewsCredential(e):
		return iam.Errorf(iam.AccessDenied,
			"Your access key expires at %s, so you cannot use it to get anything that lasts longer. Choose that expiration or an earlier one, or ask an administrator.", o.keyEnd.ISO())
	case o.end == 0 || IsCredential(e.Aspect):
		return nil
	case o.removesDeny(e):
		return iam.Errorf(iam.AccessDenied,
			"Your permission for this expires at %s, so you cannot remove a Deny that applies to you: the access that you gain would outlast your permission. Ask an administrator.", o.end.ISO())
	case o.outlivesGrant(e):
		return iam.Errorf(iam.AccessDenied,
			"Your permission for this expires at %s, so you cannot grant yourself anything that lasts longer. Choose that expiration or an earlier one, or ask an administrator.", o.end.ISO())
	}
	return nil
}

// renewsCredential reports whether the original caller creates, extends or replaces a credential that outlasts its access key.
func (o *expiryCheck) renewsCredential(e *effect.Effect) bool {
	if e.Aspect == effect.SCIMToken {
		return e.NewValue != ""
	}
	return IsCredential(e.Aspect) && e.Aspect != effect.Session && SameOwner(e.Subject, o.user()) && e.NewExpiry > o.keyEnd && (e.Extends() || e.NewValue != e.OldValue)
}

// removesDeny reports whether an effect removes a Deny from the original caller. A policy's Deny still applies after the policy
// expires.
func (o *expiryCheck) removesDeny(e *effect.Effect) bool {
	switch e.Aspect {
	case effect.Exists:
		return e.Deleted && e.Subject.Kind == iam.KindUser && o.before.isOtherRecord(e.Subject)
	case effect.Attached:
		return e.NewExpiry == 0 && o.denies(o.before.document(iam.ARN(e.Name))) && o.before.has(e.Subject)
	case effect.Inline:
		return o.denies(e.OldValue) && o.before.has(e.Subject)
	case effect.Document:
		return o.denies(e.OldValue) && o.holdsPolicy(e)
	case effect.Member:
		return e.NewExpiry == 0 && o.before.has(e.Subject) && o.groupDenies(e.Subject.Account, e.Name)
	case effect.SSOMapping:
		if !e.Shortens() {
			return false
		}
		was := e.Record.Before.Group
		return o.before.has(was.Ref()) && o.groupDenies(was.Account, was.Name)
	case effect.Trust:
		return e.Subject.Kind == iam.KindBucket && slices.ContainsFunc(o.removedStatements(policy.Resource, e.OldValue, e.NewValue), func(s policy.Statement) bool {
			return s.Effect == policy.Deny && o.namesCaller(s, e.Subject.Account)
		})
	}
	return false
}

func (o *expiryCheck) denies(document string) bool {
	return document != "" && o.Parse(policy.Identity, document).Denies()
}

// document returns the text of a managed policy.
func (r *reach) document(arn iam.ARN) string {
	p, ok := r.view.Policy(arn)
	if !ok {
		return ""
	}
	return p.DefaultDocument()
}

func (o *expiryCheck) groupDenies(account iam.AccountID, name string) bool {
	g, ok := o.before.view.Group(account, name)
	return ok && (slices.ContainsFunc(iam.NamesUntil(g.Attached, g.AttachedUntil), func(arn iam.ARN) bool { return o.denies(o.before.document(arn)) }) ||
		slices.ContainsFunc(g.Inline, func(p iam.InlinePolicy) bool { return o.denies(p.Document) }))
}

// holdsPolicy reports whether the original caller has a managed policy, attached or as a permissions boundary.
func (o *expiryCheck) holdsPolicy(e *effect.Effect) bool {
	p, ok := o.after.view.PolicyNamed(e.Subject.Account, e.Subject.Name)
	if !ok {
		return false
	}
	for who := range o.after.view.AttachedTo(p.ARN(), "") {
		if o.after.has(who) {
			return true
		}
	}
	for who := range o.after.view.BoundaryOf(p.ARN(), "") {
		if o.after.has(who) {
			return true
		}
	}
	return false
}

// outlivesGrant reports whether an effect grants the original caller something beyond the expiration. The class of the aspect
// decides, except for the aspects that are compared more precisely here.
func (o *expiryCheck) outlivesGrant(e *effect.Effect) bool {
	switch e.Aspect {
	case effect.Exists, effect.Version: // the parts of a new entity and the default version have effects of their own
		return false
	case effect.Expiry: // of a credential, which adds nothing to its owner's permissions
		return false
	case effect.Tag, effect.Role, effect.Enabled: // on a policy, provider, instance profile or account, they are not the caller's
		return isPrincipal(e.Subject) && o.outlivesByClass(e)
	case effect.SCIMToken: // any holder of the token can provision, not only the original caller
		return e.NewValue != ""
	case effect.Request: // an access request grants nothing yet
		return e.Subject.Kind == iam.KindBucket && o.isApprover(e)
	case effect.Document:
		return o.outlasts(e.NewValue) && o.holdsPolicy(e)
	case effect.Trust:
		if e.Subject.Kind == iam.KindBucket {
			return slices.ContainsFunc(o.removedStatements(policy.Resource, e.NewValue, e.OldValue), func(s policy.Statement) bool {
				return s.Effect == policy.Allow && o.outlastsAlone(s) && o.namesCaller(s, e.Subject.Account)
			})
		}
		return o.after.has(e.Subject) && !o.before.has(e.Subject)
	case effect.SSOMapping:
		return !e.Shortens() && o.outlivesByClass(e)
	case effect.Inline:
		return o.outlivesByClass(e) && o.outlasts(e.NewValue)
	}
	return o.outlivesByClass(e)
}

// outlivesByClass is outlivesGrant for any aspect. An aspect without a class counts as a grant.
func (o *expiryCheck) outlivesByClass(e *effect.Effect) bool {
	switch e.Aspect.Class() {
	case aspect.NoGrant, aspect.SharedGrant, aspect.Credential:
		return false
	case aspect.Grant:
		return !e.Deleted && o.mayBenefit(e.Subject)
	case aspect.ExpiringGrant:
		return !e.Shortens() && e.NewExpiry > o.end && o.mayBenefit(e.Subject)
	}
	return true
}

// mayBenefit reports whether a grant on a subject can apply to the original caller. A grant on a bucket or another record that is no
// principal can apply to any caller.
func (o *expiryCheck) mayBenefit(subject iam.Ref) bool {
	return !isPrincipal(subject) || o.after.has(subject)
}

func isPrincipal(subject iam.Ref) bool {
	return subject.Kind == iam.KindUser || subject.Kind == iam.KindGroup || subject.Kind == iam.KindRole
}

// isApprover reports whether the original caller becomes an approver, as a user or through a group or role.
func (o *expiryCheck) isApprover(e *effect.Effect) bool {
	before, own := strings.Fields(e.OldValue), o.after.ids(e.Subject.Account)
	return slices.ContainsFunc(strings.Fields(e.NewValue), func(id string) bool { return own[iam.UniqueID(id)] && !slices.Contains(before, id) })
}

// outlasts reports whether a policy may allow something after the expiration.
func (o *expiryCheck) outlasts(document string) bool {
	expires := policy.Ends(document)
	return expires == "" || expires > o.end.ISO()
}

func (o *expiryCheck) outlastsAlone(s policy.Statement) bool {
	expires := policy.Expires(&policy.Document{Statements: []policy.Statement{s}})
	return expires == "" || expires > o.end.ISO()
}

// removedStatements returns the statements of the document from that the document to does not have.
func (o *expiryCheck) removedStatements(kind policy.Kind, from, to string) (all []policy.Statement) {
	if from == "" {
		return nil
	}
	text := func(s policy.Statement) string {
		return string(policy.Print(&policy.Document{Version: policy.Text{Value: policy.Version2012}, Statements: []policy.Statement{s}}))
	}
	kept := map[string]bool{}
	for _, s := range o.Parse(kind, to).Statements {
		kept[text(s)] = true
	}
	for _, s := range o.Parse(kind, from).Statements {
		if !kept[text(s)] {
			all = append(all, s)
		}
	}
	return all
}

// namesCaller reports whether a statement of a bucket policy applies to the original caller specifically, not to all principals alike.
// A statement for the bucket's own account grants nothing beyond the users' policies.
func (o *expiryCheck) namesCaller(s policy.Statement, owner iam.AccountID) bool {
	if s.Principals.Not || s.Unknown != nil {
		return true
	}
	return slices.ContainsFunc(s.Principals.List, func(p policy.Principal) bool {
		arn := iam.ARN(p.Value)
		switch {
		case p.Type == policy.Everyone, p.Value == "*":
			return len(s.Conditions) > 0
		case p.Type != policy.AWS:
			return o.from.Role != nil
		case arn.Resource() == "" || arn.Resource() == "root":
			account := iam.AccountID(p.Value)
			if arn.Resource() != "" {
				account = arn.Account()
			}
			return account != owner && account == o.from.Principal.Account
		}
		return o.isNamed(arn)
	})
}

// isNamed reports whether an ARN names the original caller's user, a role that it can assume, or a session of such a role.
func (o *expiryCheck) isNamed(arn iam.ARN) bool {
	kind, name, _ := strings.Cut(arn.Resource(), "/")
	switch kind {
	case "user":
		u, ok := o.after.findUser()
		return ok && u.ARN() == arn || o.from.Principal.Provisioned.ContainsFunc(func(own iam.ARN) bool { return own == arn })
	case "assumed-role":
		name, _, _ = strings.Cut(name, "/")
	case "role":
		name = name[strings.LastIndexByte(name, '/')+1:]
	default:
		return true
	}
	return o.after.has(iam.Ref{Account: arn.Account(), Kind: iam.KindRole, Name: name})
}
