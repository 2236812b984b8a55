package history

import (
	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/iam"
)

// An undo can change a bucket's owner. As in `bucket assign`, the present owner's policy and rules must not reach the next one.

// checkHandover blocks a change of owner that `bucket assign` would reject, and otherwise notes it for [undoer.finishHandovers].
func (u *undoer) checkHandover(at recordKey, t *target) {
	now, owner := t.now.Bucket, u.View.Store().Account // of a bucket without a record
	if t.to.Bucket != nil {
		owner = t.to.Bucket.Account
	}
	if now == nil || now.Account == owner || !u.Operator() { // the guard denies any other caller, who learns nothing here
		return
	}
	const remedy = "Use `doorward bucket assign %[1]s %[2]s` instead."
	hasLaterPolicy := t.to.Bucket != nil && len(u.later[at]) > 0 && ownPolicy(t.to.Bucket) == ownPolicy(now)
	switch {
	case hasLaterPolicy && bucket.AllowsOutside(ownPolicy(now), owner):
		u.block("The policy of bucket %s allows access from outside account %s, which would include that account's objects. "+remedy, now.Name, owner)
	case now.Account == u.View.Store().Account: // its rules stay
	case bucket.MayHaveRules(u.Call, now.Name):
		u.block("Bucket %s has rules of its present owner, which would apply to the objects of account %s, or its gateway or S3 server is unavailable. "+remedy, now.Name, owner)
	default:
		u.handovers[owner] = append(u.handovers[owner], now.Name)
	}
}

// finishHandovers warns of rules that could not be read, or that were set during the undo.
func (u *undoer) finishHandovers() {
	for owner, buckets := range u.handovers {
		bucket.WarnOfRules(u.Call, buckets, owner)
	}
}

// handovers are the buckets that leave a tenant, by their next owner.
type handovers map[iam.AccountID][]string
