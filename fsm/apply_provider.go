package fsm

import (
	"slices"

	"github.com/doorward/doorward/iam"
)

// Quotas of the IAM user guide for OpenID Connect identity providers.
const (
	maxProviders   = 100
	maxClients     = 100
	maxThumbprints = 5
	maxProviderURL = 255
)

// maxMFAMethods bounds the values of the claim amr that count as multi-factor authentication.
const maxMFAMethods = 20

func (s *step) createProvider(c iam.CreateProvider) *iam.Error {
	p := clone(&c.Provider)
	p.Created = s.clock()
	if err := first(
		s.checkAccount(p.Account),
		checkLength("The provider URL", p.URL, 1, maxProviderURL),
		s.checkProvider(p),
	); err != nil {
		return err
	}
	if _, ok := s.view.Provider(p.Account, p.URL); ok {
		return iam.Errorf(iam.EntityAlreadyExists, "Provider with url https://%s already exists.", p.URL)
	}
	n := 0
	for range s.view.Providers(p.Account, "") {
		n++
	}
	if n >= maxProviders {
		return tooMany("OpenIDConnectProvidersPerAccount", maxProviders)
	}
	s.put(iam.Change{Provider: p})
	return nil
}

func (s *step) checkProvider(p *iam.Provider) *iam.Error {
	if len(p.ClientIDs) > maxClients {
		return tooMany("ClientIdsPerOpenIdConnectProvider", maxClients)
	}
	if len(p.Thumbprints) > maxThumbprints {
		return iam.Errorf(iam.InvalidInput, "Thumbprint list must contain fewer than %d entries.", maxThumbprints)
	}
	for _, id := range p.ClientIDs {
		if err := checkLength("The client id", id, 1, maxProviderURL); err != nil {
			return err
		}
	}
	for _, thumbprint := range p.Thumbprints {
		if err := checkLength("The thumbprint", thumbprint, 1, maxName); err != nil {
			return err
		}
	}
	if len(p.MFA) > maxMFAMethods {
		return tooMany("MFAMethodsPerOpenIdConnectProvider", maxMFAMethods)
	}
	for _, method := range p.MFA {
		if err := checkLength("The MFA method", method, 1, maxProviderURL); err != nil {
			return err
		}
	}
	return first(s.checkTagsBy(exactly, p.Tags), checkSignIn(p), checkPOSIXSource(p.POSIX))
}

// maxAddresses bounds the addresses of the console at one provider.
const maxAddresses = 20

func checkSignIn(p *iam.Provider) *iam.Error {
	if p.SignIn == nil {
		return nil
	}
	if !slices.Contains(p.ClientIDs, p.SignIn.Client) {
		return iam.Errorf(iam.InvalidInput, "Console sign-in uses the client ID %q, so the provider must have this client ID. Disable console sign-in first.", p.SignIn.Client)
	}
	if n := len(p.SignIn.Addresses); n == 0 || n > maxAddresses {
		return iam.Errorf(iam.InvalidInput, "%d console addresses are specified; 1 to %d are allowed.", n, maxAddresses)
	}
	for _, address := range p.SignIn.Addresses {
		if err := checkLength("The address of the console", address, 1, maxPath); err != nil {
			return err
		}
	}
	return first(checkLength("The name", p.SignIn.Name, 1, maxName), checkLength("The scopes", p.SignIn.Scopes, 1, maxPath),
		checkLength("The encrypted secret", string(p.SignIn.Secret), 0, maxSealed))
}

func (s *step) provider(ref iam.Ref) (*iam.Provider, *iam.Error) {
	if err := wantKind(ref, iam.KindProvider); err != nil {
		return nil, err
	}
	p, ok := s.view.Provider(ref.Account, ref.Name)
	if !ok {
		return nil, iam.Errorf(iam.NoSuchEntity, "The OpenID Connect provider https://%s cannot be found.", ref.Name)
	}
	return p, nil
}

func (s *step) updateProvider(c iam.UpdateProvider) *iam.Error {
	old, err := s.provider(c.Provider)
	if err != nil {
		return err
	}
	p := clone(old)
	if c.AddClient != "" && !slices.Contains(p.ClientIDs, c.AddClient) {
		p.ClientIDs = with(p.ClientIDs, c.AddClient)
	}
	if c.RemoveClient != "" {
		p.ClientIDs = without(p.ClientIDs, func(id string) bool { return id == c.RemoveClient })
	}
	if c.SetThumbprints {
		p.Thumbprints = c.Thumbprints
	}
	if c.SetSignIn {
		p.SignIn, p.SignOut = c.SignIn, c.SignOut
	}
	if c.SetPOSIX {
		p.POSIX = c.POSIX
	}
	if c.SetMFA {
		p.MFA = c.MFA
	}
	if c.Allow {
		p.Pending = false
	}
	if err := s.checkProvider(p); err != nil {
		return err
	}
	if slices.Equal(p.ClientIDs, old.ClientIDs) && slices.Equal(p.Thumbprints, old.Thumbprints) && !c.SetSignIn && !c.SetPOSIX && !c.SetMFA && p.Pending == old.Pending {
		return nil
	}
	s.put(iam.Change{Provider: p})
	return nil
}

func (s *step) deleteProvider(c iam.DeleteProvider) *iam.Error {
	p, err := s.provider(c.Provider)
	if err != nil {
		return err
	}
	s.delete(iam.TableProviders, p.Account, p.URL)
	return nil
}
