package api

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

// TestListsAreSearched asks each list for a text that is in the names of one record, also when case differs. Nothing in it is a pattern.
func TestListsAreSearched(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("Anna.Lee", allow("s3:*", "*"))
	w.user("bob")
	w.must(w.root, "CreateAccessKey", "UserName", "bob")
	w.tenant("mia", allow("*", "*"))
	trust := `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"sts:AssumeRole"}}`
	for _, name := range []string{"Anna.Lee", "bob"} {
		w.must(w.root, "CreateGroup", "GroupName", name)
		w.must(w.root, "CreateRole", "RoleName", name, "AssumeRolePolicyDocument", trust)
		w.must(w.root, "CreatePolicy", "PolicyName", name, "PolicyDocument", allow("s3:*", "*"))
		w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: strings.ToLower(name), Account: account}})
	}
	for list, name := range map[string]string{"users": "name", "groups": "name", "roles": "name", "policies": "policy", "buckets": "name", "access-keys": "user"} {
		for text, want := range map[string]int{"NA.l": 1, "a.lee": 1, "anna?lee": 0, "a*": 0, "%": 0, "": 2} {
			found := w.mustJSON(w.root, "GET", "/v1/"+list+"?MaxItems=1000&search="+url.QueryEscape(text), "")[strings.ReplaceAll(list, "-", "_")].([]any)
			if text == "" && len(found) < want || text != "" && len(found) != want {
				t.Errorf("%s with %q: %v", list, text, found)
			}
			if want == 1 && !strings.EqualFold(fmt.Sprint(found[0].(map[string]any)[name]), "anna.lee") {
				t.Errorf("%s with %q: %v", list, text, found)
			}
		}
	}
	if found := w.mustJSON(w.root, "GET", "/v1/accounts?search=OTH", "")["accounts"].([]any); len(found) != 1 {
		t.Errorf("accounts: %v", found)
	}
}

// TestServiceAccountsAndSessionsAreSearched also by their users and roles, where the list is not of one alone. What a
// service account is for finds it only for those who are told.
func TestServiceAccountsAndSessionsAreSearched(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	anna, bob := w.user("Anna.Lee"), w.user("bob-8", allow("sts:AssumeRole", "*"))
	backup := w.mustJSON(anna, "POST", "/v1/service-accounts", `{"name":"site-2","description":"Nightly backup"}`)["access_key_id"].(string)
	made := w.mustJSON(bob, "POST", "/v1/service-accounts", `{}`)
	program := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	role := w.roleFor("deploy", arnOf+"bob-8", "")
	w.must(anna, "AssumeRole", "RoleSessionName", "laptop")
	w.must(bob, "AssumeRole", "RoleSessionName", "desk")
	w.must(bob, "AssumeRole", "RoleSessionName", "Pipeline-7", "RoleArn", role)
	find := func(by credentials, list string, wanted map[string]int) {
		t.Helper()
		path, name, _ := strings.Cut(list, " ")
		for text, want := range wanted {
			if found := w.mustJSON(by, "GET", path+"search="+url.QueryEscape(text), "")[name].([]any); len(found) != want {
				t.Errorf("%s with %q finds %v, want %d", path, text, found, want)
			}
		}
	}
	find(anna, "/v1/service-accounts? service_accounts", map[string]int{"": 1, "NIGHT": 1, "SITE": 1, strings.ToLower(backup): 1, "anna": 0, "n*y": 0})
	find(w.root, "/v1/service-accounts?all=true& service_accounts", map[string]int{"": 2, "anna": 1, backup: 1, "night": 0, "site": 0})
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"manage_service_accounts":true}`)
	find(w.root, "/v1/service-accounts?all=true& service_accounts", map[string]int{"night": 1, "site": 1})
	find(w.root, "/v1/service-accounts?user=anna.lee& service_accounts", map[string]int{"night": 1, ".lee": 0})
	find(w.root, "/v1/sessions? sessions", map[string]int{"": 3, "LAPTOP": 1, "line-7": 1, ".lee": 1, "bob-8": 1, "deploy": 1, "user/": 0, "%": 0})
	find(w.root, "/v1/sessions?role=deploy& sessions", map[string]int{"": 1, "pipe": 1, "deploy": 0, "desk": 0})

	w.must(program, "AssumeRole", "RoleSessionName", "cron")
	find(w.root, "/v1/sessions? sessions", map[string]int{"bob-8": 2})
}

// TestASearchReadsSoManyRecordsAPage looks for the last of many users. Pages that end before have a marker, and the one after
// the last has none.
func TestASearchReadsSoManyRecordsAPage(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.members("staff", 2*mostRead+5)
	found, pages := []string{}, 0
	for marker := ""; pages == 0 || marker != ""; pages++ {
		a := w.listed("/v1/users?search=U9999&")(1000, marker)
		for _, part := range strings.Split(a.body, `"name":"`)[1:] {
			name, _, _ := strings.Cut(part, `"`)
			found = append(found, name)
		}
		marker = markerOf(a)
	}
	if fmt.Sprint(found) != "[u9999]" || pages != 3 {
		t.Errorf("%d pages have %v", pages, found)
	}
}

// TestASearchTellsATenantNothingOfOthers: the marker of a page is the name of a record.
func TestASearchTellsATenantNothingOfOthers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	tenant := w.tenant("mia", allow("*", "*"))
	w.repeat(mostRead+1, func(i int) iam.Command {
		return iam.PutBucket{Bucket: iam.Bucket{Name: fmt.Sprintf("secret-%05d", i), Account: account}}
	})
	a := w.json(tenant, "GET", "/v1/buckets?search=nothing", "")
	if marker, _ := base64.RawURLEncoding.DecodeString(markerOf(a)); a.status != 200 || len(marker) > 0 {
		t.Errorf("the marker is %q: %s", marker, a.body)
	}
}
