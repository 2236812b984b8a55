package guard

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/aspect"
	"github.com/doorward/doorward/iam/record"
	"github.com/doorward/doorward/iam/state"
)

const (
	allowAll   = `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"*","Resource":"*"}}`
	denyDelete = `{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"s3:DeleteObject","Resource":"*"}}`

	unknownAspect effect.Aspect = 127
)

var (
	inTwoHours = iam.Time(0).Add(2 * time.Hour)

	adminPolicy = iam.Policy{Account: account, Name: "admin", Path: "/", Versions: []iam.PolicyVersion{{Number: 1, Document: allowAll}}, Default: 1}
	// tess is an administrator for two hours. She and bob have a Deny.
	tess = iam.User{
		Account: account, Name: "tess", Path: "/", ID: "AIDATESS", Status: iam.Active, Inline: bob.Inline,
		AttachedUntil: []iam.Until[iam.ARN]{{Name: adminPolicy.ARN(), Expires: inTwoHours}},
	}
	bob      = iam.User{Account: account, Name: "bob", Path: "/", ID: "AIDABOB", Status: iam.Active, Inline: []iam.InlinePolicy{{Name: "deny", Document: denyDelete}}}
	withTess = withTenant.Apply(3, []iam.Change{
		{Policy: &adminPolicy}, {User: &tess}, {User: &bob},
		{AccessKey: &iam.AccessKey{ID: "AKIATESS", Owner: tess.Ref(), Status: iam.Active}},
	})
)

// requestIn returns a request that is signed with a key of a view.
func requestIn(v *state.View, key iam.AccessKeyID) Request {
	r := requestBy("AKIAROOT")
	r.View = v
	r.Signer, _ = authz.Resolve(v, key)
	r.Caller = Caller{KeyID: key, Account: r.Signer.Principal.Account, ARN: r.Signer.Principal.ARN, Identity: r.Signer}
	return r
}

// authorizeIn returns the verdict on changes to a view by the holder of a key.
func authorizeIn(v *state.View, key iam.AccessKeyID, changes ...iam.Change) error {
	after := v.Apply(v.Index()+1, changes)
	_, err := Authorize(Input{Request: requestIn(v, key), Command: iam.Restore{}, After: after}, effect.Diff(v, after, changes))
	return err
}

func isExpiryEscape(err error) bool {
	return strings.Contains(fmt.Sprint(err), "Your permission for this expires")
}

// isDeniedToTess reports whether tess would retain access through an effect like that of a new field, which has no values.
func isDeniedToTess(what effect.Aspect, subject iam.Ref) bool {
	r := requestIn(withTess, "AKIATESS")
	e := effect.Effect{Aspect: what, Subject: subject, OldExpiry: effect.NoExpiry, NewExpiry: effect.NoExpiry, NewValue: "changed"}
	return isExpiryEscape(r.checkExpiryEscape([]effect.Effect{e}, withTess, inTwoHours))
}

func TestAnUnknownAspectCountsAsAGrant(t *testing.T) {
	for _, subject := range []iam.Ref{tess.Ref(), bob.Ref(), {Account: account, Kind: iam.KindBucket, Name: "photos"}, {}} {
		if !isDeniedToTess(unknownAspect, subject) {
			t.Errorf("a temporary administrator can change an unknown aspect of %+v", subject)
		}
	}
}

// The rule for deleting an account does not depend on the aspect.
func TestAnAspectWithoutAClassIsDeniedBeforeAnyRule(t *testing.T) {
	for what, isAllowed := range map[effect.Aspect]bool{effect.Exists: true, unknownAspect: false, effect.Undeclared: false} {
		user := changed(bob, func(u *iam.User) { u.Account = tenant })
		e := effect.Effect{Aspect: what, Subject: user.Ref(), Deleted: true, Record: &effect.Record{Table: iam.TableUsers, Before: iam.Change{User: user}}}
		_, err := Authorize(Input{Request: requestBy("AKIAROOT"), Command: iam.Restore{}, After: before}, []effect.Effect{e})
		if errors.Is(err, errNoRule) == isAllowed {
			t.Errorf("aspect %d: %v", what, err)
		}
	}
}

func TestATemporaryAdministratorCannotSetHerOwnGrantingFields(t *testing.T) {
	checked := 0
	for _, d := range record.Declarations(reflect.TypeFor[iam.User]()) {
		if d.Aspect >= aspect.Fixed {
			continue
		}
		checked++
		canGrant := d.Aspect.Class() != aspect.NoGrant || d.Sidecar == record.Grants || d.Sidecar == record.Restricts
		if isDenied := isDeniedToTess(d.Aspect, tess.Ref()); canGrant && !isDenied {
			t.Errorf("User.%s can grant access, but an administrator for two hours can set it for herself permanently: check the class of its aspect in iam/aspect/aspect.go", d.Name)
		} else if !canGrant && isDenied {
			t.Errorf("User.%s grants nothing, but a temporary administrator cannot set it for herself", d.Name)
		}
		if isDeniedToTess(d.Aspect, bob.Ref()) {
			t.Errorf("a temporary administrator cannot set User.%s for another user", d.Name)
		}
	}
	if checked == 0 {
		t.Error("no field was checked")
	}
}

func TestAGrantOnARecordThatIsNoPrincipalNeedsARule(t *testing.T) {
	bucket := iam.Ref{Account: account, Kind: iam.KindBucket, Name: "photos"}
	for name, row := range map[string]struct {
		what     effect.Aspect
		subject  iam.Ref
		isDenied bool
	}{
		"a grant on a bucket may be for the caller":           {effect.Boundary, bucket, true},
		"an expiring grant on a bucket may be for the caller": {effect.Attached, bucket, true},
		"a frozen bucket is the same for all principals":      {effect.Frozen, bucket, false},
		"a tag of a policy is not the caller's":               {effect.Tag, adminPolicy.Ref(), false},
		"the role of an instance profile is not the caller's": {effect.Role, iam.Ref{Account: account, Kind: iam.KindProfile, Name: "host"}, false},
		"the status of an account is not the caller's":        {effect.Enabled, iam.Ref{Account: tenant, Kind: iam.KindRoot}, false},
	} {
		if isDenied := isDeniedToTess(row.what, row.subject); isDenied != row.isDenied {
			t.Errorf("%s: denied: %v", name, isDenied)
		}
	}
}
