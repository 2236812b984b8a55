package used

// visitor is a kind of user who signs in to the console.
type visitor string

const (
	operator visitor = "operator" // the root user of the first account, which has nearly all identities and buckets
	tenant   visitor = "small tenant"
	member   visitor = "user"
)

// pages are the console addresses that each visitor opens. The tabs of a page about one record, and the filters of a
// list, are found in the browser. PROVIDER stands for the ARN of an identity provider.
var pages = map[visitor][]string{
	operator: {
		"", "buckets", "users", "applications", "groups", "keys", "roles", "providers", "refused", "my-requests", "requests", "access", "review",
		"unused", "policies", "accounts", "usage", "cluster", "s3-requests", "changes", "settings", "account",
		"buckets/" + sharedBucket, "buckets/" + publicBucket, "buckets/" + teamBucket, "users/" + ordinaryUser, "users/" + storageAdmin,
		"groups/" + everybody, "roles/role-0", "policies/arn:aws:iam::000000000000:policy%2F" + everybody, "accounts/" + smallTenant,
		"access/who-can-access/" + sharedBucket, "access/one-request/user/" + ordinaryUser + "/s3:GetObject/" + sharedBucket + "%2Ffile",
		"applications/" + ordinaryUser, "providers/PROVIDER", "users?search=nobody",
	},
	tenant: {"", "buckets", "users", "usage", "changes", "review"},
	member: {"", "buckets", "my-requests", "requests", "account"},
}

// conditionalTabs exist only in a console that has a gateway. The benchmark fails if it does not find them.
var conditionalTabs = []string{"buckets/" + sharedBucket + "/requests", "buckets/" + sharedBucket + "/settings", "users/" + ordinaryUser + "/requests"}

// commands are those that list or show records. REQUEST stands for the ID of an access request.
var commands = []string{
	"user list", "group list", "role list", "policy list", "bucket list", "account list", "access-key list --all", "service-account list --all",
	"session list", "link list", "oidc list", "request list", "request show REQUEST", "cluster token list", "status --sidecars", "denied",
	"access " + sharedBucket, "access " + teamBucket, "access --user " + storageAdmin, "review", "policy unused",
	"policy holders " + everybody, "policy versions " + everybody, "group show " + everybody, "bucket unowned", "backend list",
	"usage", "usage --from 2020-01-01 --by account", "history", "history --about user/" + ordinaryUser, "audit tail", "export",
	"activity", "status", "cluster status", "whoami", "settings show", "scim show", "oidc show PROVIDER",
	"user show " + ordinaryUser, "role show role-0", "policy show " + everybody, "service-account show service000000", "account show " + smallTenant,
	"bucket show " + teamBucket, "bucket policy get " + teamBucket, "bucket approvers s3://" + sharedBucket,
}

// userCommands are the commands that an ordinary user runs, because the root user cannot.
var userCommands = []string{"link"}

// unrunCommands are the commands that list or show something and are not run, with the reason.
var unrunCommands = map[string]string{
	"context list":             "it calls no node",
	"help":                     "it calls no node",
	"cluster lost-changes":     "it needs the directory of a stopped node",
	"version":                  "it calls no node",
	"config print":             "it calls no node",
	"bench show":               "it calls no node",
	"cluster authority status": "it needs nodes with certificates, and reads no identity",
	"ldap list":                "it needs a directory; its one call is that of oidc list",
}
