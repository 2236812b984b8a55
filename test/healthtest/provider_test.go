//go:build linux

package healthtest

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/health"
)

var providerRows = []row{{
	name: "the identity provider is down, so no browser returns from it",
	cause: func(s *site) func() {
		p := s.useProvider()
		p.isDown.Store(true)
		time.Sleep(time.Minute)
		s.must(s.callSignIn("start", ""))
		return func() {
			p.isDown.Store(false)
			time.Sleep(time.Minute)
			s.administer(v1.ListIdentityProviders.Pattern, nil, nil)
		}
	},
	want: conditions{health.ProviderFailing},
}, {
	name:  "the identity provider fails during a sign-in",
	cause: func(s *site) func() { return s.breakProvider(&s.useProvider().isDown) },
	harm:  (*site).finishSignIn,
	want:  conditions{health.ProviderFailing},
}, {
	name:  "the client secret was replaced at the identity provider",
	cause: func(s *site) func() { return s.breakProvider(&s.useProvider().hasNewSecret) },
	harm:  (*site).finishSignIn,
	want:  conditions{health.ProviderFailing},
}, {
	name:  "the clock of the identity provider is ahead",
	cause: func(s *site) func() { return s.breakProvider(&s.useProvider().isAhead) },
	harm:  (*site).finishSignIn,
	want:  conditions{health.ProviderFailing},
}}

func TestOnlyASignInClearsARejectedClientSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 1, nil)
		p := s.useProvider()
		if s.callSignIn("finish", "invalid") == nil {
			t.Fatal("an invalid code was accepted")
		}
		s.await("after an invalid code", time.Minute, s.checkHealthy)
		p.hasNewSecret.Store(true)
		if s.finishSignIn() == nil {
			t.Fatal("an outdated secret was accepted")
		}
		time.Sleep(time.Minute)
		s.administer(v1.ListIdentityProviders.Pattern, nil, nil)
		status, err := s.status()
		s.must(err)
		if first := status.Checks[0]; first.Name != providerHost || !strings.Contains(first.Detail, "invalid_client") {
			t.Errorf("the status begins with %+v", first)
		}
	})
}

const (
	providerHost = "localhost:8180" // in the virtual network
	providerURL  = "http://" + providerHost
	providerARN  = "arn:aws:iam::000000000000:oidc-provider/" + providerHost
	consoleURL   = "https://store.example.com/console/"
)

// provider is an OpenID Connect provider that redeems the code "valid".
type provider struct{ isDown, hasNewSecret, isAhead atomic.Bool }

func (p *provider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	encode := base64.RawURLEncoding.EncodeToString
	switch {
	case p.isDown.Load():
		w.WriteHeader(http.StatusBadGateway)
	case r.URL.Path == "/keys":
		fmt.Fprintf(w, `{"keys":[{"kty":"OKP","crv":"Ed25519","x":%q}]}`, encode(key.Public().(ed25519.PublicKey)))
	case r.URL.Path != "/token":
		fmt.Fprintf(w, `{"issuer":"%s","jwks_uri":"%[1]s/keys","authorization_endpoint":"%[1]s/","token_endpoint":"%[1]s/token"}`, providerURL)
	case p.hasNewSecret.Load():
		http.Error(w, `{"error":"invalid_client"}`, http.StatusUnauthorized)
	case r.FormValue("code") != "valid":
		http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
	default:
		issued := time.Now().Unix()
		if p.isAhead.Load() {
			issued += 3600
		}
		claims := fmt.Appendf(nil, `{"iss":%q,"sub":"cy","aud":"console","nonce":"n","iat":%d,"exp":%d}`, providerURL, issued, issued+60)
		text := encode([]byte(`{"alg":"EdDSA"}`)) + "." + encode(claims)
		fmt.Fprintf(w, `{"id_token":"%s.%s"}`, text, encode(ed25519.Sign(key, []byte(text))))
	}
}

// useProvider sets up SSO, and signs in once.
func (s *site) useProvider() *provider {
	p := new(provider)
	server := &http.Server{Handler: p}
	go server.Serve(s.listen(providerHost))
	s.t.Cleanup(func() { server.Close() })
	s.must(s.callIAM(s.api(0), "CreateOpenIDConnectProvider", "Url", providerURL, "ClientIDList.member.1", "console"))
	s.administer("PUT /v1/identity-providers/"+url.PathEscape(providerARN)+"/sign-in", v1.SignIn{ClientID: "console", Addresses: []string{consoleURL}}, nil)
	s.must(s.callIAM(s.api(0), "CreateRole", "RoleName", "staff", "AssumeRolePolicyDocument",
		`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"Federated":"`+providerARN+`"},"Action":"sts:AssumeRoleWithWebIdentity"}}`))
	s.must(s.finishSignIn())
	return p
}

func (s *site) breakProvider(fault *atomic.Bool) (remedy func()) {
	fault.Store(true)
	return func() {
		fault.Store(false)
		s.must(s.finishSignIn())
	}
}

func (s *site) finishSignIn() error { return s.callSignIn("finish", "valid") }

func (s *site) callSignIn(step, code string) error {
	attempt := v1.SignInAttempt{Provider: providerARN, Redirect: consoleURL, State: "s", Nonce: "n", Challenge: "c", Verifier: "v", Code: code}
	return s.callV1(sigv4.Credentials{}, s.api(0), "POST /v1/sign-in/"+step, attempt, nil)
}
