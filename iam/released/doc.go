// Package released translates between the records of package iam and the form that released builds read and compare.
//
// Those builds encode some records as records of another type. Snapshots, log entries, the history, the feed and all
// checksums always use that form, so that all stored data opens, and the previous release runs beside this one:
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
// Six facts have that form in memory too. Other packages read and write them only through this package:
//
//	POSIX ids of a sign-in     a tag of the session or user: [POSIX]
//	MFA                        a tag of the session: [HasMFA]
//	the user of an SSO session a tag of the session: [SignInUser]
//	an LDAP entry              a tag of the session or user: [Entry]
//	a request owns policies    a suffix of the approver's ARN: [OwnsPolicies]
//	the request of a policy    a suffix of the policy's name: [RequestID]
//
// In each case, a build that does not support the feature grants no access because of it. The list is closed: a new feature
// gets its own table, field or command, also in the encoding.
package released
