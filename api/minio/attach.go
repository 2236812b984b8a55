package minio

import (
	"slices"

	"github.com/doorward/doorward/iam"
)

// holder is a user or group and what is attached to it.
type holder struct {
	kind     string // as in the names of actions
	name     string
	attached []iam.ARN // also what has ended
}

// holder finds one; permission to change it was asked before.
func (r *Request) holder(kind, name string) (holder, error) {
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

// named are the attached policies of a name: those of the account and of the store may share one.
func (h *holder) named(name string) (all []iam.ARN) {
	for _, arn := range h.attached {
		if nameOf(arn) == name {
			all = append(all, arn)
		}
	}
	return all
}

func attach(r *Request) (any, error) {
	changed, err := r.change("Attach")
	return struct {
		Attached []string `json:"policiesAttached"`
		Updated  string   `json:"updatedAt"`
	}{changed, now()}, err
}

func detach(r *Request) (any, error) {
	changed, err := r.change("Detach")
	return struct {
		Detached []string `json:"policiesDetached"`
		Updated  string   `json:"updatedAt"`
	}{changed, now()}, err
}

// change attaches or detaches the policies of a request for which that makes a difference,
// and refuses a request for which it makes none at all.
func (r *Request) change(verb string) (changed []string, err error) {
	var in struct {
		Policies []string `json:"policies"`
		User     string   `json:"user"`
		Group    string   `json:"group"`
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	kind, name := "User", in.User
	if in.Group != "" {
		kind, name = "Group", in.Group
	}
	if in.User != "" && in.Group != "" || name == "" || len(in.Policies) == 0 {
		return nil, iam.Errorf(iam.InvalidInput, "Specify at least one policy, and either a user or a group.")
	}
	if changed, err = r.apply(verb, kind, name, in.Policies); err == nil && len(changed) == 0 {
		err = iam.Errorf(alreadyApplied, "The policies are already attached or detached.")
	}
	return changed, err
}

// apply attaches or detaches policies by their names and returns those that were not so. Clients name what is attached
// together with what is new: so a policy that has ended is given anew only if
// the request is about nothing else.
func (r *Request) apply(verb, kind, name string, policies []string) (changed []string, err error) {
	action := verb + kind + "Policy"
	with := func(arn iam.ARN) Parameters { return Parameters{kind + "Name": name, "PolicyArn": string(arn)} }
	for _, p := range policies {
		if err := r.May(action, with(r.policyARN(p))); err != nil {
			return nil, err
		}
	}
	h, err := r.holder(kind, name)
	if err != nil {
		return nil, err
	}
	again := !slices.ContainsFunc(policies, func(p string) bool { return len(h.named(p)) == 0 })
	for _, p := range policies {
		if _, err := r.policy(p); err != nil {
			return nil, err
		}
		on := h.named(p)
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
		if r.View().Sum() != before {
			changed = append(changed, p)
		}
	}
	return changed, nil
}

// replacePolicies gives a user or group the named policies and no others. The others go first, since there is a limit.
func replacePolicies(r *Request) (any, error) {
	kind, name := "User", r.Query.Get("userOrGroup")
	if r.Query.Get("isGroup") == "true" {
		kind = "Group"
	}
	wanted := names(r.Query.Get("policyName"))
	if err := r.May("ListAttached"+kind+"Policies", Parameters{kind + "Name": name}); err != nil {
		return nil, err
	}
	h, err := r.holder(kind, name)
	if err != nil {
		return nil, err
	}
	attached := r.policyNames(h.attached)
	if _, err := r.apply("Detach", kind, name, without(attached, wanted)); err != nil {
		return nil, err
	}
	_, err = r.apply("Attach", kind, name, wanted) // also those that have ended, unless others are new
	return nil, err
}

func without(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(p string) bool { return slices.Contains(others, p) })
}
