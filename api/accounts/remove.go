package accounts

import (
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// RemoveAccount deletes an account, in several commands if needed, and returns the deleted resources.
func RemoveAccount(c *call.Call) (*v1.DeletedAccount, error) {
	a, err := findTenant(c)
	if err != nil {
		return nil, err
	}
	if err := checkBucketTransfer(c, a); err != nil {
		return nil, err
	}
	had := listResources(c, a.ID)
	if !v1.Cascade.In(c.Form) && slices.ContainsFunc(had, func(b v1.Belonging) bool { return b.Kind != "bucket" }) {
		return nil, iam.Errorf(iam.DeleteConflict, "Account %s is not empty: it has %s. Delete these first, or delete everything with cascade=true.", a.Name, summarizeResources(had))
	}
	if err := bucket.CheckHandover(c, listBucketNames(c, a.ID)); err != nil {
		return nil, err
	}
	defer c.RenewTimeout()()
	cascade := v1.Cascade.In(c.Form) || len(had) > 0
	c.Token = "" // deletion can take several commands, and a retry deletes the rest
	if cascade {
		disabled := *a
		disabled.Status = iam.Inactive
		if err := c.Propose(iam.UpdateAccount{Account: disabled}); err != nil {
			return nil, err
		}
	}
	var taken []string
	for there := true; there; _, there = c.View.Account(a.ID) {
		if err := checkBucketTransfer(c, a); err != nil { // the tenant can create a bucket until it is disabled
			return nil, err
		}
		taken = append(taken, listBucketNames(c, a.ID)...)
		if err := c.Propose(iam.DeleteAccount{Account: a.ID, Cascade: cascade}); err != nil {
			return nil, err
		}
	}
	slices.Sort(taken)
	return &v1.DeletedAccount{Deleted: had}, bucket.FinishHandover(c, slices.Compact(taken), c.View.Store().Account)
}

func listBucketNames(c *call.Call, account iam.AccountID) (names []string) {
	for b := range c.View.BucketsWithin(account, "") {
		names = append(names, b.Name)
	}
	return names
}

// checkBucketTransfer requires the caller's consent before the first account gets a tenant's objects.
func checkBucketTransfer(c *call.Call, a *iam.Account) error {
	owned := listBuckets(c, a.ID)
	if owned.Count == 0 || v1.TakeBuckets.In(c.Form) {
		return nil
	}
	return iam.Errorf(iam.DeleteConflict, "Account %s owns %d %s, such as %s. The first account would become the owner, and each of its users with a policy for all buckets, "+
		"such as readonly, could read the objects. Delete the buckets, assign them to another account, or pass take_buckets=true.",
		a.Name, owned.Count, form.Plural(owned.Kind, owned.Count), owned.Names[0]).WithReason(iam.ReasonOwnsBuckets)
}

func summarizeResources(had []v1.Belonging) string {
	var parts []string
	for _, b := range had {
		parts = append(parts, fmt.Sprintf("%d %s", b.Count, form.Plural(b.Kind, b.Count)))
	}
	return strings.Join(parts, ", ")
}
