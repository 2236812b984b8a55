// Package released translates between the records of package iam and the form that released builds read and compare.
//
// Those builds keep some things in the form of others. Snapshots, log entries, the history, the feed and all sums have that
// form towards everybody, so that nodes and sidecars of all builds work together:
//
//	in memory                  in bytes and sums
//	iam.Controls               a policy of the account "organizations": its path says disabled or deleted
//	iam.Limited                the tags of such a policy
//	iam.Flag                   such a policy, "shared-buckets" or "limits-"
//	iam.EndSharedBuckets       the command that deletes the first of these
//	iam.DeletedUser            an instance profile of the account "left-ID"
//	iam.User.Role              the permissions boundary of the user
//	iam.Until                  the suffix " until MILLISECONDS" of a name
//	iam.Freshness.Newest       the index 2, in answers and requests
//
// In each case a build that does not know the thing allows nothing by it. The list is closed: what is new gets a table,
// a field or a command of its own, in bytes too.
package released
