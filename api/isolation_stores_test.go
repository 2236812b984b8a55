package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/api/minio"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/authz/summary"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

// recordNames maps the placeholders of sample requests to the names of one tenant's records. [tenantStore.addTenant] lists them.
type recordNames map[string]string

// storePair is two stores that differ only in whether they have a second tenant.
type storePair struct {
	shared, alone *tenantStore
	own, foreign  recordNames
	identifiers   []string // of the second tenant's records, in each form that a parameter accepts
	requests      int
}

func newStorePair(t *testing.T) *storePair {
	idp := newIdentityProvider(t)
	p := &storePair{shared: newTenantStore(t, idp, true), alone: newTenantStore(t, idp, false)}
	p.own, p.foreign = p.shared.own, p.shared.foreign
	p.identifiers = slices.Sorted(maps.Values(p.foreign))
	for _, resource := range []string{"root", "user/div/foreign", "role/div/foreign", "policy/div/foreign", "oidc-provider/foreign.example.com"} {
		p.identifiers = append(p.identifiers, "arn:aws:iam::"+otherAccount+":"+resource)
	}
	p.identifiers = append(p.identifiers, "user/foreign", "s3://"+p.foreign["photos"], "arn:aws:s3:::"+p.foreign["photos"]+"/x")
	return p
}

// tenantStore is a store in which a tenant sends requests.
type tenantStore struct {
	*neighbourhood
	own, foreign recordNames
	scimToken    string
	webToken     string
	report       string // the id of a report, which is encrypted with a key of the store
	config       call.Config
	usage        []iam.Usage
	sizes        []iam.Stored
	accesses     *summary.Table

	initial        *state.View
	initialForeign []iam.Change
	rollBack       func()
}

func newTenantStore(t *testing.T, idp *identityProvider, hasSecondTenant bool) *tenantStore {
	s := &tenantStore{neighbourhood: &neighbourhood{dice: &dice{}}}
	s.next()
	directories := inFirst(people{"lea": {DN: "uid=lea", Name: "lea", Policies: []string{"target"}}})()
	directories[ownAccount] = directories[account]
	s.accesses = summary.NewTable(1)
	s.config = call.Config{
		Random: s.dice, Sidecars: refusedTo(hasSecondTenant), Usage: s.selectUsage, S3: "https://s3.example.org",
		Identity: idp.verifier(), Directories: returning(directories),
		Stored: s.findSize, AllStored: func() []iam.Stored { return slices.Clone(s.sizes) },
		StoredOn: func(iam.Day) ([]iam.Stored, error) { return slices.Clone(s.sizes), nil },
		Activity: everyPrincipalActive{}, AccessSummary: s,
	}
	s.world = newWorldAs(t, s.config)
	s.webToken = idp.token(fmt.Sprintf(`{"iss":%q,"sub":%q,"aud":"app","iat":%d,"exp":%d}`, example, ownAccount, s.now().Unix(), s.now().Unix()+3600))
	s.http.URL = "http://store.example.org"
	s.http.Client().Transport = inProcess{s.server}
	s.mustJSON(s.root, "PATCH", "/v1/settings", `{"manage_service_accounts":true,"keys_per_user":5}`)
	s.own, s.callers, s.scimToken = s.addTenant(ownAccount, "target")
	// Lists, exports and the history must not show that the second tenant deletes this user. The ETag of the role does show it, so no
	// request names the role.
	s.must(s.callers[0], "CreateRole", "RoleName", "shared", "AssumeRolePolicyDocument", trustIn("arn:aws:iam::"+otherAccount+":user/gone"))
	s.mustJSON(s.callers[0], "POST", "/v1/identity-providers/ldap/attach", `{"dn":"cn=staff","policy":"arn:aws:iam::`+ownAccount+`:policy/div/target"}`)
	s.report = s.must(s.callers[0], "GenerateServiceLastAccessedDetails", "Arn", "arn:aws:iam::"+ownAccount+":user/div/target").text("JobId")
	if hasSecondTenant {
		var callers []credentials
		s.foreign, callers, _ = s.addTenant(otherAccount, "foreign")
		s.addUnusualRecords(callers[0])
	}
	s.mustJSON(s.root, "POST", "/v1/backends", `{"name":"second"}`)
	if hasSecondTenant {
		s.propose(iam.PlaceBucket{Name: "foreign-frozen", Backend: "second", Frozen: true})
	}
	s.rollBack = s.checkpoint()
	s.initial = s.store.View()
	s.initialForeign = s.listForeignRecords()
	return s
}

func returning[T any](value T) func() T { return func() T { return value } }

// inProcess is a transport without sockets and without the encryption of MinIO's API, which would take most of the time of the test.
type inProcess struct{ *Server }

func (p inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	received := httptest.NewRequest(r.Method, r.URL.RequestURI(), r.Body)
	received.Host, received.Header, received.ContentLength = r.URL.Host, r.Header, r.ContentLength
	w := httptest.NewRecorder()
	if strings.HasPrefix(r.URL.Path, minioAdmin) {
		p.serveUnencrypted(w, received)
	} else {
		p.ServeHTTP(w, received)
	}
	return w.Result(), nil
}

func (p inProcess) serveUnencrypted(w http.ResponseWriter, r *http.Request) {
	to := *minio.Find(r.Method, r.URL.Path)
	to.Encrypted = false
	if to.Answer == minio.Encrypted {
		to.Answer = minio.Plain
	}
	c := p.node.NewCall(r.Context(), r, "id")
	defer c.End()
	c.Lenient = true
	body, err := p.callMinIO(c, &to)
	if err != nil {
		writeMinIO(w, failMinIO(c, to.Name, err), r.URL.Path, "id")
		return
	}
	c.RecordSuccess(w.Header(), to.Name)
	_, _ = w.Write(body) // a recorder does not fail
}

// addTenant creates an account with records of every kind. The callers are its root user, the user who has the given name, and
// a session of that user. Each account also has entities named target, so that the tenants have names in common.
func (s *tenantStore) addTenant(id, name string) (names recordNames, callers []credentials, scimToken string) {
	operator := s.root
	defer func() { s.root = operator }()
	created := s.mustJSON(operator, "POST", "/v1/accounts", fmt.Sprintf(`{"id":%q,"name":"%s-account"}`, id, name))
	s.root = credentials{id: created["access_key_id"].(string), secret: created["secret_access_key"].(string)}
	for _, entity := range slices.Compact([]string{"target", name}) {
		s.addEntities(id, entity)
	}
	s.sent = http.Header{call.AccountHeader: {id}}
	s.mustJSON(operator, "POST", "/v1/identity-providers/"+url.PathEscape("arn:aws:iam::"+id+":oidc-provider/idp.example.com")+"/allow", "")
	signIn := "/v1/identity-providers/" + url.PathEscape("arn:aws:iam::"+id+":oidc-provider/idp.example.com") + "/sign-in"
	s.mustJSON(operator, "PUT", signIn, `{"client_id":"app","addresses":["`+redirect+`"]}`)
	s.must(operator, "CreateGroup", "GroupName", name+"-mapped")
	s.mustJSON(operator, "POST", "/v1/groups/"+name+"-mapped/map", `{"provider":"idp.example.com","value":"`+name+`"}`)
	s.mustJSON(operator, "DELETE", signIn, "")
	s.sent = nil
	s.must(s.root, "CreateAccountAlias", "AccountAlias", name)
	s.user("gone")
	s.mustJSON(s.root, "DELETE", "/v1/users/gone?cascade=true", "")

	s.user("admin", allow("*", "*"))
	user := s.key(name)
	session := sessionOf(s.must(user, "AssumeRole"))
	bucketName := "bucket-" + id
	s.want(s.s3(s.root, "PUT", "/"+bucketName, ""), 200, "")
	s.want(s.s3(s.root, "PUT", "/"+bucketName+"?policy", strings.ReplaceAll(bucketPolicy("Allow", `{"AWS":"`+id+`"}`, "s3:GetObject"), "photos", bucketName)), 204, "")
	s.want(s.s3(s.root, "PUT", "/"+bucketName+"?publicAccessBlock", blocking("BlockPublicAcls")), 200, "")
	s.mustJSON(s.root, "PUT", "/v1/buckets/"+bucketName+"/limits", `{"objects":5}`)
	s.mustJSON(s.root, "PUT", "/v1/approvers", fmt.Sprintf(`{"bucket":%q,"users":["admin"]}`, bucketName))
	s.mustJSON(s.root, "POST", "/v1/grants", fmt.Sprintf(`{"user":%q,"bucket":%q,"access":["read"]}`, name, bucketName))
	s.mustJSON(s.root, "PUT", "/v1/users/"+name+"/secret-key", `{"secret_key":"Battery-Staple"}`)

	s.addMeasurements(id, name, bucketName)

	scimToken = s.mustJSON(s.root, "POST", "/v1/scim/token", "")["token"].(string)
	provider := &pushed{s.world, scimToken}
	scimUser := provider.push(name+"-sso", name)
	role, _ := s.store.View().Role(iam.AccountID(id), "sso")
	s.propose(iam.KeepPerson{User: iam.User{
		Account: role.Account, Name: name + "-matched", Path: "/oidc/", ID: role.ID + ":matched", Role: role.ARN(),
		Person: iam.Person{Provider: "idp.example.com", Subject: name + "-matched"}, Matches: []iam.UniqueID{iam.UniqueID(scimUser)},
	}})
	names = recordNames{
		"000000000000":         id,
		"ACCOUNTNAME":          name + "-account",
		"target":               name, // a user, group, role, policy, instance profile and account alias
		"idp.example.com":      providerHost(name),
		"photos":               bucketName,
		"AKIAIOSFODNN7EXAMPLE": user.id,
		"SERVICEACCOUNT":       s.mustJSON(user, "POST", "/v1/service-accounts", `{}`)["access_key_id"].(string),
		"LINK":                 s.mustJSON(user, "POST", "/v1/links", `{"resource":"s3://`+bucketName+`/x","seconds":3600}`)["access_key_id"].(string),
		"SESSION":              session.id,
		"REQUEST":              s.mustJSON(user, "POST", "/v1/access-requests", `{"resource":"s3://`+bucketName+`","access":["delete"]}`)["id"].(string),
		"SCIMUSER":             scimUser,
		"SCIMGROUP":            provider.pushGroup(name+"-team", scimUser),
	}
	s.must(s.root, "TagUser", "UserName", name, "Tags.member.1.Key", "last", "Tags.member.1.Value", name)
	names["CHANGE"] = s.mustJSON(s.root, "GET", "/v1/history", "")["changes"].([]any)[0].(map[string]any)["id"].(string)
	names["DENIAL"] = s.mustJSON(s.root, "GET", "/v1/refused-requests?limit=1", "")["refused"].([]any)[0].(map[string]any)["id"].(string)
	return names, []credentials{s.root, user, session}, scimToken
}

// addUnusualRecords gives the second tenant records in the states by which a route could filter them.
func (s *tenantStore) addUnusualRecords(root credentials) {
	for _, name := range []string{"foreign-public", "foreign-frozen"} {
		s.want(s.s3(root, "PUT", "/"+name, ""), 200, "")
	}
	s.want(s.s3(root, "PUT", "/foreign-public?policy", strings.ReplaceAll(bucketPolicy("Allow", `"*"`, "s3:GetObject"), "photos", "foreign-public")), 204, "")
	s.mustJSON(root, "POST", "/v1/users", `{"name":"foreign-disabled"}`)
	leaked := s.must(root, "CreateAccessKey", "UserName", "foreign-disabled").text("AccessKeyId")
	s.mustJSON(root, "POST", "/v1/access-keys/"+leaked+"/quarantine", "{}")
	s.mustJSON(root, "PATCH", "/v1/users/foreign-disabled", `{"status":"Inactive"}`)
	suspended := iam.User{Account: otherAccount, Name: "foreign-suspended", Path: "/", ID: "AIDAFOREIGNSUSPENDED", DN: "uid=foreign-suspended", Status: iam.Active}
	s.propose(iam.KeepPerson{User: suspended.Suspended(iam.EntryMissing, wire.FeatureLevel)})
}

// addEntities creates an entity of each kind with the same name, and the parts that the rows of the permission matrices name.
func (s *tenantStore) addEntities(id, name string) {
	policyARN, everything := "arn:aws:iam::"+id+":policy/div/"+name, allow("*", "*")
	s.must(s.root, "CreatePolicy", "PolicyName", name, "Path", "/div/", "PolicyDocument", everything)
	s.must(s.root, "CreatePolicyVersion", "PolicyArn", policyARN, "PolicyDocument", allow("s3:*", "*"))
	s.must(s.root, "CreateUser", "UserName", name, "Path", "/div/", "PermissionsBoundary", policyARN)
	s.must(s.root, "CreateGroup", "GroupName", name, "Path", "/div/")
	s.must(s.root, "CreateRole", "RoleName", name, "Path", "/div/", "PermissionsBoundary", policyARN, "AssumeRolePolicyDocument", trustIn("arn:aws:iam::"+id+":root"))
	for _, kind := range []string{"User", "Group", "Role"} {
		s.must(s.root, "Put"+kind+"Policy", kind+"Name", name, "PolicyName", "p", "PolicyDocument", everything)
		s.must(s.root, "Attach"+kind+"Policy", kind+"Name", name, "PolicyArn", policyARN)
	}
	s.must(s.root, "AddUserToGroup", "GroupName", name, "UserName", name)
	s.must(s.root, "CreateInstanceProfile", "InstanceProfileName", name, "Path", "/div/")
	s.must(s.root, "AddRoleToInstanceProfile", "InstanceProfileName", name, "RoleName", name)
	s.must(s.root, "CreateOpenIDConnectProvider", "Url", "https://"+providerHost(name), "ClientIDList.member.1", "app", "ThumbprintList.member.1", thumbprint)

	spare := name + "-spare" // nothing refers to these, so they can be deleted
	s.must(s.root, "CreateUser", "UserName", spare)
	s.must(s.root, "CreateGroup", "GroupName", spare)
	s.must(s.root, "CreateInstanceProfile", "InstanceProfileName", spare)
	s.must(s.root, "CreatePolicy", "PolicyName", spare, "PolicyDocument", everything)
	s.must(s.root, "CreateRole", "RoleName", spare, "AssumeRolePolicyDocument", `{"Version":"2012-10-17","Statement":{"Effect":"Allow",
		"Principal":{"Federated":"arn:aws:iam::`+id+`:oidc-provider/idp.example.com"},"Action":"sts:AssumeRoleWithWebIdentity",
		"Condition":{"StringEquals":{"idp.example.com:sub":"`+id+`"}}}}`)
}

func providerHost(name string) string {
	return strings.Replace(name, "target", "idp", 1) + ".example.com"
}

// sendAs sends a request. Both stores generate the same ids and secrets for it.
func (s *tenantStore) sendAs(caller int, q tenantRequest) answer {
	s.dice.roll(1 << 20)
	return s.sendNext(caller, q)
}

// sendNext continues the random numbers of the last request, so that the store does not take this one for its retry.
func (s *tenantStore) sendNext(caller int, q tenantRequest) answer {
	s.sent = http.Header{}
	if q.account != "" {
		s.sent.Set(call.AccountHeader, q.account)
	}
	by, target := s.callers[caller], strings.TrimSuffix(q.path+"?"+q.query, "?")
	switch q.api {
	case queryAPI:
		values, _ := url.ParseQuery(q.query) // samples are valid
		var pairs []string
		tokens := map[string]string{"WEBTOKEN": s.webToken, "REPORT": s.report}
		for name := range values {
			pairs = append(pairs, name, cmp.Or(tokens[values.Get(name)], values.Get(name)))
		}
		return s.call(by, q.path, pairs...)
	case minioAPI:
		return s.sendAdmin(by, q.method, minioAdmin+"v3/"+target, []byte(q.body))
	case s3API:
		s.sent.Set("X-Doorward-Backend", iam.MainBackend)
		return s.s3(by, q.method, target, q.body)
	case cephAPI:
		return s.send(by, sigv4.S3, q.method, target, "", nil)
	case scimAPI:
		s.sent.Set("Authorization", "Bearer "+s.scimToken)
		return s.send(credentials{}, "", q.method, "/scim/v2"+target, "application/scim+json", []byte(q.body))
	}
	return s.json(by, q.method, target, q.body)
}

func (s *tenantStore) reset() {
	if s.store.View() != s.initial {
		s.rollBack()
		s.initial = s.store.View()
	}
}

// listForeignRecords returns the records that do not belong to the caller's account.
func (s *tenantStore) listForeignRecords() (all []iam.Change) {
	for c := range s.store.View().All() {
		owner := holderOf(c)
		if c.Limited != nil {
			owner = s.limited(c.Limited.Name)
		}
		if owner != ownAccount && !effect.IsLimitsFlag(&c) {
			all = append(all, c)
		}
	}
	return all
}

// findForeignChange returns a record outside the caller's account that was created, changed or deleted, or "".
func (s *tenantStore) findForeignChange() string {
	if s.store.View() == s.initial {
		return ""
	}
	now := s.listForeignRecords()
	if reflect.DeepEqual(now, s.initialForeign) {
		return ""
	}
	return findMissing(now, s.initialForeign, " is new") + findMissing(s.initialForeign, now, " is gone")
}

var emptySlots = regexp.MustCompile(`"\w+":null,?`)

// findMissing describes the first of the records that others lacks, or returns "".
func findMissing(records, others []iam.Change, suffix string) string {
	for _, c := range records {
		if !slices.ContainsFunc(others, func(other iam.Change) bool { return reflect.DeepEqual(c, other) }) {
			table, _, name := state.KeyOf(c)
			text, _ := json.Marshal(c)
			return fmt.Sprintf("\n%s %s%s: %s", table.Noun(), name, suffix, emptySlots.ReplaceAll(text, nil))
		}
	}
	return ""
}
