package quarantine

import (
	"cmp"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
)

// credential is a credential within the reach of the leak.
type credential struct {
	v1.DerivedCredential
	owner  iam.Ref   // of a key; the parent of a session
	user   *iam.User // nil: a root user, a workload, or a deleted user
	holder iam.Holder

	needsConfirmation bool // even if it belongs to no other user
	isDormant         bool // it is disabled or expired, so nothing depends on it
}

func (q *quarantine) describeKey(k *iam.AccessKey) credential {
	x := credential{owner: k.Owner, user: ancestry.UserOf(q.View, k.Owner), holder: ancestry.HolderOfOwner(q.View, k.Owner)}
	x.ID, x.Kind, x.Account, x.Issued = k.ID, v1.KindAccessKey, k.Owner.Account, k.Created.ISO()
	if sa, ok := q.View.ServiceAccount(k.ID); ok && sa.IsLink() {
		x.Kind = v1.KindLink
	} else if ok {
		x.Kind = v1.KindServiceAccount
	}
	return x
}

// describeSession assigns a session to the account of its holder, or else to the caller's account if the session is there.
func (q *quarantine) describeSession(s *iam.Session) credential {
	x := credential{owner: s.Parent, holder: ancestry.HolderOf(s)}
	x.ID, x.Kind, x.Account, x.Issued = s.Key, v1.KindSession, s.Parent.Account, s.Issued.ISO()
	if x.user = q.userOf(&x.holder); x.user != nil {
		x.Account = x.user.Account
	}
	return x
}

// userOf returns a user of the caller's account that represents a holder, or nil.
func (q *quarantine) userOf(h *iam.Holder) *iam.User {
	if h.Account != q.Caller.Account {
		return nil
	}
	if h.User == "" {
		for _, u := range ancestry.UsersOf(q.View, h) {
			return u
		}
		return nil
	}
	if q.users == nil {
		q.users = map[iam.UniqueID]*iam.User{}
		for u := range q.View.Users(h.Account, "") {
			q.users[u.RequesterID()] = u
		}
	}
	return q.users[h.User]
}

// decide sets the outcome of a credential. The reason of one that is left replaces the doubt about its issuer, except for a member.
func (q *quarantine) decide(x *credential) {
	if x.user != nil {
		x.User = x.user.Name
	}
	x.Outcome = v1.OutcomeLeft
	switch isLeaked := q.leak.hasID(x.ID); {
	case x.Account != q.Caller.Account:
		x.Reason = "it belongs to another account"
		x.Remedy = cmp.Or(x.Remedy, formatCommand("access-key quarantine", string(cmp.Or(q.leak.Key, x.ID)))+" --other-users --account "+string(x.Account))
	case x.Kind == v1.KindNode, x.Kind == v1.KindSidecar:
		x.Reason = joinReasons(x.Reason, "it has joined the cluster; remove it unless it is yours")
	case !isLeaked && x.ID == q.Caller.KeyID && x.Kind == v1.KindAccessKey && x.holder == q.leak.holder:
		x.Outcome, x.Reason = v1.OutcomeKept, "you signed this call with it, so it replaces the leaked key"
	case !isLeaked && q.isCallers(x.ID):
		x.Reason = "you signed this call with it, or with its session; replace it"
	case q.authorize(x) != nil && x.ID == "":
		x.Reason = "you are not allowed to delete it"
	case q.authorize(x) != nil:
		x.Reason = "you are not allowed to disable its user"
	case q.findRejection(x.ID) != nil:
		x.Reason = "the store cannot change it, so raise the limit or disable its user: " + q.findRejection(x.ID).Message
	case !isLeaked && !x.isDormant && !q.options.OtherUsers && (x.needsConfirmation || q.isOtherUsers(x)):
		x.Outcome, x.Remedy = v1.OutcomeUnconfirmed, ""
	default:
		x.Outcome, x.Remedy = v1.OutcomeEnded, ""
	}
}

// findRejection returns why the store would reject the quarantine of a service account, whose policy may exceed a lowered limit. That
// must not fail the batch of the others.
func (q *quarantine) findRejection(id iam.AccessKeyID) *iam.Error {
	k, ok := q.View.AccessKey(id)
	if !ok || k.Quarantined || k.Owner.Kind != iam.KindServiceAccount {
		return nil
	}
	return q.tryQuarantine(k)
}

// tryQuarantine is a dry run of a key's quarantine.
func (q *quarantine) tryQuarantine(k *iam.AccessKey) *iam.Error {
	return fsm.Rehearse(q.View, q.Now).Do(quarantineCommand(k))
}

// isOtherUsers reports whether a key or session belongs to another user than the leaked credential does.
func (q *quarantine) isOtherUsers(x *credential) bool {
	if q.leak.person != nil && x.Kind == v1.KindSession && x.holder.User == "" { // its chain began with one of the sign-ins
		return false
	}
	return x.ID != "" && x.holder != q.leak.holder && !q.leak.isOwnedBy(x.user)
}

func joinReasons(doubt, reason string) string {
	if doubt == "" {
		return reason
	}
	return doubt + "; " + reason
}

// isCallers reports whether the caller would lock itself out by ending a credential.
func (q *quarantine) isCallers(id iam.AccessKeyID) bool {
	issuers := q.callers.Issuers
	for _, i := range issuers[max(len(issuers)-len(ancestry.Sessions(q.callers))-1, 0):] {
		if i.Key == id {
			return true
		}
	}
	return false
}

// authorize requires the permission to disable a credential's user, or to end the credential itself. Users need neither for their own
// service accounts, links and sessions.
func (q *quarantine) authorize(x *credential) error {
	key := permissionKey{x.Kind, x.user, x.owner}
	if x.owner.Kind == iam.KindServiceAccount {
		key.owner = iam.Ref{}
	}
	err, isKnown := q.permissions[key]
	if !isKnown {
		err = q.evaluate(x)
		q.permissions[key] = err
	}
	return err
}

type permissionKey struct {
	kind  string
	user  *iam.User
	owner iam.Ref
}

func (q *quarantine) evaluate(x *credential) error {
	target := call.Target{ARN: "*"}
	switch {
	case x.Kind == v1.KindSCIMToken:
		return q.Need("doorward:DeleteSCIMToken", target)
	case x.Kind == v1.KindJoinToken:
		return q.Need("doorward:DeleteJoinToken", target)
	case x.Kind == v1.KindAccessKey && x.owner.Kind == iam.KindRoot:
		return q.evaluateRootKey(x)
	}
	if x.user != nil {
		target = entity.UserTarget(q.Call, x.user.Name)
	}
	denied := q.Need("iam:UpdateUser", target)
	self := entity.Self(q.Call)
	switch isOwn := self != nil && x.user != nil && self.Name == x.user.Name; {
	case denied == nil && x.user != nil:
	case x.Kind == v1.KindAccessKey && q.Need("iam:UpdateAccessKey", target) == nil:
	case x.Kind != v1.KindAccessKey && isOwn && q.CheckNoDeny("doorward:UpdateServiceAccount", q.Caller.ARN) == nil:
	case x.Kind == v1.KindSession && x.owner.Account == q.Caller.Account:
		return q.Need("doorward:RevokeSessions", entity.RefTarget(q.Call, x.owner))
	default:
		return denied
	}
	return nil
}

// evaluateRootKey allows a root user to quarantine its own keys, and the operator those of a tenant's root user.
func (q *quarantine) evaluateRootKey(x *credential) error {
	remedy := "Sign the call with another access key of the root user, or have the operator run `" + formatCommand("access-key quarantine", string(x.ID)) + "`."
	switch {
	case q.Caller.Inside:
		return q.Need("doorward:ReplaceAccountRootKey", q.AccountTarget(x.Account))
	case q.Caller.Root() && q.Caller.LongTerm():
		return nil
	case q.Operator():
		remedy = "Sign the call with another access key of the root user, or replace its keys on a stopped node with `doorward operator root-access-key`."
	}
	return iam.Errorf(iam.AccessDenied, "%s is an access key of the root user, which you cannot quarantine. %s", x.ID, remedy).WithReason(iam.ReasonOwnerOnly)
}
