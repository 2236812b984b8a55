package api

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/minio"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// The two keys have the same length, so that one can replace the other in a stored record.
const (
	liveKey = "aws:SecureTransport"
	deadKey = "aws:SecureTransprot"
)

// savingSite has something of each kind that can hold a policy.
type savingSite struct {
	*world
	idp          *identityProvider
	ann, service credentials
	tenant       string
}

func newSavingSite(t *testing.T) *savingSite {
	s := &savingSite{idp: newIdentityProvider(t)}
	s.world = newWorldAs(t, call.Config{Identity: s.idp.verifier()})
	s.ann = s.user("ann", allow("sts:*", "*"))
	s.service = s.newServiceAccount(s.ann)
	s.must(s.root, "CreateGroup", "GroupName", "staff")
	s.must(s.root, "CreatePolicy", "PolicyName", "old", "PolicyDocument", allow("s3:GetObject", "*"))
	provider := s.must(s.root, "CreateOpenIDConnectProvider", "Url", "https://idp.example.com", "ClientIDList.member.1", "app").text("OpenIDConnectProviderArn")
	s.must(s.root, "CreateRole", "RoleName", "old", "AssumeRolePolicyDocument",
		`{"Statement":{"Effect":"Allow","Principal":{"Federated":"`+provider+`"},"Action":"sts:AssumeRoleWithWebIdentity"}}`)
	s.s3(s.root, "PUT", "/photos", "")
	s.tenant = string(s.accountOf(s.withAccount("physics")))
	return s
}

// guardedDocument returns a policy with a Deny that depends on a condition key, and with an Allow for each Sid.
func guardedDocument(kind policy.Kind, key string, sids ...string) string {
	elements := map[policy.Kind]string{
		policy.Identity: `"Action":"s3:PutObject","Resource":"*"`,
		policy.Resource: `"Principal":{"AWS":"000000000000"},"Action":"s3:PutObject","Resource":"arn:aws:s3:::photos/*"`,
		policy.Trust:    `"Principal":{"AWS":"000000000000"},"Action":"sts:AssumeRole"`,
	}[kind]
	statements := []string{fmt.Sprintf(`{"Effect":"Deny",%s,"Condition":{"Bool":{%q:"false"}}}`, elements, key)}
	for _, sid := range sids {
		statements = append(statements, fmt.Sprintf(`{"Sid":%q,"Effect":"Allow",%s}`, sid, elements))
	}
	return minioDocument(statements...)
}

// saver stores a policy through one call. Its name begins with that of the call.
type saver struct {
	name     string
	kind     policy.Kind
	replaces bool // a second call replaces the document of the first
	save     func(s *savingSite, document string) answer
}

func querySaver(action string, kind policy.Kind, replaces bool, parameter string, pairs ...string) saver {
	return saver{action, kind, replaces, func(s *savingSite, d string) answer {
		by := s.root
		if actions[action].service == "sts" {
			by = s.ann
		}
		return s.call(by, action, append([]string{parameter, d}, pairs...)...)
	}}
}

func importSaver(name string, kind policy.Kind, replaces bool, build func(portable.Text) portable.Document) saver {
	return saver{"POST /v1/import, " + name, kind, replaces, func(s *savingSite, d string) answer {
		_, a := s.imports(from("apply:site", build(portable.Text(d))))
		return a
	}}
}

func inlineOnly(d portable.Text) []portable.Inline {
	return []portable.Inline{{Name: "p", Document: d}}
}

var savers = []saver{
	querySaver("CreatePolicy", policy.Identity, false, "PolicyDocument", "PolicyName", "new"),
	querySaver("CreatePolicyVersion", policy.Identity, true, "PolicyDocument", "PolicyArn", home+"policy/old", "SetAsDefault", "true"),
	querySaver("PutUserPolicy", policy.Identity, true, "PolicyDocument", "UserName", "ann", "PolicyName", "p"),
	querySaver("PutGroupPolicy", policy.Identity, true, "PolicyDocument", "GroupName", "staff", "PolicyName", "p"),
	querySaver("PutRolePolicy", policy.Identity, true, "PolicyDocument", "RoleName", "old", "PolicyName", "p"),
	querySaver("CreateRole", policy.Trust, false, "AssumeRolePolicyDocument", "RoleName", "new"),
	querySaver("UpdateAssumeRolePolicy", policy.Trust, true, "PolicyDocument", "RoleName", "old"),
	querySaver("AssumeRole", policy.Identity, false, "Policy"),
	querySaver("GetFederationToken", policy.Identity, false, "Policy", "Name", "guest"),
	{"AssumeRoleWithWebIdentity", policy.Identity, false, func(s *savingSite, d string) answer {
		token := s.idp.token(fmt.Sprintf(`{"iss":"https://idp.example.com","sub":"job","aud":"app","iat":%d,"exp":%d}`, s.now().Unix(), s.now().Add(time.Hour).Unix()))
		return s.call(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", home+"role/old", "RoleSessionName", "job", "WebIdentityToken", token, "Policy", d)
	}},
	{"PutBucketPolicy", policy.Resource, true, func(s *savingSite, d string) answer { return s.s3(s.root, "PUT", "/photos?policy", d) }},
	{"POST /v1/service-accounts", policy.Identity, false, func(s *savingSite, d string) answer {
		return s.json(s.ann, "POST", "/v1/service-accounts", `{"policy":`+quote(d)+`}`)
	}},
	{"PATCH /v1/service-accounts/{key}", policy.Identity, true, func(s *savingSite, d string) answer {
		return s.json(s.ann, "PATCH", "/v1/service-accounts/"+s.service.id, `{"policy":`+quote(d)+`}`)
	}},
	{"PATCH /v1/settings", policy.Identity, true, func(s *savingSite, d string) answer {
		return s.json(s.root, "PATCH", "/v1/settings", `{"guard_rails":[[`+quote(allow("*", "*"))+`,`+quote(d)+`]]}`)
	}},
	{"POST /v1/accounts", policy.Identity, false, func(s *savingSite, d string) answer {
		return s.json(s.root, "POST", "/v1/accounts", `{"name":"new","service_control_policies":[`+quote(allow("*", "*"))+`,`+quote(d)+`]}`)
	}},
	{"PATCH /v1/accounts/{account}", policy.Identity, true, func(s *savingSite, d string) answer {
		return s.json(s.root, "PATCH", "/v1/accounts/"+s.tenant, `{"service_control_policies":[`+quote(allow("*", "*"))+`,`+quote(d)+`]}`)
	}},
	{"PUT add-canned-policy", policy.Identity, true, func(s *savingSite, d string) answer {
		return s.admin(s.root, "PUT", "add-canned-policy?name=new", d)
	}},
	{"PUT add-service-account", policy.Identity, false, func(s *savingSite, d string) answer {
		return s.admin(s.ann, "PUT", "add-service-account", `{"policy":`+d+`}`)
	}},
	{"POST update-service-account", policy.Identity, true, func(s *savingSite, d string) answer {
		return s.admin(s.ann, "POST", "update-service-account?accessKey="+s.service.id, `{"newPolicy":`+d+`}`)
	}},
	importSaver("policy", policy.Identity, true, func(d portable.Text) portable.Document {
		return portable.Document{Policies: []portable.Policy{{Name: "new", Document: d}}}
	}),
	importSaver("user", policy.Identity, true, func(d portable.Text) portable.Document {
		return portable.Document{Users: []portable.User{{Name: "new", Inline: inlineOnly(d)}}}
	}),
	importSaver("group", policy.Identity, true, func(d portable.Text) portable.Document {
		return portable.Document{Groups: []portable.Group{{Name: "new", Inline: inlineOnly(d)}}}
	}),
	importSaver("role", policy.Identity, true, func(d portable.Text) portable.Document {
		return portable.Document{Roles: []portable.Role{{Name: "new", Trust: portable.Text(trustIn(home + "root")), Inline: inlineOnly(d)}}}
	}),
	importSaver("trust", policy.Trust, true, func(d portable.Text) portable.Document {
		return portable.Document{Roles: []portable.Role{{Name: "new", Trust: d}}}
	}),
	importSaver("service account", policy.Identity, false, func(d portable.Text) portable.Document {
		return portable.Document{ServiceAccounts: []portable.ServiceAccount{{ID: "APPKEY", Secret: "App-secret-1", Parent: "ann", Policy: d}}}
	}),
}

// storesNoNewDocument are the other calls that have a policy in a parameter or in their name.
var storesNoNewDocument = []string{
	"AssumeRoleWithSAML", // is not supported

	"GetContextKeysForCustomPolicy", "GetContextKeysForPrincipalPolicy", "SimulateCustomPolicy", "SimulatePrincipalPolicy",
	"POST /v1/explain", "POST /v1/policies/check",

	// These name a stored policy.
	"POST /v1/users", "POST /v1/policies/detach", "POST /v1/identity-providers/ldap/attach", "POST /v1/identity-providers/ldap/detach",
	"POST idp/builtin/policy/attach", "POST idp/builtin/policy/detach", "PUT set-user-or-group-policy",
}

var policyWords = regexp.MustCompile(`(?i)policy$|policies$|document$|PolicyInputList|guard_rails`)

func hasPolicyField(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return false
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		return hasPolicyField(t.Elem(), seen)
	case reflect.Struct:
		for f := range t.Fields() {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			if policyWords.MatchString(name) || hasPolicyField(f.Type, seen) {
				return true
			}
		}
	}
	return false
}

func TestEveryCallWithAPolicyIsListed(t *testing.T) {
	var calls []string
	for _, a := range actions {
		for _, p := range a.params {
			if policyWords.MatchString(p.Name) {
				calls = append(calls, a.name)
			}
		}
	}
	for _, r := range v1Routes {
		if hasPolicyField(r.in, map[reflect.Type]bool{}) {
			calls = append(calls, r.Pattern)
		}
	}
	for _, c := range minio.Calls {
		if regexp.MustCompile(`^(PUT|POST) .*(policy|service-account)`).MatchString(c.Name) {
			calls = append(calls, c.Name)
		}
	}
	for name := range bucket.Operations {
		if strings.HasPrefix(name, "Put") && strings.Contains(name, "Policy") {
			calls = append(calls, name)
		}
	}
	listed := slices.Clone(storesNoNewDocument)
	for _, s := range savers {
		name, _, _ := strings.Cut(s.name, ",")
		listed = append(listed, name)
	}
	for _, name := range slices.Concat(calls, listed) {
		if slices.Contains(calls, name) != slices.Contains(listed, name) {
			t.Errorf("%s has a policy: %t; is listed: %t", name, slices.Contains(calls, name), slices.Contains(listed, name))
		}
	}
}

// killLastDeny makes the Deny of the newest change one that cannot match, as earlier releases stored them.
func (w *world) killLastDeny() {
	for _, changed := range w.store.past[len(w.store.past)-1].Changed {
		encoded, err := msgpack.Marshal(changed.Is)
		if err != nil {
			w.t.Fatal(err)
		}
		var change iam.Change
		if err := msgpack.Unmarshal(bytes.ReplaceAll(encoded, []byte(liveKey), []byte(deadKey)), &change); err != nil {
			w.t.Fatal(err)
		}
		w.putOldRecords(change)
	}
}

func TestEveryCallRejectsANewDeadDeny(t *testing.T) {
	t.Parallel()
	for _, saver := range savers {
		t.Run(saver.name, func(t *testing.T) {
			t.Parallel()
			s := newSavingSite(t)
			wantRejected := func(document string) {
				t.Helper()
				before := s.store.View().Sum()
				a := saver.save(s, document)
				if a.status != 400 || !strings.Contains(a.code, "Malformed") || !strings.Contains(a.message, "A Deny cannot match") || s.store.View().Sum() != before {
					t.Errorf("%s: %d %s", document, a.status, a.body)
				}
			}
			wantSaved := func(document string) {
				t.Helper()
				before := s.store.View().Sum()
				if a := saver.save(s, document); a.status >= 300 || s.store.View().Sum() == before {
					t.Fatalf("%s: %d %s", document, a.status, a.body)
				}
			}
			wantRejected(guardedDocument(saver.kind, deadKey, "First"))
			wantSaved(guardedDocument(saver.kind, liveKey, "First", "Second"))
			if !saver.replaces {
				return
			}
			wantRejected(guardedDocument(saver.kind, deadKey, "First"))
			s.killLastDeny()
			wantSaved(guardedDocument(saver.kind, deadKey, "First"))
			wantRejected(guardedDocument(saver.kind, deadKey+"s", "First"))
		})
	}
}

func TestAStoredDeadDenyComesBack(t *testing.T) {
	t.Parallel()
	w, dead := newWorld(t), guardedDocument(policy.Identity, deadKey, "First")
	w.user("ann")
	w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "p", "PolicyDocument", guardedDocument(policy.Identity, liveKey, "First"))
	w.killLastDeny()
	backup := w.backup("user/ann")
	var export portable.Import
	if err := json.Unmarshal([]byte(w.json(w.root, "GET", "/v1/export", "").body), &export); err != nil {
		t.Fatal(err)
	}
	for name, bringBack := range map[string]func() answer{
		"undo":    func() answer { return w.undo(w.root, w.newest()) },
		"restore": func() answer { return w.restore(w.root, backup) },
		"import": func() answer {
			_, a := w.imports(export)
			return a
		},
	} {
		w.must(w.root, "DeleteUserPolicy", "UserName", "ann", "PolicyName", "p")
		a := bringBack()
		if u, _ := w.store.View().User(account, "ann"); len(u.Inline) != 1 || u.Inline[0].Document != dead {
			t.Fatalf("%s: %v: %s", name, u.Inline, a.body)
		}
	}
	_, a := w.imports(from("aws:111122223333", portable.Document{Policies: []portable.Policy{{Name: "foreign", Document: portable.Text(dead)}}}))
	w.want(a, 400, "MalformedPolicyDocument")
}

func TestTheCheckOfADraftAgreesWithSaving(t *testing.T) {
	t.Parallel()
	w, dead := newWorld(t), guardedDocument(policy.Identity, deadKey)
	for replaces, isRejected := range map[string]bool{"": true, guardedDocument(policy.Identity, deadKey, "First"): false} {
		got := w.mustJSON(w.root, "POST", "/v1/policies/check", `{"document":`+quote(dead)+`,"replaces":`+quote(replaces)+`}`)
		if problem, _ := got["problem"].(string); strings.Contains(problem, deadKey) != isRejected {
			t.Errorf("in place of %q: %v", replaces, got)
		}
	}
}

func TestARoleCannotTrustEveryRepository(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	trust := `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"Federated":"` + home + `oidc-provider/gitlab.com"},` +
		`"Action":"sts:AssumeRoleWithWebIdentity","Condition":{"StringEquals":{"gitlab.com:aud":"app"}}}}`
	w.want(w.call(w.root, "CreateRole", "RoleName", "ci", "AssumeRolePolicyDocument", trust), 400, "MalformedPolicyDocument")
	w.must(w.root, "CreateRole", "RoleName", "ci", "AssumeRolePolicyDocument", strings.Replace(trust, ":aud", ":project_id", 1))
	w.want(w.call(w.root, "UpdateAssumeRolePolicy", "RoleName", "ci", "PolicyDocument", trust), 400, "MalformedPolicyDocument")

	w.mustImport(from("apply:site", portable.Document{Roles: []portable.Role{{Name: "sso", Trust: portable.Text(trust), MappedOnly: true}}}))
	a := w.must(w.root, "UpdateAssumeRolePolicy", "RoleName", "sso", "PolicyDocument", strings.Replace(trust, "app", "console", 1))
	if got := warningsOf(t, a); got != nil {
		t.Errorf("mappings select the users of this role, but: %q", got)
	}
}

func TestAnImportDoesNotIgnoreARestrictedServiceAccount(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("ann")
	stored := portable.ServiceAccount{ID: "APPKEY", Secret: "App-secret-1", Parent: "ann", Policy: portable.Text(allow("s3:*", "*"))}
	apply := func(change func(*portable.ServiceAccount)) answer {
		s := stored
		change(&s)
		_, a := w.imports(from("apply:site", portable.Document{ServiceAccounts: []portable.ServiceAccount{s}}))
		return a
	}
	expiresIn := func(hours time.Duration) func(*portable.ServiceAccount) {
		return func(s *portable.ServiceAccount) { s.Expires = w.now().Add(hours * time.Hour).Format(time.RFC3339) }
	}
	disable := func(s *portable.ServiceAccount) { s.Disabled = true }
	w.want(apply(func(*portable.ServiceAccount) {}), 200, "")
	for name, change := range map[string]func(*portable.ServiceAccount){
		"a Deny": func(s *portable.ServiceAccount) {
			s.Policy = portable.Text(guardedDocument(policy.Identity, liveKey, "First"))
		},
		"an expiration": expiresIn(2),
		"disabled":      disable,
	} {
		if a := apply(change); a.code != "UnmodifiableEntity" || !strings.Contains(a.message, "service-account update APPKEY") || !strings.Contains(a.message, "manage_service_accounts") {
			t.Errorf("%s: %s", name, a.body)
		}
	}
	w.mustJSON(w.key("ann"), "PATCH", "/v1/service-accounts/APPKEY", fmt.Sprintf(`{"status":"Inactive","expires":%q}`, w.now().Add(2*time.Hour).Format(time.RFC3339)))
	for _, change := range []func(*portable.ServiceAccount){disable, expiresIn(2), expiresIn(3), func(s *portable.ServiceAccount) { s.Policy = "" }} {
		w.want(apply(change), 200, "")
	}
	w.want(apply(expiresIn(1)), 400, "UnmodifiableEntity")
}

func TestOnlyAnEmptyDocumentRemovesTheKeysPolicy(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann, narrow := w.user("ann", allow("s3:*", "*")), minioDocument(allowsLogs)
	key := w.newServiceAccount(ann)
	for document, want := range map[string]string{
		`{}`: "removed", `{"Version":"","Statement":null}`: "removed", `{"ID":"x","Statement":null}`: "removed", `null`: "kept",

		`{"PolicyName":"narrow","Policy":` + narrow + `}`: "rejected", `{"Statements":[` + allowsLogs + `]}`: "rejected", allowsLogs: "rejected",
		`{"Version":"2012-10-17"}`: "rejected", `{"Statement":[]}`: "rejected", `[]`: "rejected", `""`: "rejected",
	} {
		w.admins(ann, "POST", "update-service-account?accessKey="+key.id, `{"newPolicy":`+narrow+`}`)
		updated := w.admin(ann, "POST", "update-service-account?accessKey="+key.id, `{"newPolicy":`+document+`}`)
		created := w.admin(ann, "PUT", "add-service-account", `{"policy":`+document+`}`)
		if isRejected := want == "rejected"; updated.status == 400 != isRejected || created.status == 400 != isRejected {
			t.Errorf("%s: %s, %s", document, updated.body, created.body)
		}
		w.wantBackupAccess(document, key, map[bool]string{true: "list upload purge log", false: "log"}[want == "removed"])
	}
}

func TestAStoredDeadDenyIsShownWithItsBucket(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.s3(w.root, "PUT", "/photos", "")
	w.s3(w.root, "PUT", "/photos?policy", guardedDocument(policy.Resource, liveKey))
	if shown := w.json(w.root, "GET", "/v1/buckets/photos", "").body; strings.Contains(shown, "no request carries") {
		t.Errorf("before: %s", shown)
	}
	w.killLastDeny()
	if shown := w.json(w.root, "GET", "/v1/buckets/photos", "").body; !strings.Contains(shown, "no request carries") {
		t.Errorf("after: %s", shown)
	}
}
