package guard

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

// The permissions for these records are on "*", so no policy tells the accounts apart.
func TestACallerChangesNoApproversOfAnotherAccount(t *testing.T) {
	approvers := iam.Change{Approvers: &iam.Approvers{Account: account, Bucket: "photos", Who: []iam.UniqueID{ann.ID}}}
	if err := authorizeIn(withTenant, "AKIATENANT", approvers); !errors.Is(err, errNoRule) {
		t.Errorf("the root user of another account: %v", err)
	}
	if err := authorizeIn(withTenant, "AKIAROOT", approvers); err != nil {
		t.Errorf("the root user of the same account: %v", err)
	}
}

func TestOnlyALongTermKeyOfTheRootUserCreatesRootKeys(t *testing.T) {
	root := iam.Ref{Account: account, Kind: iam.KindRoot}
	v := withTess.Apply(4, []iam.Change{{Session: &iam.Session{Key: "ASIAROOT", Kind: iam.SessionSelf, Parent: root, ParentID: iam.UniqueID(account), Expires: inTwoHours}}})
	newKey := iam.Change{AccessKey: &iam.AccessKey{ID: "AKIANEW", Owner: root, Secret: iam.Sealed("secret"), Status: iam.Active}}
	for key, want := range map[iam.AccessKeyID]string{"AKIAROOT": "<nil>", "ASIAROOT": "Only the root user", "AKIATESS": "Only the root user"} {
		if err := authorizeIn(v, key, newKey); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", key, err, want)
		}
	}
}

func TestAnAdministratorDoesNotApproveHerOwnAccessRequest(t *testing.T) {
	for requester, want := range map[*iam.User]string{&bob: "<nil>", &tess: "your own access request"} {
		pending := iam.AccessRequest{Account: account, User: requester.Name, UserID: requester.ID, ID: "r1", Bucket: "photos", Status: iam.RequestPending}
		approved := changed(pending, func(r *iam.AccessRequest) { r.Status, r.Ends = iam.RequestApproved, inTwoHours })
		v := withTess.Apply(4, []iam.Change{{AccessRequest: &pending}})
		if err := authorizeIn(v, "AKIATESS", iam.Change{AccessRequest: approved}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the request of %s: got %v, want %q", requester.Name, err, want)
		}
	}
}

func TestATemporaryAdministratorDoesNotRemoveHerOwnDeny(t *testing.T) {
	removeDeny := func(from iam.User) error {
		from.Inline = nil
		return authorizeIn(withTess, "AKIATESS", iam.Change{User: &from})
	}
	if err := removeDeny(tess); !isExpiryEscape(err) {
		t.Errorf("her own Deny: %v", err)
	}
	if err := removeDeny(bob); err != nil {
		t.Errorf("the Deny of another user: %v", err)
	}
}
