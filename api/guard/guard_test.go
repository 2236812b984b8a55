package guard

import (
	"errors"
	"reflect"
	"testing"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

const account = iam.FirstAccount

var (
	ann    = iam.User{Account: account, Name: "ann", Path: "/", ID: "AIDAANN", Status: iam.Active}
	annKey = iam.AccessKey{ID: "AKIAANN", Owner: ann.Ref(), Secret: iam.Sealed("secret"), Status: iam.Active}
	before = state.Empty().Apply(1, []iam.Change{
		{Store: &iam.Store{Account: account}},
		{AccessKey: &iam.AccessKey{ID: "AKIAROOT", Owner: iam.Ref{Account: account, Kind: iam.KindRoot}, Status: iam.Active}},
		{User: &ann}, {AccessKey: &annKey},
	})
)

// authorizeRoot returns the verdict on a change by the root user, whom policies allow everything.
func authorizeRoot(basis Basis, changes ...iam.Change) error {
	return authorizeRootIn(before, basis, changes...)
}

func authorizeRootIn(before *state.View, basis Basis, changes ...iam.Change) error {
	root, _ := authz.Resolve(before, "AKIAROOT")
	after := before.Apply(before.Index()+1, changes)
	_, err := Authorize(Input{Basis: basis, Command: iam.Restore{}, After: after, Request: Request{
		Caller: Caller{KeyID: "AKIAROOT", Account: account, ARN: account.Root(), Identity: root}, Signer: root, View: before, Now: 1,
		Parse: func(kind policy.Kind, text string) *policy.Document { return policy.ParseStored([]byte(text), kind) },
	}}, effect.Diff(before, after, changes))
	return err
}

func changed[R any](record R, change func(*R)) *R {
	change(&record)
	return &record
}

var newSession = iam.Change{Session: &iam.Session{Key: "ASIA1", Parent: ann.Ref(), Expires: 2}}

func TestUnknownEffectIsDeniedEvenToRootUser(t *testing.T) {
	for name, change := range map[string]iam.Change{
		"a fixed field":              {User: changed(ann, func(u *iam.User) { u.Created = 1 })},
		"the owner of a key":         {AccessKey: changed(annKey, func(k *iam.AccessKey) { k.Owner.Name = "bob" })},
		"a user of another account":  {User: changed(ann, func(u *iam.User) { u.Account = "111111111111" })},
		"the epoch of the store":     {Store: &iam.Store{Account: account, Epoch: 1}},
		"the feature level":          {Level: &iam.Level{Number: 11}},
		"a certificate authority":    {Authority: &iam.Authority{Fingerprint: "00"}},
		"a node":                     {Node: &iam.Node{ID: "n1", Site: "a"}},
		"shared buckets":             {Flag: new(iam.FlagSharedBuckets)},
		"controls without account":   {Controls: &iam.Controls{Account: "111111111111"}},
		"a note of a deleted user":   {DeletedUser: &iam.DeletedUser{Account: account, Digest: "00", Deleted: 1}},
		"a request for another user": {AccessRequest: &iam.AccessRequest{Account: account, User: "ann", UserID: ann.ID, ID: "r1", Status: iam.RequestPending}},
		"a session outside STS":      newSession,
	} {
		if err := authorizeRoot(0, change); !errors.Is(err, errNoRule) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := authorizeRoot(0, iam.Change{User: changed(ann, func(u *iam.User) { u.Status = iam.Inactive })}); err != nil {
		t.Errorf("disabling a user: %v", err)
	}
}

// TestABasisPermitsOnlyItsOwnEffects: these routes need no permission, or few, so that their lists are all that limits them.
func TestABasisPermitsOnlyItsOwnEffects(t *testing.T) {
	for _, basis := range []Basis{SignIn, SCIM, FollowUp} {
		for name, change := range map[string]iam.Change{
			"a policy":                    {User: changed(ann, func(u *iam.User) { u.Attached = []iam.ARN{"arn:aws:iam::aws:policy/AdministratorAccess"} })},
			"an ordinary user's status":   {User: changed(ann, func(u *iam.User) { u.Status = iam.Inactive })},
			"a new ordinary user":         {User: changed(ann, func(u *iam.User) { u.Name, u.ID = "bob", "AIDABOB" })},
			"a secret":                    {AccessKey: changed(annKey, func(k *iam.AccessKey) { k.Secret = iam.Sealed("other") })},
			"the key of an enabled user":  {AccessKey: changed(annKey, func(k *iam.AccessKey) { k.Status = iam.Inactive })},
			"the settings":                {Settings: &iam.Settings{KeysPerUser: 9}},
			"the policy of a new bucket ": {Bucket: &iam.Bucket{Name: "photos", Account: account, Policy: "{}"}},
		} {
			if err := authorizeRoot(basis, change); !errors.Is(err, errNoRule) {
				t.Errorf("basis %d, %s: %v", basis, name, err)
			}
		}
	}
	for basis := Basis(1); basis <= FollowUp; basis <<= 1 {
		if err := authorizeRoot(basis, newSession); (err == nil) != basis.has(STS|SignIn) {
			t.Errorf("basis %d, a new session: %v", basis, err)
		}
	}
}

// A rule that never looks at an aspect would allow the changes of a new field, some of them without any permission.
func TestAnAspectWithoutARuleIsDeniedEvenToTheRootUser(t *testing.T) {
	const unknown effect.Aspect = 127
	for table := range rules {
		var c iam.Change
		for _, slot := range reflect.ValueOf(&c).Elem().Fields() {
			slot.Set(reflect.New(slot.Type().Elem()))
			if c.Table() == table {
				break
			}
			slot.SetZero()
		}
		e := effect.Effect{
			Aspect: unknown, Subject: ann.Ref(), OldExpiry: effect.NoExpiry, NewExpiry: effect.NoExpiry, NewValue: "changed",
			Record: &effect.Record{Table: table, Before: c, After: c},
		}
		if _, err := Authorize(Input{Request: requestBy("AKIAROOT"), Command: iam.Restore{}, After: withTenant, Basis: STS}, []effect.Effect{e}); !errors.Is(err, errNoRule) {
			t.Errorf("%s: %v", table.Noun(), err)
		}
	}
}
