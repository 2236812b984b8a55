package api

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
)

// redirect is where the console is in these tests.
const redirect = "https://store.example.com/console/"

// signInWorld is a store whose console lets people in who sign in at a provider of the test.
type signInWorld struct {
	*world
	idp    *identityProvider
	arn    string
	claims string // of the next identity token, beside those that it always has
	nonce  string
	codes  map[string]string // challenges of codes that were given and not redeemed
	proof  string            // header Authorization at the token endpoint
	down   bool
}

func newSignInWorld(t *testing.T) *signInWorld {
	t.Helper()
	idp := newIdentityProvider(t)
	s := &signInWorld{idp: idp, claims: `,"groups":["staff"],"preferred_username":"Ann Lee"`, nonce: "nonce-1", codes: map[string]string{}}
	keys := idp.server.Config.Handler
	idp.server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case s.down:
			http.Error(w, "maintenance", http.StatusServiceUnavailable)
		case r.URL.Path == "/token":
			s.redeem(w, r)
		case r.URL.Path == "/.well-known/openid-configuration":
			self := "https://" + r.Host
			json.NewEncoder(w).Encode(map[string]any{
				"issuer": self, "jwks_uri": self + "/keys", "response_modes_supported": []string{"query", "fragment"},
				"authorization_endpoint": self + "/authorize?tenant=1", "token_endpoint": self + "/token",
			})
		default:
			keys.ServeHTTP(w, r)
		}
	})
	s.world = newWorldAs(t, call.Config{Identity: idp.verifier()})
	s.arn = s.must(s.root, "CreateOpenIDConnectProvider", "Url", "https://idp.example.com", "ClientIDList.member.1", "console").text("OpenIDConnectProviderArn")
	s.mustJSON(s.root, "PUT", "/v1/identity-providers/"+url.PathEscape(s.arn)+"/sign-in",
		`{"name":"Example","client_id":"console","client_secret":"s3cr3t/+","addresses":["`+redirect+`"]}`)
	s.must(s.root, "CreateRole", "RoleName", "staff", "AssumeRolePolicyDocument", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"Federated":"`+s.arn+`"},
		"Action":"sts:AssumeRoleWithWebIdentity","Condition":{"StringEquals":{"idp.example.com:aud":"console"},"ForAnyValue:StringEquals":{"idp.example.com:groups":"staff"}}}]}`)
	return s
}

// redeem is the token endpoint.
func (s *signInWorld) redeem(w http.ResponseWriter, r *http.Request) {
	s.proof = r.Header.Get("Authorization")
	sum := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
	challenge, known := s.codes[r.PostFormValue("code")]
	delete(s.codes, r.PostFormValue("code"))
	if !known || challenge != base64.RawURLEncoding.EncodeToString(sum[:]) || r.PostFormValue("redirect_uri") != redirect {
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, `{"error":"invalid_grant","error_description":"Code not valid"}`)
		return
	}
	now := s.now()
	json.NewEncoder(w).Encode(map[string]string{"id_token": s.idp.token(fmt.Sprintf(`{"iss":"https://idp.example.com","sub":"ann","aud":"console","exp":%d,"iat":%d,"nonce":%q%s}`,
		now.Add(time.Hour).Unix(), now.Unix(), s.nonce, s.claims))})
}

// ask makes an unsigned call, as the sign-in page does.
func (s *signInWorld) ask(step string, body map[string]string) answer {
	text, err := json.Marshal(body)
	if err != nil {
		s.t.Fatal(err)
	}
	return s.json(credentials{}, "POST", "/v1/sign-in/"+step, string(text))
}

// begin has the provider give a code.
func (s *signInWorld) begin(redirect string) answer {
	sum := sha256.Sum256([]byte("verifier"))
	challenge := base64.RawURLEncoding.EncodeToString(sum[:])
	a := s.ask("start", map[string]string{"provider": s.arn, "redirect_uri": redirect, "state": "state-1", "nonce": "nonce-1", "code_challenge": challenge})
	if a.status == 200 {
		s.codes["code-1"] = challenge
	}
	return a
}

func (s *signInWorld) finish(change ...string) answer {
	body := map[string]string{"provider": s.arn, "redirect_uri": redirect, "nonce": "nonce-1", "code_verifier": "verifier", "code": "code-1"}
	for i := 0; i < len(change); i += 2 {
		body[change[i]] = change[i+1]
	}
	return s.ask("finish", body)
}

// TestPeopleSignInWithAnIdentityProvider: with the token, the browser assumes a role as every application does.
func TestPeopleSignInWithAnIdentityProvider(t *testing.T) {
	t.Parallel()
	s := newSignInWorld(t)
	if ways := s.json(credentials{}, "GET", "/v1/sign-in", "").body; !strings.Contains(ways, `"name":"Example"`) || strings.Contains(ways, "s3cr3t") {
		t.Errorf("the sign-in page is told %s", ways)
	}
	var to struct{ Location string }
	json.Unmarshal([]byte(s.begin(redirect).body), &to)
	at, err := url.Parse(to.Location)
	query := at.Query()
	if err != nil || at.Host != "idp.example.com" || query.Get("tenant") != "1" || query.Get("code_challenge_method") != "S256" || query.Get("response_mode") != "fragment" ||
		query.Get("state") != "state-1" || query.Get("redirect_uri") != redirect || query.Get("scope") != "openid profile email" {
		t.Errorf("the browser is sent to %s, %v", to.Location, err)
	}
	var given struct {
		Token, Name string
		Roles       []string
	}
	a := s.finish()
	json.Unmarshal([]byte(a.body), &given)
	if len(given.Roles) != 1 || given.Name != "Ann-Lee" {
		t.Fatalf("%d %s", a.status, a.body)
	}
	if s.proof != "Basic "+base64.StdEncoding.EncodeToString([]byte("console:s3cr3t%2F%2B")) {
		t.Errorf("the client is proved by %s", s.proof)
	}
	session := s.call(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", given.Roles[0], "RoleSessionName", given.Name, "WebIdentityToken", given.Token)
	s.want(session, 200, "")
	if arn := s.must(sessionOf(session), "GetCallerIdentity").text("Arn"); arn != "arn:aws:sts::000000000000:assumed-role/staff/Ann-Lee" {
		t.Errorf("signed in as %s", arn)
	}
	if told := s.json(s.root, "GET", "/v1/identity-providers", "").body; strings.Contains(told, "s3cr3t") || !strings.Contains(told, `"has_client_secret":true`) || !strings.Contains(told, "keys_fetched") {
		t.Errorf("administrators are told %s", told)
	}
}

func TestSignInWithAReplayedCodeIsRefused(t *testing.T) {
	t.Parallel()
	s := newSignInWorld(t)
	s.begin(redirect)
	s.want(s.finish(), 200, "")
	if a := s.finish(); a.status != 403 || !strings.Contains(a.message, "already used") {
		t.Errorf("%d %s", a.status, a.body)
	}
}

// TestSignInWithAStolenCodeIsRefused: whoever has the code and not the verifier gets nothing for it.
func TestSignInWithAStolenCodeIsRefused(t *testing.T) {
	t.Parallel()
	s := newSignInWorld(t)
	s.begin(redirect)
	s.want(s.finish("code_verifier", "guessed"), 403, "AccessDenied")
}

// TestSignInWithAWrongNonceIsRefused: the token was made for another sign-in.
func TestSignInWithAWrongNonceIsRefused(t *testing.T) {
	t.Parallel()
	s := newSignInWorld(t)
	s.begin(redirect)
	s.nonce = "nonce-2"
	if a := s.finish(); a.status != 403 || !strings.Contains(a.message, "another sign-in") {
		t.Errorf("%d %s", a.status, a.body)
	}
	s.begin(redirect)
	s.want(s.finish("nonce", ""), 400, "InvalidInput")
}

// TestSignInAtAForeignAddressIsRefused before anybody is sent anywhere.
func TestSignInAtAForeignAddressIsRefused(t *testing.T) {
	t.Parallel()
	s := newSignInWorld(t)
	for _, foreign := range []string{"https://evil.example.com/console/", redirect + "x", "https://store.example.com/", ""} {
		s.want(s.begin(foreign), 403, "AccessDenied")
		s.want(s.finish("redirect_uri", foreign), 403, "AccessDenied")
	}
	path := "/v1/identity-providers/" + url.PathEscape(s.arn) + "/sign-in"
	for _, bad := range []string{"http://store.example.com/console/", "https://store.example.com/console/?next=x", "https://store.example.com/other", "javascript:alert(1)", "https://a@b/console/"} {
		s.want(s.json(s.root, "PUT", path, `{"client_id":"console","addresses":["`+bad+`"]}`), 400, "InvalidInput")
	}
}

func TestSignInWhileTheProviderIsDownSaysSo(t *testing.T) {
	t.Parallel()
	s := newSignInWorld(t)
	s.down = true
	if a := s.begin(redirect); a.status != 503 || !strings.Contains(a.message, "Example cannot be reached") {
		t.Errorf("%d %s", a.status, a.body)
	}
	if told := s.json(s.root, "GET", "/v1/identity-providers", "").body; !strings.Contains(told, "HTTP status 503") {
		t.Errorf("administrators are told %s", told)
	}
}

// TestSignInOfSomebodyWithoutARoleIsRefused with what to do.
func TestSignInOfSomebodyWithoutARoleIsRefused(t *testing.T) {
	t.Parallel()
	s := newSignInWorld(t)
	s.claims = `,"groups":["guests"]`
	s.begin(redirect)
	if a := s.finish(); a.status != 403 || !strings.Contains(a.message, "not allowed to assume any role") {
		t.Errorf("%d %s", a.status, a.body)
	}
}

// TestSignInThatWasForbiddenIsRefused, also where it had begun.
func TestSignInThatWasForbiddenIsRefused(t *testing.T) {
	t.Parallel()
	s := newSignInWorld(t)
	s.begin(redirect)
	s.mustJSON(s.root, "DELETE", "/v1/identity-providers/"+url.PathEscape(s.arn)+"/sign-in", "")
	s.want(s.finish(), 403, "AccessDenied")
	s.want(s.begin(redirect), 403, "AccessDenied")
}
