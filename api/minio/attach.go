package minio

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
)

// holder is a user or group with its attached policies.
type holder struct {
	kind     string // "User" or "Group", as in action names
	name     string
	attached []iam.ARN // including expired attachments
}

// findHolder looks up a user or group. The permission check must come first.
func (r *Request) findHolder(kind, name string) (holder, error) {
	if kind == "Group" {
		g, err := r.group(name)
		if err != nil {
			return holder{}, err
		}
		return holder{kind, g.Name, iam.NamesUntil(g.Attached, g.AttachedUntil)}, nil
	}
	u, err := r.user(name)
	if err != nil {
		return holder{}, err
	}
	return holder{kind, u.Name, iam.NamesUntil(u.Attached, u.AttachedUntil)}, nil
}

// policiesNamed returns the attached policies with a name. An account's policy and a built-in policy can have the same name.
func (h *holder) policiesNamed(name string) (all []iam.ARN) {
	for _, arn := range h.attached {
		if nameOf(arn) == name {
			all = append(all, arn)
		}
	}
	return all
}

var errAlreadyApplied = iam.Errorf(alreadyApplied, "The policies are already attached or detached.")

func attach(r *Request) (any, error) {
	kind, name, policies, err := r.decodeAttachments()
	if err != nil {
		return nil, err
	}
	changed, err := r.applyAttachments("Attach", kind, name, policies)
	if err != nil {
		return nil, err
	}
	if len(changed) == 0 {
		return nil, errAlreadyApplied
	}
	return struct {
		Attached []string `json:"policiesAttached"`
		Updated  string   `json:"updatedAt"`
	}{changed, now()}, nil
}

func detach(r *Request) (any, error) {
	kind, name, policies, err := r.decodeAttachments()
	if err != nil {
		return nil, err
	}
	changed, err := r.applyAttachments("Detach", kind, name, policies)
	if err != nil {
		return nil, err
	}
	renamed, retained, err := r.detachRenamed(kind, name, policies)
	if err != nil {
		return nil, err
	}
	if len(retained) > 0 {
		return Partial{iam.Errorf(iam.InvalidInput, "%s still has the imported policy %s, because it has a Deny, and detaching it can grant access. "+
			"To detach it, use that name. Any other named policies are detached.", name, strings.Join(retained, " and "))}, nil
	}
	changed = append(changed, without(renamed, changed)...)
	if len(changed) == 0 {
		return nil, errAlreadyApplied
	}
	return struct {
		Detached []string `json:"policiesDetached"`
		Updated  string   `json:"updatedAt"`
	}{changed, now()}, nil
}

// decodeAttachments returns the user or group and the policies that a request names.
func (r *Request) decodeAttachments() (kind, name string, policies []string, err error) {
	var in struct {
		Policies []string `json:"policies"`
		User     string   `json:"user"`
		Group    string   `json:"group"`
	}
	if err := r.decode(&in); err != nil {
		return "", "", nil, err
	}
	kind, name = "User", in.User
	if in.Group != "" {
		kind, name = "Group", in.Group
	}
	if in.User != "" && in.Group != "" || name == "" || len(in.Policies) == 0 {
		return "", "", nil, iam.Errorf(iam.InvalidInput, "Specify at least one policy, and either a user or a group.")
	}
	return kind, name, in.Policies, nil
}

// applyAttachments attaches or detaches policies by name and returns those that changed. Clients send the
// attached policies together with the new ones, so an expired attachment is renewed only if the request
// names no new policy.
func (r *Request) applyAttachments(verb, kind, name string, policies []string) (changed []string, err error) {
	action := verb + kind + "Policy"
	with := func(arn iam.ARN) Parameters { return Parameters{kind + "Name": name, "PolicyArn": string(arn)} }
	for _, p := range policies {
		if err := r.May(action, with(r.policyARN(p))); err != nil {
			return nil, err
		}
	}
	h, err := r.findHolder(kind, name)
	if err != nil {
		return nil, err
	}
	again := !slices.ContainsFunc(policies, func(p string) bool { return len(h.policiesNamed(p)) == 0 })
	for _, p := range policies {
		if _, err := r.policy(p); err != nil {
			return nil, err
		}
		on := h.policiesNamed(p)
		switch {
		case slices.Contains(changed, p):
			continue
		case verb == "Attach" && len(on) == 0:
			on = []iam.ARN{r.policyARN(p)}
		case verb == "Attach" && !again:
			continue
		}
		before := r.View().Sum()
		for _, arn := range on {
			if err := r.IAM(action, with(arn)); err != nil {
				return nil, err
			}
		}
		if r.View().Sum() == before {
			continue
		}
		if verb == "Attach" { // also the renewal of an expired attachment
			if err := r.checkRedefined(p, h); err != nil {
				return nil, err
			}
		}
		changed = append(changed, p)
	}
	return changed, nil
}

// replacePolicies replaces the policies of a user or group. It detaches first, because the number of attachments is limited.
func replacePolicies(r *Request) (any, error) {
	kind, name := "User", r.Query.Get("userOrGroup")
	if r.Query.Get("isGroup") == "true" {
		kind = "Group"
	}
	wanted := splitNames(r.Query.Get("policyName"))
	if err := r.May("ListAttached"+kind+"Policies", Parameters{kind + "Name": name}); err != nil {
		return nil, err
	}
	h, err := r.findHolder(kind, name)
	if err != nil {
		return nil, err
	}
	attached := r.policyNames(h.attached)
	if _, err := r.applyAttachments("Detach", kind, name, without(attached, wanted)); err != nil {
		return nil, err
	}
	_, err = r.applyAttachments("Attach", kind, name, wanted) // also renews expired attachments, unless a policy is new
	return nil, err
}

func without(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(p string) bool { return slices.Contains(others, p) })
}
