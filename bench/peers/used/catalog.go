package used

// visitor is who signs in to the console.
type visitor string

const (
	operator visitor = "operator" // the root user of the first account, which has nearly all identities and buckets
	tenant   visitor = "small tenant"
	member   visitor = "user"
)

// pages are the console addresses that each visitor opens. The tabs of a page about one record are found in the browser.
var pages = map[visitor][]string{
	operator: {
		"", "buckets", "users", "applications", "groups", "keys", "roles", "providers", "refused", "my-requests", "requests", "access", "review",
		"unused", "policies", "accounts", "usage", "cluster", "audit", "history", "settings", "account",
		"buckets/" + sharedBucket, "buckets/" + publicBucket, "buckets/" + teamBucket, "users/" + ordinaryUser, "users/" + storageAdmin,
		"groups/" + everybody, "roles/role-0", "policies/arn:aws:iam::000000000000:policy%2F" + everybody, "accounts/" + smallTenant,
		"access/who-can-access/" + sharedBucket, "access/one-request/user/" + ordinaryUser + "/s3:GetObject/" + sharedBucket + "%2Ffile",
		"users?search=nobody", "users?show=no-permissions", "keys?show=unused", "buckets?show=public", "policies?show=warnings",
	},
	tenant: {"", "buckets", "users", "usage", "audit", "history", "review"},
	member: {"", "buckets", "my-requests", "requests", "account"},
}

// unopenedPages are the pages about one record that are not opened, with the reason.
var unopenedPages = map[string]string{
	"applications/": "it is the page of a user",
	"providers/":    "it shows one record, and needs an identity provider",
}

// commands are the list commands, and other commands that read many records. REQUEST stands for the ID of an access request.
var commands = []string{
	"user list", "group list", "role list", "policy list", "bucket list", "account list", "access-key list --all", "service-account list --all",
	"session list", "link list", "oidc list", "request list", "request show REQUEST", "cluster token list", "sidecars", "denied",
	"access " + sharedBucket, "access " + teamBucket, "access --user " + storageAdmin, "review", "policy unused",
	"policy holders " + everybody, "policy versions " + everybody, "group show " + everybody,
	"usage", "usage --from 2020-01-01 --by account", "history", "history --about user/" + ordinaryUser, "audit tail", "export",
}

// userCommands are the commands that an ordinary user runs, because the root user cannot.
var userCommands = []string{"link"}

// unrunCommands are the list commands that are not run, with the reason.
var unrunCommands = map[string]string{
	"context list":   "it reads a local file",
	"ldap list":      "it needs a directory",
	"bucket unowned": "it lists an S3 server; its calls to the store are those of bucket list",
}
