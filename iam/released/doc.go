// Package released translates between the records of package iam and the form that released builds read and compare.
//
// Those builds encode some records as records of another type. Snapshots, log entries, the history, the feed and all
// checksums always use that form, so that nodes and sidecars of all builds work together:
//
//	in memory                  in bytes and sums
//	iam.Controls               a policy of the account "organizations": its path marks it disabled or deleted
//	iam.Limited                the tags of such a policy
//	iam.Flag                   such a policy, "shared-buckets" or "limits-"
//	iam.EndSharedBuckets       the command that deletes the first of these
//	iam.DeletedUser            an instance profile of the account "left-ID"
//	iam.User.Role              the permissions boundary of the user
//	iam.Until                  the suffix " until MILLISECONDS" of a name
//	iam.Freshness.Newest       the index 2, in responses and requests
//
// In each case, a build that does not support the feature grants no access because of it. The list is closed: a new feature
// gets its own table, field or command, also in the encoding.
package released
