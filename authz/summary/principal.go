package summary

import (
	"net/netip"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

// PrincipalOf returns the principal under which an identity's requests are recorded. The policy of a service account is not part of
// it: that policy only narrows the permissions of its user.
func PrincipalOf(who *authz.Identity) iam.AccessPrincipal {
	p := iam.AccessPrincipal{Ref: iam.Ref{Account: who.Principal.Account, Kind: iam.KindRoot}}
	switch {
	case who.Role != nil:
		p.Ref, p.ID, p.Traits = who.Role.Ref(), who.Role.ID, iam.TraitSession
		if who.User != nil { // the key of an SSO user
			p.Traits |= iam.TraitTags
		}
	case who.User != nil:
		p.Ref, p.ID = who.User.Ref(), who.User.ID
	}
	s := who.Session
	if s == nil {
		return p
	}
	p.Traits |= iam.TraitSession | traitIf(len(s.Tags) > 0, iam.TraitTags) | traitIf(len(s.Policies) > 0, iam.TraitInlinePolicy) |
		traitIf(s.Kind == iam.SessionFederated, iam.TraitFederated) | traitIf(who.OfDirectory(), iam.TraitLDAP)
	arns := make([]string, len(s.PolicyARNs))
	for i, arn := range s.PolicyARNs {
		arns[i] = string(arn)
	}
	p.SessionPolicies = strings.Join(arns, "\n")
	return p
}

func traitIf(has bool, trait iam.AccessTraits) iam.AccessTraits {
	if has {
		return trait
	}
	return 0
}

// SourceOf returns the source of a request. The address may be invalid.
func SourceOf(address netip.Addr, isSecure bool) iam.AccessSource {
	if isSecure {
		return iam.AccessSource{Address: address.As16(), Transport: iam.TransportTLS}
	}
	return iam.AccessSource{Address: address.As16(), Transport: iam.TransportPlain}
}
