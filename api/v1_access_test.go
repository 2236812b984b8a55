package api

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

// accessTo returns who can access a resource, by kind and name: the reach of each way in that anything gives.
func (w *world) accessTo(resource string, items int) (all map[string]string, pages int) {
	w.t.Helper()
	all = map[string]string{}
	for marker := "first"; marker != ""; pages++ {
		path := fmt.Sprintf("/v1/access?MaxItems=%d&resource=%s", items, url.QueryEscape(resource))
		if marker != "first" {
			path += "&Marker=" + marker
		}
		got := w.mustJSON(w.root, "GET", path, "")
		marker, _ = got["marker"].(string)
		for _, p := range got["principals"].([]any) {
			p := p.(map[string]any)
			name := p["kind"].(string)
			if p["name"] != nil {
				name += " " + p["name"].(string)
			}
			if _, again := all[name]; again {
				w.t.Errorf("%s is listed twice", name)
			}
			all[name] = ways(p["access"])
		}
	}
	return all, pages
}

// ways are the reaches of an answer, as one text.
func ways(access any) string {
	var found []string
	for _, way := range []string{"read", "write", "delete", "list", "administer"} {
		if x, ok := access.(map[string]any)[way].(map[string]any); ok {
			found = append(found, way+" "+x["reach"].(string))
		}
	}
	return strings.Join(found, ", ")
}

func TestBucketAccessListsPrincipals(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("alice", allow("s3:GetObject", "arn:aws:s3:::photos/2026/*"))
	w.user("bob")
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.must(w.root, "PutGroupPolicy", "GroupName", "staff", "PolicyName", "p", "PolicyDocument", allow("s3:ListBucket", "*"))
	w.must(w.root, "AddUserToGroup", "GroupName", "staff", "UserName", "bob")
	w.must(w.root, "CreateRole", "RoleName", "backup", "AssumeRolePolicyDocument", trustRoot)
	w.must(w.root, "PutRolePolicy", "RoleName", "backup", "PolicyName", "p", "PolicyDocument", allow("s3:*", "arn:aws:s3:::other"))
	w.user("carol", allow("s3:*", "*"), deny("s3:DeleteObject s3:DeleteObjectVersion", "*"))
	w.mustJSON(w.user("dan", allow("s3:PutObject", "*")), "POST", "/v1/service-accounts", `{"access_key_id":"nightly","secret_access_key":"Battery-Staple","policy":`+quote(allow("s3:GetObject", "*"))+`}`)
	w.user("eve", allow("s3:*", "*"))
	w.mustJSON(w.root, "PATCH", "/v1/users/eve", `{"status":"Inactive"}`)
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: account, Policy: `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/public/*"}]}`}})
	want := map[string]string{
		"everyone":                "read part",
		"root":                    "read all, write all, delete all, list all, administer all",
		"user alice":              "read part",
		"user bob":                "read part, list all",
		"user carol":              "read all, write all, delete no, list all, administer all",
		"user dan":                "read part, write all",
		"group staff":             "read part, list all",
		"role backup":             "read part",
		"service account nightly": "read part",
	}
	for _, items := range []int{1, 4, 1000} {
		got, pages := w.accessTo("s3://photos", items)
		if fmt.Sprint(got) != fmt.Sprint(want) || pages != (len(want)+items-1)/items {
			t.Errorf("%d a page, %d pages:\n%v\nwant\n%v", items, pages, got, want)
		}
	}
	if found := w.mustJSON(w.root, "GET", "/v1/access?resource=photos&search=DAN", "")["principals"].([]any); len(found) != 2 {
		t.Errorf("dan and his service account: %v", found)
	}
	if found := w.mustJSON(w.root, "GET", "/v1/access?resource=photos&kind=group", "")["principals"].([]any); len(found) != 1 || found[0].(map[string]any)["name"] != "staff" {
		t.Errorf("groups alone: %v", found)
	}
	if groups := w.mustJSON(w.root, "GET", "/v1/groups", "")["groups"].([]any); fmt.Sprint(groups[0].(map[string]any)["members"]) != "[bob]" {
		t.Errorf("the members of staff: %v", groups)
	}
	if got, _ := w.accessTo("photos/2026/", 100); got["user alice"] != "read all" || got["everyone"] != "" || got["user bob"] != "list all" {
		t.Errorf("under a prefix: %v", got)
	}
	for _, resource := range []string{"", "*", "my photos", "arn:aws:iam::000000000000:user/alice"} {
		if a := w.json(w.root, "GET", "/v1/access?resource="+url.QueryEscape(resource), ""); a.status != 400 {
			t.Errorf("%q: %d %s", resource, a.status, a.body)
		}
	}
}

// TestBucketAccessListsOtherAccounts: a policy that shares a bucket says with whom, and what is hidden is called so.
func TestBucketAccessListsOtherAccounts(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	w.want(w.s3(w.root, "PUT", "/photos", ""), 200, "")
	tenant := w.tenant("bob", allow("doorward:* iam:*", "*"))
	const theirs = "arn:aws:iam::111111111111:user/"
	w.want(w.s3(w.root, "PUT", "/photos?policy", bucketPolicy("Allow", `{"AWS":["`+theirs+`bob","222222222222","000000000000"]}`, "s3:GetObject")), 204, "")
	all, _ := w.accessTo("s3://photos", 100)
	if all["other account "+theirs+"bob"] != "read all" || all["other account 222222222222"] != "read all" || all["other account 000000000000"] != "" {
		t.Errorf("the bucket is shared with %v", all)
	}
	for _, bucket := range []string{"photos", "nothing"} {
		a := w.json(tenant, "GET", "/v1/access?resource=s3://"+bucket, "")
		w.want(a, 200, "")
		if !strings.Contains(a.header.Get("X-Doorward-Warnings"), "bucket "+bucket+" is not in account 111111111111, so you cannot see which principals of other accounts can access it") || strings.Contains(a.body, "other account") {
			t.Errorf("the tenant is told %s %s", a.header, a.body)
		}
	}
}

// TestExplainingAHiddenBucket: whether the policy of another account's bucket lets somebody in is not to be called a no.
func TestExplainingAHiddenBucket(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	w.want(w.s3(w.root, "PUT", "/photos", ""), 200, "")
	tenant := w.tenant("bob", allow("s3:GetObject iam:*", "*"))
	w.want(w.s3(w.root, "PUT", "/photos?policy", bucketPolicy("Allow", `{"AWS":"111111111111"}`, "s3:GetObject")), 204, "")
	for action, want := range map[string]string{"s3:GetObject": "NEED", "s3:PutObject": "DENY"} {
		for _, bucket := range []string{"photos", "nothing"} {
			x := w.mustJSON(tenant, "POST", "/v1/explain", `{"user":"bob","action":"`+action+`","resource":"s3://`+bucket+`/x"}`)
			if x["effect"] != want || want == "NEED" && !strings.Contains(fmt.Sprint(x["missing"]), "not visible to you") {
				t.Errorf("%s in %s: %v", action, bucket, x)
			}
		}
	}
}

// TestAnExplicitDenyHidesWhoCanAccess: of a user, and of the user's service accounts.
func TestAnExplicitDenyHidesWhoCanAccess(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.user("ceo", allow("s3:*", "*")), "POST", "/v1/service-accounts", `{"access_key_id":"CEOSOWN","secret_access_key":"Battery-Staple"}`)
	w.user("dan", allow("s3:*", "*"))
	asks := w.user("asks", allow("iam:*", "*"), deny("iam:*", "arn:aws:iam::*:user/ceo"))
	if told := w.json(asks, "GET", "/v1/access?resource=photos", ""); told.status != 200 || strings.Contains(strings.ToLower(told.body), "ceo") || !strings.Contains(told.body, `"dan"`) {
		t.Errorf("%d %s", told.status, told.body)
	}
}
