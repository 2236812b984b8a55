package oidc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Endpoints is an issuer's discovery document (OpenID Connect Discovery 1.0, section 3).
type Endpoints struct {
	Issuer        string   `json:"issuer"`
	Keys          string   `json:"jwks_uri"`
	Authorization string   `json:"authorization_endpoint"`
	Token         string   `json:"token_endpoint"`
	UserInfo      string   `json:"userinfo_endpoint"`
	EndSession    string   `json:"end_session_endpoint"`
	Prompts       []string `json:"prompt_values_supported"`
	Modes         []string `json:"response_modes_supported"`
	AuthMethods   []string `json:"token_endpoint_auth_methods_supported"`
}

// Discover returns the endpoints of an issuer. They are fetched and cached together with its keys.
func (v *Verifier) Discover(ctx context.Context, issuer Issuer, now time.Time) (Endpoints, error) {
	set, err := v.keysOf(ctx, issuer, now, false)
	if err != nil {
		return Endpoints{}, err
	}
	return set.endpoints, nil
}

func discover(ctx context.Context, client *http.Client, issuer string) (e Endpoints, err error) {
	text, err := fetch(ctx, client, strings.TrimSuffix(issuer, "/")+"/.well-known/openid-configuration")
	if err != nil {
		return e, err
	}
	if err := json.Unmarshal(text, &e); err != nil {
		return e, fmt.Errorf("discovery: %w", err)
	}
	if e.Issuer != issuer {
		return e, fmt.Errorf("discovery: the provider's issuer is %q: register exactly this address", e.Issuer)
	}
	return e, nil
}

// AuthorizationURL returns the URL at which a browser signs in. It requests the response in the URL fragment
// if the issuer supports that, because fragments are not sent to servers and so are not logged.
func (e Endpoints) AuthorizationURL(parameters url.Values) (string, error) {
	at, err := url.Parse(e.Authorization)
	if err != nil || !e.allows(e.Authorization) {
		return "", fmt.Errorf("%w: discovery: authorization_endpoint is not an https URL", ErrUnreachable)
	}
	query := at.Query()
	for name, values := range parameters {
		query[name] = values
	}
	query.Set("response_type", "code")
	if slices.Contains(e.Modes, "fragment") {
		query.Set("response_mode", "fragment")
	}
	at.RawQuery = query.Encode()
	return at.String(), nil
}

// MaxAuthAge is how long before the issue of its token a new authentication may have happened. It leaves time for a consent page.
const MaxAuthAge = 5 * time.Minute

// googleIssuer documents neither prompt=login nor max_age.
const googleIssuer = "https://accounts.google.com"

// RequestAuthentication adds the parameters that make the issuer authenticate the user again. max_age obliges the issuer to send
// auth_time. It is not zero, which Glewlwyd rejects.
func (e Endpoints) RequestAuthentication(parameters url.Values) {
	if e.Issuer == googleIssuer {
		parameters.Set("prompt", "select_account")
		return
	}
	if len(e.Prompts) == 0 || slices.Contains(e.Prompts, "login") {
		parameters.Set("prompt", "login")
	}
	parameters.Set("max_age", strconv.Itoa(int(MaxAuthAge.Seconds())))
}

// SignOutURL returns the URL at which a browser ends its session at the issuer (OpenID Connect RP-Initiated Logout 1.0), or "" if the
// issuer has none.
func (e Endpoints) SignOutURL(idToken, client, redirect string) string {
	at, err := url.Parse(e.EndSession)
	if err != nil || !e.allows(e.EndSession) {
		return ""
	}
	query := at.Query()
	query.Set("id_token_hint", idToken)
	query.Set("client_id", client)
	query.Set("post_logout_redirect_uri", redirect)
	query.Set("state", "signed-out") // the console recognizes this value; Glewlwyd does not redirect without a state
	at.RawQuery = query.Encode()
	if len(at.String()) > maxSignOutURL { // some providers require the token, so shorter URLs have it
		query.Del("id_token_hint")
		at.RawQuery = query.Encode()
	}
	return at.String()
}

// maxSignOutURL is the maximum length of a sign-out URL with an ID token. Entra ID is reported to reject longer URLs.
const maxSignOutURL = 2000

// Tokens is the response to an authorization code.
type Tokens struct {
	ID     string `json:"id_token"`
	Access string `json:"access_token"`
}

// Code is an authorization code with the PKCE verifier and client credentials that redeem it.
type Code struct {
	Code, Verifier, Redirect string
	Client, Secret           string // no secret: a public client
}

// RejectedCodeError is the response of an issuer that issues no token.
type RejectedCodeError struct{ Code, Description string }

// noIDToken is the code for a response that has neither an error nor an ID token.
const noIDToken = "no id_token"

// Error returns the issuer's error code and description.
func (e *RejectedCodeError) Error() string {
	return strings.TrimSuffix(strings.TrimSpace(e.Code+": "+e.Description), ":")
}

// Redeem exchanges a code for an identity token, which is not verified yet (OpenID Connect
// Core 1.0, section 3.1.3; RFC 7636).
func (v *Verifier) Redeem(ctx context.Context, issuer Issuer, code Code, now time.Time) (Tokens, error) {
	e, err := v.Discover(ctx, issuer, now)
	if err != nil {
		return Tokens{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	req, err := code.request(ctx, e)
	if err != nil {
		return Tokens{}, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	client := v.client(issuer)
	defer client.CloseIdleConnections()
	resp, err := client.Do(req)
	if err != nil {
		return Tokens{}, fmt.Errorf("%w: %s: %w", ErrUnreachable, e.Issuer, err)
	}
	defer resp.Body.Close()
	return readTokens(resp)
}

// request builds the token request. It authenticates the client in the header or, if the issuer does not support that, in the form
// (RFC 6749, section 2.3.1).
func (c Code) request(ctx context.Context, e Endpoints) (*http.Request, error) {
	if !e.allows(e.Token) {
		return nil, errors.New("discovery: token_endpoint is not an https URL")
	}
	form := url.Values{"grant_type": {"authorization_code"}, "code": {c.Code}, "code_verifier": {c.Verifier}, "redirect_uri": {c.Redirect}}
	inHeader := c.Secret != "" && (len(e.AuthMethods) == 0 || slices.Contains(e.AuthMethods, "client_secret_basic"))
	if !inHeader {
		form.Set("client_id", c.Client)
		if c.Secret != "" {
			form.Set("client_secret", c.Secret)
		}
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, e.Token, strings.NewReader(form.Encode()))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Accept", "application/json")
	if inHeader {
		req.SetBasicAuth(url.QueryEscape(c.Client), url.QueryEscape(c.Secret))
	}
	return req, nil
}

func readTokens(resp *http.Response) (Tokens, error) {
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxFetch))
	if err != nil {
		return Tokens{}, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	var answer struct {
		Tokens
		Error       string `json:"error"`
		Description string `json:"error_description"`
	}
	err = json.Unmarshal(text, &answer)
	switch {
	case answer.Error != "":
		return Tokens{}, &RejectedCodeError{answer.Error, answer.Description}
	case resp.StatusCode != http.StatusOK || err != nil:
		return Tokens{}, fmt.Errorf("%w: the token endpoint returned %s without a token", ErrUnreachable, resp.Status)
	case answer.ID == "":
		return Tokens{}, &RejectedCodeError{noIDToken, "the client must request the scope openid"}
	}
	return answer.Tokens, nil
}

// Try fetches an issuer's keys, unless the last attempt was too recent.
func (v *Verifier) Try(ctx context.Context, issuer Issuer, now time.Time) error {
	_, err := v.keysOf(ctx, issuer, now, true)
	return err
}
