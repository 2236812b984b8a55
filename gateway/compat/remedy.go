package compat

// The names by which the author of a [Middleware] declares what a gateway has settings for.
const (
	ConditionalWrites = "conditional-writes"
	ExactKeys         = "exact-keys"
	FolderObjects     = "folder-objects"
)

var settingRemedies = map[string]string{
	ConditionalWrites: "set the gateway's conditional_writes",
	ExactKeys:         "set the gateway's exact_keys",
	FolderObjects:     "run `doorward gateway probe`",
}

// DescribeRemedy returns how the operator declares that the server supports an operation, a group, or one of the names above.
func (p Product) DescribeRemedy(name string) string {
	if p == Middleware {
		return "add " + name + " to Supports in the middleware's Config"
	}
	if remedy, found := settingRemedies[name]; found {
		return remedy
	}
	return "add " + name + " to the gateway's setting backend_supports"
}
