package api

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
)

// partlyCarried are the exported fields that change in an import, because only the default document is carried.
var partlyCarried = []string{"Policy.Versions", "Policy.Default"}

// TestAnExportCarriesEveryField imports what another store exports, and compares the fields that are declared as exported.
func TestAnExportCarriesEveryField(t *testing.T) {
	t.Parallel()
	var (
		tags     = []iam.Tag{{Key: "team", Value: "red"}}
		inline   = []iam.InlinePolicy{{Name: "own", Document: allow("s3:GetObject", "arn:aws:s3:::photos/*")}}
		document = allow("s3:ListBucket", "arn:aws:s3:::photos")
		policy   = iam.Policy{
			Account: account, Name: "reader", Path: "/team/", ID: "ANPAREADER", Description: "reads photos", Tags: tags,
			Versions: []iam.PolicyVersion{{Number: 1, Document: document}}, Default: 1, Next: 2,
		}
		attached = []iam.ARN{policy.ARN()}
		until    = []iam.Until[iam.ARN]{{Name: "arn:aws:iam::aws:policy/self-service", Expires: 1_800_000_000_000}}
		guests   = iam.Group{Account: account, Name: "guests", Path: "/", ID: "AGPAGUESTS"}
		group    = iam.Group{Account: account, Name: "staff", Path: "/team/", ID: "AGPASTAFF", Attached: attached, AttachedUntil: until, Inline: inline}
		role     = iam.Role{
			Account: account, Name: "deploy", Path: "/team/", ID: "AROADEPLOY", Description: "deploys", MaxSession: 7200, MappedOnly: true, Tags: tags,
			Trust: trustIn(arnOf + "team/alice"), Attached: attached, AttachedUntil: until, Inline: inline, Boundary: policy.ARN(),
		}
		user = iam.User{
			Account: account, Name: "alice", Path: "/team/", ID: "AIDAALICE", Status: iam.Inactive, Tags: tags, POSIX: &iam.POSIX{UID: 1000, GID: 100},
			Groups: []string{"staff"}, GroupsUntil: []iam.Until[string]{{Name: "guests", Expires: 1_800_000_000_000}}, Attached: attached, AttachedUntil: until, Inline: inline, Boundary: policy.ARN(),
		}
	)
	from, to := newWorld(t), newWorld(t)
	for _, c := range []iam.Command{iam.CreatePolicy{Policy: policy}, iam.CreateGroup{Group: group}, iam.CreateGroup{Group: guests}, iam.CreateUser{User: user}, iam.CreateRole{Role: role}} {
		from.propose(c)
	}
	for _, w := range []*world{from, to} {
		w.must(w.root, "CreateOpenIDConnectProvider", "Url", "https://idp.example.com", "ClientIDList.member.1", "console", "ThumbprintList.member.1", thumbprint)
		w.propose(iam.UpdateProvider{
			Provider:  iam.Ref{Account: account, Kind: iam.KindProvider, Name: "idp.example.com"},
			SetSignIn: true, SignIn: &iam.SignIn{Name: "Example", Client: "console", Scopes: "openid", Addresses: []string{redirect}},
		})
	}
	from.mustJSON(from.root, "POST", "/v1/groups/staff/map", `{"provider":"idp.example.com","value":"/staff"}`)
	exported := from.mustJSON(from.root, "GET", "/v1/export", "")
	delete(exported, "index")
	text, err := json.Marshal(exported)
	if err != nil {
		t.Fatal(err)
	}
	to.mustJSON(to.root, "POST", "/v1/import", string(text))
	was, is := from.store.View(), to.store.View()
	oldPolicy, _ := was.PolicyNamed(account, "reader")
	newPolicy, ok := is.PolicyNamed(account, "reader")
	if !ok || newPolicy.DefaultDocument() != document {
		t.Fatalf("the policy became %+v", newPolicy)
	}
	sameFields(t, oldPolicy, newPolicy)
	oldGroup, _ := was.Group(account, "staff")
	newGroup, _ := is.Group(account, "staff")
	sameFields(t, oldGroup, newGroup)
	oldRole, _ := was.Role(account, "deploy")
	newRole, _ := is.Role(account, "deploy")
	sameFields(t, oldRole, newRole)
	oldUser, _ := was.User(account, "alice")
	newUser, _ := is.User(account, "alice")
	sameFields(t, oldUser, newUser)
}

// sameFields compares the fields of two records that are carried. The test has to give each a value.
func sameFields[R any](t *testing.T, was, is *R) {
	t.Helper()
	if is == nil {
		t.Fatalf("%+v was not imported", was)
	}
	before, after := reflect.ValueOf(was).Elem(), reflect.ValueOf(is).Elem()
	for i := range before.NumField() {
		name := before.Type().Name() + "." + before.Type().Field(i).Name
		declared, _ := record.DeclarationOf(before.Type(), before.Type().Field(i).Name)
		switch field := before.Field(i); {
		case declared.Copied&record.Exported == 0, slices.Contains(partlyCarried, name):
		case field.IsZero():
			t.Errorf("%s: this test gives it no value, so it is not known whether documents carry it", name)
		case !reflect.DeepEqual(field.Interface(), after.Field(i).Interface()):
			t.Errorf("%s: %v became %v: packages portable and plan have to know the field", name, field, after.Field(i))
		}
	}
}

// TestAChangeOfOneSettingKeepsTheOthers: the answer shows all settings, and a change is made of what it shows.
func TestAChangeOfOneSettingKeepsTheOthers(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	was := iam.Settings{
		PolicySize: 3000, KeysPerUser: 3, ServiceAccounts: 4, AttachedPolicies: 5, GroupsPerUser: 6, MaxStaleness: 700, NoSelfAssume: true, KeyMaxAge: 800,
		MinSession: 900, MaxSession: 1000, GuardRails: [][]string{{allow("*", "*")}}, UnknownRoleDenied: true, ManageServiceAccounts: true, MaxSignInAge: 7200,
		NoPublicAccess: []string{string(account)},
	}
	w.propose(iam.PutSettings{Settings: was})
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"policy_size":2000}`)
	was.PolicySize = 2000
	is := w.store.View().Settings()
	before, after := reflect.ValueOf(was), reflect.ValueOf(is)
	for i := range before.NumField() {
		name := before.Type().Field(i).Name
		if before.Field(i).IsZero() {
			t.Errorf("%s: this test gives it no value", name)
		} else if !reflect.DeepEqual(before.Field(i).Interface(), after.Field(i).Interface()) {
			t.Errorf("%s: %v became %v: api/settings/settings.go has to know the setting", name, before.Field(i), after.Field(i))
		}
	}
}
