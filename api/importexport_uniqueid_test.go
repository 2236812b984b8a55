package api

import (
	"fmt"
	"strings"
	"testing"
)

func TestAnExportCannotBringARestrictionOnAFormerID(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("ann")
	w.must(w.root, "CreateRole", "RoleName", "job", "AssumeRolePolicyDocument", trustAccount(account))
	ann, _ := w.store.View().User(account, "ann")
	job, _ := w.store.View().Role(account, "job")
	const export, former = "doorward:elsewhere", "AIDAFORMER1234567890X"
	statement := func(effect, operator string, id any) string {
		return fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":%q,"Action":"sts:*","Resource":"*","Condition":{%q:{"aws:userid":%q}}}]}`, effect, operator, id)
	}
	const inPolicy, inUser = `"policies":[{"name":"p%d","document":%s}]`, `"users":[{"name":"u%d","inline_policies":[{"name":"p","document":%s}]}]`
	const inTrust = `"roles":[{"name":"r%d","trust_policy":%s}]`
	denial := statement("Deny", "StringEquals", former)
	for n, row := range []struct {
		name, source, place, document string
		isRejected                    bool
	}{
		{"a Deny in a managed policy", export, inPolicy, denial, true},
		{"an inline policy", export, inUser, denial, true},
		{"a trust policy", export, inTrust, strings.Replace(denial, `"Resource":"*"`, `"Principal":{"AWS":"*"}`, 1), true},
		{"an export without a source", "", inPolicy, denial, true},
		{"an Allow for all others", export, inPolicy, statement("Allow", "StringNotLike", "AROAFORMER1234567890X:*"), true},
		{"an Allow for that ID", export, inPolicy, statement("Allow", "StringEquals", former), false},
		{"a user of this account", export, inPolicy, statement("Deny", "StringEquals", ann.ID), false},
		{"a role of this account", export, inPolicy, statement("Deny", "StringLike", job.ID+":*"), false},
		{"all roles", export, inPolicy, statement("Deny", "StringLike", "AROA*"), false},
		{"applied files", "apply:", inPolicy, denial, false},
	} {
		got := w.json(w.root, "POST", "/v1/import", fmt.Sprintf(`{"format":"doorward/1","source":%q,`+row.place+`}`, row.source, n, row.document))
		if row.isRejected && !strings.Contains(got.message, "issues new IDs") || (got.status != 200) != row.isRejected {
			t.Errorf("%s: %d %s", row.name, got.status, got.body)
		}
	}

	w.must(w.root, "CreatePolicy", "PolicyName", "p99", "PolicyDocument", denial)
	w.mustJSON(w.root, "POST", "/v1/import", fmt.Sprintf(`{"format":"doorward/1",`+inPolicy+`}`, 99, strings.Replace(denial, "sts:*", "s3:*", 1)))
}
