package api

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

// TestABucketPolicyNamesSomebody: a Deny of a name that nobody has would be saved and forbid nothing.
func TestABucketPolicyNamesSomebody(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	w.want(w.s3(w.root, "PUT", "/photos", ""), 200, "")
	w.user("ann")
	w.must(w.root, "CreateUser", "UserName", "eve", "Path", "/eng/")
	w.roleFor("reports", "000000000000", "")
	id := func(name string) string {
		u, _ := w.store.View().User(iam.FirstAccount, name)
		return string(u.ID)
	}
	const own, other = "arn:aws:iam::000000000000:", "arn:aws:iam::111111111111:"
	w.tenant("bob", allow("s3:*", "*"))
	for _, row := range []struct{ name, principal, wrong string }{
		{"a user", `{"AWS":"` + own + `user/ann"}`, ""},
		{"a user with a path", `{"AWS":"` + own + `user/eng/eve"}`, ""},
		{"a unique id", `{"AWS":"` + id("ann") + `"}`, ""},
		{"the account", `{"AWS":["000000000000","` + own + `root"]}`, ""},
		{"a role and a session of it", `{"AWS":["` + own + `role/reports","arn:aws:sts::000000000000:assumed-role/reports/x"]}`, ""},
		{"Ceph's form", `{"AWS":"arn:aws:iam:::user/ann"}`, "such as arn:aws:iam::111122223333:user/ann"},
		{"other case", `{"AWS":"` + own + `user/Ann"}`, "did you mean " + own + "user/ann?"},
		{"no path", `{"AWS":"` + own + `user/eve"}`, "did you mean " + own + "user/eng/eve?"},
		{"an account of eleven digits", `{"AWS":"arn:aws:iam::00000000000:user/ann"}`, "does not exist"},
		{"an account of eleven digits alone", `{"AWS":"00000000000"}`, "does not exist"},
		{"another partition", `{"AWS":"arn:aws-cn:iam::000000000000:user/ann"}`, "does not exist"},
		{"a user that there is none of", `{"AWS":["` + own + `user/ann","` + own + `user/nobody"]}`, own + "user/nobody at line 1, column"},
		{"a role that there is none of", `{"AWS":"` + own + `role/nobody"}`, "is a role that does not exist"},
		{"a session of a role that there is none of", `{"AWS":"arn:aws:sts::000000000000:assumed-role/Reports/x"}`, "did you mean " + own + "role/reports?"},
		{"a unique id that nobody has", `{"AWS":"AIDANOBODYNOBODYNOBOD"}`, "of a deleted user or role"},
		{"a canonical user id", `{"CanonicalUser":"79a5"}`, "specify the account or the user"},
		{"a user of another account", `{"AWS":"` + other + `user/bob"}`, ""},
		{"a user that another account has not", `{"AWS":"` + other + `user/nobody"}`, ""},
		{"another account's user in other case", `{"AWS":"` + other + `user/Bob"}`, ""},
		{"a user of an account that there is none of", `{"AWS":"arn:aws:iam::222222222222:user/bob"}`, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			document := bucketPolicy("Deny", row.principal, "s3:GetObject")
			a := w.s3(w.root, "PUT", "/photos?policy", document)
			question, _ := json.Marshal(map[string]string{"kind": "bucket", "document": document})
			checked := w.mustJSON(w.root, "POST", "/v1/policies/check", string(question))
			problem, _ := checked["problem"].(string)
			if row.wrong == "" {
				w.want(a, 204, "")
				if problem != "" {
					t.Errorf("the check says %s", problem)
				}
				return
			}
			w.want(a, 400, "MalformedPolicy")
			if message := a.message; !strings.Contains(message, row.wrong) || !strings.Contains(problem, row.wrong) {
				t.Errorf("got %s\ncheck %s\nwant %s", message, problem, row.wrong)
			}
		})
	}
}

// TestAUniqueIDIsWhoHasIt saves policies that name a user by its unique id.
func TestAUniqueIDIsWhoHasIt(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	w.want(w.s3(w.root, "PUT", "/photos", ""), 200, "")
	ann, bob := w.user("ann", allow("*", "*")), w.user("bob", allow("*", "*"))
	u, _ := w.store.View().User(iam.FirstAccount, "ann")
	w.want(w.s3(w.root, "PUT", "/photos?policy", bucketPolicy("Deny", `{"AWS":["`+string(u.ID)+`"]}`, "s3:DeleteBucketPolicy")), 204, "")
	if kept := w.s3(w.root, "GET", "/photos?policy", "").body; !strings.Contains(kept, arnOf+`ann"`) {
		t.Errorf("the bucket has the policy %s", kept)
	}
	w.want(w.s3(ann, "DELETE", "/photos?policy", ""), 403, "AccessDenied")
	w.want(w.s3(bob, "DELETE", "/photos?policy", ""), 204, "")

	trust := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"000000000000"},"Action":"sts:AssumeRole"},
		{"Effect":"Deny","Principal":{"AWS":"` + string(u.ID) + `"},"Action":"sts:AssumeRole"}]}`
	w.must(w.root, "CreateRole", "RoleName", "created", "AssumeRolePolicyDocument", trust)
	w.roleFor("updated", "000000000000", "")
	w.must(w.root, "UpdateAssumeRolePolicy", "RoleName", "updated", "PolicyDocument", trust)
	_, a := w.imported(w.root, false, portable.Document{Format: portable.Format, Roles: []portable.Role{{Name: "imported", Trust: portable.Text(trust)}}})
	w.want(a, 200, "")
	for _, role := range []string{"created", "updated", "imported"} {
		w.want(w.call(ann, "AssumeRole", "RoleArn", home+"role/"+role, "RoleSessionName", "s1"), 403, "AccessDenied")
		w.want(w.call(bob, "AssumeRole", "RoleArn", home+"role/"+role, "RoleSessionName", "s1"), 200, "")
	}
}

// TestAPrincipalIsRememberedByItsID plays what AWS documents of principals that are renamed, deleted and
// made again.
func TestAPrincipalIsRememberedByItsID(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	w.want(w.s3(w.root, "PUT", "/photos", ""), 200, "")
	carl := w.user("carl", allow("sts:AssumeRole s3:DeleteBucketPolicy s3:GetBucketPolicy", "*"))
	reader := w.roleFor("reader", arnOf+"carl", "")
	w.want(w.s3(w.root, "PUT", "/photos?policy", bucketPolicy("Deny", `{"AWS":"`+arnOf+`carl"}`, "s3:DeleteBucketPolicy")), 204, "")
	assume := func(c credentials) answer { return w.call(c, "AssumeRole", "RoleArn", reader, "RoleSessionName", "s1") }
	trust := func() string {
		text, _ := url.QueryUnescape(w.must(w.root, "GetRole", "RoleName", "reader").text("AssumeRolePolicyDocument"))
		return text
	}

	w.must(w.root, "UpdateUser", "UserName", "carl", "NewUserName", "carla")
	next := w.user("carl", allow("sts:AssumeRole s3:DeleteBucketPolicy s3:GetBucketPolicy", "*"))
	w.want(assume(carl), 200, "")
	w.want(assume(next), 403, "AccessDenied")
	w.want(w.s3(carl, "DELETE", "/photos?policy", ""), 403, "AccessDenied")
	if policy := w.s3(w.root, "GET", "/photos?policy", "").body; !strings.Contains(policy, arnOf+`carla"`) || !strings.Contains(trust(), arnOf+`carla"`) {
		t.Errorf("policies name %s and %s", policy, trust())
	}

	v := w.store.View()
	u, _ := v.User(iam.FirstAccount, "carla")
	w.mustJSON(w.root, "DELETE", "/v1/users/carla?cascade=true", "")
	again := w.user("carla", allow("sts:AssumeRole s3:DeleteBucketPolicy", "*"))
	w.want(assume(again), 403, "AccessDenied")
	if !strings.Contains(trust(), `"`+string(u.ID)+`"`) {
		t.Errorf("the trust policy names %s", trust())
	}
	w.want(w.s3(again, "DELETE", "/photos?policy", ""), 204, "")
}

// TestConcurrentlyDeletedUserLeavesNoPrincipal has a user deleted in the moment in which a policy that names the user takes
// effect: the next one of that name would be meant.
func TestConcurrentlyDeletedUserLeavesNoPrincipal(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	w.want(w.s3(w.root, "PUT", "/photos", ""), 200, "")
	w.must(w.root, "CreateRole", "RoleName", "reader", "AssumeRolePolicyDocument", trustRoot)
	for name, change := range map[string]func() answer{
		"a new role": func() answer {
			return w.call(w.root, "CreateRole", "RoleName", "other", "AssumeRolePolicyDocument", trustIn(arnOf+"carl"))
		},
		"a trust policy": func() answer {
			return w.call(w.root, "UpdateAssumeRolePolicy", "RoleName", "reader", "PolicyDocument", trustIn(arnOf+"carl"))
		},
		"a bucket policy": func() answer {
			return w.s3(w.root, "PUT", "/photos?policy", bucketPolicy("Allow", `{"AWS":"`+arnOf+`carl"}`, "s3:GetObject"))
		},
		"an import": func() answer {
			_, a := w.imported(w.root, false, portable.Document{Roles: []portable.Role{{Name: "imported", Trust: portable.Text(trustIn(arnOf + "carl"))}}})
			return a
		},
	} {
		w.must(w.root, "CreateUser", "UserName", "carl")
		w.amid(func() { w.must(w.root, "DeleteUser", "UserName", "carl") })
		if a := change(); a.status != 400 || !strings.Contains(a.message, "a user who does not exist") {
			t.Errorf("%s: got %d %s", name, a.status, a.body)
		}
	}
}

// TestAnImportRemembersUsersThatItMakes: a document has roles before the users whom they trust.
func TestAnImportRemembersUsersThatItMakes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	_, a := w.imported(w.root, false, portable.Document{Format: portable.Format,
		Roles: []portable.Role{{Name: "reader", Trust: `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"` + arnOf + `carl"},"Action":"sts:AssumeRole"}]}`}},
		Users: []portable.User{{Name: "carl"}},
	})
	w.want(a, 200, "")
	w.must(w.root, "UpdateUser", "UserName", "carl", "NewUserName", "carla")
	if r, _ := w.store.View().Role(iam.FirstAccount, "reader"); !strings.Contains(r.Trust, arnOf+"carla") {
		t.Errorf("the role trusts %s", r.Trust)
	}
}

// TestBucketPolicyHidesDeletionOfForeignUser: the policy stays as it was written for the account that has it.
func TestBucketPolicyHidesDeletionOfForeignUser(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	operator := w.root
	made := w.mustJSON(operator, "POST", "/v1/accounts", `{"id":"111111111111","name":"other"}`)
	tenant := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	w.root = tenant
	bob := w.user("bob", allow("sts:*", "*"))
	w.root = operator
	reader := w.roleFor("reader", "arn:aws:iam::111111111111:user/bob", "")
	trust := func() string {
		return w.must(operator, "GetRole", "RoleName", "reader").text("AssumeRolePolicyDocument")
	}
	before := trust()
	w.must(tenant, "UpdateUser", "UserName", "bob", "NewUserName", "rob")
	if after := trust(); after != before {
		t.Errorf("the operator sees %s\nwas %s", after, before)
	}
	w.want(w.call(bob, "AssumeRole", "RoleArn", reader, "RoleSessionName", "s1"), 200, "")
}
