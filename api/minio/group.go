package minio

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/api/migrate"
	"github.com/doorward/doorward/iam"
)

func (r *Request) group(name string) (*iam.Group, error) {
	_, account := r.Caller()
	if g, ok := r.View().Group(account, name); ok {
		return g, nil
	}
	return nil, iam.Errorf(noSuchGroup, "The specified group does not exist: %q.", name)
}

// updateMembers adds users to a group, creating the group if needed, or removes users from it.
// A removal without users deletes the group, which must be empty.
func updateMembers(r *Request) (any, error) {
	var in struct {
		Group   string   `json:"group"`
		Members []string `json:"members"`
		Remove  bool     `json:"isRemove"`
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	of := Parameters{"GroupName": in.Group}
	switch {
	case in.Remove && len(in.Members) == 0:
		return nil, r.removeGroup(in.Group)
	case in.Remove:
		return nil, r.eachMember("RemoveUserFromGroup", in.Group, in.Members)
	}
	for _, name := range in.Members { // first, so that the error does not reveal whether the group exists
		if err := r.May("AddUserToGroup", Parameters{"GroupName": in.Group, "UserName": name}); err != nil {
			return nil, err
		}
	}
	if len(in.Members) == 0 {
		if err := r.May("CreateGroup", of); err != nil {
			return nil, err
		}
	}
	if g, err := r.group(in.Group); err != nil {
		if err := r.IAM("CreateGroup", of); err != nil {
			return nil, err
		}
	} else if g.Name != in.Group {
		return nil, iam.Errorf(iam.EntityAlreadyExists, "The group %s already exists, and group names are case-insensitive in Doorward.", g.Name)
	}
	return nil, r.eachMember("AddUserToGroup", in.Group, in.Members)
}

func (r *Request) eachMember(action, group string, users []string) error {
	for _, name := range users {
		p := Parameters{"GroupName": group, "UserName": name}
		if err := r.May(action, p); err != nil {
			return err
		}
		if _, err := r.group(group); err != nil {
			return err
		}
		if _, err := r.user(name); err != nil {
			return err
		}
		if err := r.IAM(action, p); err != nil {
			return err
		}
	}
	return nil
}

// removeGroup deletes a group with its policies. It fails if the group has members.
func (r *Request) removeGroup(name string) error {
	of := Parameters{"GroupName": name}
	if err := r.May("DeleteGroup", of); err != nil {
		return err
	}
	g, err := r.group(name)
	if err != nil {
		return err
	}
	_, account := r.Caller()
	for range r.View().MembersOf(account, name) {
		return iam.Errorf(groupNotEmpty, "The group %s has members. Remove them first.", name)
	}
	for _, arn := range iam.NamesUntil(g.Attached, g.AttachedUntil) {
		if err := r.IAM("DetachGroupPolicy", Parameters{"GroupName": name, "PolicyArn": string(arn)}); err != nil {
			return err
		}
	}
	for _, p := range g.Inline {
		if err := r.IAM("DeleteGroupPolicy", Parameters{"GroupName": name, "PolicyName": p.Name}); err != nil {
			return err
		}
	}
	return r.IAM("DeleteGroup", of)
}

type groupJSON struct {
	Name     string   `json:"name"`
	Status   string   `json:"status"`
	Members  []string `json:"members"`
	Policies string   `json:"policy"`
	Updated  string   `json:"updatedAt"`
}

func groupInfo(r *Request) (any, error) {
	name := r.Query.Get("group")
	for _, action := range []string{"GetGroup", "ListAttachedGroupPolicies"} {
		if err := r.May(action, Parameters{"GroupName": name}); err != nil {
			return nil, err
		}
	}
	g, err := r.group(name)
	if err != nil {
		return nil, err
	}
	x := groupJSON{g.Name, formatStatus(!r.isDisabled(g)), []string{}, strings.Join(r.policyNames(iam.NamesUntil(g.Attached, g.AttachedUntil)), ","), g.Created.ISO()}
	for u := range r.View().MembersOf(g.Account, g.Name) {
		x.Members = append(x.Members, u.Name)
	}
	return x, nil
}

func listGroups(r *Request) (any, error) {
	if err := r.May("ListGroups", nil); err != nil {
		return nil, err
	}
	names := []string{}
	_, account := r.Caller()
	for g := range r.View().Groups(account, "") {
		names = append(names, g.Name)
	}
	return names, nil
}

func (r *Request) isDisabled(g *iam.Group) bool {
	return slices.ContainsFunc(iam.NamesUntil(g.Attached, g.AttachedUntil), r.isDisablingPolicy) // its Deny applies even after the attachment expires
}

// isDisablingPolicy reports whether a policy marks a disabled group. It compares the document, because another policy can have the name.
func (r *Request) isDisablingPolicy(arn iam.ARN) bool {
	p, ok := r.View().Policy(arn)
	return ok && p.Name == migrate.DisabledGroup.Name && p.DefaultDocument() == string(migrate.DisabledGroup.Document)
}

// setGroupStatus enables or disables a group. Like the import, it disables a group by attaching a
// policy that denies everything.
func setGroupStatus(r *Request) (any, error) {
	name := r.Query.Get("group")
	wanted, err := parseStatus(r.Query.Get("status"))
	if err != nil {
		return nil, err
	}
	action := "DetachGroupPolicy"
	if wanted == iam.Inactive {
		action = "AttachGroupPolicy"
	}
	deny := migrate.DisabledGroup
	p := Parameters{"GroupName": name, "PolicyArn": string(r.policyARN(deny.Name))}
	if err := r.May(action, p); err != nil {
		return nil, err
	}
	g, err := r.group(name)
	if err != nil || r.isDisabled(g) == (wanted == iam.Inactive) {
		return nil, err
	}
	there, err := r.policy(deny.Name)
	switch {
	case err != nil:
		if err := r.IAM("CreatePolicy", Parameters{"PolicyName": deny.Name, "PolicyDocument": string(deny.Document), "Description": deny.Description}); err != nil {
			return nil, err
		}
	case !r.isDisablingPolicy(there.ARN()):
		return nil, iam.Errorf(iam.InvalidInput, "The policy %s, which disables groups, does not have the expected document. Delete the policy and try again; Doorward then recreates it.", deny.Name)
	}
	return nil, r.IAM(action, p)
}
