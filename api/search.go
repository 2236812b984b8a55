package api

import (
	"maps"

	"github.com/doorward/doorward/api/accounts"
	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
)

// searchedLists are the lists that a search covers, with the permission that each requires.
var searchedLists = []struct {
	permission string
	list       func(*call.Call, *v1.Found) error
}{
	{"iam:ListUsers", func(c *call.Call, f *v1.Found) (err error) { f.Users, err = entity.SummarizeUsers(c); return err }},
	{"iam:ListGroups", func(c *call.Call, f *v1.Found) (err error) { f.Groups, err = entity.SummarizeGroups(c); return err }},
	{"iam:ListRoles", func(c *call.Call, f *v1.Found) (err error) { f.Roles, err = entity.SummarizeRoles(c); return err }},
	{"iam:ListPolicies", func(c *call.Call, f *v1.Found) (err error) { f.Policies, err = entity.SummarizePolicies(c); return err }},
	{"doorward:ListBuckets", func(c *call.Call, f *v1.Found) (err error) { f.Buckets, err = bucket.ListBuckets(c); return err }},
	{"doorward:ListAccounts", func(c *call.Call, f *v1.Found) (err error) { f.Accounts, err = accounts.ListAccounts(c); return err }},
	{"doorward:ListAccessKeys", func(c *call.Call, f *v1.Found) (err error) { f.AllAccessKeys, err = entity.ListAllKeys(c); return err }},
}

// defaultSearchLimit is the number of results per list, unless the caller sets MaxItems.
const defaultSearchLimit = "8"

// search returns the first records of each list that the caller is allowed to read, exactly as that list returns them. It therefore
// reveals no more than the lists do, and reads at most one page of each.
func search(c *call.Call) (*v1.Found, error) {
	if c.Form["MaxItems"] == "" {
		c.Form["MaxItems"] = defaultSearchLimit
	}
	found := new(v1.Found)
	for _, in := range searchedLists {
		if c.Authorize(in.permission, nil) != nil {
			continue
		}
		if err := in.list(c, found); err != nil {
			return nil, err
		}
	}
	found.Markers = markersOf(found)
	return found, nil
}

// markersOf returns the markers of the lists that have more pages.
func markersOf(f *v1.Found) map[string]string {
	markers := map[string]string{
		"users": nextOf(f.Users), "groups": nextOf(f.Groups), "roles": nextOf(f.Roles), "policies": nextOf(f.Policies),
		"buckets": nextOf(f.Buckets), "accounts": nextOf(f.Accounts), "access_keys": nextOf(f.AllAccessKeys),
	}
	maps.DeleteFunc(markers, func(_, marker string) bool { return marker == "" })
	return markers
}

// nextOf returns the marker of a list, which is nil if the caller may not read it.
func nextOf[L interface{ Next() string }](list *L) string {
	if list == nil {
		return ""
	}
	return (*list).Next()
}
