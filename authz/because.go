package authz

import "strings"

// layerPolicies has the terms that AWS's messages use for the policies of each layer.
var layerPolicies = [...]string{
	ServiceControlLayer: "a service control policy", IdentityLayer: "an identity-based policy", ParentLayer: "an identity-based policy",
	BoundaryLayer: "a permissions boundary", SessionLayer: "a session policy", ResourceLayer: "a resource-based policy", RootLayer: "",
}

// Because returns AWS's wording for the policies that deny an action, to follow "is not authorized to perform: ACTION". If
// narrowed is true, the caller is a service account with its own policy, which is then the identity layer.
func Because(action string, layer Layer, explicit, narrowed bool) string {
	kind := layerPolicies[layer]
	if narrowed && layer == IdentityLayer {
		kind = "a policy of the service account"
	}
	if kind == "" {
		return ""
	}
	if explicit {
		return " with an explicit deny in " + kind
	}
	_, kind, _ = strings.Cut(kind, " ")
	return " because no " + kind + " allows the " + action + " action"
}
