package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/ldap/slapdtest"
)

// TestPoliciesOfTheDirectorysGroups: what is attached here adds to the nodes' file.
func TestPoliciesOfTheDirectorysGroups(t *testing.T) {
	t.Parallel()
	directory, err := ldap.New(ldap.Config{
		URL: slapdtest.Start(t), LookupDN: slapdtest.LookupDN, LookupPassword: slapdtest.LookupPassword,
		UserBase: "ou=people," + slapdtest.Base, GroupBase: "ou=groups," + slapdtest.Base,
		Policies: map[string][]string{slapdtest.StaffDN: {"readonly"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	w := newWorldAs(t, call.Config{Directories: inFirst(directory)})
	const own = "arn:aws:iam::000000000000:policy/reports"
	w.must(w.root, "CreatePolicy", "PolicyName", "reports", "PolicyDocument", allow("iam:ListUsers", "*"))
	change := func(verb, dn, policy string) answer {
		return w.json(w.root, "POST", "/v1/identity-providers/ldap/"+verb, fmt.Sprintf(`{"dn":%q,"policy":%q}`, dn, policy))
	}
	login := func(name string) answer {
		return w.call(credentials{}, "AssumeRoleWithLDAPIdentity", "LDAPUsername", name, "LDAPPassword", name+"-secret")
	}
	mapping := func() (rows []string) {
		for _, row := range w.mustJSON(w.root, "GET", "/v1/identity-providers", "")["directory"].(map[string]any)["mapping"].([]any) {
			m := row.(map[string]any)
			rows = append(rows, fmt.Sprint(m["dn"], " ", m["policy"], " ", m["file"] == true))
		}
		return rows
	}

	w.want(w.call(sessionOf(login("alice")), "ListUsers"), 403, "AccessDenied")
	w.want(change("attach", strings.ToUpper(slapdtest.StaffDN), own), 200, "") // as somebody may type it
	w.want(change("attach", slapdtest.StaffDN, own), 200, "")
	w.want(change("attach", "commonName=staff , ou=groups,"+slapdtest.Base, "arn:aws:iam::aws:policy/auditor"), 200, "")
	w.must(sessionOf(login("alice")), "ListUsers")
	if got, want := mapping(), []string{slapdtest.StaffDN + " auditor false", slapdtest.StaffDN + " readonly true", slapdtest.StaffDN + " reports false"}; !slices.Equal(got, want) {
		t.Errorf("the mapping is %q, want %q", got, want)
	}

	// A person can have policies too, and so gets in.
	w.want(login("bob"), 403, "AccessDenied")
	w.want(change("attach", slapdtest.BobDN, own), 200, "")
	w.must(sessionOf(login("bob")), "ListUsers")

	w.want(w.call(w.root, "DeletePolicy", "PolicyArn", own), 409, "DeleteConflict")
	w.want(change("attach", slapdtest.StaffDN, own+"x"), 404, "NoSuchEntity")
	w.want(change("attach", "cn=nobody,"+slapdtest.Base, own), 404, "NoSuchEntity")
	w.want(change("attach", "staff", own), 404, "NoSuchEntity")
	w.want(change("attach", "", own), 400, "InvalidInput")
	if a := change("detach", slapdtest.StaffDN, "arn:aws:iam::aws:policy/readonly"); a.status != 404 || !strings.Contains(a.message, "ldap.policies") {
		t.Errorf("a policy of the file: %d %s", a.status, a.body)
	}

	for _, dn := range []string{slapdtest.BobDN, slapdtest.StaffDN} {
		w.want(change("detach", dn, own), 200, "")
	}
	w.want(change("detach", slapdtest.StaffDN, "arn:aws:iam::aws:policy/auditor"), 200, "")
	w.want(login("bob"), 403, "AccessDenied")
	w.want(w.call(sessionOf(login("alice")), "ListUsers"), 403, "AccessDenied")
	w.must(w.root, "DeletePolicy", "PolicyArn", own)
	if groups := w.must(w.root, "ListGroups"); strings.Contains(string(groups.body), "Staff") {
		t.Errorf("the entry has no policies, and its group stays: %s", groups.body)
	}
}
