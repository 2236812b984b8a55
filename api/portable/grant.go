package portable

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/doorward/doorward/authz/policy"
)

// Grant is the short form, in identity files, of the inline policies that `doorward user grant` creates. The API has only the policies.
type Grant struct {
	Bucket  string   `json:"bucket"`
	Prefix  nonEmpty `json:"prefix,omitempty"`
	Access  []string `json:"access"`
	Expires nonEmpty `json:"expires,omitempty"` // "never", or a date or an RFC 3339 time, which may be past
}

const never = "never"

// nonEmpty is a restriction that can be omitted but not left empty, because a template's unset variable would then widen access.
type nonEmpty string

// UnmarshalJSON rejects null and the empty string.
func (s *nonEmpty) UnmarshalJSON(b []byte) error {
	if json.Unmarshal(b, (*string)(s)) != nil || *s == "" {
		return errors.New("prefix and expires of a grant must be strings that are not empty: put a number in quotation marks, and remove a field without a value")
	}
	return nil
}

// ExpandGrants appends the policies of grants to a list. A name can occur only once, because the later policy would replace the earlier.
func ExpandGrants(list []Inline, grants []Grant) ([]Inline, error) {
	for _, short := range grants {
		g, err := short.parse()
		if err != nil {
			return nil, fmt.Errorf("grants: %w", err)
		}
		for i, p := range g.Inline() {
			if slices.ContainsFunc(list, func(other Inline) bool { return other.Name == p.Name }) {
				return nil, fmt.Errorf("grants: %s on %s is also in another grant, or in the inline policy %s: remove one of them", g.Access[i], g.Path(), p.Name)
			}
			list = append(list, Inline{Name: p.Name, Document: Text(policy.EscapeTyped(p.Document)), Permanent: short.Expires == never})
		}
	}
	return list, nil
}

func (short Grant) parse() (policy.Grant, error) {
	g, err := policy.NewGrant(short.Bucket, string(short.Prefix), short.Access)
	if err != nil || short.Expires == "" || short.Expires == never {
		return g, err
	}
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if at, err := time.Parse(layout, string(short.Expires)); err == nil {
			g.Expires = at.UTC().Format(time.RFC3339)
			return g, nil
		}
	}
	return g, fmt.Errorf("expires %q is not an absolute time: write it as in 2027-01-31 or 2027-01-31T18:00:00Z, or write never", short.Expires)
}

// extractGrants is the inverse of [ExpandGrants]. Grants that differ only in their access are merged.
func extractGrants(list []Inline) (rest []Inline, grants []Grant) {
	for _, p := range list {
		g, isGrant := policy.RecognizeGrant(p.Name, string(p.Document))
		if !isGrant {
			rest = append(rest, p)
			continue
		}
		short := Grant{g.Bucket, nonEmpty(g.Prefix), g.Access, nonEmpty(g.Expires)}
		at := slices.IndexFunc(grants, func(o Grant) bool {
			return o.Bucket == short.Bucket && o.Prefix == short.Prefix && o.Expires == short.Expires
		})
		if at < 0 {
			grants = append(grants, short)
		} else {
			grants[at].Access = append(grants[at].Access, g.Access...)
		}
	}
	return rest, grants
}
