// Package grant defines the inline policies that an access request owns.
//
// An approved request owns one policy for each kind of access. The policy has the name that
// `doorward user grant` uses, followed by the request's id: grant-read@photos=ID. No other request
// and no administrator's grant has that name, so revoking a request never has to write a policy.
package grant

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
)

const (
	prefix  = "grant-"
	maxName = 128 // of an inline policy
)

// Of returns the access that a request asks for, with an expiration; zero means none.
func Of(r *iam.AccessRequest, expires iam.Time) policy.Grant {
	g := policy.Grant{Bucket: r.Bucket, Prefix: r.Prefix, Access: r.Access}
	if expires != 0 {
		g.Expires = expires.ISO()
	}
	return g
}

// Policies returns the policies that the approval of a request writes. They expire at r.Ends.
func Policies(r *iam.AccessRequest) []iam.InlinePolicy {
	var all []iam.InlinePolicy
	for _, p := range Of(r, r.Ends).Inline() {
		all = append(all, iam.InlinePolicy{Name: ownedName(p.Name, r.ID), Document: p.Document})
	}
	return all
}

// ownedName appends a request's id to the name of a grant. A name that would become too long ends in its hash.
func ownedName(plain, id string) string {
	suffix := released.RequestSuffix(id)
	if len(plain)+len(suffix) > maxName {
		sum := sha256.Sum256([]byte(plain))
		suffix = "+" + hex.EncodeToString(sum[:16]) + suffix
	}
	return plain[:max(0, min(len(plain), maxName-len(suffix)))] + suffix
}

// IsApprovedAs reports whether name is that of a request's policy for the same access as the grant named plain.
func IsApprovedAs(name, plain string) bool {
	id, owned := released.RequestID(name)
	return owned && strings.HasPrefix(plain, prefix) && name == ownedName(plain, id)
}

// Held returns the user's policies that belong to a request. Revoking the request deletes the unedited ones. An edited policy
// may deny something, so that deleting it needs iam:DeleteUserPolicy.
//
// Releases before requests owned their policies approved under the name of an administrator's grant. Such a policy belongs to a
// request that one of those releases approved, if it has exactly the text that they wrote.
func Held(u *iam.User, r *iam.AccessRequest) (unedited, edited []iam.InlinePolicy) {
	if u.RequesterID() != r.UserID {
		return nil, nil
	}
	var shared []iam.InlinePolicy
	for _, access := range r.Access {
		g := Of(r, r.Ends)
		g.Access = []string{access}
		for _, plain := range g.Inline() {
			if p, ok := find(u, ownedName(plain.Name, r.ID)); ok && g.IsUnedited(p.Document) {
				unedited = append(unedited, p)
			} else if ok {
				edited = append(edited, p)
			} else if p, ok := find(u, plain.Name); ok && g.IsLegacy(p.Document) {
				shared = append(shared, p)
			}
		}
	}
	if len(unedited)+len(edited) == 0 && r.Status == iam.RequestApproved && !released.OwnsPolicies(r) {
		return shared, nil
	}
	return unedited, edited
}

func find(u *iam.User, name string) (iam.InlinePolicy, bool) {
	i := slices.IndexFunc(u.Inline, func(p iam.InlinePolicy) bool { return p.Name == name })
	if i < 0 {
		return iam.InlinePolicy{}, false
	}
	return u.Inline[i], true
}

// IsExpired reports whether p is the policy of a request and neither allows nor denies anything any more. An approval deletes
// such policies of its user, which would otherwise fill the user's quota for inline policies.
func IsExpired(p iam.InlinePolicy, now iam.Time) bool {
	if _, owned := released.RequestID(p.Name); !owned {
		return false
	}
	d := policy.ParseStored([]byte(p.Document), policy.Identity)
	expires, err := time.Parse(time.RFC3339, policy.Expires(d))
	return err == nil && iam.At(expires) <= now &&
		!slices.ContainsFunc(d.Statements, func(s policy.Statement) bool { return s.Effect != policy.Allow || s.Unknown != nil })
}
