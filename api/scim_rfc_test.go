package api

import (
	"fmt"
	"strings"
	"testing"
)

func (p *pushed) pushGroup(name string, members ...string) string {
	p.t.Helper()
	return p.must("POST", "/Groups", fmt.Sprintf(`{"displayName":%q,"members":[%s]}`, name, listed(members)), 201)["id"].(string)
}

func listed(ids []string) string {
	var all []string
	for _, id := range ids {
		all = append(all, fmt.Sprintf(`{"value":%q}`, id))
	}
	return strings.Join(all, ",")
}

// TestInvalidMemberDoesNotBlockOthers pushes members together with one who is in as many groups as the store allows, and with
// one who is not there.
func TestInvalidMemberDoesNotBlockOthers(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	busy, ann, bob := p.push("busy@example.org", "1"), p.push("ann", "2"), p.push("bob", "3")
	for n := range 10 {
		p.pushGroup(fmt.Sprint("g", n), busy)
	}
	group := p.pushGroup("staff", bob)
	for _, operation := range []string{
		`{"op":"add","path":"members","value":[` + listed([]string{busy, ann, "AIDANOBODY"}) + `]},{"op":"replace","path":"displayName","value":"all staff"}`,
		`{"op":"replace","path":"members","value":[` + listed([]string{busy, ann, "AIDANOBODY"}) + `]}`,
	} {
		refused := p.must("PATCH", "/Groups/"+group, `{"Operations":[`+operation+`]}`, 400)
		if told := refused["detail"].(string); !strings.Contains(told, "busy@example.org is in 10 groups") || !strings.Contains(told, "AIDANOBODY") || refused["scimType"] != "invalidValue" {
			t.Errorf("the answer does not say who cannot join, and why: %v", refused)
		}
		if got := p.members(group); !strings.Contains(got, "ann") || strings.Contains(got, "busy") {
			t.Errorf("after %s the members are %q", operation, got)
		}
	}
	if got := p.must("GET", "/Groups/"+group, "", 200); got["displayName"] != "all staff" || p.members(group) != "ann" {
		t.Errorf("the rest of the changes is missing: %v", got)
	}
	p.must("POST", "/Groups", `{"displayName":"new","members":[`+listed([]string{busy, ann})+`]}`, 400)
	if got := found(p.must("GET", "/Groups?filter=displayName+eq+%22new%22", "", 200)); got != 0 {
		t.Error("a refused group is there")
	}
	p.mustJSON(p.root, "PATCH", "/v1/settings", `{"groups_per_user":11}`)
	p.must("PATCH", "/Groups/"+group, `{"Operations":[{"op":"add","path":"members","value":[`+listed([]string{busy})+`]}]}`, 204)
	if got := p.members(group); got != "ann busy@example.org" {
		t.Errorf("with a higher limit the members are %q", got)
	}
}

// TestActiveIsWhetherTheUserMaySignIn has the provider and an administrator disable somebody, in every way that the provider has to say it.
func TestActiveIsWhetherTheUserMaySignIn(t *testing.T) {
	t.Parallel()
	const core, enterprise = "urn:ietf:params:scim:schemas:core:2.0:User", "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
	p := newPushed(t)
	id := p.push("ann", "1")
	is := func(want bool, when string) {
		t.Helper()
		got := p.must("GET", "/Users/"+id, "", 200)["active"]
		status := map[bool]string{true: "Active", false: "Inactive"}[want]
		if got != want || p.status("ann") != status {
			t.Errorf("%s: shown as active %v, and is %s; want %s", when, got, p.status("ann"), status)
		}
		if n := found(p.must("GET", fmt.Sprintf("/Users?filter=active+eq+%v", want), "", 200)); n != 1 {
			t.Errorf("%s: %d users are found by active eq %v", when, n, want)
		}
	}
	for _, operation := range []string{
		`{"op":"replace","path":"active","value":false}`,
		`{"op":"replace","path":"` + core + `","value":{"active":false}}`,
		`{"op":"Replace","path":"` + strings.ToUpper(core) + `:ACTIVE","value":"False"}`,
		`{"op":"replace","value":{"` + core + `":{"active":false}}}`,
		`{"op":"add","value":{"` + core + `:active":false}}`,
	} {
		p.setActive(id, true)
		p.must("PATCH", "/Users/"+id, `{"Operations":[`+operation+`]}`, 200)
		is(false, operation)
	}
	for _, operation := range []string{
		`{"op":"remove","path":"active"}`, `{"op":"replace","path":"displayName","value":"Ann"}`, `{"op":"replace","path":"active","value":null}`,
		`{"op":"add","path":"` + enterprise + `","value":{"department":"Physics"}}`,
	} {
		p.must("PATCH", "/Users/"+id, `{"Operations":[`+operation+`]}`, 200)
		is(false, "disabled, then "+operation)
	}
	p.must("PUT", "/Users/"+id, `{"userName":"ann"}`, 200)
	is(false, "disabled, then replaced")
	p.must("PUT", "/Users/"+id, `{"`+core+`":{"userName":"ann","active":true}}`, 200)
	is(true, "replaced by an object in an object")
	p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"remove","path":"active"}]}`, 200)
	is(true, "removed")

	// An administrator's decision is shown, and what the provider changes beside it takes no keys away.
	key := p.key("ann")
	p.mustJSON(p.root, "PATCH", "/v1/users/ann", `{"status":"Inactive"}`)
	is(false, "disabled by an administrator")
	p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"replace","path":"displayName","value":"Änn"}]}`, 200)
	p.mustJSON(p.root, "PATCH", "/v1/users/ann", `{"status":"Active"}`)
	is(true, "enabled by an administrator")
	p.want(p.call(key, "GetCallerIdentity"), 200, "")

	p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"replace","path":"`+enterprise+`","value":"x"}]}`, 400)
	p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"remove","path":"`+core+`"}]}`, 400)
}

// TestSearchesOfProviders has what providers ask, and what they must not get: somebody else.
func TestSearchesOfProviders(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	ann, bob := p.push("ann", "AbC"), p.push("bob", "aBc")
	group := p.pushGroup("staff", ann)
	for search, want := range map[string]int{
		`/Users?filter=externalId+eq+"AbC"`:                                                            1,
		`/Users?filter=externalId+eq+"ABC"`:                                                            0,
		`/Users?filter=id+eq+"` + strings.ToLower(ann) + `"`:                                           0,
		`/Users?filter=userName+eq+"ANN"`:                                                              1,
		`/Groups?filter=members+eq+"` + ann + `"`:                                                      1,
		`/Groups?excludedAttributes=members&filter=members+eq+"` + ann + `"`:                           1,
		`/Groups?excludedAttributes=members&filter=id+eq+"` + group + `"+and+members+eq+"` + bob + `"`: 0,
		`/Groups?attributes=id&filter=members.value+eq+"` + ann + `"`:                                  1,
		`/Users?excludedAttributes=userName&filter=userName+eq+"ann"+and+externalId+eq+"AbC"`:          1,
		`//Users?filter=userName+eq+"ann"`:                                                             1,
		`/Users/?filter=userName+eq+"ann"`:                                                             1,
		`//Groups//`:                                                                                   1,
	} {
		got := p.must("GET", strings.ReplaceAll(search, `"`, "%22"), "", 200)
		if found(got) != want {
			t.Errorf("%s finds %d, want %d", search, found(got), want)
			continue
		}
		for _, x := range got["Resources"].([]any) {
			if x := x.(object); x["id"] == nil || strings.Contains(search, "excludedAttributes=members") && x["members"] != nil || strings.Contains(search, "attributes=id") && len(x) != 2 {
				t.Errorf("%s shows %v", search, x)
			}
		}
	}
	if got := p.must("GET", "/Users/"+ann+"?attributes=userName,urn:ietf:params:scim:schemas:core:2.0:User:active", "", 200); len(got) != 4 || got["userName"] != "ann" || got["active"] != true {
		t.Errorf("two attributes are asked for, and %v is told", got)
	}
	if got := p.must("POST", "//Users", `{"userName":"eva"}`, 201); got["userName"] != "eva" {
		t.Errorf("pushed to an address with a slash at its end: %v", got)
	}
}

// TestSchemasOfSCIM asks for each of the lists' entries by its id, and without a token.
func TestSchemasOfSCIM(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	for _, list := range []string{"/Schemas", "/ResourceTypes"} {
		for _, x := range p.must("GET", list, "", 200)["Resources"].([]any) {
			id := x.(object)["id"].(string)
			if got := p.must("GET", list+"/"+id, "", 200); got["id"] != id || got["name"] == "" {
				t.Errorf("%s/%s: %v", list, id, got)
			}
		}
		p.must("GET", list+"/none", "", 404)
	}
	resp, err := p.http.Client().Get(p.http.URL + "/scim/v2/Users")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if got := resp.Header.Get("WWW-Authenticate"); resp.StatusCode != 401 || !strings.HasPrefix(got, "Bearer") {
		t.Errorf("without a token: %d, WWW-Authenticate: %q", resp.StatusCode, got)
	}
}

func TestSCIMDiscoveryDefinesEverythingThatItNames(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	for _, kind := range p.must("GET", "/ResourceTypes", "", 200)["Resources"].([]any) {
		extensions, _ := kind.(object)["schemaExtensions"].([]any)
		for _, named := range append(extensions, kind) {
			schema := p.must("GET", "/Schemas/"+named.(object)["schema"].(string), "", 200)
			for _, attribute := range schema["attributes"].([]any) {
				if a := attribute.(object); a["type"] == "complex" && a["subAttributes"] == nil {
					t.Errorf("%s of %s has no sub-attributes", a["name"], schema["name"])
				}
			}
		}
	}
}
