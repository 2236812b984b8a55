package client

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// CreateProvider registers a provider. If the operator specifies no thumbprints, the store fetches the thumbprint of the provider's certificate.
func (c *Client) CreateProvider(ctx context.Context, address string, clients, thumbprints []string) (iam.ARN, Meta, error) {
	parameters := url.Values{"Url": {address}}
	setMembers(parameters, "ClientIDList", clients)
	setMembers(parameters, "ThumbprintList", thumbprints)
	var result struct {
		ARN iam.ARN `xml:"OpenIDConnectProviderArn"`
	}
	meta, err := c.query(ctx, iamService, "CreateOpenIDConnectProvider", parameters, &result)
	return result.ARN, meta, err
}

func setMembers(parameters url.Values, name string, values []string) {
	for i, value := range values {
		parameters.Set(fmt.Sprintf("%s.member.%d", name, i+1), value)
	}
}

// GetProvider finds a provider by its address or ARN.
func (c *Client) GetProvider(ctx context.Context, name string) (v1.Provider, error) {
	all, err := Get(ctx, c, v1.ListIdentityProviders)
	for _, p := range all.Providers {
		if string(p.ARN) == name || p.URL == name || p.URL == "https://"+strings.TrimPrefix(name, "https://") {
			return p, nil
		}
	}
	if err == nil {
		err = fmt.Errorf("there is no identity provider %s", name)
	}
	return v1.Provider{}, err
}

// ProviderChange describes an update of a provider.
type ProviderChange struct{ AddClients, RemoveClients, Thumbprints []string }

// UpdateProvider adds and removes client ids and replaces the thumbprints.
func (c *Client) UpdateProvider(ctx context.Context, provider iam.ARN, change ProviderChange) (meta Meta, err error) {
	call := func(action string, parameters url.Values) {
		if err == nil {
			parameters.Set("OpenIDConnectProviderArn", string(provider))
			meta, err = c.query(ctx, iamService, action, parameters, nil)
		}
	}
	for _, id := range change.AddClients {
		call("AddClientIDToOpenIDConnectProvider", url.Values{"ClientID": {id}})
	}
	for _, id := range change.RemoveClients {
		call("RemoveClientIDFromOpenIDConnectProvider", url.Values{"ClientID": {id}})
	}
	if len(change.Thumbprints) > 0 {
		parameters := url.Values{}
		setMembers(parameters, "ThumbprintList", change.Thumbprints)
		call("UpdateOpenIDConnectProviderThumbprint", parameters)
	}
	return meta, err
}

// DeleteProvider removes a provider.
func (c *Client) DeleteProvider(ctx context.Context, provider iam.ARN) (Meta, error) {
	return c.query(ctx, iamService, "DeleteOpenIDConnectProvider", url.Values{"OpenIDConnectProviderArn": {string(provider)}}, nil)
}

// AllowSignIn enables console sign-in (SSO) with a provider, or disables it if to is nil.
func (c *Client) AllowSignIn(ctx context.Context, provider iam.ARN, to *v1.SignIn) (Meta, error) {
	if to == nil {
		return Change(ctx, c, v1.EndSignIn, v1.None{}, v1.ProviderARN.Is(string(provider)))
	}
	return Change(ctx, c, v1.AllowSignIn, *to, v1.ProviderARN.Is(string(provider)))
}

// CreateSCIMToken creates the token with which an identity provider provisions the account. It replaces the previous token.
func (c *Client) CreateSCIMToken(ctx context.Context) (v1.SCIM, Meta, error) {
	return c.CreateSCIMTokenFor(ctx, "")
}

// CreateSCIMTokenFor is [Client.CreateSCIMToken] with the URL of the provider whose SSO users are matched by name, unless it is empty.
func (c *Client) CreateSCIMTokenFor(ctx context.Context, provider string) (v1.SCIM, Meta, error) {
	provider = strings.TrimPrefix(strings.TrimPrefix(provider, "https://"), "http://")
	s, meta, err := Do(ctx, c, v1.CreateSCIMToken, v1.None{}, v1.SCIMProvider.Is(provider))
	s.URL = c.Endpoint() + s.URL
	return s, meta, err
}

// GetSCIM reports whether the account has a SCIM token, and what has been provisioned.
func (c *Client) GetSCIM(ctx context.Context) (v1.SCIM, error) {
	s, err := Get(ctx, c, v1.GetSCIM)
	s.URL = c.Endpoint() + s.URL
	return s, err
}
