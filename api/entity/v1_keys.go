package entity

import (
	"cmp"
	"time"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

// ListAllKeys lists all access keys of the account with owner, age, expiration and last use.
func ListAllKeys(c *call.Call) (*v1.AllAccessKeys, error) {
	from := Owned(c, c.View.KeysWithin, func(owner iam.Ref, id iam.AccessKeyID) *iam.AccessKey { return &iam.AccessKey{Owner: owner, ID: id} })
	hidden := Hidden(c, "iam:ListAccessKeys")
	keep := func(k *iam.AccessKey) bool { return matchesKeyFilters(c, k) && !hidden(k.Owner) }
	shown, end, err := call.Searched(c, from, func(k *iam.AccessKey) string { return OwnedMark(k.Owner, k.ID) }, keep)
	answer := &v1.AllAccessKeys{Keys: []v1.OwnedKey{}, Page: v1.Page{Marker: end.Marker, Count: end.Count}}
	for _, k := range shown {
		x := v1.OwnedKey{Kind: kindOfKey(c, k), AccessKey: *KeyAnswer(c, k)}
		x.User = keyUser(c, k)
		answer.Keys = append(answer.Keys, x)
	}
	return answer, err
}

const linkKey = "link"

func kindOfKey(c *call.Call, k *iam.AccessKey) string {
	if s, ok := serviceAccountOf(c, k); ok && s.IsLink() {
		return linkKey
	}
	return k.Owner.Kind.String()
}

func serviceAccountOf(c *call.Call, k *iam.AccessKey) (*iam.ServiceAccount, bool) {
	if k.Owner.Kind != iam.KindServiceAccount {
		return nil, false
	}
	return c.View.ServiceAccount(k.ID)
}

// keyUser returns the name of the user that owns a key, directly or through a service account.
func keyUser(c *call.Call, k *iam.AccessKey) string {
	if s, ok := serviceAccountOf(c, k); ok {
		return s.Parent
	}
	return k.Owner.Name
}

// signInExpiryOf returns when the key of an SSO user stops working, unless the user signs in again. It returns zero for other keys,
// and for a key that expires first.
func signInExpiryOf(c *call.Call, k *iam.AccessKey) iam.Time {
	u, ok := c.View.User(k.Owner.Account, keyUser(c, k))
	if !ok || u.Role == "" {
		return 0
	}
	ends := ancestry.SignInExpiry(c.View, u)
	if expires := authz.KeyExpires(k, c.View.Settings()); expires != 0 && expires <= ends {
		return 0
	}
	return ends
}

const (
	day          = iam.Time(24 * time.Hour / time.Millisecond)
	oldKey       = 90 * day // a key this old should be rotated, or deleted if it was unused for as long
	expiringSoon = 14 * day
)

// isReplaced reports whether the owner of an expiring key has a newer active key that outlives it.
func isReplaced(c *call.Call, k *iam.AccessKey, ends iam.Time) bool {
	for other := range c.View.KeysOf(k.Owner) {
		until := authz.KeyExpires(other, c.View.Settings())
		if other.Created > k.Created && other.Status == iam.Active && (until == 0 || until > ends) {
			return true
		}
	}
	return false
}

// matchesKeyFilters reports whether a key matches the call's filters. Links are meant to expire, so they never count as old, unused or expiring.
func matchesKeyFilters(c *call.Call, k *iam.AccessKey) bool {
	kind := kindOfKey(c, k)
	if !c.Matches(string(k.ID), keyUser(c, k)) || c.Form["kind"] != "" && c.Form["kind"] != kind {
		return false
	}
	active := k.Status == iam.Active && (c.Form["show"] == "inactive" || kind != linkKey)
	switch c.Form["show"] {
	case "old":
		return active && c.Now-k.Created > oldKey
	case "unused":
		return active && c.Now-max(k.Created, k.LastUsed) > oldKey
	case "expiring":
		ends := cmp.Or(signInExpiryOf(c, k), authz.KeyExpires(k, c.View.Settings()))
		return active && ends > c.Now && ends-c.Now < expiringSoon && !isReplaced(c, k, ends)
	case "inactive":
		return !active
	}
	return true
}
