package guard

import (
	"slices"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Input is everything that a verdict depends on. The view of the Request is the state before the change.
type Input struct {
	Request
	Command iam.Command
	After   *state.View
	Basis   Basis

	// Expires is when the permission for the route expires; zero means never. It can only restrict.
	Expires iam.Time
	// Tags are the tags that the request names. They may include tags that do not change.
	Tags []iam.Tag
	// S3Keys, if set, adds the condition keys that an S3 request has for an action.
	S3Keys func(ctx *authz.Context, action string)
}

// Verdict describes an allowed change.
type Verdict struct {
	Until   iam.Time       // when the first of the permissions expires; zero means never
	Used    []string       // the permissions that policies allowed
	Depends []authz.Record // must not change before the commit
}

// Denial is the error for an effect that is not allowed. It wraps an [*iam.Error].
type Denial struct {
	Effect effect.Effect
	Err    error
}

func (d *Denial) Error() string { return d.Err.Error() }
func (d *Denial) Unwrap() error { return d.Err }

// Authorize allows a change if rules allow its command and each of its effects, and the caller gains nothing that outlasts the
// caller's own permissions.
func Authorize(in Input, effects []effect.Effect) (Verdict, error) {
	g := &guard{Input: in, effects: effects, verdict: Verdict{Until: in.Expires}}
	if err := walkCommand(in.Command, g.authorizeCommand); err != nil {
		return Verdict{}, err
	}
	for i := range effects {
		if err := g.authorize(&effects[i]); err != nil {
			return Verdict{}, &Denial{effects[i], err}
		}
	}
	if in.Basis.has(FollowUp) {
		return g.verdict, nil
	}
	if in.Basis.has(Directory) {
		effects = slices.DeleteFunc(slices.Clone(effects), func(e effect.Effect) bool { return g.isFromDirectory(&e) })
	}
	return g.verdict, g.checkExpiryEscape(effects, in.After, g.verdict.Until)
}

// guard is one run of [Authorize].
type guard struct {
	Input
	effects []effect.Effect
	verdict Verdict

	instants []iam.Time         // at which the caller's permissions can change; nil before the first use
	allowed  map[cached]bool    // queries that policies have allowed
	limited  map[string]iam.Ref // the account's users by the folded names of their limits; nil before the first use

	decided map[iam.UniqueID][]*effect.Record // the access requests that change, by their user; nil before the first use
}

// rule authorizes the effects on the records of one table.
type rule struct {
	authorize func(*guard, *effect.Effect) error
	// anyAccount is set if the rule checks the account itself. Otherwise the record must belong to the caller's account.
	anyAccount bool
	// aspects are those that the rule handles; all others are denied. If it is nil, the table of permissions lists them.
	aspects []effect.Aspect
}

// rules has the tables that calls can change. Only the cluster's own commands change the others.
var rules = map[iam.Table]rule{
	iam.TableUsers:           {authorize: (*guard).user},
	iam.TableGroups:          {authorize: (*guard).group},
	iam.TableRoles:           {authorize: (*guard).entity},
	iam.TablePolicies:        {authorize: (*guard).entity},
	iam.TableProfiles:        {authorize: (*guard).entity},
	iam.TableProviders:       {authorize: (*guard).provider},
	iam.TableServiceAccounts: {authorize: (*guard).serviceAccount, aspects: serviceAccountAspects},
	iam.TableAccessRequests:  {authorize: (*guard).accessRequest, aspects: []effect.Aspect{effect.Request}},
	iam.TableApprovers:       {authorize: (*guard).approvers, aspects: []effect.Aspect{effect.Request}},
	iam.TableStore:           {authorize: (*guard).store, aspects: []effect.Aspect{effect.Alias, effect.Backend}},
	iam.TableAccessKeys:      {authorize: (*guard).accessKey, anyAccount: true, aspects: slices.Concat(serviceAccountAspects, []effect.Aspect{effect.Key})},
	iam.TableSessions:        {authorize: (*guard).session, anyAccount: true, aspects: []effect.Aspect{effect.Session}},
	iam.TableBuckets:         {authorize: (*guard).bucket, anyAccount: true, aspects: []effect.Aspect{effect.Exists, effect.Trust, effect.Named, effect.CreateRequest, effect.Backend, effect.Frozen, effect.ReadLogging}},
	iam.TableAccounts:        {authorize: (*guard).account, anyAccount: true, aspects: []effect.Aspect{effect.Exists, effect.Enabled, effect.Alias, effect.Details, effect.Restrictions}},
	iam.TableLimits:          {authorize: (*guard).limits, anyAccount: true, aspects: []effect.Aspect{effect.StoreRecord}},
	iam.TableSettings:        {authorize: (*guard).settings, anyAccount: true, aspects: []effect.Aspect{effect.StoreRecord}},
	iam.TableFlags:           {authorize: (*guard).flag, anyAccount: true, aspects: []effect.Aspect{effect.StoreRecord}},
	iam.TableEnrolments:      {authorize: (*guard).joinToken, anyAccount: true, aspects: []effect.Aspect{effect.StoreRecord}},
}

var serviceAccountAspects = []effect.Aspect{effect.ServiceAccount, effect.Link, effect.Expiry, effect.Details, effect.Label, effect.Origin}

var errNoRule = iam.Errorf(iam.AccessDenied, "The request would change something for which no permission is known. Nothing was changed.")

func (g *guard) authorize(e *effect.Effect) error {
	rule, known := rules[e.Record.Table]
	switch {
	case !known, e.Aspect.Class() == 0: // includes effect.Undeclared
		return errNoRule
	case g.Basis.has(FollowUp):
		return allowIf(g.isFollowUp(e))
	case g.Basis.has(SignIn):
		return allowIf(g.isSignIn(e))
	case g.Basis.has(SCIM):
		return g.provisioned(e, rule)
	case g.Basis.has(Directory) && g.isFromDirectory(e):
		return nil
	case g.Basis.has(DeleteBucket) && g.bucketOfDependent(e) != nil:
		return g.need(g.onBucket("s3:DeleteBucket", g.bucketOfDependent(e)))
	case g.isQuarantine(e):
		return nil
	case e.Record.Deletes() && g.isBeingDeleted(e.Subject.Account):
		_, remains := g.After.Account(e.Subject.Account)
		if err := g.need(onAccount("doorward:DeleteAccount", g.View, e.Subject.Account)); err == nil || !remains {
			return err
		}
	}
	return g.apply(rule, e)
}

func (g *guard) apply(r rule, e *effect.Effect) error {
	if !r.anyAccount && e.Subject.Account != g.Caller.Account || r.aspects != nil && !slices.Contains(r.aspects, e.Aspect) {
		return errNoRule
	}
	return r.authorize(g, e)
}

func allowIf(allowed bool) error {
	if !allowed {
		return errNoRule
	}
	return nil
}
