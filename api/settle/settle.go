// Package settle computes the follow-up steps of a change, whichever call made it.
//
//   - A bucket's policy follows the public access block of its account.
//   - The users of a disabled account lose their sessions in the roles of other accounts.
//   - A user that an identity provider has disabled loses all credentials and sessions.
//
// Sidecars cannot derive these from what they receive, and released state machines do not. Each step is idempotent and depends on
// the state alone, so that the leader can finish it after a crash. The package is pure.
package settle

import (
	"github.com/doorward/doorward/api/publicaccess"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Step returns its next command for a state, or nil if nothing is left to do.
type Step func(v *state.View, now iam.Time) iam.Command

// After returns the steps that follow from written records. The view includes these records and any concurrent commits. A record
// counts even if it did not change, so that repeating a call finishes its steps.
func After(v *state.View, written []iam.Change) (steps []Step) {
	var departed []iam.Ref
	for i := range written {
		switch c := &written[i]; {
		case c.Settings != nil:
			steps = append(steps, allBuckets(v)...)
		case c.Bucket != nil:
			steps = append(steps, bucket(c.Bucket.Name))
		case c.Account != nil && c.Account.Status != iam.Active:
			steps = append(steps, disabledAccounts(c.Account.ID))
		case c.User != nil && hasDeparted(c.User):
			departed = append(departed, c.User.Ref())
		}
	}
	if len(departed) > 0 {
		steps = append(steps, Departure(departed...))
	}
	return steps
}

// All returns the steps for a whole state.
func All(v *state.View) []Step {
	accounts, disabled := []iam.AccountID{v.Store().Account}, []iam.AccountID(nil)
	for a := range v.Accounts("") {
		if accounts = append(accounts, a.ID); a.Status != iam.Active {
			disabled = append(disabled, a.ID)
		}
	}
	var departed []iam.Ref
	for _, account := range accounts {
		departed = append(departed, departedIn(v, account)...)
	}
	return append(allBuckets(v), disabledAccounts(disabled...), Departure(departed...))
}

func allBuckets(v *state.View) (steps []Step) {
	for b := range v.Buckets("") {
		if settledBucket(v, b) != nil {
			steps = append(steps, bucket(b.Name))
		}
	}
	return steps
}

// bucket applies the public access block of a bucket's account to the bucket's policy.
func bucket(name string) Step {
	return func(v *state.View, _ iam.Time) iam.Command {
		b, ok := v.Bucket(name)
		if !ok {
			return nil
		}
		settled := settledBucket(v, b)
		if settled == nil {
			return nil
		}
		return iam.Guarded{Command: iam.PutBucket{Bucket: *settled}, Parts: []iam.Part{partOf(v, iam.Change{Bucket: b})}}
	}
}

// settledBucket returns a bucket with the policy that it should have, or nil if it has that policy.
func settledBucket(v *state.View, b *iam.Bucket) *iam.Bucket {
	own, block := publicaccess.Split(b.Policy)
	document, err := publicaccess.Join(v.Settings(), b, own, block)
	if own == "" || err != nil || document == b.Policy {
		return nil
	}
	settled := *b
	settled.Policy = document
	return &settled
}

// partOf returns the part of the state that holds a record, so that a command fails if the record changes first.
func partOf(v *state.View, record iam.Change) iam.Part {
	i := state.BucketOf(record)
	return iam.Part{Bucket: uint16(i), Sum: v.BucketSum(i)}
}
