package minio

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/doorward/doorward/api/migrate"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// nameOf is the name at the end of a policy's ARN.
func nameOf(arn iam.ARN) string { return string(arn[strings.LastIndexByte(string(arn), '/')+1:]) }

// policyNames are the names of attached policies.
func (r *Request) policyNames(attached []iam.ARN) (names []string) {
	for _, arn := range attached {
		if !r.disables(arn) {
			names = append(names, nameOf(arn))
		}
	}
	return names
}

// policyARN finds a managed policy by its name, whatever its path: one of the account, or else
// one that every store has. A name that there is none of has the ARN that it would get; clients
// tell names apart that differ in case alone.
func (r *Request) policyARN(name string) iam.ARN {
	_, account := r.Caller()
	for _, owner := range r.policyAccounts() {
		if p, ok := r.View().PolicyNamed(owner, name); ok && p.Name == name && (p.Builtin || p.Account == account) {
			return p.ARN()
		}
	}
	return (&iam.Policy{Account: account, Name: name}).ARN()
}

// policyAccounts are those whose policies the caller may attach, its own first: of the others, those
// that are built in.
func (r *Request) policyAccounts() []iam.AccountID {
	_, account := r.Caller()
	all := []iam.AccountID{account, iam.ManagedAccount}
	if first := r.View().Store().Account; first != account {
		all = append(all, first)
	}
	return all
}

func (r *Request) policy(name string) (*iam.Policy, error) {
	if p, ok := r.View().Policy(r.policyARN(name)); ok {
		return p, nil
	}
	if name == "consoleAdmin" || name == "diagnostics" {
		return nil, iam.Errorf(noSuchPolicy, "There is no policy %s. To let a user administer Doorward, attach the policy administrator.", name)
	}
	return nil, iam.Errorf(noSuchPolicy, "There is no policy %q.", name)
}

// addPolicy makes a policy, or gives one that is there the text.
func addPolicy(r *Request) (any, error) {
	name, text := r.Query.Get("name"), migrate.Tidy(string(r.Body))
	if strings.Contains(name, ",") {
		return nil, iam.Errorf(badPolicyName, "The policy name %q has a comma, which separates names in this API.", name)
	}
	if err := cmp.Or(onlyStorage(text), ownWords(text)); err != nil {
		return nil, err
	}
	_, account := r.Caller()
	if old, exists := r.View().PolicyNamed(account, name); exists && old.Name == name {
		return nil, r.newVersion(old, text)
	}
	return nil, r.IAM("CreatePolicy", Parameters{"PolicyName": name, "PolicyDocument": text})
}

// versions is how many a policy may have.
const versions = 5

func (r *Request) newVersion(old *iam.Policy, text string) error {
	of := Parameters{"PolicyArn": string(old.ARN()), "PolicyDocument": text, "SetAsDefault": "true"}
	if err := r.May("CreatePolicyVersion", of); err != nil {
		// Who may do neither is not told by the action whether the policy exists.
		return cmp.Or(r.May("CreatePolicy", Parameters{"PolicyName": old.Name, "PolicyDocument": text}), err)
	}
	if old.DefaultDocument() == text {
		return nil
	}
	if len(old.Versions) >= versions {
		oldest := slices.IndexFunc(old.Versions, func(v iam.PolicyVersion) bool { return v.Number != old.Default })
		if err := r.removeVersion(old, old.Versions[oldest]); err != nil {
			return err
		}
	}
	return r.IAM("CreatePolicyVersion", of)
}

func (r *Request) removeVersion(p *iam.Policy, v iam.PolicyVersion) error {
	return r.IAM("DeletePolicyVersion", Parameters{"PolicyArn": string(p.ARN()), "VersionId": "v" + strconv.FormatUint(uint64(v.Number), 10)})
}

// onlyStorage refuses a policy that allows actions of every service: in MinIO these are
// actions on objects, but here they would administer identities too. Changing the text would
// show Terraform a difference for ever.
func onlyStorage(text string) error {
	d, err := policy.Parse([]byte(text), policy.Identity)
	if err != nil {
		return nil // which the IAM API words
	}
	for i, st := range d.Statements {
		if st.Effect == policy.Allow && (st.Actions.Not || slices.ContainsFunc(st.Actions.List, everyService)) && !objectsOnly(st.Resources) {
			return iam.Errorf(badPolicy, "Statement %d allows actions of every service, which in Doorward includes the administration of identities. "+
				`Write "s3:*" instead of "*", or name the buckets in Resource.`, i+1)
		}
	}
	return nil
}

// ownWords refuses a policy that asks what only MinIO knows, as the import does.
func ownWords(text string) error {
	if err := migrate.OwnWords(text); err != nil {
		return iam.Errorf(badPolicy, "The policy would not work as written in Doorward: %w. Use a supported condition key, such as aws:username or aws:PrincipalTag.", err)
	}
	return nil
}

// everyService reports whether an action is that of all services. Patterns are in names only.
func everyService(action policy.Text) bool { return !strings.Contains(action.Value, ":") }

func objectsOnly(resources policy.Entries) bool {
	return !resources.Not && len(resources.List) > 0 &&
		!slices.ContainsFunc(resources.List, func(t policy.Text) bool { return !strings.HasPrefix(t.Value, "arn:aws:s3:::") })
}

func policyInfo(r *Request) (any, error) {
	name := r.Query.Get("name")
	of := Parameters{"PolicyArn": string(r.policyARN(name))}
	if err := r.May("GetPolicy", of); err != nil {
		return nil, err
	}
	p, err := r.policy(name)
	if err != nil {
		return nil, err
	}
	of["VersionId"] = "v" + strconv.FormatUint(uint64(p.Default), 10)
	if err := r.May("GetPolicyVersion", of); err != nil {
		return nil, err
	}
	if r.Query.Get("v") != "2" {
		return json.RawMessage(p.DefaultDocument()), nil
	}
	return struct {
		Name     string          `json:"PolicyName"`
		Document json.RawMessage `json:"Policy"`
		Created  string          `json:"CreateDate"`
		Updated  string          `json:"UpdateDate"`
	}{p.Name, json.RawMessage(p.DefaultDocument()), p.Created.ISO(), p.Updated.ISO()}, nil
}

// listPolicies tells what policies say about S3: consoles show none at all if one of them has something that MinIO's have not.
func listPolicies(r *Request) (any, error) {
	if err := r.May("GetAccountAuthorizationDetails", nil); err != nil {
		return nil, err
	}
	all := map[string]json.RawMessage{}
	_, account := r.Caller()
	for _, owner := range slices.Backward(r.policyAccounts()) { // one's own count where names are the same
		for p := range r.View().Policies(owner, "") {
			if p.Builtin || p.Account == account {
				all[p.Name] = json.RawMessage(migrate.InS3(p.DefaultDocument()))
			}
		}
	}
	return all, nil
}

// removePolicy removes a policy with its versions; one that is not there is removed already.
func removePolicy(r *Request) (any, error) {
	name := r.Query.Get("name")
	of := Parameters{"PolicyArn": string(r.policyARN(name))}
	if err := r.May("DeletePolicy", of); err != nil {
		return nil, err
	}
	p, err := r.policy(name)
	if err != nil {
		return nil, nil
	}
	for _, v := range p.Versions {
		if v.Number != p.Default {
			if err := r.removeVersion(p, v); err != nil {
				return nil, err
			}
		}
	}
	return nil, r.IAM("DeletePolicy", of)
}

// names splits a list of policies.
func names(list string) []string {
	return strings.FieldsFunc(list, func(c rune) bool { return c == ',' || unicode.IsSpace(c) })
}
