package sidecar

import (
	"cmp"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// provenanceOf describes the credential of an identity for the access log.
func provenanceOf(who *authz.Identity) protocol.Credential {
	var c protocol.Credential
	switch {
	case who.Role != nil:
		c.PrincipalID = string(who.Role.ID)
	case who.User != nil:
		c.PrincipalID = string(who.User.ID)
	case who.OfDirectory():
		c.PrincipalID = who.UserID()
	default:
		c.PrincipalID = string(ownerOf(who).Account)
	}
	c.SourceIdentity = strings.ReplaceAll(who.SourceIdentity(), "\n", " ") // it can have the subject of any token
	switch s, u := who.Session, who.FederatedUser(); {
	case s != nil && s.Origin != nil:
		c.Origin, c.OriginID = string(s.Origin.ARN), string(s.Origin.ID)
	case who.Role != nil && u != nil:
		c.Origin, c.OriginID = string(u.ARN()), string(u.ID)
	}
	switch s := who.Session; {
	case s == nil:
		c.Issuers = listIssuers(who.Key.Ancestry, who.Key.Owner.Account)
	case s.Ancestry == nil && s.Issuer != "":
		c.Issuers = protocol.UnknownIssuers + " " + string(s.Issuer)
	default:
		c.Issuers = listIssuers(s.Ancestry, s.Parent.Account)
	}
	return c
}

// listIssuers returns [protocol.Credential.Issuers]. Of another account, it names only the last access key and its sessions, and not how
// that key was issued.
func listIssuers(a *iam.Ancestry, account iam.AccountID) string {
	if a == nil {
		return ""
	}
	var keys []string
	if a.Truncated != 0 {
		keys = append(keys, protocol.UnknownIssuers)
	}
	lastKey := -1
	for n, issuer := range a.Issuers {
		if !strings.HasPrefix(string(issuer.Key), "ASIA") {
			lastKey = n
		}
	}
	for n, issuer := range a.Issuers {
		if issuer.Account == account || n >= lastKey {
			keys = append(keys, string(issuer.Key))
		}
	}
	return strings.Join(keys, " ")
}

func ownerOf(who *authz.Identity) iam.Ref {
	if who.Session != nil {
		return who.Session.Parent
	}
	return who.Key.Owner
}

// describeRejected returns the provenance of a credential that exists but cannot be used, whose identity may have no principal.
func (c *caller) describeRejected() protocol.Provenance {
	who, credential := &c.identity, c.provenance.Unpack()
	principal := who.Principal.ARN
	switch {
	case who.Role != nil:
		principal = cmp.Or(principal, who.Role.ARN())
	case who.User != nil:
		principal = cmp.Or(principal, who.User.ARN())
	}
	credential.Account, credential.Principal, credential.AccessKey = string(ownerOf(who).Account), string(principal), string(c.id)
	return credential.Pack()
}

// describeEnded describes a request with the genuine token of a revoked or expired session, for the access log of the bucket's owner.
// The token has only the session's access key.
func (i *inquiry) describeEnded(id iam.AccessKeyID) {
	d := i.decision
	d.Provenance = (&protocol.Credential{AccessKey: string(id)}).Pack()
	d.Bucket, d.Key = i.findTarget()
	if d.Bucket != "" && i.request != nil && i.request.SourceRewritten {
		d.BucketAccount = i.ownerOf(d.Bucket)
	}
}
