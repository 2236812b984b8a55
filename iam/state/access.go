package state

import "github.com/doorward/doorward/iam"

// DecidesAccess reports whether the access of users, groups, roles and service accounts to a bucket depends on a table.
func DecidesAccess(t iam.Table) bool {
	switch t {
	case iam.TableUsers, iam.TableGroups, iam.TableRoles, iam.TablePolicies, iam.TableServiceAccounts,
		iam.TableBuckets, iam.TableSettings, iam.TableAccounts, iam.TableControls:
		return true
	}
	return false
}
