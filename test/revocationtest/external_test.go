package revocationtest

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"time"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/iam"
)

// provider is an OpenID Connect provider on loopback.
type provider struct {
	key  *rsa.PrivateKey
	host string
	next string // the token for the next authorization code
	info string // the next response of UserInfo, for a provider that has that endpoint
}

var encode = base64.RawURLEncoding.EncodeToString

func (s *site) startProvider() *provider { return s.startProviderWith("") }

// startProviderWith starts a provider that has a UserInfo endpoint if info is not empty.
func (s *site) startProviderWith(info string) *provider {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	s.check(err)
	p := &provider{key: key, info: info}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/keys":
			fmt.Fprintf(w, `{"keys":[{"kty":"RSA","kid":"1","n":%q,"e":"AQAB"}]}`, encode(key.N.Bytes()))
		case "/token":
			fmt.Fprintf(w, `{"id_token":%q,"access_token":"a","token_type":"Bearer"}`, p.next)
		case "/userinfo":
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, p.info)
		default:
			fmt.Fprintf(w, `{"issuer":"http://%s","jwks_uri":"http://%[1]s/keys","token_endpoint":"http://%[1]s/token","authorization_endpoint":"http://%[1]s/"`, r.Host)
			if info != "" {
				fmt.Fprintf(w, `,"userinfo_endpoint":"http://%s/userinfo"`, r.Host)
			}
			fmt.Fprint(w, "}")
		}
	}))
	s.t.Cleanup(server.Close)
	p.host = server.Listener.Addr().String()
	return p
}

const console = "https://store.example.com/console/"

// trust returns a trust policy for the members of a group, with one more condition if it is given.
func (p *provider) trust(n *tenant, group, condition string) string {
	return fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"Federated":%q},"Action":"sts:AssumeRoleWithWebIdentity",
		"Condition":{%s}}}`, n.arn("oidc-provider/"+p.host), strings.TrimSuffix(fmt.Sprintf(`"ForAnyValue:StringEquals":{"%s:groups":%q},%s`, p.host, group, condition), ","))
}

// register allows sign-in with a role for each of the groups staff and guests.
func (p *provider) register(n *tenant, staffCondition string) {
	arn := n.query(n.admin, "CreateOpenIDConnectProvider", "Url", "http://"+p.host, "ClientIDList.member.1", "console").text("OpenIDConnectProviderArn")
	n.v1(n.admin, "PUT /v1/identity-providers/"+url.PathEscape(arn)+"/sign-in", `{"client_id":"console","addresses":["`+console+`"]}`)
	n.createRole("staff", p.trust(n, "staff", staffCondition))
	n.createRole("guests", p.trust(n, "guests", ""))
}

// token returns an identity token of ann. groups is a JSON list without its brackets.
func (p *provider) token(n *tenant, groups string) string {
	claims := fmt.Sprintf(`{"iss":"http://%s","sub":"subject-of-ann","oid":"object-of-ann","aud":"console","nonce":"n","iat":%d,"exp":%d,"groups":[%s]}`,
		p.host, n.now().Unix(), n.now().Add(time.Hour).Unix(), groups)
	return p.sign(n, claims)
}

func (p *provider) sign(n *tenant, claims string) string {
	text := encode([]byte(`{"alg":"RS256","kid":"1"}`)) + "." + encode([]byte(claims))
	digest := sha256.Sum256([]byte(text))
	signature, err := rsa.SignPKCS1v15(nil, p.key, crypto.SHA256, digest[:])
	n.check(err)
	return text + "." + encode(signature)
}

func (p *provider) signIn(n *tenant, role, groups string) response {
	return n.tryQuery(credential{}, "AssumeRoleWithWebIdentity", "RoleArn", n.arn("role/"+role), "RoleSessionName", "ann", "WebIdentityToken", p.token(n, groups))
}

// userIn returns the name of the user that represents ann in a role.
func (n *tenant) userIn(role string) string {
	for u := range n.node.View().Users(n.id, "") {
		if string(u.Role) == n.arn("role/"+role) {
			return u.Name
		}
	}
	n.t.Fatalf("no user has the role %s", role)
	return ""
}

// scim sends a request of the account's identity provider.
func (n *tenant) scim(route, body string) response {
	n.t.Helper()
	method, path, _ := strings.Cut(route, " ")
	r := httptest.NewRequest(method, "/scim/v2"+path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/scim+json")
	r.Header.Set("Authorization", "Bearer "+n.v1(n.admin, "POST /v1/scim/token", "").text("token"))
	return n.must(n.serve(r))
}

// provision returns the path of a new user.
func (n *tenant) provision(name, externalID string) string {
	return "/Users/" + n.scim("POST /Users", fmt.Sprintf(`{"userName":%q,"externalId":%q}`, name, externalID)).text("id")
}

func (n *tenant) deactivate(path string) {
	n.scim("PATCH "+path, `{"Operations":[{"op":"replace","path":"active","value":false}]}`)
}

// directory is a running slapd, with a connection that can change it.
type directory struct {
	*goldap.Conn
	site *site
	url  string
}

func (s *site) startDirectory(settings ...string) *directory {
	address := slapdtest.Start(s.t, settings...)
	conn, err := goldap.DialURL(address)
	s.check(err)
	s.t.Cleanup(func() { conn.Close() })
	s.check(conn.Bind(slapdtest.LookupDN, slapdtest.LookupPassword))
	return &directory{conn, s, address}
}

// connect gives an account the directory, which rejects the lookup account unless the password is right.
func (d *directory) connect(n *tenant, password string) {
	client, err := ldap.New(ldap.Config{
		URL: d.url, LookupDN: slapdtest.LookupDN, LookupPassword: password, UserBase: "ou=people," + slapdtest.Base, GroupBase: "ou=groups," + slapdtest.Base,
	})
	n.check(err)
	n.directories[n.id] = client
}

// connectWithTooManyPolicies is connect with a mapping that gives a user more policies than the store accepts.
func (d *directory) connectWithTooManyPolicies(n *tenant, user string) {
	var names []string
	var create iam.Batch
	for i := range 1001 {
		name := fmt.Sprint("many", i)
		p := iam.Policy{Account: n.id, Name: name, Path: "/", ID: iam.UniqueID(name), Versions: []iam.PolicyVersion{{Number: 1, Document: reader}}, Default: 1, Next: 2}
		names, create.Commands = append(names, name), append(create.Commands, iam.CreatePolicy{Policy: p})
	}
	result, err := n.node.Propose(n.t.Context(), iam.Envelope{Command: create, Time: iam.At(n.now())})
	n.check(err)
	if result.Err != nil {
		n.t.Fatal(result.Err)
	}
	n.directories[n.id], err = ldap.New(ldap.Config{
		URL: d.url, LookupDN: slapdtest.LookupDN, LookupPassword: slapdtest.LookupPassword, UserBase: "ou=people," + slapdtest.Base, GroupBase: "ou=groups," + slapdtest.Base,
		Policies: map[string][]string{userDN(user): names},
	})
	n.check(err)
}

func userDN(name string) string  { return "uid=" + name + ",ou=people," + slapdtest.Base }
func groupDN(name string) string { return "cn=" + name + ",ou=groups," + slapdtest.Base }

func (d *directory) add(dn string, attributes map[string][]string) {
	r := goldap.NewAddRequest(dn, nil)
	for name, values := range attributes {
		r.Attribute(name, values)
	}
	d.site.check(d.Add(r))
}

func (d *directory) addUser(name string) {
	d.add(userDN(name), map[string][]string{"objectClass": {"inetOrgPerson", "extensibleObject"}, "cn": {name}, "sn": {name}, "userPassword": {"password"}})
}

// addGroup creates a group whose members get a new policy.
func (d *directory) addGroup(n *tenant, name, policy string, members ...string) {
	dns := []string{slapdtest.LookupDN} // a group cannot be empty
	for _, member := range members {
		dns = append(dns, userDN(member))
	}
	d.add(groupDN(name), map[string][]string{"objectClass": {"groupOfNames"}, "member": dns})
	arn := n.query(n.admin, "CreatePolicy", "PolicyName", name, "PolicyDocument", policy).text("Arn")
	n.v1(n.admin, "POST /v1/identity-providers/ldap/attach", fmt.Sprintf(`{"dn":%q,"policy":%q}`, groupDN(name), arn))
}

func (d *directory) remove(dn string) { d.site.check(d.Del(goldap.NewDelRequest(dn, nil))) }

func (d *directory) replace(dn, attribute string, values ...string) {
	r := goldap.NewModifyRequest(dn, nil)
	r.Replace(attribute, values)
	d.site.check(d.Modify(r))
}

func (n *tenant) tryLogin(name string) response {
	return n.tryQuery(credential{}, "AssumeRoleWithLDAPIdentity", "LDAPUsername", name, "LDAPPassword", "password", "ConfigName", string(n.id))
}

func (n *tenant) login(name string) credential {
	n.t.Helper()
	return n.must(n.tryLogin(name)).credential()
}

// checkDirectory runs the check of a leader that was just elected.
func (n *tenant) checkDirectory() error { return n.api.CheckDirectory(n.t.Context(), n.id, n.now()) }
