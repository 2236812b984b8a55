package revocationtest

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/api/ldap/slapdtest"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/sigv4"
)

// readsIn reports whether the gateway serves an object in a folder of the tenant's bucket.
func (n *tenant) readsIn(by credential, folder string) bool {
	n.catchUp()
	r, w := httptest.NewRequest("GET", "/bucket-"+string(n.id)+"/"+folder+"/object", nil), httptest.NewRecorder()
	n.sign(r, by, sigv4.S3, "")
	n.gateway.ServeHTTP(w, r)
	return w.Body.String() == content
}

func (n *tenant) allowFolder(folder string) string {
	return fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::bucket-%s/%s/*"}}`, n.id, folder)
}

func (d *directory) rename(from, to string) {
	d.site.check(d.ModifyDN(goldap.NewModifyDNRequest(userDN(from), "uid="+to, true, "")))
}

func TestAHomeFolderStaysWithItsUserAndNotWithAName(t *testing.T) {
	s := newSite(t)
	n, d, p := s.newTenant(""), s.startDirectory(), s.startProvider()
	folders, err := policy.NewHomeFolders("bucket-"+string(n.id), "")
	s.check(err)
	d.connect(n, slapdtest.LookupPassword)
	p.register(n, "")
	for _, role := range []string{"staff", "guests", "work"} {
		n.query(n.admin, "PutRolePolicy", "RoleName", role, "PolicyName", "p", "PolicyDocument", folders.Document)
	}
	localName := "ann" + string(n.id)
	local := n.createUser("ann", folders.Document)
	n.query(n.admin, "PutUserPolicy", "UserName", localName, "PolicyName", "assume", "PolicyDocument", allow("", "sts:*"))
	d.addUser("ann")
	d.addUser(localName)
	d.addGroup(n, "homes", folders.Document, "ann", localName, "lee")

	ldapAnn, ssoAnn := n.login("ann"), n.must(p.signIn(n, "staff", `"staff"`)).credential()
	owners := map[string][]credential{
		"local":         {local, n.serviceAccount(local), n.query(local, "GetSessionToken").credential()},
		"LDAP":          {ldapAnn, n.serviceAccount(ldapAnn)},
		"LDAP namesake": {n.login(localName)},
		"SSO":           {ssoAnn, n.serviceAccount(ssoAnn), n.must(p.signIn(n, "guests", `"staff","guests"`)).credential()},
	}
	homes := map[string]string{}
	for owner, all := range owners {
		caller := n.v1(all[0], "GET /v1/caller", "")
		if homes[owner] = caller.text("home_folder"); !strings.Contains(caller.body, "bucket-"+string(n.id)+"/"+homes[owner]+"/") {
			t.Errorf("%s does not learn the path: %s", owner, caller.body)
		}
	}
	check := func() {
		t.Helper()
		for caller, all := range owners {
			for i, c := range all {
				for owner, home := range homes {
					if got := n.readsIn(c, home); got != (caller == owner) {
						t.Errorf("credential %d of %s reads the folder %q of %s: %v", i, caller, home, owner, got)
					}
				}
			}
		}
	}
	owners["role session with the user's name"] = []credential{n.query(local, "AssumeRole", "RoleArn", n.arn("role/work"), "RoleSessionName", homes["local"]).credential()}
	check()

	d.rename("ann", "lee")
	d.addUser("ann")
	owners["LDAP"], owners["LDAP successor"] = []credential{n.login("lee")}, []credential{n.login("ann")}
	n.query(n.admin, "UpdateUser", "UserName", localName, "NewUserName", "renamed")
	owners["local"], owners["local successor"] = owners["local"][1:2], []credential{n.createUser("ann", folders.Document)}
	check()

	other := s.newTenant("")
	d.connect(other, slapdtest.LookupPassword)
	d.addGroup(other, "others", folders.Document, "lee")
	if home := other.v1(other.login("lee"), "GET /v1/caller", "").text("home_folder"); home == homes["LDAP"] {
		t.Errorf("the same UUID in another account has the folder %s too", home)
	}
}

func TestPoliciesCanNameTheSubjectAndTheLDAPUserName(t *testing.T) {
	s := newSite(t)
	n, d, p := s.newTenant(""), s.startDirectory(), s.startProvider()
	d.connect(n, slapdtest.LookupPassword)
	p.register(n, "")
	n.query(n.admin, "PutRolePolicy", "RoleName", "staff", "PolicyName", "p", "PolicyDocument", n.allowFolder("${"+p.host+":sub}"))
	localName := "ann" + string(n.id)
	n.createUser("ann", n.allowFolder("${aws:username}"))
	d.addUser("lee")
	d.addUser(localName)
	d.addGroup(n, "named", n.allowFolder("${aws:username}"), "lee", localName)

	sso, lee := n.must(p.signIn(n, "staff", `"staff"`)).credential(), n.login("lee")
	for own, all := range map[string][]credential{"subject-of-ann": {sso, n.serviceAccount(sso)}, "lee": {lee, n.serviceAccount(lee)}, "none": {n.login(localName)}} {
		for i, c := range all {
			for _, folder := range []string{"subject-of-ann", "lee", "ann", localName} {
				if got := n.readsIn(c, folder); got != (folder == own) {
					t.Errorf("credential %d of %s reads the folder %s: %v", i, own, folder, got)
				}
			}
		}
	}
}

func TestAnLDAPUserHasEveryPolicyOfManyGroups(t *testing.T) {
	s := newSite(t)
	n, d := s.newTenant(""), s.startDirectory()
	d.connect(n, slapdtest.LookupPassword)
	d.addUser("o'brien")
	for i := range 30 {
		d.addGroup(n, fmt.Sprint("group", i), n.allowFolder(fmt.Sprint(i)), "o'brien")
	}
	d.addGroup(n, "last", strings.Replace(n.allowFolder("7"), "Allow", "Deny", 1), "o'brien")
	session := n.login("o'brien")
	all := []credential{session, n.serviceAccount(session)}
	s.check(n.checkDirectory())
	for _, c := range all {
		for i := range 30 {
			if got := n.readsIn(c, fmt.Sprint(i)); got != (i != 7) {
				t.Errorf("%s reads the folder %d: %v", c.id, i, got)
			}
		}
	}
	n.setStatus("o'brien", "Inactive")
	if n.readsIn(all[0], "0") || n.readsIn(all[1], "0") {
		t.Error("a disabled user still reads")
	}
}

func TestEveryLDAPUserWhoHasSignedInIsListedAsAnOwner(t *testing.T) {
	s := newSite(t)
	n, d := s.newTenant(""), s.startDirectory()
	d.connect(n, slapdtest.LookupPassword)
	namesake := "ann" + string(n.id) // of a local user, so that the entry gets no record
	local := n.createUser("ann", allow("", "iam:ListUsers"))
	d.addUser("lee")
	d.addUser(namesake)
	d.addGroup(n, "home-folders@lab", allow("", "s3:GetObject"), "lee", namesake)
	want := map[string]string{}
	for _, name := range []string{"lee", namesake, namesake} {
		want[n.v1(n.login(name), "GET /v1/caller", "").text("home_folder")] = name
	}
	list := func(by credential, query string) map[string]string {
		owners := map[string]string{}
		for marker, isFirst := "", true; isFirst || marker != ""; isFirst = false {
			var page v1.Users
			route := "GET /v1/users?show=home-folders&MaxItems=1" + query
			if !isFirst {
				route += "&Marker=" + url.QueryEscape(marker)
			}
			s.check(json.Unmarshal([]byte(n.must(n.v1(by, route, "")).body), &page))
			for _, u := range page.Users {
				if len(u.HomePolicies) > 0 {
					owners[u.HomeFolder] += u.Name
				}
			}
			marker = page.Marker
		}
		return owners
	}
	if got := list(n.admin, ""); !maps.Equal(got, want) {
		t.Errorf("the owners are %v, want %v", got, want)
	}
	for folder, name := range want {
		if got := list(n.admin, "&home_folders="+folder); len(got) != 1 || got[folder] != name {
			t.Errorf("the owner of %s: %v", folder, got)
		}
	}
	if got := list(local, ""); len(got) > 0 {
		t.Errorf("a caller without iam:GetUser sees %v", got)
	}
}
